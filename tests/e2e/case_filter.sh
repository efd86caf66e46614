# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# libvirt's clean-traffic without an address, and with a gateway.  The backup gets the address that the
# primary has learnt, and restores rules that were flushed.  Its libvirtd is not needed for a move.
# shellcheck source=tests/e2e/nwfilter.sh
. "$TESTS_DIR/e2e/nwfilter.sh"

VM_NIC="filter=clean-traffic gateway=$CLIENT_IP" pair_up
admits_soon alpha "$VM_IP"
rules_rest beta
host_exec beta touch /run/flushed
host_exec beta ebtables -t nat -F
wait_until 60 host_exec beta test "/etc/libvirt/nwfilter/remus-$VM_TAP.xml" -nt /run/flushed ||
	die "the filter is not applied again"
admits_soon beta "$VM_IP"
libvirt_rests beta
protected_soon alpha

must alpha move "$VM"
is_reached_and_cannot_spoof "after a move"
protected_soon beta
! grep "gateway .* does not respond" "$LAB_DIR"/*-remusd.log || die "the filter drops the probes"
