# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later

task_resize() {
	types_rest
	[ "$(in_guest 'cat /sys/block/vda/size')" -eq $((80 * 2048)) ] ||
		die "the guest does not see the new size"
}
