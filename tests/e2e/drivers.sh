# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# drivers.sh - the guest's image with something over it, for one case.
#
#   drivers_over MODULE...   drivers of the guest's own kernel, loaded behind the others
#   init_over SED            its first process, changed by this
#   shell_over               a shell, for: in_guest COMMAND, and guest_soon COMMAND OUTPUT
#   image_over               GUEST_INITRD is with them from now on

OVER=$E2E_TMP/over
# shellcheck disable=SC2034 # for the cases
SCSI_DRIVERS=(crct10dif_common crct10dif_generic crc-t10dif crc64 crc64_rocksoft_generic
	crc64-rocksoft t10-pi scsi_common scsi_mod sd_mod virtio_scsi)

drivers_over() {
	local package dir lock
	package=$(guest_kernel_package)
	dir=$(cache_dir)/drivers-$(sha256sum <<<"$*" | cut -c 1-8)-${package//[^A-Za-z0-9.-]/_}
	[[ $GUEST_KERNEL == */kernel-"${dir##*/drivers-????????-}"* ]] ||
		skip "the guest's kernel is not the one that can be downloaded"
	exec {lock}>"$(cache_dir)/guest.lock" # guest_image removes what is fetched without it
	flock "$lock"
	[ -d "$dir" ] ||
		GUEST_MODULES=$* GUEST_DISK_MODULES='' guest_kernel_fetch "$package" "$dir" ||
		skip "cannot download $package"
	exec {lock}>&-
	mkdir -p "$OVER/modules"
	for m; do
		[ ! -e "$dir/$m.ko" ] || cp "$dir/$m.ko" "$OVER/modules/" # or it is built in
	done
	echo "$GUEST_MODULES $*" | tr -s ' \t\n' '\n' >"$OVER/modules/order"
}

init_over() {
	sed "$1" "$GUEST_DIR/guest-init.sh" >"$OVER/init"
	! cmp -s "$GUEST_DIR/guest-init.sh" "$OVER/init" || die "guest-init.sh is not what '$1' changes"
	chmod 755 "$OVER/init"
}

shell_over() {
	mkdir -p "$OVER/serve"
	# shellcheck disable=SC2016 # expands in the guest
	printf '#!/bin/sh\nexec nc -ll -p "$1" -e /bin/sh\n' >"$OVER/serve/shell"
	chmod 755 "$OVER/serve/shell"
}

in_guest() {
	# shellcheck disable=SC2016 # expands at the client
	host_exec client timeout 20 bash -c 'exec 3<>"/dev/tcp/$0/7000" &&
		printf "(%s) </dev/null 2>/dev/null; exit\n" "$1" >&3 && cat <&3' "$VM_IP" "$1"
}
guest_says() { [ "$(in_guest "$1")" = "$2" ]; }
guest_soon() { # COMMAND OUTPUT
	wait_until 60 guest_says "$@" || die "the guest: $1: '$(in_guest "$1")', not '$2'"
}

image_over() {
	{
		cat "$GUEST_INITRD"
		(cd "$OVER" && find . | cpio --quiet -o -H newc -R 0:0)
	} >"$E2E_TMP/initrd.new"
	mv "$E2E_TMP/initrd.new" "$E2E_TMP/initrd"
	GUEST_INITRD=$E2E_TMP/initrd
}
