# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# Clients reach the guest wherever it runs.  A move forwards frames.  The guest leaves a host whose
# gateway is silent.  The switch learns of a container and a VLAN in it, and the new host's bridge
# of an e1000's multicast groups, after a move and after a failover.
# shellcheck source=tests/e2e/drivers.sh
. "$TESTS_DIR/e2e/drivers.sh"

BOX=02:77:00:00:00:02 TAGGED=02:77:00:00:00:03
switch_has() { bridge -n "$LAB_SWITCH" fdb show br brs | has "^$1 dev s-$2 "; }
bridge_has() { host_exec "$2" bridge mdb show | has "port ${VM}t1 grp $1"; }
is_known_at() { # HOST
	local mac
	for mac in $BOX $TAGGED; do
		wait_until 10 switch_has "$mac" "$1" || die "the switch does not have $mac at $1"
	done
	wait_until 10 bridge_has ff02::1:ff00:20 "$1" || die "$1 does not know the IPv6 group"
	wait_until 10 bridge_has 239.7.7.7 "$1" || die "$1 does not know the IPv4 group"
}
snoop_anew() { # HOST
	host_exec "$1" ip link set br0 type bridge mcast_snooping 1
	host_exec "$1" sh -c "ip link set ${VM}t1 nomaster; ip link set ${VM}t1 master br0"
}

drivers_over llc stp bridge veth garp mrp 8021q e1000
shell_over
guest_copy_program "$(command -v ip)" /opt/ip "$OVER"
image_over
VM_MEMORY=160M pair_up \
	"nic = ${VM}t1 bridge=br0 model=e1000 at=00:10.0 gateway=$CLIENT_IP"
snoop_anew alpha
# Each further address sends one frame, and never again.
in_guest "exec 2>&1; ip=/opt/ip
	echo 1 >/proc/sys/net/ipv4/conf/all/arp_ignore
	\$ip link add br0 up type bridge mcast_snooping 0; \$ip link set eth1 up master br0
	echo 1 >/proc/sys/net/ipv6/conf/default/disable_ipv6
	\$ip link add port type veth peer name box address $BOX
	\$ip link set port up master br0; \$ip link set box up
	\$ip link add tagged link eth0 up address $TAGGED type vlan id 5"
guest_soon "cat /sys/class/net/br0/brif/eth1/state" 3
in_guest "exec 2>&1; ip addr add fd00:77::20/64 dev br0
	/opt/ip addr add 239.7.7.7/32 dev br0 autojoin
	for dev in box tagged; do arping -q -D -c 1 -I \$dev 10.77.9.9; done"
is_known_at alpha
client_begin

# The gap of this move lasts until pings have been sent into it.
snoop_anew beta
waiting=$(qemu_pid beta)
host_exec beta kill -s STOP "$waiting"
host_spawn alpha move remusctl move "$VM"
wait_until 20 grep -q "the guest was stopped" "$LAB_DIR/beta-remusd.log" || die "beta does not load the guest"
host_spawn client ping ping -n -O -i 0.05 "$VM_IP"
wait_until 10 grep -qs "no answer yet for icmp_seq=2" "$LAB_DIR/client-ping.log" || die "no gap"
host_exec beta kill -s CONT "$waiting"
wait_until 20 grep -q "bytes from .* icmp_seq=1 " "$LAB_DIR/client-ping.log" ||
	die "the move has lost a ping"
host_signal client ping TERM
protected_soon beta
is_known_at beta

snoop_anew alpha
bridge -n "$LAB_SWITCH" link set dev s-beta state 0 # the carrier stays
soon alpha .role primary 60
grep -q "gateway $CLIENT_IP does not respond" "$LAB_DIR/beta-remusd.log" || die "beta names no cause"
is_known_at alpha
bridge -n "$LAB_SWITCH" link set dev s-beta state 3
snoop_anew beta
protected_soon alpha

loses_host alpha
is_known_at beta
client_goes_on 60
client_end
