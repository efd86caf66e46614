# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# media_lab.sh - apply_lab.sh with the real QEMU, whose guest is only its BIOS.  It has a disk and
# the CD $images/one.iso; both nodes also have two.iso, of the same size.
#
#   starts NODE               remusd, until it is ready
#   unfit_for NODE PATTERN    the VM is not protected, for this reason
# shellcheck source=apply_lab.sh
. "$(dirname "$0")/apply_lab.sh"

export REMUS_TRACK_LIB=$build/src/libremus-track.so REMUS_STORE_PLUGIN=$build/src/remus-store.so
for tool in qemu-system-x86_64 nbdkit; do
	command -v $tool >/dev/null || { echo "no $tool"; exit 77; }
done
[ -e "$REMUS_STORE_PLUGIN" ] || { echo "built without the store"; exit 77; }
chmod 755 "$dir"
images=$top/images
sed -i '/^memory\|^driver/d' "$dir/first"
printf '%s\n' "memory = 16M" "accel = tcg" "nic = none" "disk = $images/disk.img" \
	"disk = $images/one.iso readonly" "link_timeout = 60s" "shutdown_timeout = 0" >>"$dir/first"
for n in a b; do
	cp "$dir/first" "$dir/$n/vm1.conf"
	mkdir "$dir/$n/images"
	echo one >"$dir/$n/images/one.iso"
	echo two >"$dir/$n/images/two.iso"
	truncate -s 1M "$dir/$n/images/"{one.iso,two.iso,disk.img}
	echo "path = $images" >"$dir/$n/allow"
done

starts() {
	: >"$dir/$1.log"
	enter "$1"
	up "$1"
	eventually "$1 is ready" grep -q -- '-> backup' "$dir/$1.log"
}
has_value() { [[ $(value "$1" "$2") =~ $3 ]]; }
unfit_for() {
	eventually "$1 reports '$2'" has_value "$1" unfit "$2"
	[ "$(value "$1" state)" != protected ] || fail "protected in spite of '$2'"
}
