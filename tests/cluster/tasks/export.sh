# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2034 # for 90-tasks.sh

before_export() { packages_need libvirt; }

guest_hardware() {
	in_guest 'cd /sys && grep . bus/pci/devices/*/modalias class/net/*/address block/vd*/size \
		devices/system/cpu/online'
}
# shellcheck disable=SC2120 # import.sh has options
has_same_hardware() { # [DIFF-OPTION...]
	wait_for 180 "the guest's shell" in_guest true
	guest_hardware | diff "$@" "$LAB_DIR/web.hardware" - || die "the guest has other hardware"
}

# libvirt would change the owner of the lab's own.
copy_kernel() {
	local part node file
	for part in kernel initrd; do
		file=$(quiet alpha xmllint --xpath "string(//$part)" /run/web.xml)
		for node in alpha beta; do
			quiet $node install -m 644 "$file" "$LIBVIRT_IMAGES/web.$part"
		done
		quiet alpha sed -i "s|<$part>[^<]*|<$part>$LIBVIRT_IMAGES/web.$part|" /run/web.xml
	done
}

task_export() {
	local node said
	for node in alpha beta; do
		libvirt_start $node
		# Its mount namespace predates the lab's /var/lib/libvirt.
		quiet $node systemctl restart remus-node
	done
	guest_hardware >"$LAB_DIR/web.hardware"
	! said=$(quiet alpha remusctl export web 2>&1) && [[ $said == *'pcs resource disable web'* ]] ||
		die "export has not refused a running guest: $said"
	client_ends
	types
	! said=$(quiet beta remusctl export web 2>&1) && [[ $said == *'disks on alpha are newer'* ]] ||
		die "export has not refused the backup's disks: $said"
	types
	[[ $TYPED == *"move /var/lib/remus/web.img"* ]] || die "no note on the disk's directory"
	copy_kernel
	types_rest
	WALK_OVER=1
	has_same_hardware
}
