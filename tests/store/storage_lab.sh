# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# storage_lab.sh - two_disks.sh with witnesses, and with drives that can fail: $dir/NODE/data and
# $dir/NODE/state are file systems of their own.
#
#   protected_pair [LINE...]   a runs the guest, whose disk1 is on the drive `data`
#   hangs NODE data|state; thaws; dies NODE data|state
#   cut; mend                  the replication link
#   serves NODE                it has the ticket, and its output leaves
# shellcheck source=tests/store/two_disks.sh
. "$(dirname "$0")/two_disks.sh"
# shellcheck source=tests/pair/witnesses.sh
. "$(dirname "$0")/../pair/witnesses.sh"
for tool in fsfreeze mke2fs; do
	command -v "$tool" >/dev/null || cannot_run "no $tool"
done

thaws() {
	local at
	for at in "$dir"/[ab]/{data,state}; do
		! mountpoint -q "$at" || fsfreeze -u "$at" 2>/dev/null || :
	done
}
unmount_drives() { umount -l "$dir"/[ab]/{data,state} 2>/dev/null || :; }
trap 'thaws; unmount_drives; end' EXIT

new_drive() { # NODE data|state SIZE
	rm -f "$dir/$1.$2"
	truncate -s "$3" "$dir/$1.$2"
	mke2fs -q -t ext4 -m 0 -E lazy_itable_init=1,lazy_journal_init=1 "$dir/$1.$2"
	mkdir -p "$dir/$1/$2"
	mount -o loop,noinit_itable "$dir/$1.$2" "$dir/$1/$2" || cannot_run "no loop device"
}
hangs() { fsfreeze -f "$dir/$1/$2"; }
dies() {
	truncate -s 0 "$dir/$1.$2"
	losetup -c "$(findmnt -n -o SOURCE "$dir/$1/$2")"
}
cut() { ip link set va down; }
mend() { ip link set va up; }
serves() { is "$1" ticket "alone.$1." && is "$1" gate_state open; }

fresh_drives() {
	local n
	thaws
	for n in "${!pid[@]}"; do
		crash "$n"
	done
	unmount_drives
	rm -rf "$dir"/w[123]
	mend
	fresh
	sed -i '/^link_timeout/d' "$dir"/[ab]/vm1.conf
	use_witnesses "output_timeout = 10s"
	witness_up w1 w2 w3
	for n in a b; do
		new_drive "$n" data 24M
		new_drive "$n" state 1G
	done
}

two_disks_each() {
	local n
	image "$dir/a/disk" 7 8M
	image "$dir/a/data/disk1" 8 64M
	truncate -s 8M "$dir/b/disk"
	truncate -s 64M "$dir/b/data/disk1"
	for n in a b; do
		echo "disk = $dir/$n/data/disk1" >>"$dir/$n/vm1.conf"
	done
}

protect_a() {
	idle a b
	boots a
	protects a
	writes a 1 4M
	eventually "b has the write" has b 1 4M
	eventually "a has the write" has a 1 4M # the primary may write it later than its backup
}

protected_pair() {
	fresh_drives
	two_disks_each
	protect_a
}
