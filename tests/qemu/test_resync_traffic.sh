#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# A backup that has memory of the guest, of which no bookkeeping knows, gets only the pages that
# differ.  Judged by the bytes on the link, and by comparing both nodes' memory.
# shellcheck source=tests/qemu/tiny_qemu.sh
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

# KVM where it runs this guest; the tracker then is ring, if KVM has dirty rings.
kvm_runs() {
	local ram=$dir/probe.ram end=$((SECONDS + 10)) probe count=0
	"$qemu" -nodefaults -display none -accel kvm -cpu max -M q35,memory-backend=m -m 16M \
		-object "memory-backend-file,id=m,size=16M,mem-path=$ram,share=on" \
		-bios "$dir/firmware" 2>/dev/null &
	probe=$!
	while ((count < 2 && SECONDS < end)) && kill -0 $probe 2>/dev/null; do
		sleep 0.05
		count=$(od -An -tu4 -j 4096 -N 4 "$ram" 2>/dev/null) || count=0
	done
	{ kill -KILL $probe && wait $probe; } 2>/dev/null
	((count >= 2))
}
accel=kvm
kvm_runs || accel=tcg

# Without the checkpoints in between, the link carries little else than the resync.
define "$accel"
sed -i 's/^memory = .*/memory = 32M/; s/^interval = .*/interval = 1s/' "$dir"/?/vm1.conf
both_up
ctl a start vm1 >/dev/null || fail "the guest does not start"
head -c $((24 * MB)) /dev/urandom | put a 256

echo "a first copy that is cut off"
tc qdisc add dev va root tbf rate 40mbit burst 64k latency 50ms || { echo "no tc tbf"; exit 77; }
mark
ctl a protect vm1 >/dev/null
eventually "half of the first copy" has_carried 12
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

echo "the former primary after a takeover, with writes that the backup never got"
echo "accel = $accel, tracker = $(value a tracker)"
contents() { tail -c +$((MB + 1)) "$(memory "$1")" | head -c $((31 * MB)) | cksum; }
committed=$(contents b)
ip link set va down
head -c $((64 * 4096)) /dev/urandom | put a 500
head -c 4096 /dev/zero | put a 2000
printf x | put a 8190
ctl b activate vm1 --peer-is-dead >/dev/null || fail "no takeover"
ip link set va up
mark
ctl b protect vm1 >/dev/null
is_protected b
[ "$(contents a)" = "$committed" ] || fail "writes of the superseded guest have survived"
! has_carried 3 || fail "what the former primary had was sent again"
counts b
ctl a move vm1 >/dev/null || fail "no move back"
is_protected a
counts a

echo "a guest boots in blank memory"
ctl a demote vm1 >/dev/null || fail "no demotion"
crash b
ctl a start vm1 --peer-is-dead >/dev/null || fail "the guest does not start anew"
cmp -i $MB:0 -n $((24 * MB)) "$(memory a)" /dev/zero || fail "it has the last guest's memory"
