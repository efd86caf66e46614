#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# remusctl verify with two real remusd and their confined stores.
for tool in nbdkit losetup qemu-io; do
	command -v "$tool" >/dev/null || { echo "no $tool"; exit 77; }
done
# shellcheck source=tests/pair/two_nodes.sh
. "$(dirname "$0")/../pair/two_nodes.sh"
# shellcheck source=tests/pair/own_sendmail.sh
. "$(dirname "$0")/../pair/own_sendmail.sh"
export REMUS_STORE_PLUGIN=$build/src/remus-store.so
[ -e "$REMUS_STORE_PLUGIN" ] || { echo "built without remus-store"; exit 77; }

# The disks are loop devices.  A change of the file below one is what a failing drive does: no
# program has opened the disk, and its page cache still has the good bytes.
loops=()
trap 'losetup -d "${loops[@]}" 2>/dev/null || :; umount /usr/sbin "$dir/real" && end' EXIT
# 24 MB of data, then zeroes, then data that end within a block.
head -c 24M /dev/urandom >"$dir/a/disk"
head -c 1536 /dev/urandom | dd of="$dir/a/disk" bs=1M seek=32 status=none
truncate -r "$dir/a/disk" "$dir/b/disk"
for n in a b; do
	loop=$(losetup -f --show "$dir/$n/disk") || { echo "no loop devices"; exit 77; }
	loops+=("$loop")
	printf 'disk = %s\nverify_rate = unlimited\n' "$loop" >>"$dir/$n/vm1.conf"
done
set_key() {
	local n
	for n in a b; do
		sed -i "/^$1 =/d" "$dir/$n/vm1.conf"
		echo "$1 = $2" >>"$dir/$n/vm1.conf"
	done
}
rot() { # NODE KILOBYTE [KILOBYTES]
	dd if=/dev/urandom of="$dir/$1/disk" bs=1K seek="$2" count="${3:-1}" conv=notrunc status=none
}
has_noise() { cmp -s -i "$(($2 << 10)):0" -n "$(($3 << 10))" "$dir/$1/disk" "$dir/noise"; }
# The guest writes there first, so that no hash tells which node is wrong.
damage() { # NODE KILOBYTE [KILOBYTES]
	local n
	head -c "${3:-1}K" /dev/urandom >"$dir/noise"
	qemu-io -f raw -c "write -q -s $dir/noise ${2}k ${3:-1}k" -c flush \
		"nbd+unix:///disk0?socket=$dir/$primary/run/vm1.nbd"
	for n in a b; do
		await has_noise "$n" "$2" "${3:-1}"
	done
	rot "$@"
}
primary=a
verifies() { # NODE EXIT TEXT [OPTION...]
	local code=0
	ctl "$1" verify vm1 --config-dir "$dir/$1" "${@:4}" >"$dir/out" 2>&1 || code=$?
	if [ "$code" != "$2" ] || ! grep -q "$3" "$dir/out"; then
		fail "$1: verify: exit $code, not $2 with '$3': $(cat "$dir/out")"
	fi
}
is() { [ "$(value "$1" "$2")" = "$3" ]; }
above() { [ "$(value "$1" "$2")" -gt "$3" ] 2>/dev/null; }
same() { cmp "$dir/a/disk" "$dir/b/disk" || fail "the disks differ"; }
restart() { # NODE
	ctl "$1" keep vm1 >/dev/null
	wait "${pid[$1]}"
	up "$1"
}

verifies a 3 "no disk store answers"
up a
await is a disks good
ctl a start vm1 --peer-is-dead >/dev/null
verifies a 1 "not connected"
up b
ctl a protect vm1 >/dev/null
await is a state protected
ctl a status vm1 | grep -q '^  verified  ' || fail "status does not show verification"

echo "equal disks"
verifies a 0 "verify: equal"
await above a verify_completed_at 0
await is b verify_completed_at "$(value a verify_completed_at)"

echo "rot on either node is mended from the other, with an event and an alert"
printf '#!/bin/sh\ncat >>%s/mail\n' "$dir" >/usr/sbin/sendmail
chmod +x /usr/sbin/sendmail
admin_gives a 0 'a test message is sent' alert admin@example.com
good=$(sha256sum <"$dir/a/disk")
rot a 5000
rot b 30000
verifies b 6 "repaired: 131.1 kB"
same
[ "$(sha256sum <"$dir/a/disk")" = "$good" ] || fail "the good data were overwritten"
await grep -q "repaired from the other node: check the drives of [ab]" "$dir/mail"
for n in a b; do
	await grep -q "was repaired: check the drives of $n" "$dir/a.log"
done
ctl a report vm1 | grep -q "Damage on .* disk was repaired" || fail "the report has no event"
await is a state protected

echo "rot does not enter a snapshot"
for how in "" --full; do
	rot b 9000
	blockdev --flushbufs "${loops[1]}"
	admin_gives b 1 "drive has damaged disk0 at byte 9175040" snapshot vm1 "$dir/saved" $how
	await cmp -s "$dir/a/disk" "$dir/b/disk"
	await is a state protected
	admin_gives b 0 "done" snapshot vm1 "$dir/saved" $how
	rm -r "$dir/saved"
done

echo "damage in data, in zeroes and at the end; asked on the backup"
damage b 5000
damage b 30000
damage b $((32 * 1024))
verifies b 1 "differ in 132.6 kB.*nothing was overwritten"
await is a state syncing
for n in a b; do
	await is "$n" unfit_kind disks-differ
	ctl "$n" status vm1 >"$dir/out"
	for text in "differ at byte $((78 << 16)) of /dev/loop" "disk0: within 1.5 kB from byte $((32 << 20))" \
		"primary's are right: run 'remusctl source vm1'" "backup's are right: shut"; do
		grep -q "$text" "$dir/out" || fail "$n: no '$text' in $(cat "$dir/out")"
	done
done
! ctl a move vm1 2>"$dir/out" || fail "the guest was moved to disks that may be damaged"
grep -q "the disks differ" "$dir/out" || fail "move: $(cat "$dir/out")"

echo "the primary is named"
ctl a source vm1 --config-dir "$dir/a" >/dev/null
for n in a b; do
	await is "$n" verify_repaired_bytes 394752
	await grep -q "132608 bytes of the disks differed" "$dir/$n.log"
	ctl "$n" status vm1 | grep -q '^  verified .*132.6 kB differed, repaired; next' ||
		fail "$n: $(ctl "$n" status vm1)"
	ctl "$n" report vm1 | grep -q 'last verified.*differed' || fail "$n: the report"
	ctl "$n" metrics --config-dir "$dir/$n" |
		grep -q '^remus_verify_repaired_bytes_total.* 394752$' || fail "$n: the metrics"
done
await is a state protected
same

echo "the protection is away until the repair has ended"
damage b 1000 20000
verifies a 1 "nothing was overwritten"
ctl a set vm1 interval=1s >/dev/null # repairs travel with epochs
await is a state syncing
ctl a source vm1 --config-dir "$dir/a" >/dev/null
await is a state protected
same
ctl a set vm1 interval=10ms >/dev/null

echo "a difference, and the order to repair it, outlast a crash of the backup"
damage b 5000
verifies a 1 "nothing was overwritten"
await is a state syncing
crash b
above a verify_unrepaired_bytes 0 || fail "the difference is forgotten"
ctl a source vm1 --config-dir "$dir/a" >/dev/null
up b
await is a verify_unrepaired_bytes 0
await is a state protected
same

echo "block devices are verified after a restart; the pass resumes after a change of roles"
set_key verify_rate 1M
restart b
restart a
await is a state protected
await is b verify_state running
await above b verify_done_bytes $((2 << 20))
ctl a move vm1 >/dev/null
await is b state protected
done_bytes=$(value b verify_done_bytes)
[ "$done_bytes" -gt $((2 << 20)) ] || fail "the pass began again"
has_moved() { ! is b verify_done_bytes "$done_bytes" || is b verify_state idle; }
await has_moved
above b verify_done_bytes $((done_bytes - 1)) || fail "the pass began again"
verifies b 4 "continues automatically" --timeout 100ms

echo "the schedule"
set_key verify_rate unlimited
set_key verify 1s
restart a
restart b
await is b verify_state idle
await above b verify_completed_at $((EPOCHSECONDS + 1))

echo "the primary's drive rots: the good data survive restarts, and can be named"
primary=b
set_key verify off
restart a
restart b
await is b state protected
await is b verify_state idle
damage b 5064 # between the samples, or the restart finds it
good=$(sha256sum <"$dir/a/disk")
verifies b 1 "nothing was overwritten"
await is b unfit_kind disks-differ
restart a
restart b
await is a verify_awaits_order true
await is b unfit_kind disks-differ
ctl b demote vm1 --end >/dev/null
eventually "a is named" ctl a source vm1 --config-dir "$dir/a" >/dev/null
eventually "the guest boots on a" ctl a start vm1 --peer-is-dead >/dev/null
ctl a protect vm1 >/dev/null
await is a verify_result equal
await is a state protected
same
[ "$(sha256sum <"$dir/a/disk")" = "$good" ] || fail "the good data were overwritten"

echo "shared disks"
for n in a b; do
	ctl "$n" stop vm1 >/dev/null
	wait "${pid[$n]}"
done
truncate -s 4M "$dir/shared"
set_key disk "$dir/shared shared"
up a
await is a disks good
is a verify_state none || fail "a: $(ctl a status vm1)"
verifies a 1 "the disks are shared"
