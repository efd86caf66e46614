#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# A backup that has memory of the guest, of which no bookkeeping knows, gets only the pages that
# differ.  Judged by the bytes on the link, and by comparing both nodes' memory.
# shellcheck source=tests/unit/tiny_qemu.sh
. "$(dirname "$0")/tiny_qemu.sh"

# The guest writes only to its first megabyte.
is_protected() { # NODE
	wait_for "$1" state protected
	echo "$(($(on_link) - before)) bytes on the link"
	cmp -i $MB -n $((31 * MB)) "$(memory a)" "$(memory b)" || fail "protected, and memory differs"
	has "$1" memory_mismatches 0 || fail "$(value "$1" memory_alarm)"
}
keep() {
	ctl "$1" keep vm1 >/dev/null || fail "$1 cannot keep the guest"
	wait "${pid[$1]}" || fail "$1 has not ended well"
	unset "pid[$1]"
}

# Without the checkpoints in between, the link carries little else than the resync.
define tcg
sed -i 's/^memory = .*/memory = 32M/; s/^interval = .*/interval = 1s/' "$dir"/?/vm1.conf
both_up
ctl a start vm1 >/dev/null || fail "the guest does not start"
head -c $((24 * MB)) /dev/urandom | put a 256

echo "a first copy that is cut off"
tc qdisc add dev va root tbf rate 40mbit burst 64k latency 50ms || { echo "no tc tbf"; exit 77; }
mark
ctl a protect vm1 >/dev/null
within "half of the first copy" has_carried 12
tc qdisc replace dev va root tbf rate 8kbit burst 2k latency 50ms
! grep "memory compared" "$dir/a.log" || fail "blank memory was compared"
keep a
tc qdisc del dev va root
up a
is_protected a
! has_carried 33 || fail "what b had was sent again"

echo "the primary's remusd restarts, and b's memory is damaged meanwhile"
keep a
head -c 4096 /dev/zero | put b 300
printf x | put b 8191
head -c $((64 * 4096)) /dev/urandom | put b 7040
dd if="$(memory b)" bs=4096 skip=1000 count=2 status=none | put b 1001
mark
up a
is_protected a
! has_carried 3 || fail "what b had was sent again"

echo "the former primary after a move, there and back"
for to in b a; do
	mark
	ctl "$to" move vm1 >/dev/null || fail "no move to $to"
	is_protected "$to"
	! has_carried 3 || fail "what the former primary had was sent again"
	counts "$to"
done

echo "a guest boots in blank memory"
ctl a demote vm1 >/dev/null || fail "no demotion"
crash b
ctl a start vm1 --peer-is-dead >/dev/null || fail "the guest does not start anew"
cmp -i $MB:0 -n $((24 * MB)) "$(memory a)" /dev/zero || fail "it has the last guest's memory"
