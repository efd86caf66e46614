#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Witnesses that are new, reinstalled, restored or without a name server look after themselves.
# shellcheck source=tests/pair/two_nodes.sh
. "$(dirname "$0")/two_nodes.sh"
# shellcheck source=tests/pair/witnesses.sh
. "$(dirname "$0")/witnesses.sh"

id_of() { jq -r .stamp.id "$dir/$1/vm1.register" 2>/dev/null; }
has_new_seat() { # WITNESS PREVIOUS-ID
	local id
	id=$(id_of "$1") && [ "$id" != "$2" ] &&
		[ "$(jq -r ".roster | select(.next == {}).now.$1" "$dir/w3/vm1.register")" = "$id" ]
}
reinstall() {
	local w
	for w; do
		crash "$w"
		rm -r "${dir:?}/$w"
	done
}
fails_over() { # FROM TO
	crash "$1"
	await is "$2" gate_state open
	up "$1"
	await is "$2" state protected
}

# A name server that never answers.  The name of w1 is in the hosts file at first.
python3 -c 'import signal, socket
s = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
s.bind(("198.51.100.15", 53))
signal.pause()' &
pid[dns]=$!
echo "nameserver 198.51.100.15" >"$dir/resolv.conf"
echo "198.51.100.11 w1.lab.test" >"$dir/hosts"
chmod 644 "$dir"/{resolv.conf,hosts}
for f in resolv.conf hosts; do
	mount --bind "$dir/$f" "/etc/$f"
done
use_witnesses
sed -i 's|//198.51.100.11:|//w1.lab.test:|' "$dir"/[ab]/vm1.conf

echo "they learn of the VM"
witness_up w1 w2 w3
boot_protected
await votes a w1 w2 w3

echo "reinstalled, with and without a list of VMs"
for w in w1 w2; do
	id=$(id_of $w)
	reinstall $w
	if [ $w = w2 ]; then
		printf '%s\n' "node = a" "node = b" "vm = vm1 a b" >>"$dir/w2.conf"
	fi
	witness_up $w
	await has_new_seat $w "$id"
done
crash w3
fails_over a b
witness_up w3
await votes b w1 w2 w3

echo "an old copy, written over the files"
id=$(id_of w1)
cp "$dir/w1/vm1.register" "$dir/old"
exits 0 ctl b move vm1 --wait
await votes a w1 w2 w3
crash w1
cat "$dir/old" >"$dir/w1/vm1.register"
witness_up w1
await has_new_seat w1 "$id"
grep -q "older than a has seen it" "$dir/w1.log" || fail "w1 does not say why"

echo "a copy of the directory"
if [ "$(stat -c %W "$dir/w1/identity")" != 0 ]; then
	id=$(id_of w1)
	crash w1
	cp -a "$dir/w1" "$dir/copy"
	rm -r "$dir/w1"
	mv "$dir/copy" "$dir/w1"
	witness_up w1
	await has_new_seat w1 "$id"
else
	echo "skipped copy: the file system has no times of birth"
fi

echo "two at once: not protected until the third one is there too"
reinstall w1 w2
crash w3
await is a unfit 'b: witnesses: no majority of them responds \(w1, w2, w3\).*'
witness_up w1 w2
await is a unfit '.*no majority of them has the ticket.*'
is a state syncing || fail "it counts as protected"
gives 0 'w1 .* has no vote yet.*w3 .* does not respond' ctl a witness vm1
witness_up w3
await votes a w1 w2 w3
await is a state protected

echo "nor do two new ones let a stale backup take over"
kill -STOP "${pid[b]}"
await is a ticket 'alone\(a\)'
kill -STOP "${pid[a]}"
reinstall w1 w2 w3
witness_up w1 w2 w3
: >"$dir/b.log"
kill -CONT "${pid[b]}"
await grep -q "does not take over: .*has no vote" "$dir/b.log"
is b role backup || fail "b has taken over"
crash b
kill -CONT "${pid[a]}"
await is a gate_state holding
exits 0 ctl a alone vm1 --peer-is-dead
await is a gate_state open

echo "a name that does not resolve delays no other witness"
truncate -s 0 "$dir"/[ab].log # a stall before this point has another cause
: >"$dir/hosts"
up b
await is a state protected
does_not_resolve() { ctl b witness vm1 | grep -q '^w1 .*its name does not resolve'; }
await does_not_resolve
fails_over a b
await votes b w2 w3
! grep "which queries the witnesses" "$dir"/[ab].log || fail "the queries have stalled"

echo "SIGHUP: a line is refused, and another one counts"
echo "probe = vm2 tcp:198.51.100.1:7" >>"$dir/w2.conf"
kill -HUP "${pid[w2]}"
await grep -q "w2.conf:9: .*vm2.*stays in force" "$dir/w2.log"
sed -i '$d' "$dir/w2.conf"
printf '%s\n' "vm = vm2 a b" "probe = vm2 command:/bin/touch $dir/probed" >>"$dir/w2.conf"
kill -HUP "${pid[w2]}"
await test -e "$dir/probed"
await votes b w2 w3
