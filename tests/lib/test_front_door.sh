#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# test_front_door.sh - what tests/demo and tests/check need before they can begin: a copy of
# the sources without the outputs of a build, and the kernel of either Debian.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
. "$here/common.sh"
. "$here/build.sh"
. "$here/guest.sh"
tmp=
make_tmp tmp
deb=$tmp/k.deb

log "a build in the checkout does not reach the copy"
mkdir "$tmp/tree"
build_tar | tar -C "$tmp/tree" -xf -
TOP_DIR=$tmp/tree
clean=$(build_tar | tar -t)
(
	cd "$TOP_DIR"
	./autogen.sh && ./configure -q CFLAGS=-O0 &&
		make -s src/lib/version.c src/remusd@.service src/libremus-track.so
) >"$tmp/log" 2>&1 || die "cannot build: $(cat "$tmp/log")"
touch "$TOP_DIR"/{src/remusd,tests/sim/ticket_sim} "$TOP_DIR/configure.ac" "$tmp/now"
diff <(echo "$clean") <(build_tar | tar -t) || die "the copy differs from a clean checkout's"
[ -z "$(find "$TOP_DIR" -newer "$tmp/now")" ] || die "copying has changed the checkout"

log "an older compiler is refused by its name"
install /dev/stdin "$tmp/old-gcc" <<<$'#!/bin/sh\nexec gcc -w -U__GNUC__ -D__GNUC__=15 "$@"'
mkdir "$tmp/other"
build_tar | tar -C "$tmp/other" -xf -
cp -r "$TOP_DIR"/{configure,build-aux} "$tmp/other"
! said=$(cd "$tmp/other" && ./configure -q CC="$tmp/old-gcc" 2>&1) || die "configure takes GCC 15"
[[ $said == *"needs GCC 16 or later, but $tmp/old-gcc is"* ]] || die "configure says: $said"

le32() { printf '%b' "$(printf '\\x%02x' $(($1 & 255)) $(($1 >> 8)) 0 0)"; }
# A package as Debian's: one setup sector, and a payload 16 bytes into the kernel's code.
package() { # MODULES-DIRECTORY COMPRESSOR...
	local root=$tmp/package
	rm -rf "$root" "$tmp/cache"
	mkdir -p "$root"/{DEBIAN,boot,"$1"} "$tmp/cache"
	printf '%s\n' "Package: k" "Version: 1" "Architecture: all" "Maintainer: m" \
		"Description: d" >"$root/DEBIAN/control"
	{ printf '\x7fELF kernel' | "${@:2}"; le32 11; } >"$tmp/payload"
	{
		head -c $((0x1f1)) /dev/zero && printf '\1' && head -c $((0x248 - 0x1f2)) /dev/zero
		le32 16 && le32 "$(stat -c %s "$tmp/payload")"
		head -c $((1024 + 16 - 0x250)) /dev/zero && cat "$tmp/payload" && echo more code
	} >"$root/boot/vmlinuz-1"
	echo plain >"$root/$1/virtio_net.ko"
	echo xz | xz >"$root/$1/ext4.ko.xz"
	echo zstd | zstd >"$root/$1/evdev.ko.zst"
	chmod 755 "$root/DEBIAN"
	dpkg-deb -b "$root" "$deb" >/dev/null
}
guest_kernel_package() { echo k=1; }
packages_apt() { [ "$1" != download ] || cp "$deb" .; }
is_unpacked() {
	local dir
	dir=$(guest_kernel "$tmp/cache") &&
		[ "$(cat "$dir"/{vmlinux,virtio_net.ko,ext4.ko,evdev.ko})" = \
			$'\x7fELF kernelplain\nxz\nzstd' ]
}
fails_with() { # PATTERN
	local said
	! said=$(guest_kernel "$tmp/cache" 2>&1) || die "it succeeds: $said"
	# shellcheck disable=SC2053 # a pattern
	[[ $said == $1 ]] || die "it says: $said"
}

log "the kernels of Debian 12 and 13 are unpacked"
package lib/modules xz
is_unpacked || die "not that of Debian 12"
package usr/lib/modules zstd
is_unpacked || die "not that of Debian 13"

log "a failure names its cause"
package lib/modules gzip
fails_with "*neither xz nor zstd*cannot unpack k=1*above"
rm "$deb"
fails_with "*cannot download k=1*"
