# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2034,SC2153 # set here for those who source it
#
# IMPORT FROM LIBVIRT in remus-import(7): its commands as they stand there, but for the addresses.
# libvirt is real; scp to beta is fake.

# shellcheck source=tests/lib/libvirt.sh
. "$TESTS_DIR/lib/libvirt.sh"

# As virt-install makes them; its own kernel saves the installation.
import_xml() {
	cat <<-END
	<domain type='qemu'>
	  <name>web</name>
	  <uuid>6f0a3c1e-54a2-4b55-9d0f-2f1d6f0b7a11</uuid>
	  <memory unit='KiB'>131072</memory>
	  <currentMemory unit='KiB'>131072</currentMemory>
	  <vcpu placement='static'>1</vcpu>
	  <os>
	    <type arch='x86_64' machine='pc-q35-7.2'>hvm</type>
	    <kernel>$GUEST_KERNEL</kernel>
	    <initrd>$GUEST_INITRD</initrd>
	    <cmdline>$(guest_append "${VM_ADDR[web]}/24" "$CLIENT_IP" "" remus.disk=1)</cmdline>
	  </os>
	  <features><acpi/><apic/></features>
	  <clock offset='utc'/>
	  <devices>
	    <emulator>/usr/bin/qemu-system-x86_64</emulator>
	    <disk type='file' device='disk'>
	      <driver name='qemu' type='qcow2' discard='unmap'/>
	      <source file='$LIBVIRT_IMAGES/web.qcow2'/>
	      <target dev='vda' bus='virtio'/>
	      <address type='pci' domain='0x0000' bus='0x04' slot='0x00' function='0x0'/>
	    </disk>
	    <controller type='usb' index='0' model='qemu-xhci' ports='15'>
	      <address type='pci' domain='0x0000' bus='0x02' slot='0x00' function='0x0'/>
	    </controller>
	    <controller type='pci' index='0' model='pcie-root'/>
	$(for i in 1 2 3 4 5; do
		echo "<controller type='pci' index='$i' model='pcie-root-port'>" \
			"<model name='pcie-root-port'/><target chassis='$i' port='0x1$((i - 1))'/>" \
			"<address type='pci' domain='0x0000' bus='0x00' slot='0x02'" \
			"function='0x$((i - 1))'$([ "$i" != 1 ] || echo " multifunction='on'")/>" \
			"</controller>"
	done)
	    <interface type='bridge'>
	      <mac address='52:54:00:6b:3c:58'/>
	      <source bridge='br0'/>
	      <model type='virtio'/>
	      <address type='pci' domain='0x0000' bus='0x01' slot='0x00' function='0x0'/>
	    </interface>
	    <serial type='pty'><target type='isa-serial' port='0'/></serial>
	    <console type='pty'><target type='serial' port='0'/></console>
	    <graphics type='vnc' port='-1' autoport='yes'/>
	    <video><model type='virtio' heads='1' primary='yes'/></video>
	    <memballoon model='virtio'/>
	    <rng model='virtio'><backend model='random'>/dev/urandom</backend></rng>
	  </devices>
	</domain>
	END
}

import_fake_scp() { # DIRECTORY
	local bin=$1
	mkdir -p "$bin"
	cat >"$bin/scp" <<-END
	#!/bin/bash -eu
	[ "\$1" != -p ] || shift
	case \${!#} in
	beta:/etc/remus/) to=$(host_dir beta etc) ;;
	esac
	cp -p "\${@:1:\$#-1}" "\$to/"
	END
	chmod 755 "$bin"/*
}

# For the domain web, which is shut off on alpha.
import_types() {
	local TO_TYPE TYPED
	mapfile -t TO_TYPE < <(page_commands import "$TESTS_DIR/../man/remus-import.7" |
		sed 's/192\.0\.2\./10.77.1./g')
	[ ${#TO_TYPE[@]} -eq 4 ] || die "remus-import(7) has other commands than these four"
	import_fake_scp "$LAB_DIR/fake"
	on alpha bash -ec "$(tutorial_key_command /etc/remus/key)"
	types
	not virsh_on alpha start web
	PATH=$LAB_DIR/fake:$PATH types_rest
}

# A libvirt domain is protected by the commands of remus-import(7), and survives its host (fresh)
case_import() {
	local n
	local NODE_DIRS="$NODE_DIRS /var/lib/libvirt"
	VMS=(web)
	VM_ADDR[web]=${VM_ADDR[vm1]}
	for n in alpha beta; do
		mkdir -p "$(host_dir "$n" "disk$LIBVIRT_IMAGES")"
	done
	guest_disk "$LAB_DIR/web.img"
	qemu-img convert -O qcow2 "$LAB_DIR/web.img" "$(host_dir alpha "disk$LIBVIRT_IMAGES")/web.qcow2"

	packages_need libvirt
	cluster_start alpha beta
	libvirt_start alpha
	import_xml | virsh_on alpha define /dev/stdin
	import_types
	settled
	P=$(where_promoted web-clone)
	watch_start web
	node_crash "$P"
	watch_goes_on web
	node_rejoin "$P"
	settled
	watch_end web "$P $(other "$P")"
}
