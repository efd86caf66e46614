# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# drivers.sh - the guest's image with something over it, for one case.
#
#   drivers_over MODULE...   drivers of the guest's own kernel, loaded behind the others
#   init_over SED            its first process, changed by this
#   image_over               GUEST_INITRD is with them from now on

OVER=$E2E_TMP/over

drivers_over() {
	local package dir lock
	package=$(guest_kernel_package)
	dir=$(cache_dir)/drivers-$(sha256sum <<<"$*" | cut -c 1-8)-${package//[^A-Za-z0-9.-]/_}
	[[ $GUEST_KERNEL == */kernel-"${dir##*/drivers-????????-}"* ]] ||
		skip "the guest's kernel is not the one that can be downloaded"
	exec {lock}>"$(cache_dir)/guest.lock" # guest_image removes what is fetched without it
	flock "$lock"
	[ -e "$dir/${!#}.ko" ] ||
		GUEST_MODULES=$* GUEST_DISK_MODULES='' guest_kernel_fetch "$package" "$dir" ||
		skip "cannot download $package"
	exec {lock}>&-
	mkdir -p "$OVER/modules"
	for m; do
		cp "$dir/$m.ko" "$OVER/modules/"
	done
	echo "$GUEST_MODULES $*" | tr -s ' \t\n' '\n' >"$OVER/modules/order"
}

init_over() {
	sed "$1" "$GUEST_DIR/guest-init.sh" >"$OVER/init"
	! cmp -s "$GUEST_DIR/guest-init.sh" "$OVER/init" || die "guest-init.sh is not what '$1' changes"
	chmod 755 "$OVER/init"
}

image_over() {
	{
		cat "$GUEST_INITRD"
		(cd "$OVER" && find . | cpio --quiet -o -H newc -R 0:0)
	} >"$E2E_TMP/initrd"
	GUEST_INITRD=$E2E_TMP/initrd
}
