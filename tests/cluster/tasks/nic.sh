# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later

before_nic() { [[ ${WEB_LINES[*]} == *spare_ports* ]] || WEB_LINES+=("spare_ports = 1"); }

guest_has_mac() { in_guest "grep -x $1 /sys/class/net/*/address" >/dev/null; }

task_nic() {
	local mac
	types
	mac=${TYPED##* }
	wait_for 60 "the guest has $mac" guest_has_mac "$mac"
	types
	! guest_has_mac "$mac" || die "the guest still has $mac"
}
