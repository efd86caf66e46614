# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# demo_xen.sh - the demo on two emulated Xen hosts, without a cluster.  See tests/demo for what it
# shares with the other modes.
# shellcheck disable=SC2034,SC2154 # set for tests/demo, and by it

for f in xen/image e2e/lib e2e/disk xen/lib xen/pair; do
	# shellcheck source=/dev/null
	. "$TESTS_DIR/$f.sh"
done
demo_packages="build lab xen"
XEN_GUEST_DISK=/var/lib/remus/$VM.img
grep -qx VERSION_CODENAME=bookworm /etc/os-release ||
	give_up "--xen needs Debian 12: its hosts run in an emulator that is built from that QEMU"

demo_start() {
	E2E_TMP=$tmp
	step "Booting two emulated hosts, alpha and beta, with Debian's Xen $XEN_VERSION"
	note "The first run builds them and their emulator.  Everything in there is slow."
	xen_product
	xen_lab
	xen_boot alpha beta
	on_exit pair_end
	pair_define
	as_root alpha grep -v -e extra -e timeout -h "/etc/xen/$VM.cfg" "/etc/remus/$VM.conf" </dev/null
	guest_on_alpha </dev/null
	client_knows "$XEN_VM_IP" 0
	step "Protecting the VM: its output now waits until beta has the checkpoint"
	as_root alpha remusctl protect "$VM" </dev/null
	protected_soon alpha </dev/null
	as_root beta xl list </dev/null
}

demo_xen() {
	step "A client writes to redis over one TCP connection"
	client_works
	sleep $((seconds / 2))
	as_root alpha remusctl status "$VM"
	step "Power failure: alpha's emulator is killed"
	host_kill alpha
	as_root beta remusctl -t 600 activate "$VM" --peer-is-dead
	as_root beta xl list
	step "The client reads back every acknowledged write, and beta's disk is checked"
	client_has_all >/dev/null
	disk_has_all beta
	say "demo: $(client_last | cut -d ' ' -f 1-6) disk=clean"
} </dev/null
