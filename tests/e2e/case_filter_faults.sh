# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# A learning filter, while libvirtd idles, restarts or is absent, rules are flushed, the filter is
# redefined, and remusd restarts.  The guest is always reached, and keeps its one address.
# seconds: 900
# shellcheck source=tests/e2e/nwfilter.sh
. "$TESTS_DIR/e2e/nwfilter.sh"

define_own() { # HOST BODY
	nwfilter "$1" define /dev/stdin >/dev/null <<-END
	<filter name='own' chain='root'><uuid>0e6b5a1c-6f0e-4c57-9d1a-3b1f4a7c2d10</uuid>$2</filter>
	END
}
CLEAN="<filterref filter='clean-traffic'/>"
check_says() { { ctl beta check "$VM" 2>&1 || :; } | has "$1" || die "the check does not say '$1'"; }

VM_NIC="filter=own" vm_lab
pair_witnesses
check_says "filter own needs libvirt, which does not respond: start libvirtd"
libvirt_on_both
check_says "libvirt has no filter own here"
define_own beta "<filterref filter='inner'/>"
check_says "libvirt has no filter inner here"
define_own beta "<rule action='drop' direction='in'><ip srcipaddr='\$FOE'/></rule>"
check_says "filter own needs a value for FOE: add ,FOE=VALUE"
if host_exec beta sysctl -qw net.bridge.bridge-nf-call-iptables=0; then
	define_own beta "<rule action='drop' direction='in'><tcp dstportstart='23'/></rule>"
	check_says "has rules for iptables, which does not see bridge br0"
	host_exec beta sysctl -qw net.bridge.bridge-nf-call-iptables=1
fi

echo "a filter that is redefined to need the address; a libvirtd that exits when idle"
define_own alpha "$CLEAN"
define_own beta ""
remusd_begin alpha
remusd_begin beta
define_own beta "$CLEAN"
wait_until 60 rules_have beta "^\(-s !\|! -s\) " || die "beta does not wait for an address"
libvirt_stop beta
host_spawn beta libvirtd libvirtd --timeout 15
soon alpha .state syncing
must alpha start "$VM"
protect_from alpha
wait_until 180 vm_answers || die "the guest does not answer"
admits_soon beta "$VM_IP"
is_reached_and_cannot_spoof "after the boot"
wait_until 60 libvirt_ended beta || die "remusd keeps libvirtd from exiting"
protected_soon alpha

echo "the backup loses its rules, and has no libvirtd"
host_exec beta nft flush ruleset
unprotected_for alpha "$VM_TAP has lost its filter: .* start libvirtd"
libvirt_start beta
protected_soon alpha
admits beta "$VM_IP" || die "protected without the rules"

echo "one rule goes; the binding goes; libvirtd restarts"
host_exec alpha ebtables -t nat -F "I-$VM_TAP-ipv4-ip"
admits_soon alpha "$VM_IP"
nwfilter beta binding-delete "$VM_TAP"
admits_soon beta "$VM_IP"
libvirt_rests alpha
libvirt_start alpha
is_reached_and_cannot_spoof "after a restart of libvirtd"

echo "a redefinition adds a rule for iptables, and a reload of the firewall removes it"
enters_iptables() { host_exec beta iptables -S | has -e "-A libvirt-out .* -g FO-$VM_TAP"; }
outer() { nwfilter beta dumpxml "remus-$VM_TAP"; }
has_followed() { [ "$(outer)" != "$before" ] && is_confirmed beta; }
wait_until 90 is_confirmed beta || die "the rules keep changing"
before=$(outer)
define_own beta "$CLEAN<rule action='drop' direction='in'><tcp dstportstart='23'/></rule>"
wait_until 90 has_followed && enters_iptables || die "the redefinition has no effect"
host_exec beta iptables -F
wait_until 60 enters_iptables || die "the rules of iptables are not restored"
wait_until 90 is_confirmed beta || die "the rules of iptables keep changing"

echo "the primary loses its rules, and has no libvirtd"
libvirt_rests alpha
host_exec alpha ebtables -t nat -F
wait_until 60 reason_matches alpha "has lost its filter" || die "alpha does not report its loss"
passes $SPOOFED || die "the guest is not reached without a filter"
libvirt_start alpha
admits_soon alpha "$VM_IP"

echo "remusd restarts, also without libvirtd"
restart_remusd alpha
admits alpha "$VM_IP" || die "the next remusd does not begin with the address"
is_reached_and_cannot_spoof "after a restart"
protected_soon alpha
libvirt_rests alpha
restart_remusd alpha
is_reached_and_cannot_spoof "after a restart without libvirtd"
wait_until 60 reason_matches alpha "rules of the previous remusd" || die "alpha reports no fault"
libvirt_start alpha
wait_until 60 get_is alpha .reason "" || die "alpha: $(vm_get alpha .reason)"

echo "a move, a move back, and a failover"
protected_soon alpha
must alpha move "$VM"
is_reached_and_cannot_spoof "after a move"
protected_soon beta
must beta move "$VM"
is_reached_and_cannot_spoof "after the move back"
protected_soon alpha
loses_host alpha
is_reached_and_cannot_spoof "after a failover"

host_signal beta remusd TERM
wait_until 120 remusd_ended beta || die "remusd does not end"
rules_lack beta "$VM_TAP" || die "rules stay behind"
! nwfilter beta list | grep remus- || die "a filter stays behind"
