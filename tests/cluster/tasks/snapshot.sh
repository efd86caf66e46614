# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later

task_snapshot() {
	local image
	image=$(host_dir beta lib)/web-monday.img
	in_guest 'echo monday >/disk/day && sync'
	types
	guest_disk_check "$image"
	guest_disk_check "$image" image_has_monday
}

image_has_monday() { # IMAGE DIRECTORY
	cp "$1" "$2/image" && guest_fs_is_whole "$2/image" &&
		[ "$(debugfs -R 'cat /day' "$2/image")" = monday ]
}
