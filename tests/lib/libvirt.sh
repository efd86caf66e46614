# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# libvirt.sh - a real libvirtd in a host of hosts.sh.  Needs `packages_need libvirt`.
#
#   libvirt_start HOST   starts it, by the package's units if the host has booted systemd.sh;
#                        call it again after the host has rebooted
#   libvirt_stop HOST    stops libvirtd only; its domains keep running
#   virsh_on HOST ARG... virsh there, quiet and in English
#   domain_is HOST NAME STATE     as `virsh domstate` prints it
#
# libvirt's directories begin empty, are below `host_dir HOST disk`, and survive host_kill.  QEMU
# runs as libvirt-qemu, who cannot enter $LAB_DIR, and libvirt changes the owner of a domain's
# files: give a domain copies, in $LIBVIRT_IMAGES.

LIBVIRT_IMAGES=/var/lib/libvirt/images

# In the host, once for each boot.
libvirt_prepare() { # DISK
	local dir
	set -eu
	for dir in /etc/libvirt /var/lib/libvirt /var/cache/libvirt /var/log; do
		mkdir -p "$1$dir"
		mountpoint -q "$dir" || mount --bind "$1$dir" "$dir"
	done
	if [ ! -e /etc/libvirt/qemu.conf ]; then
		# A host shares the machine's control groups and AppArmor profiles.
		printf '%s\n' 'cgroup_controllers = []' 'namespaces = []' \
			'security_driver = "none"' >/etc/libvirt/qemu.conf
	fi
	if [ -d /run/systemd/system ] && [ ! -e /dev/ptmx ]; then # the /dev of systemd.sh
		mkdir -p /dev/pts
		mount -t devpts -o newinstance,ptmxmode=666,mode=620,gid=5 devpts /dev/pts
		ln -s pts/ptmx /dev/ptmx
		# As udev leaves it.  Else libvirt probes QEMU again for each device of a domain.
		[ ! -e /dev/kvm ] || { chgrp kvm /dev/kvm && chmod 660 /dev/kvm; }
	fi
}

libvirt_by_systemd() { host_exec "$1" test -d /run/systemd/system; }

libvirt_start() {
	local host=$1 unit
	host_exec "$host" bash -c "$(declare -f libvirt_prepare); libvirt_prepare \"\$0\"" \
		"$(host_dir "$host" disk)"
	host_exec "$host" mkdir -p "$LIBVIRT_IMAGES"
	if libvirt_by_systemd "$host"; then
		for unit in /usr/lib/systemd/system/{libvirtd,virtlogd,virtlockd}*.{service,socket}; do
			# Debian 13 has virtlockd in a package of its own.
			[ ! -e "$unit" ] || systemd_unit "$host" "${unit##*/}" <"$unit"
		done
		host_exec "$host" systemctl daemon-reload
		host_exec "$host" timeout 120 systemctl start libvirtd
	else
		host_alive "$host" virtlogd || host_spawn "$host" virtlogd virtlogd
		host_spawn "$host" libvirtd libvirtd
	fi
	wait_until 120 virsh_on "$host" list || die "libvirtd does not come up on $host"
}

libvirt_stop() {
	if libvirt_by_systemd "$1"; then
		host_exec "$1" timeout 120 systemctl stop 'libvirtd*'
	else
		host_signal "$1" libvirtd TERM
		wait_until 60 libvirt_ended "$1" || die "libvirtd does not stop on $1"
	fi
}
libvirt_ended() { ! host_alive "$1" libvirtd; }

virsh_on() { host_exec "$1" env LC_ALL=C.UTF-8 timeout 120 virsh -q -c qemu:///system "${@:2}"; }
domain_is() { [ "$(virsh_on "$1" domstate "$2")" = "$3" ]; }
