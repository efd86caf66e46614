# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later

# shellcheck source=tests/lib/libvirt.sh
. "$TESTS_DIR/lib/libvirt.sh"
# shellcheck source=tests/libvirt/lab.sh
. "$TESTS_DIR/libvirt/lab.sh"

before_libvirt() { packages_need libvirt; }

task_libvirt() {
	local node said
	for node in alpha beta; do
		libvirt_start $node
		view_install $node
	done
	types 2
	view_shown alpha web
	types
	has 'web *running' <<<"$TYPED"
	types
	has 'cpu.time=[0-9]\{10\}' <<<"$TYPED" # the boot took more than a second
	view_off beta web
	! said=$(virsh_on beta start web 2>&1) || die "virsh start was not refused"
	has "'pcs resource enable web'" <<<"$said"
	! said=$(virsh_on alpha shutdown web 2>&1) || die "virsh shutdown was not refused"
	has "'pcs resource disable web'" <<<"$said"
	# libvirt 9.0 reports success, and 11.3 the failure: remus-libvirt(7).
	said=$(virsh_on alpha destroy web 2>&1) || has "Failed to terminate" <<<"$said"
	view_shown alpha web
	on alpha pcs resource move web-clone beta --promoted
	runs_on beta
	view_shown beta web
	view_off alpha web
}
