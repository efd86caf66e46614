# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# A raw file, a qcow2 image and a block device grow under a protected guest, which sees the new
# sizes and keeps them, and what it wrote there, through a takeover.
# shellcheck source=tests/e2e/disk_changes.sh
. "$TESTS_DIR/e2e/disk_changes.sh"
command -v qemu-img >/dev/null || skip "no qemu-img"
losetup -f >/dev/null 2>&1 || skip "no loop device"

RAW=/var/lib/remus/$VM.img
QCOW2=/var/lib/remus/b.qcow2
declare -A loop=()

drop_loops() { [ ${#loop[@]} -eq 0 ] || losetup -d "${loop[@]}"; }
disks() {
	local h
	on_exit drop_loops
	qemu-img create -q -f qcow2 "$(lib_file alpha b.qcow2)" 8M
	truncate -s 64K "$(lib_file beta b.qcow2)"
	for h in alpha beta; do
		truncate -s 4M "$(lib_file "$h" c.volume)"
		loop[$h]=$(losetup -f --show "$(lib_file "$h" c.volume)")
	done
	configure "disk = $QCOW2 format=qcow2" "disk = alpha:${loop[alpha]} beta:${loop[beta]}"
}

extend_volume() { # HOST: with leftovers
	head -c 4M /dev/urandom >>"$(lib_file "$1" c.volume)"
	losetup -c "${loop[$1]}"
}

PAIR_PREPARE=disks pair_up
links=$(grep -c 'connected to beta' "$LAB_DIR/alpha-remusd.log")
client_begin
client_goes_on

refused alpha 2 'takes one size' remusctl resize "$VM" big
refused alpha 1 'several disks' remusctl resize "$VM" 96M
refused alpha 1 'writes to no disk /srv/x' remusctl resize "$VM" 96M --disk /srv/x
refused alpha 1 'cannot shrink' remusctl resize "$VM" 32M --disk "$RAW"
refused alpha 1 'multiple of 512' remusctl resize "$VM" +100 --disk "$RAW"
refused beta 1 'if it runs on alpha' remusctl resize "$VM" 96M --disk "$RAW"
extend_volume alpha
refused alpha 1 'on the backup: .* extend it to 8388608' remusctl resize "$VM" 8M --disk "${loop[alpha]}"
extend_volume beta

must alpha resize "$VM" 80M --disk "$RAW"
must alpha resize "$VM" +16M --disk "$RAW"
must alpha resize "$VM" +1G --disk "$QCOW2"
must alpha resize "$VM" 8M --disk "${loop[alpha]}"
must alpha resize "$VM" 8M --disk "${loop[alpha]}"
guest_sees vda 96M
guest_sees vdb 1032M
guest_sees vdc 8M
guest_has vdc 6 ""
guest_puts vda 95 raw
guest_puts vdb 1031 qcow2
guest_puts vdc 7 device
get_is alpha .state protected || die "alpha: $(get alpha .state): $(vm_get alpha .reason)"
[ "$(grep -c 'connected to beta' "$LAB_DIR/alpha-remusd.log")" -eq "$links" ] ||
	die "the connection to the backup was made anew"

takes_over beta
guest_has vda 95 raw
guest_has vdb 1031 qcow2
guest_has vdc 7 device
guest_puts vdb 1030 again
comes_back alpha
client_end
pair_stop beta alpha
same_files "$VM.img" c.volume
qemu-img compare -q "$(lib_file alpha b.qcow2)" "$(lib_file beta b.qcow2)" || die "b.qcow2 differs"
qemu-img check -q "$(lib_file alpha b.qcow2)" || [ $? -eq 3 ] || die "b.qcow2 is damaged"
