# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# domain.sh - the guest of the Xen lab; a part of lib.sh.
#
#   xen_config [LINE...]      print an xl.cfg; XEN_VM, XEN_VM_IP,
#                             XEN_MEMORY, XEN_LOAD, XEN_TYPE (pvh, hvm, pv),
#                             XEN_GUEST_DISK (a file there, with a file system),
#                             XEN_VIFS (1), XEN_VCPUS (1), XEN_NO_PV=1 (hvm without PV drivers),
#                             XEN_VIFNAME (what the names of its interfaces in dom0 begin with)
#   xen_create NAME [LINE...] ... and start it on host NAME; the file stays there
#                             as /etc/xen/GUEST.cfg
#   xen_destroy NAME          end the guest
#   xen_guests NAME           the names of all that run there
#   xen_answers               does its redis answer the client?

xen_memory() { if [ "$XEN_TYPE" = hvm ]; then echo "${XEN_MEMORY:-160}"; else echo "${XEN_MEMORY:-128}"; fi; }

xen_append() {
	echo "console=hvc0 quiet panic=-1 cryptomgr.notests rdinit=/init-xen remus.door=1 $GUEST_QUICK" \
		"remus.ip=$XEN_VM_IP/24 remus.gw=$XEN_CLIENT_IP" ${XEN_LOAD:+"remus.load=$XEN_LOAD"} \
		${XEN_GUEST_DISK:+remus.disk=1} ${XEN_NO_PV:+nopv console=ttyS0 no_timer_check remus.button=0}
}

# HOST.  With `kernel` in its xl.cfg, an HVM guest's BIOS would read for a quarter of an hour.
xen_boot_disk() {
	local disk=$LAB_DIR/boot.img
	rm -f "$disk"
	mformat -C -i "$disk" -t 48 -h 16 -s 63 ::
	mcopy -i "$disk" "$XEN_GUEST_DIR/vmlinuz" ::vmlinuz
	zstd -q <"$LAB_DIR/guest-initrd" | mcopy -i "$disk" - ::initrd
	echo "default vmlinuz initrd=initrd $(xen_append)" | mcopy -i "$disk" - ::syslinux.cfg
	syslinux --install "$disk"
	truncate -s "$XEN_BOOT_DISK_SIZE" "$disk"
	xen_on "$1" mkdir -p "${XEN_BOOT_DISK%/*}" </dev/null
	xen_send "$1" "$disk" "$XEN_BOOT_DISK"
}

xen_data_disk() { # HOST
	rm -f "$LAB_DIR/data.img"
	guest_disk "$LAB_DIR/data.img" "$XEN_DISK_SIZE"
	xen_on "$1" mkdir -p "${XEN_GUEST_DISK%/*}" </dev/null
	xen_send "$1" "$LAB_DIR/data.img" "$XEN_GUEST_DISK"
}

xen_config() {
	local type=$XEN_TYPE vifs='' disks='' data=xvda i
	for ((i = 0; i < ${XEN_VIFS:-1}; i++)); do
		vifs+="\"mac=00:16:3e:77:02:1$i,bridge=br0,model=e1000${XEN_VIFNAME:+,vifname=$XEN_VIFNAME$i}\", "
	done
	if [ "$type" = hvm ]; then
		disks="\"$XEN_BOOT_DISK,raw,xvda,rw\", " data=xvdb
		printf '%s\n' 'vga = "none"' 'vnc = 0' 'usb = 0' 'hdtype = "ahci"' 'tsc_mode = "native"' 'boot = "c"' \
			${XEN_NO_PV:+'xen_platform_pci = 0' "serial = \"file:/var/log/xen/console/$XEN_VM.serial\""}
	else
		printf '%s\n' 'kernel = "/lab/guest/vmlinux"' 'ramdisk = "/lab/guest/initrd"' "extra = \"$(xen_append)\""
	fi
	if [ -n "${XEN_NO_PV:-}" ]; then # the devices of a usual Windows guest
		printf '%s\n' 'vga = "stdvga"' 'vnc = 1' 'usb = 1' 'usbdevice = "tablet"'
		disks+='",,hdc,cdrom", '
	fi
	[ -z "${XEN_GUEST_DISK:-}" ] || disks+="\"$XEN_GUEST_DISK,raw,$data,rw\""
	cat <<-END
	name = "$XEN_VM"
	type = "$type"
	memory = $(xen_memory)
	vcpus = ${XEN_VCPUS:-1}
	vif = [ $vifs]
	disk = [ $disks ]
	on_crash = "preserve"
	END
	[ $# -eq 0 ] || printf '%s\n' "$@"
}

xen_create() {
	local name=$1
	shift
	[ "$XEN_TYPE" != hvm ] || xen_boot_disk "$name"
	[ -z "${XEN_GUEST_DISK:-}" ] || xen_data_disk "$name"
	xen_config "$@" | xen_on "$name" sh -c 'cat >"$1"' - \
		"/etc/xen/$XEN_VM.cfg"
	xen_on "$name" xl create "/etc/xen/$XEN_VM.cfg" </dev/null
	wait_until 60 xen_answers || {
		xen_guest_log "$name" >&2
		die "the guest on $name does not answer"
	}
}

# The names of all guests there, but a dying one's.
xen_guests() {
	xen_on "$1" xl list </dev/null |
		awk 'NR > 1 && $1 != "Domain-0" && $1 != "(null)" { print $1 }'
}

xen_destroy() { xen_on "$1" xl destroy "$XEN_VM" </dev/null; }

xen_guest_log() {
	xen_on "$1" sh -c 'tail -n 40 /var/log/xen/console/*; xl dmesg | tail' \
		</dev/null
}

xen_answers() {
	[ "$(host_exec client timeout 5 redis-cli -h "$XEN_VM_IP" ping 2>&1)" \
		= PONG ]
}
