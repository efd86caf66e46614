# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# lab.sh - remus-libvirt in a host of hosts.sh.  Needs libvirt.sh and systemd.sh.
#
#   view_install HOST       its unit, as the package has it
#   view_shown HOST NAME    waits until the domain runs
#   view_off HOST NAME      waits until it is shut off
#   view_gone HOST          waits until libvirt has no domain at all

view_install() {
	sed 's|@sbindir@|/usr/sbin|' "$TOP_DIR/src/libvirt/remus-libvirt.service.in" |
		systemd_unit "$1" remus-libvirt.service
	host_exec "$1" systemctl daemon-reload
}

view_shown() { wait_until 120 domain_is "$1" "$2" running || die "$1 does not show $2"; }
view_off() { wait_until 120 domain_is "$1" "$2" "shut off" || die "$2 is not shut off on $1"; }

view_none() {
	local names
	names=$(virsh_on "$1" list --all --name) && [ -z "$names" ]
}
view_gone() { wait_until 60 view_none "$1" || die "$1 still has: $(virsh_on "$1" list --all)"; }
