# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# guest_agent.sh - Debian's qemu-ga for the guest of guest.sh.
#
#   guest_agent_files ROOT    puts the agent and its driver into ROOT, for an archive behind
#                             the initramfs
#   image_is_clean IMAGE      its ext4 was frozen or unmounted: no journal needs a replay
#
# Before each freeze the guest writes "frozen" to /disk/hook without syncing it, and waits while
# the redis key "hook" is "wait".

# The package is unpacked and not installed: on a machine that is a VM, it would start a daemon.
guest_agent_program() (
	dir=$(cache_dir)/qemu-ga-$(dpkg-query -W -f '${Version}' qemu-system-x86 | tr -c 'A-Za-z0-9.' _)
	if [ ! -e "$dir/usr/sbin/qemu-ga" ]; then
		tmp=$(mktemp -d "$dir.XXXXXX")
		trap 'rm -rf "$tmp"' EXIT
		cd "$tmp" && packages_apt download qemu-guest-agent && dpkg -x ./*.deb x || exit
		mv -T x "$dir" 2>/dev/null || [ -e "$dir" ] || exit
	fi
	echo "$dir/usr/sbin/qemu-ga"
)

# In a subshell: drivers.sh has functions that a caller has too.
guest_agent_files() (
	local root=$1 program E2E_TMP=${E2E_TMP:-} OVER
	program=$(guest_agent_program) || skip "cannot download qemu-guest-agent"
	# shellcheck source=tests/e2e/drivers.sh
	. "$TESTS_DIR/e2e/drivers.sh"
	OVER=$root/agent
	drivers_over virtio_console
	guest_copy_program "$program" /bin/qemu-ga "$root"
	mkdir -p "$root/serve" "$root/sbin"
	cat >"$root/serve/agent" <<-'END'
	#!/bin/sh
	[ -d /sys/module/virtio_console ] || insmod /agent/modules/virtio_console.ko
	until name=$(grep -sl org.qemu.guest_agent.0 /sys/class/virtio-ports/*/name); do
		usleep 50000
	done
	exec qemu-ga -t /tmp -F/agent/hook -p "/dev/$(basename "${name%/name}")"
	END
	cat >"$root/agent/hook" <<-'END'
	#!/bin/sh
	[ "$1" = freeze ] || exit 0
	echo frozen >/disk/hook
	while printf 'GET hook\r\nQUIT\r\n' | nc 127.0.0.1 6379 | grep -q wait; do
		usleep 100000
	done
	END
	cat >"$root/sbin/shutdown" <<-'END'
	#!/bin/sh
	killall redis-server
	while pidof redis-server; do
		usleep 50000
	done
	echo clean >/disk/shutdown
	umount /disk
	poweroff -f
	END
	chmod 755 "$root/serve/agent" "$root/agent/hook" "$root/sbin/shutdown"
)

image_is_clean() {
	local features
	features=$(dumpe2fs -h "$1" 2>/dev/null | grep '^Filesystem features:') &&
		[[ $features != *needs_recovery* ]]
}
