# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# A guest writes to its disk faster than the link carries.  It is slowed, and the status says so.  It
# keeps its backup, and its client gets replies, with interval = auto and with a fixed one.
# shellcheck source=tests/e2e/drivers.sh
. "$TESTS_DIR/e2e/drivers.sh"
export VM_DISK=64M
[ -z "${VM_DISK_SHARED:-}" ] || export WITNESSED= # adopt gives shared disks none

# Any limit, for a busy machine may be slower than the link.
is_slowed() { [[ $(vm_get alpha .disks_limit) == @(link|backup|disk|cpu) ]]; }
is_free() { [ "$(vm_get alpha .disks_limit)" = none ]; }

shell_over
image_over
pair_up
in_guest 'dd if=/dev/urandom of=/tmp/noise bs=256k count=8'
link_throttle alpha 100
client_begin
# One buffer, past the cache: the guest's memory hardly changes.
in_guest 'setsid sh -c "until [ -e /tmp/enough ]; do
	dd if=/tmp/noise of=/disk/fill bs=256k oflag=direct conv=notrunc seek=\$((n++ % 8 * 16)); done" >/dev/null &'
for interval in auto 50ms; do
	must alpha set "$VM" interval=$interval
	wait_until 30 is_slowed || die "$interval: the writes are not slowed"
	wait_until 60 get_above alpha .epochs $(($(vm_get alpha .epochs) + 60)) || die "$interval: checkpoints are rare"
	fact "$interval: the limit is $(vm_get alpha .disks_limit)"
	client_goes_on
done
in_guest 'touch /tmp/enough'
wait_until 30 is_free || die "the writes stay slowed"
client_end
! grep "output has waited" "$LAB_DIR/alpha-remusd.log" || die "the VM has lost its backup"
