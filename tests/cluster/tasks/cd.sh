# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# This guest has no CD driver; tests/e2e/case_hotplug.sh reads the CD.

before_cd() { WEB_LINES+=("disk = none"); }

cd_is_open() { quiet "$1" sh -c 'ls -l /proc/[0-9]*/fd 2>/dev/null | grep -q tools.iso'; }
cd_is_closed() { ! cd_is_open "$1"; }

task_cd() {
	truncate -s 1M "$(host_dir alpha lib)/tools.iso" "$(host_dir beta lib)/tools.iso"
	types
	cd_is_open alpha
	wait_for 60 "the waiting QEMU has the CD" cd_is_open beta
	types
	cd_is_closed alpha
	wait_for 60 "the waiting QEMU has no CD" cd_is_closed beta
}
