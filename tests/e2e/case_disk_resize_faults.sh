# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# when: asked
# seconds: 1800
#
# A host crashes after each step of a resize; a disk grows without a backup; the guest boots with
# one disk grown and the other not.  VM_DISK_SHARED=yes in the environment shares the disk.
# shellcheck source=tests/e2e/disk_changes.sh
. "$TESTS_DIR/e2e/disk_changes.sh"

file_has() { [ "$(stat -c %s "$(vm_image "$1")")" -eq "$(numfmt --from=iec "$2")" ]; }
both_have() { file_has alpha "$1" && file_has beta "$1" || die "the files do not have $1"; }
finishes() { # HOST MIB
	must "$1" resize "$VM" "$2M"
	guest_sees vda "$2M"
	guest_puts vda $(($2 - 1)) "at$2"
	both_have "$2M"
}

pair_up
client_begin --answers "$(answers_of e2e)"
client_goes_on

echo "---- only the backup's disk has grown"
if [ -z "${VM_DISK_SHARED:-}" ]; then
	truncate -s 72M "$(vm_image beta)"
	takes_over beta
	comes_back alpha
	finishes beta 72
else
	takes_over beta
	comes_back alpha
fi

echo "---- both have, and the guest has not been told"
store_asks beta "resize 0 $((80 << 20))"
takes_over alpha
comes_back beta
finishes alpha 80

echo "---- the backup's store dies with the request"
store_hangs beta
host_spawn alpha resize remusctl resize "$VM" 88M
store_dies beta
store_again beta
resize_ended() { ! host_alive alpha resize; }
wait_until 60 resize_ended || die "resize does not end"
protected_soon alpha
finishes alpha 88

echo "---- right after the command"
must alpha resize "$VM" 96M
takes_over beta
guest_sees vda 96M
guest_puts vda 95 at96

echo "---- without a backup"
must beta resize "$VM" 104M
guest_sees vda 104M
guest_puts vda 103 at104
comes_back alpha
takes_over alpha
for mib in 80 88 96 104; do guest_has vda $((mib - 1)) "at$mib"; done

echo "---- a boot with one disk grown"
must alpha resize "$VM" 400M
guest_puts vda 399 at400
client_end
pair_stop alpha
host_back beta
remusd_begin alpha
boots alpha
protect_from alpha
guest_has vda 399 at400
all_there e2e
pair_stop alpha beta
both_have 400M
same_disks
