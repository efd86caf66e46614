#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Rows of the table in remus-safety(7): each is broken, takes "protected" away by its name, and is mended.
# shellcheck source=tests/pair/two_nodes.sh
. "$(dirname "$0")/two_nodes.sh"

witness=$build/fence/remus-witness
[ -x "$witness" ] || cannot_run "remus-witness is not built"

# shellcheck disable=SC2053 # a pattern
has() { [[ $(value "$1" "$2") == $3 ]]; }
fails_by() { # PATTERN
	eventually "unfit: $1" has a unfit "$1"
	has a state syncing || fail "a is $(value a state) in spite of: $1"
	ctl a checkpoint vm1 >/dev/null || fail "replication has stopped"
}
protected() { eventually "protection" has a state protected; }
begin_witness() {
	"$witness" -f -c "$dir/$1.conf" 2>>"$dir/$1.log" &
	pid[$1]=$!
}

ip link set lo up
for w in w1 w2 w3; do
	printf '%s\n' "name = $w" "listen = 192.0.2.1:707${w#w}" "state_dir = $dir/$w" \
		"key_file = $dir/key" "node = a" "node = b" "vm = vm1 a b" >"$dir/$w.conf"
	begin_witness $w
	echo "witness = $w http://192.0.2.1:707${w#w}" | tee -a "$dir"/{a,b}/vm1.conf >/dev/null
done
for n in a b; do
	cp -p "$dir/key" "$dir/$n/key"
	sed -i "s|^key_file.*|key_file = $dir/$n/key|" "$dir/$n/vm1.conf"
	printf '%s\n' "arbiter = witness" "witness_key = $dir/key" "link_timeout = 60s" >>"$dir/$n/vm1.conf"
	up $n
done
eventually "a boot" ctl a start vm1 2>/dev/null
ctl a protect vm1 >/dev/null
protected
has b checks_key_passes true || fail "b lists no check of its key"

echo "- key: the file has changed, and then one node has reloaded"
head -c 32 /dev/urandom | tee "$dir/a/key" >"$dir/b/key"
fails_by "a: key: $dir/a/key has changed: *"
gives 0 "key: $dir/a/key has changed" admin a list
gives 0 "key_file.*previous key" admin a reload vm1
fails_by "a: key: b uses another key*"
exits 0 admin b reload vm1
protected
ctl b keep vm1 >/dev/null
wait "${pid[b]}"
up b
eventually "a connection with the new key" has b link_up true
protected

echo "- reserve: the backup has no descriptors to spare"
spare() { find "/proc/${pid[b]}/fd" -lname '*eventfd*' | wc -l; }
holds_reserve() { [ "$(spare)" -ge 32 ]; }
eventually "b's reserve" holds_reserve
limit=$(prlimit --pid "${pid[b]}" --nofile --output SOFT --noheadings)
prlimit --pid "${pid[b]}" --nofile="$(($(find "/proc/${pid[b]}/fd" -type l | wc -l) - 8)):"
fails_by "b: reserve: cannot set aside 32 descriptors: *"
prlimit --pid "${pid[b]}" --nofile="$((limit)):"
protected

echo "- witnesses: they are gone, and return without their state"
for w in w1 w2 w3; do
	crash $w
done
fails_by "b: witnesses: no majority of them responds*"
for w in w1 w2 w3; do
	rm -r "${dir:?}/$w"
	begin_witness $w
done
eventually "w1 has the ticket" grep -q '"protected"' "$dir/w1/vm1.register"
protected
generation=$(value a generation)
exits 0 ctl a shutdown vm1
eventually "a boot" ctl a start vm1 --peer-is-dead --generation-above "$generation" 2>/dev/null
ctl a protect vm1 >/dev/null
protected

echo "- the reserve is given back for a takeover"
eventually "b's reserve" holds_reserve
crash a
gave_back() { [ "$(spare)" -lt 32 ]; }
eventually "b's descriptors are free" gave_back
