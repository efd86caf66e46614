#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# attach, detach, insert and eject with the real QEMU, whose guest is only its BIOS.  That releases
# no device until it is reset.  tests/e2e has the cases with Linux.
# shellcheck source=apply_lab.sh
. "$(dirname "$0")/apply_lab.sh"

command -v qemu-system-x86_64 >/dev/null || { echo "no qemu-system-x86_64"; exit 77; }
[ -c /dev/net/tun ] || { echo "no /dev/net/tun"; exit 77; }
export REMUS_TRACK_LIB=$build/src/libremus-track.so
chmod 755 "$dir"
for n in a b; do
	sed -i '/^memory\|^driver/d' "$dir/$n/vm1.conf"
	printf '%s\n' "memory = 16M" "accel = tcg" "nic = none" "disk = none" "spare_ports = 3" \
		"link_timeout = 60s" "shutdown_timeout = 0" >>"$dir/$n/vm1.conf"
	mkdir "$dir/$n/images"
	truncate -s 1M "$dir/$n/images/"{cd.iso,disk.img}
	echo "path = $top/images" >"$dir/$n/allow"
done
truncate -s 1M "$dir/a/images/only-here.iso"

is_ready() { grep -q -- '-> backup' "$dir/$1.log"; }
# The devices that the waiting QEMU was started with.
waits_with() { # NODE PATTERN
	local p
	for p in $(cat /proc/"${pid[$1]}"/task/*/children); do
		tr '\0' ' ' <"/proc/$p/cmdline"
		echo
	done 2>/dev/null | grep -q -- "share=on.*$2"
}

# An Open vSwitch that hangs while $dir/hangs exists, and then refuses the port.
mkdir "$dir/bin"
cat >"$dir/bin/ovs-vsctl" <<END
#!/bin/sh
[ "\$3" != br9 ] || exit 2
[ "\$3" = add-port ] || exit 0
touch $dir/hangs
while [ -e $dir/hangs ]; do sleep 0.05; done
exit 1
END
chmod 755 "$dir/bin/ovs-vsctl"
PATH=$dir/bin:$PATH

services
for n in a b; do
	enter $n
	up $n
done
eventually "a is ready" is_ready a
eventually "b is ready" is_ready b
refuses a "the guest does not run" insert vm1 "$top/images/cd.iso"
does a start vm1
does a protect vm1 --wait

refuses a "usage: remusctl attach NAME" attach vm1 cd=x
refuses a "absolute path" insert vm1 cd.iso
refuses a "only-here.iso" insert vm1 "$top/images/only-here.iso"
refuses a "has no NIC t9" detach vm1 nic=t9
refuses a "br9" attach vm1 nic=t1 bridge=br9
refuses a "cannot hold these arguments" attach vm1 nic=t1 $'vlan=1\ncpus = 2'
refuses a "changes only at a boot" attach vm1 nic=t1 at=00:05.0

sed -i 's/^nic.*/nic = t5 bridge=ovs0 at=f0:00.0/' "$dir/a/vm1.conf"
refuses a "cannot join bridge" reload vm1 &
pid[reload]=$!
eventually "ovs-vsctl hangs" test -e "$dir/hangs"
does a checkpoint vm1
rm "$dir/hangs"
wait "${pid[reload]}"
unset "pid[reload]"
cp "$dir"/{b,a}/vm1.conf

does b insert vm1 "$top/images/cd.iso"
does a attach vm1 nic=t1
does a attach vm1 nic=t2 model=e1000e
does a attach vm1 nic=t2
refuses a "configured without model=rtl8139" attach vm1 nic=t2 model=rtl8139
does a attach vm1 "disk=$top/images/disk.img" readonly
refuses a "no free port" attach vm1 nic=t3
eventually "b waits with the devices" waits_with b "virtio-net-pci,.*e1000e.*cd.iso.*disk.img"

for n in a b; do
	sed '/^nic = t2/s/$/ isolated=on bridge=br1/' "$dir/$n/vm1.conf" >"$dir/$n/vm1.conf.next"
done
refuses a "would undo 'nic = t2.*isolated=on" detach vm1 nic=t1
rm "$dir"/?/vm1.conf.next
refuses a "the guest has not released" detach vm1 nic=t1 --timeout 1
does a reset vm1
is_half_done() { on a status vm1 | grep -q "half done *nic"; }
eventually "the reset releases the NIC" is_half_done
does a checkpoint vm1
crash a
does b activate vm1 --peer-is-dead
! waits_with b virtio-net-pci, || fail "the takeover has brought the NIC back"
does b detach vm1 nic=t1 --without a
does b eject vm1 --without a
! grep -w "t1\|cd.iso" "$dir/b/vm1.conf" || fail "the lines are still there"

misses_gateway() { on b status vm1 | grep -q "gateway 192.0.2.9 does not respond"; }
ip -n "$other" link add br1 up type bridge
does b attach vm1 nic=t3 bridge=br1 --without a
sed -i '/^nic = t3/s/$/ gateway=192.0.2.9/' "$dir/b/vm1.conf"
does b reload vm1
eventually "a reload applies a gateway" misses_gateway
