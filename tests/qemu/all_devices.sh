# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2154 # dir is the caller's
# all_devices.sh - two VMs that together have every device.  Each function prints lines of a
# configuration, whose files are in $dir.

stored() { echo "disk = a:$dir/a/state/$1 b:$dir/b/state/$1 ${*:2}"; }
image() { echo "disk = $dir/image readonly $*"; }
device() { printf 'qemu_arg = -device %s\n' "$@"; }

lines_of_q35() {
	local i
	printf '%s\n' "cpus = 2" "spare_ports = 1" "guest_agent = on" "qemu_arg = -usb" \
		"qemu_arg = -bios $dir/firmware" "display = vnc:127.0.0.1:1 model=virtio" \
		"nic = n0 bridge=br0 offload=on at=01:00.0" "nic = n1 bridge=br0 model=e1000e" \
		"qemu_arg = -global ICH9-LPC.noreboot=off" "qemu_arg = -object rng-random,id=random"
	for i in 1 2 3; do
		device "pcie-root-port,id=pci.$i,bus=pcie.0,addr=0x1$i,chassis=$i"
	done
	device pcie-pci-bridge,id=pci.4,bus=pcie.0,addr=0x14 i82801b11-bridge,id=pci.5,bus=pcie.0,addr=0x15 \
		virtio-balloon-pci,bus=pci.3 i6300esb,bus=pci.4,addr=1 pvpanic-pci,bus=pci.5 \
		virtio-rng-pci,rng=random,max-bytes=64,period=10 vmgenid qemu-xhci,id=xhci usb-kbd,bus=xhci.0 \
		usb-tablet,bus=usb-bus.0,port=1 usb-mouse,bus=usb-bus.0,port=2
	stored 0.qcow2 bus=virtio format=qcow2 at=02:00.0 serial=first
	stored 1.raw bus=scsi format=raw
	stored 2.raw bus=sata unit=3
	stored 3.raw bus=tpm
	image bus=scsi
	image bus=sata
}

lines_of_pc() {
	printf '%s\n' "machine = pc" "firmware = $dir/firmware" "display = vnc:127.0.0.1:1" \
		"nic = n0 bridge=br0 model=virtio rom=on" "nic = n1 bridge=br0 model=e1000" \
		"nic = n2 bridge=br0 model=rtl8139" "qemu_arg = -usb" "qemu_arg = -object rng-builtin,id=random"
	device pci-bridge,id=pci.1,chassis_nr=1,addr=0x11 virtio-rng-pci,rng=random,bus=pci.1,addr=1 \
		virtio-{keyboard,mouse,tablet}-pci usb-tablet,bus=usb-bus.0,port=1 ib700 pvpanic vmcoreinfo
	stored 0.qcow2 bus=scsi format=qcow2 sector=4096
	stored 1.raw bus=virtio sector=4096
	stored 2.raw bus=ide unit=0 sector=512/4096
	stored 3.raw bus=sata
	stored flash bus=flash
	image bus=ide unit=2
	image bus=scsi media=disk
	image bus=virtio
}
