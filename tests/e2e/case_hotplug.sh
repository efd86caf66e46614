# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# A protected guest gets a CD, a NIC and a disk, and has them after a failover.  It loses them
# again, and a second failover does not bring them back.  A reboot moves no device.
# HOTPLUG_LINES has more lines for the configuration, such as "machine = pc".
# seconds: 600
# shellcheck source=tests/e2e/hotplug.sh
. "$TESTS_DIR/e2e/hotplug.sh"

SECOND_IP=10.77.2.11
MAC=52:54:00:77:00:02

# The guest answers for the second address only on the second NIC.
second_nic_up() {
	guest_soon "cat /sys/class/net/eth1/address" $MAC
	in_guest "echo 1 >/proc/sys/net/ipv4/conf/all/arp_ignore
		ip addr add $SECOND_IP/32 dev eth1; ip link set eth1 up
		ip route add $CLIENT_IP dev eth1 table 2; ip rule add from $SECOND_IP table 2"
}
second_answers() { [ "$(host_exec client timeout 5 redis-cli -h $SECOND_IP ping 2>&1)" = PONG ]; }
addresses() { in_guest "ls /sys/bus/pci/devices"; }

hotplug_up "${HOTPLUG_LINES:-}"
before=$(addresses)

must alpha insert "$VM" $LIB/one.iso
label_is sr0 one.iso
must beta insert "$VM" $LIB/two.iso
label_is sr0 two.iso
must beta attach "$VM" "nic=${VM}t1" bridge=br0 mac=$MAC offload=on queues=3
second_nic_up
wait_until 60 second_answers || die "the new NIC does not answer"
must alpha attach "$VM" "disk=$LIB/read only.img" readonly
label_is vda "read only.img"
all_is_well

fail_over
label_is sr0 two.iso
label_is vda "read only.img"
wait_until 60 second_answers || die "the new NIC does not answer after the failover"
fact "a CD, a NIC and a disk were added, and survived their host"

must alpha eject "$VM"
must alpha detach "$VM" nic=$MAC
must beta detach "$VM" "disk=$LIB/read only.img"
for h in alpha beta; do
	! host_exec $h ip link show "${VM}t1" 2>/dev/null || die "$h still has the TAP"
done
all_is_well

host_kill "$primary"
take_over
label_is sr0 ""
in_guest "echo 1 >/sys/bus/pci/rescan"
[ "$(addresses)" = "$before" ] || die "PCI devices: $before, and now: $(addresses)"
fact "they were removed, and stayed away"
client_end

backup_returns
must alpha attach "$VM" "disk=$LIB/data.img" readonly
label_is vda data.img
before=$(addresses)
boot=$(in_guest "cat /proc/sys/kernel/random/boot_id")
must "$primary" reset "$VM"
guest_soon "grep -vc $boot /proc/sys/kernel/random/boot_id" 1
label_is vda data.img
[ "$(addresses)" = "$before" ] || die "PCI devices: $before, and after a reboot: $(addresses)"
