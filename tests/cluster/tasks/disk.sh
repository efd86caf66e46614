# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later

before_disk() { [[ ${WEB_LINES[*]} == *spare_ports* ]] || WEB_LINES+=("spare_ports = 1"); }

guest_has_data_disk() { in_guest 'grep -qx data /sys/block/vd*/serial'; }

task_disk() {
	local node
	types 2
	wait_for 60 "the guest has the disk" guest_has_data_disk
	in_guest 'echo written | dd of=/dev/vdb conv=fsync' >/dev/null
	types
	! guest_has_data_disk || die "the guest still has the disk"
	for node in alpha beta; do
		[ "$(head -c 7 "$(host_dir $node lib)/web-data.img")" = written ] ||
			die "$node: the image lacks what the guest wrote"
	done
}
