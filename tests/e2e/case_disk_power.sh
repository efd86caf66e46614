# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# The power of both hosts fails at one moment, twice.  First the backup comes back
# before the other one, then the former primary; from either disk the guest
# boots with all that was acknowledged.  The hosts' drives lose what was not synced, and the
# guest has large writes on their way, of an epoch that is still open.
export WITNESSED= # the administrator decides here
# shellcheck source=tests/e2e/drivers.sh
. "$TESTS_DIR/e2e/drivers.sh"
# shellcheck source=tests/e2e/disk.sh
. "$TESTS_DIR/e2e/disk.sh"

images_on_drives() {
	local h
	for h in alpha beta; do
		host_kill $h
		mv "$(vm_image $h)" "$LAB_DIR/image"
		drive_add $h state lib 1600
		mv "$LAB_DIR/image" "$(vm_image $h)"
		drives_sync $h
		vm_host $h
	done
}

writes_much() {
	local sent
	sent=$(wire_bytes)
	in_guest 'dd if=/dev/urandom of=/tmp/noise bs=512k count=2
		setsid sh -c "while dd if=/tmp/noise of=/disk/fill bs=512k oflag=direct conv=notrunc; do :; done" >/dev/null &'
	wait_until 60 wire_is_past $((sent + 16000000)) || die "the guest writes little"
}
wire_is_past() { [ "$(wire_bytes)" -gt "$1" ]; }

shell_over
image_over
PAIR_PREPARE=images_on_drives pair_up
writes_much
writer_begin one
pair_off
writer_dies one

host_back beta
refused beta 1 'alpha may have' remusctl start "$VM"
boots beta
all_there one
writer_begin two
host_back alpha
refused alpha 1 . remusctl start "$VM"
protect_from beta
writes_much
writer_goes_on two
pair_off
writer_dies two

host_back beta
boots beta
all_there one two
pair_stop beta
whole beta
