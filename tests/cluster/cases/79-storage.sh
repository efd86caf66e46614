# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2034,SC2153,SC2154 # set here for those who source it, and there
#
# The primary's storage fails: together with the replication link, or while the third host is off.
# Each node has the image on a drive of its own.

DRIVE=/var/lib/remus/drive

drive_make() { # NODE
	quiet "$1" bash -ec "
		truncate -s 160M $DRIVE.fs
		mke2fs -q -t ext4 $DRIVE.fs
		mkdir $DRIVE
		mount -o loop $DRIVE.fs $DRIVE" || skip "a file system cannot be mounted here"
}
drive_thaws() { host_exec "$1" fsfreeze -u "$DRIVE" 2>/dev/null || :; }
drive_hangs() {
	say "$1: writes to its storage hang"
	on_exit drive_thaws "$1" # else its host cannot end
	quiet "$1" fsfreeze -f "$DRIVE"
}
drive_fails() {
	say "$1: its drive fails"
	quiet "$1" bash -ec "truncate -s 0 $DRIVE.fs; losetup -c \$(findmnt -n -o SOURCE $DRIVE)"
}

on_own_drives() { # LINE...
	local VM_DISK=64M n
	VMS=(vm1) NODES=(alpha beta gamma) TOKEN_MS=3000 WATCH_RATE=5 SPARE=
	trio_cluster
	vm_files vm1 "$@"
	sed -i "s|^disk .*|disk = $DRIVE/vm1.img|" "$(host_dir alpha etc)/vm1.conf"
	vm_on_all vm1
	for n in "${NODES[@]}"; do
		drive_make "$n"
		quiet "$n" mv /var/lib/remus/vm1.img "$DRIVE/"
	done
	on alpha pcs resource create vm1 ocf:remus:vm config=/etc/remus/vm1.conf promotable
	trio_settled
	FIRST=$P SECOND=$B
}

guest_has_left() {
	wait_for 120 "the guest on $SECOND" eval '[ "$(vm_value vm1 "$SECOND" .role)" = primary ]'
	watch_goes_on
	watch_end vm1 "$FIRST $SECOND"
}

loses_back_end() { # LINE...
	on_own_drives "$@"
	watch_start
	drive_hangs "$FIRST"
	unplug "$FIRST" repl
	guest_has_left
	drive_thaws "$FIRST"
	plug "$FIRST" repl
	trio_reunite
	trio_settled
}

# one cable carries replication and storage: the witnesses give the guest to the backup (fresh)
case_s_cable() { loses_back_end "witness = nodes"; }

# the same where Pacemaker decides: it promotes the backup, and does not restart it (fresh)
case_s_cable_pacemaker() { loses_back_end "arbiter = operator"; }

third_host_is_off() {
	on_own_drives "witness = nodes"
	power_cut "$SPARE"
	wait_for 120 "$SPARE fenced" fenced "$SPARE"
	wait_for 60 "no third vote" eval '[ "$(vm_value vm1 "$FIRST" .state)" = syncing ]'
	ip -n "$LAB_SWITCH" link set "s-$SPARE" up # tcpdump refuses a port that is down
	watch_start
}

# with the third host off, the guest leaves a dead drive (fresh)
case_s_dead_drive() {
	third_host_is_off
	drive_fails "$FIRST"
	guest_has_left
}

# with the third host off, the guest leaves a drive that hangs (fresh)
case_s_hung_drive() {
	third_host_is_off
	drive_hangs "$FIRST"
	guest_has_left
}
