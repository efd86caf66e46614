# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# seconds: 900
#
# Secure Boot and a TPM, with Debian's signed shim, GRUB and kernel.  The guest's LUKS key is sealed
# to PCRs 0 and 7.  It unlocks the volume after a takeover, after a reboot there, and after a cold
# boot on the other node.  Each boot first tries an unsigned loader, which the firmware must refuse.
# shellcheck source=tests/e2e/drivers.sh
. "$TESTS_DIR/e2e/drivers.sh"

packages_need secure_boot
work=$E2E_TMP/secure_boot
mkdir -p "$work"

# ---- the guest ----

drivers_over virtio_blk efivarfs dm-mod dm-crypt ecb xts
guest_copy_program /usr/bin/tpm2 /bin/tpm2 "$OVER"
guest_copy_program /sbin/cryptsetup /bin/cryptsetup "$OVER"
for lib in libtss2-tcti-device.so.0 libgcc_s.so.1; do # loaded at run time
	guest_copy_program "/lib/x86_64-linux-gnu/$lib"{,} "$OVER"
done
mkdir -p "$OVER/serve"
printf '%s\n' '#!/bin/busybox sh' 'exec nc -ll -p "$1" -e /bin/sh' >"$OVER/serve/shell"
cat >"$OVER/bin/vault" <<'END'
#!/bin/busybox sh
set -eo pipefail
export TPM2TOOLS_TCTI=device:/dev/tpmrm0 DM_DISABLE_UDEV=1
PCRS=sha256:0,7 KEY=0x81000001 VOLUME=/dev/vdc
mkdir -p /run/cryptsetup
cd /tmp
unlock() { tpm2 unseal -c $KEY -p pcr:$PCRS >key 2>/dev/null && cryptsetup open -d key $VOLUME vault; }
case $1 in
create) # the key is stored only in the TPM
	head -c 32 /dev/urandom >key
	cryptsetup luksFormat -q --type luks2 --pbkdf pbkdf2 --pbkdf-force-iterations 1000 \
		--luks2-keyslots-size 1M $VOLUME key >/dev/null 2>&1 # it warns of that size
	tpm2 createpolicy -Q --policy-pcr -l $PCRS -L policy
	tpm2 createprimary -Q -G ecc -c primary
	tpm2 create -Q -C primary -L policy -i key -c sealed
	tpm2 evictcontrol -Q -c $KEY 2>/dev/null || : # the previous one
	tpm2 evictcontrol -Q -c sealed $KEY
	rm key
	unlock
	echo "$2" | dd of=/dev/mapper/vault bs=512 conv=sync,fsync 2>/dev/null
	cryptsetup close vault
	echo created ;;
read)
	unlock || { echo locked; exit; }
	head -n 1 /dev/mapper/vault
	cryptsetup close vault ;;
extend)
	tpm2 pcrextend "7:sha256=$(printf %064d 1)"
	echo extended ;;
secure)
	mount -t efivarfs efivarfs /sys/firmware/efi/efivars
	cat /sys/firmware/efi/efivars/SecureBoot-* | tail -c 1 | od -An -tu1 | tr -d ' ' ;;
esac
END
chmod 755 "$OVER/serve/shell" "$OVER/bin/vault"
image_over

make_esp() { # IMAGE LOADER
	truncate -s 128M "$1"
	mformat -i "$1" ::
	mmd -i "$1" ::EFI ::EFI/BOOT ::EFI/debian
	mcopy -i "$1" "$2" ::EFI/BOOT/BOOTX64.EFI
}
(cd "$work" && packages_apt download shim-signed shim-unsigned grub-efi-amd64-signed) ||
	skip "cannot download Debian's boot loaders"
for deb in "$work"/*.deb; do
	dpkg -x "$deb" "$work"
done
make_esp "$work/unsigned.img" "$work/usr/lib/shim/shimx64.efi"
make_esp "$work/signed.img" "$work/usr/lib/shim/shimx64.efi.signed"
printf '%s\n' "linux /vmlinuz $(guest_append "$VM_IP/24" "$CLIENT_IP")" "initrd /initrd" boot \
	>"$work/grub.cfg"
mcopy -i "$work/signed.img" "$work/usr/lib/grub/x86_64-efi-signed/grubx64.efi.signed" \
	::EFI/BOOT/grubx64.efi
mcopy -i "$work/signed.img" "$work/grub.cfg" ::EFI/debian/
mcopy -i "$work/signed.img" "$GUEST_VMLINUZ" "$GUEST_INITRD" ::

# Only alpha has disks; beta's are created.
prepare() {
	local lib
	lib=$(host_dir alpha lib)
	sed -i '/^\(kernel\|initrd\|append\) /d' "$(host_dir alpha etc)/$VM.conf" \
		"$(host_dir beta etc)/$VM.conf"
	cp "$work"/{unsigned,signed}.img "$lib/"
	cp /usr/share/OVMF/OVMF_VARS_4M.ms.fd "$lib/vars.fd"
	truncate -s 8M "$lib/luks.img"
	(umask 077; truncate -s 1M "$lib/vm1.tpm")
}

# ---- what it must do ----

in_guest() { echo "$*; exit" | host_exec client timeout 120 busybox nc "$VM_IP" 7000; }
vault_says() { # REPLY ARG...
	local got
	got=$(in_guest "vault ${*:2} 2>&1") || :
	[ "$got" = "$1" ] || die "vault ${*:2}: '$got', not '$1'"
}
is_new_boot() {
	local now
	now=$(echo 'cat /proc/sys/kernel/random/boot_id; exit' |
		host_exec client timeout 2 busybox nc "$VM_IP" 7000 2>/dev/null) &&
		[ -n "$now" ] && [ "$now" != "${boot_id:-}" ] && boot_id=$now
}
# Each call finds a console log with only this boot in it.
boots_securely() { # HOST
	wait_until 240 is_new_boot ||
		die "$1: the guest does not boot: $(host_exec "$1" tail -n 5 "/run/$VM.console")"
	host_exec "$1" grep -aq 'failed to load Boot.*Access Denied' "/run/$VM.console" ||
		die "$1: the firmware has not refused the unsigned loader"
	vault_says 1 secure
	fact "$1: the unsigned loader is refused, and Linux runs with Secure Boot"
}

VM_MEMORY=384M vm_lab "firmware = uefi-secure" "source = alpha" "shutdown_timeout = 0" \
	"disk = /var/lib/remus/"{unsigned,signed,luks}.img \
	"disk = /var/lib/remus/vars.fd bus=flash" "disk = /var/lib/remus/vm1.tpm bus=tpm"
prepare
pair_witnesses
remusd_begin alpha
remusd_begin beta
vm_start alpha || die "the guest does not start"
boots_securely alpha
protect_from alpha
vault_says created create treasure

loses_host alpha
vault_says treasure read
fact "unlocked after a takeover"
vault_says extended extend
vault_says locked read

in_guest '(sleep 1; reboot -f) </dev/null >/dev/null 2>&1 & :' || :
boots_securely beta
vault_says treasure read
fact "unlocked after a reboot there"

host_back alpha
protect_from beta
vault_says created create new-treasure # with a key that alpha gets only by replication
for h in beta alpha; do
	must "$h" stop "$VM"
	wait_until 60 remusd_ended "$h" || die "remusd on $h does not end"
done
host_kill beta
remusd_begin alpha
wait_until 60 ctl alpha start "$VM" --peer-is-dead || die "the guest does not start at alpha"
boots_securely alpha
vault_says new-treasure read
fact "unlocked after a cold boot on the other node"
