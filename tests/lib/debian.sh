# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# debian.sh - an ordinary server, as its administrator has it: Debian with GRUB,
# systemd, PostgreSQL and sshd on one disk, which boots by BIOS or UEFI, also with
# Secure Boot.  Nothing in it knows of the product.  Made once, and cached.
#
#   debian_image             sets DEBIAN_DISK, a qcow2 image of $DEBIAN_SIZE, and
#                            DEBIAN_KEY, with which root is let in by ssh
#   debian_disk_check IMAGE  is its file system whole?
#
# Its address is $VM_IP/24.  Needs packages, common, guest and vm.

# shellcheck source=tests/lib/archive.sh
. "${BASH_SOURCE[0]%/*}/archive.sh"

DEBIAN_MIB=3072
DEBIAN_SIZE=${DEBIAN_MIB}M
DEBIAN_PACKAGES="systemd-sysv udev dbus iproute2 linux-image-cloud-amd64
	grub-pc-bin grub-efi-amd64-signed shim-signed grub2-common
	openssh-server postgresql sqlite3 xfsprogs"
DEBIAN_FIRST=2048 # sector of the root partition; the EFI system partition follows it
DEBIAN_ESP_SECTORS=16384
DEBIAN_SECTORS=$((DEBIAN_MIB * 2048 - DEBIAN_FIRST - DEBIAN_ESP_SECTORS))

debian_settings() { # ROOT UUID
	echo debian >"$1/etc/hostname"
	echo "127.0.0.1 localhost debian" >"$1/etc/hosts"
	echo "UUID=$2 / ext4 errors=remount-ro 0 1" >"$1/etc/fstab"
	: >"$1/etc/machine-id"
	cat >"$1/etc/systemd/network/lan.network" <<-END
	[Match]
	Name=en*
	[Network]
	Address=$VM_IP/24
	END
	systemctl --quiet --root="$1" enable systemd-networkd
	install -d -m 700 "$1/root/.ssh"
	cp "${1%/*}/out/key.pub" "$1/root/.ssh/authorized_keys"
}

# What grub-install(8) does on a disk that it can see.
debian_grub() { # ROOT UUID DISK
	local root=$1 uuid=$2 disk=$3 kernel version esp
	for kernel in "$root"/boot/vmlinuz-*; do
		version=${kernel##*/vmlinuz-}
	done
	mkdir "$root/boot/grub"
	cat >"$root/boot/grub/grub.cfg" <<-END
	set timeout=0
	serial --unit=0 --speed=115200
	terminal_output serial
	if [ "\$grub_platform" = efi ]; then insmod efi_gop; fi
	menuentry Debian {
		search --no-floppy --fs-uuid --set=root $uuid
		linux /boot/vmlinuz-$version root=UUID=$uuid ro console=tty0 console=ttyS0
		initrd /boot/initrd.img-$version
	}
	END
	cp -r "$root/usr/lib/grub/i386-pc" "$root/boot/grub/"
	cat >"$root/tmp/early.cfg" <<-END
	search --no-floppy --fs-uuid --set=root $uuid
	set prefix=(\$root)/boot/grub
	END
	chroot "$root" grub-mkimage -O i386-pc -c /tmp/early.cfg -p /boot/grub \
		-o /tmp/core.img biosdisk part_msdos ext2 search search_fs_uuid
	# Between the partition table and the first partition.
	dd if="$root/usr/lib/grub/i386-pc/boot.img" of="$disk" bs=440 count=1 \
		conv=notrunc status=none
	dd if="$root/tmp/core.img" of="$disk" seek=1 conv=notrunc status=none
	# UEFI tries BOOTX64.EFI on a disk for which it has no boot entry.  Debian's signed GRUB
	# reads EFI/debian/grub.cfg.
	echo "configfile \$prefix/grub.cfg" >>"$root/tmp/early.cfg"
	esp=$disk@@$(((DEBIAN_FIRST + DEBIAN_SECTORS) * 512))
	mformat -i "$esp" -T "$DEBIAN_ESP_SECTORS" ::
	mmd -i "$esp" ::EFI ::EFI/BOOT ::EFI/debian
	mcopy -i "$esp" "$root/usr/lib/shim/shimx64.efi.signed" ::EFI/BOOT/BOOTX64.EFI
	mcopy -i "$esp" "$root/usr/lib/grub/x86_64-efi-signed/grubx64.efi.signed" ::EFI/BOOT/grubx64.efi
	mcopy -i "$esp" "$root/tmp/early.cfg" ::EFI/debian/grub.cfg
	rm "$root/tmp"/{core.img,early.cfg}
}

debian_make() { # TMP
	local tmp=$1 uuid
	read -r uuid </proc/sys/kernel/random/uuid
	mkdir "$tmp/out"
	ssh-keygen -q -t ed25519 -N '' -C test -f "$tmp/out/key"
	archive_root "$tmp" minbase "$DEBIAN_PACKAGES"
	debian_settings "$tmp/root" "$uuid"
	truncate -s "$DEBIAN_SIZE" "$tmp/disk"
	printf '%s\n' "$DEBIAN_FIRST,$DEBIAN_SECTORS,L,*" ",$DEBIAN_ESP_SECTORS,U" |
		sfdisk --quiet --label dos "$tmp/disk"
	debian_grub "$tmp/root" "$uuid" "$tmp/disk"
	mke2fs -q -t ext4 -U "$uuid" -E "offset=$((DEBIAN_FIRST * 512))" \
		-d "$tmp/root" "$tmp/disk" "$((DEBIAN_SECTORS / 2))k"
	qemu-img convert -O qcow2 "$tmp/disk" "$tmp/out/disk.qcow2"
}

debian_image() {
	local digest
	# shellcheck disable=SC2086 # words
	digest=$({ declare -f archive_root debian_make debian_settings debian_grub
		echo "$DEBIAN_MIB $VM_IP"
		apt-cache policy $DEBIAN_PACKAGES | grep -E '^[^ ]|Candidate'; } |
		sha256sum | cut -c 1-16)
	archive_cached DEBIAN_DISK server "$digest" debian_make
	# shellcheck disable=SC2034 # for those who source it
	DEBIAN_KEY=$DEBIAN_DISK/key
	DEBIAN_DISK=$DEBIAN_DISK/disk.qcow2
}

debian_disk_check() { guest_disk_check "$1" debian_disk_look; }
debian_disk_look() {
	qemu-img convert -O raw "$1" "$2/disk" &&
		guest_fs_is_whole "$2/disk?offset=$((DEBIAN_FIRST * 512))"
}
