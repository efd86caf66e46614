# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# Two NICs with filters: one has its address as a parameter, and one snoops DHCP.  The second is mute
# without a lease, keeps its lease over a crash of remusd and a failover, and loses it when it expires.
# seconds: 600
export WITNESSED= # they would move the guest when its remusd crashes
# shellcheck source=tests/e2e/nwfilter.sh
. "$TESTS_DIR/e2e/nwfilter.sh"

LEASED=10.77.3.50 SERVER=10.77.3.1
second_passes() {
	[ "$(in_guest "ip addr add $1/24 dev eth1; ping -c 1 -W 2 -I $1 $SERVER >/dev/null; echo \$?")" = 0 ]
}
second_is_mute() { rules_lack beta $LEASED && ! second_passes $LEASED && passes "$VM_IP"; }
lease_for() { # SECONDS
	printf '%s\n' "start $LEASED" "end $LEASED" "interface $link" "min_lease 1" "option lease $1" \
		"lease_file /run/leases" "pidfile /run/udhcpd.pid" >"$E2E_TMP/udhcpd.conf"
	host_spawn client "dhcp$1" busybox udhcpd -f "$E2E_TMP/udhcpd.conf"
	guest_soon "udhcpc -i eth1 -n -q -t 3 -T 1 -s /bin/true >/dev/null; echo \$?" 0
	host_signal client "dhcp$1" TERM
}

VM_NIC="filter=clean-traffic,IP=$VM_IP gateway=$CLIENT_IP" pair_up \
	"nic = ${VM}t1 bridge=br0 at=00:10.0 filter=clean-traffic,CTRL_IP_LEARNING=dhcp gateway=$CLIENT_IP"
link=$(host_exec client ip -o addr show to "$CLIENT_IP" | awk '{ print $2 }')
host_exec client ip addr add $SERVER/24 dev "$link"
guest_soon "echo 1 >/proc/sys/net/ipv4/conf/all/arp_ignore; ip link set eth1 up; echo \$?" 0
! second_passes $LEASED || die "an address passes without a lease"
rules_lack alpha $LEASED || die "the first packet was taken for a lease"

lease_for 3600
wait_until 60 second_passes $LEASED || die "the leased address does not pass"
admits_soon beta $LEASED
protected_soon alpha
host_signal alpha remusd KILL
wait_until 60 host_exec alpha test -e "/run/remus/$VM.addresses" || die "the keeper saves no address"
remusd_begin alpha
wait_until 60 second_passes $LEASED || die "a crash of remusd has lost the lease"
protected_soon alpha
loses_host alpha
is_reached_and_cannot_spoof "after a failover"
second_passes $LEASED || die "the failover has lost the lease"
! second_passes 10.77.3.66 || die "another address passes after the failover"

lease_for 5
wait_until 60 second_is_mute || die "the address passes after its lease"

# The file that adopt leaves for a guest that is running under libvirt.
host_exec beta touch "/run/remus/$VM.incoming"
{ ctl beta check "$VM" 2>&1 || :; } | has "${VM}t1 admits only DHCP leases.* --reboot" ||
	die "a running guest would be adopted without its lease"
