#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Thin storage stays thin through the initial sync, trims and a resync, and both nodes' disks
# stay equal.  The disks are loop devices:
#
#   disk0  unmaps with a guarantee of zeroes
#   disk1  can only discard, as an LVM thin volume
#   disk2  cannot unmap at all
# shellcheck source=tests/store/store_nbdkit.sh
. "$(dirname "$0")/store_nbdkit.sh"

declare -A dev
pool unmaps tmpfs
pool cannot ramfs
for n in a b; do
	for d in 0 1 2; do
		file=$dir/unmaps/$n$d
		[ "$d" != 2 ] || file=$dir/cannot/$n$d
		truncate -s 48M "$file"
		loop_on "$file"
		dev[$n$d]=$device
	done
	# tmpfs refuses this, and from Linux 6.10 on the device then gives up "write zeroes".
	fallocate -z -l 4k "${dev[${n}1]}"
	blkdiscard -f -l 4k "${dev[${n}1]}" 2>/dev/null
done
for d in 0 1 2; do
	disk "${dev[a$d]}" "${dev[b$d]}"
done

written_kb() { awk '{ print int($7 / 2) }' "/sys/block/${dev[$1]#/dev/}/stat"; }
declare -A before=([a]=$(written_kb a2) [b]=$(written_kb b2))
is_thin() { # KIB: allocated on disk0 and disk1; KIB: written to disk2 so far
	local n d
	for d in 0 1 2; do
		sync "${dev[a$d]}" "${dev[b$d]}"
		cmp -s "${dev[a$d]}" "${dev[b$d]}" || return 1
	done
	for n in a b; do
		[ $(($(written_kb "${n}2") - before[$n])) -le "$2" ] || return 1
		for d in 0 1; do
			[ "$(du -k "$dir/unmaps/$n$d" | cut -f 1)" -le "$1" ] || return 1
		done
	done
}
thin_after() { # WHAT KIB KIB
	comes_true is_thin "$2" "$3" || fail "after $1 the disks differ, or take too much:" \
		"$(du -k "$dir"/unmaps/*), written: $(written_kb a2) $(written_kb b2)"
}
on_each() { for d in 0 1 2; do io a "disk$d" "$@" || fail "disk$d: $*"; done; }

runs_alone
on_each 'write 1 0 1M' 'write 2 20M 4k' 'write 3 30M 4k' flush
up b
ctl a protect vm1 >/dev/null
becomes a state protected
thin_after "the initial sync" 1040 1100

# As fstrim, and with ends inside a block.
on_each 'trim 512 47M' 'read 1 0 512' 'read 0 512 31M' flush
thin_after "a trim" 8 2200

crash b
becomes a link_up false
comes_true ctl a alone vm1 --peer-is-dead >/dev/null 2>&1 || fail "a does not go on alone"
on_each 'trim 0 48M' 'write 4 10M 4k' flush
up b
ctl a protect vm1 >/dev/null
becomes a state protected
thin_after "a resync" 8 2300
