# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# systemd.sh - a dom0 whose first process is systemd, with udev and the product's units.  Only the
# hosts of Xen 4.20 have those packages.  Needs lib.sh and cluster.sh.
#
#   hosts_with_systemd   alpha and beta; systemd then starts their cluster

# shellcheck source=tests/lib/systemd.sh
. "$TESTS_DIR/lib/systemd.sh"

xen_systemd_boot() { # HOST
	xen_put "$1" "$TOP_DIR/src/remusd-unit" /usr/lib/remusd-unit
	systemd_product_units "$1" /usr/sbin /usr/lib
	systemd_unit "$1" lab.target <<<$'[Unit]\nWants=basic.target'
	xen_on "$1" kill -s USR1 1 </dev/null
}

xen_systemd_hosts() {
	local h
	hosts alpha beta
	for h in alpha beta; do xen_systemd_boot "$h"; done
	for h in alpha beta; do
		wait_until 60 unit_is "$h" lab.target active </dev/null || die "systemd does not come up on $h"
	done
}

hosts_with_systemd() {
	[ "$XEN_VERSION" != 4.17 ] || skip "only the hosts of Xen 4.20 have systemd"
	snapshot_or "systemd $XEN_CLOCK" xen_systemd_hosts
	node_syslog() { host_spawn "$1" syslog sh -c 'exec journalctl --follow --no-tail >/var/log/syslog'; }
	node_join() { xen_on "$1" systemctl start pacemaker </dev/null; }
}
