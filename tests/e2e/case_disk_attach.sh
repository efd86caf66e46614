# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# when: asked
# seconds: 900
#
# A protected guest gets four writable disks, and loses one in the middle.  The others keep
# their data through failovers, a restart of remusd and a boot, and no resync copies them again.
# shellcheck source=tests/e2e/disk_attach.sh
. "$TESTS_DIR/e2e/disk_attach.sh"
command -v qemu-img >/dev/null || skip "no qemu-img"

all_have() { for name in one three; do guest_has "$(dev $name)" 1 "$1"; done; }
all_get() { for name in one three; do guest_puts "$(dev $name)" 1 "$1"; done; }
store_holds() { host_exec "$1" sh -c "ls -l /proc/\$(pgrep -x nbdkit)/fd" | has "$2"; }

attach_up

refused beta 1 'does not exist on alpha, where the guest runs' remusctl attach "$VM" "disk=$LIB/no.img"
[ ! -e "$(lib_file beta no.img)" ] || die "a refused disk was created on the backup"
new_file alpha one 8
new_file beta one 2
theirs=$(sum_of beta one.img)
refused alpha 1 'has other content, so nothing is copied' remusctl attach "$VM" "disk=$LIB/one.img"
refused alpha 1 'only that node can be the source' remusctl attach "$VM" "disk=$LIB/one.img" source=beta
[ "$(sum_of beta one.img)" = "$theirs" ] || die "the backup's content was overwritten"
! conf_has beta new_disk || die "a refused disk stays in the configuration"

unbroken attach beta one source=alpha
same_files one.img
guest_has "$(dev one)" 0 one
truncate -s 16M "$(lib_file alpha two.img)"
unbroken attach alpha two
qemu-img create -q -f qcow2 "$(lib_file alpha three.img)" 16M
unbroken attach alpha three format=qcow2
new_file alpha four 2
cp "$(lib_file alpha four.img)" "$(lib_file beta four.img)"
unwritten beta four attach alpha four
guest_puts "$(dev two)" 1 last
all_get first
must alpha resize "$VM" +8M --disk $LIB/three.img
guest_sees "$(dev three)" 24M

unbroken detach beta two
for h in alpha beta; do
	! store_holds $h two.img || die "$h: the store still has the disk open"
done
same_files two.img
grep -q last "$(lib_file beta two.img)" || die "the detached disk lacks the guest's last write"
all_get second
unbroken must alpha verify "$VM"

store_dies beta
store_again beta
protected_soon alpha
takes_over beta
all_have second
all_get third
unwritten alpha four returns alpha

restarts_protected beta
all_have third
unbroken attach alpha two
guest_has "$(dev two)" 1 last

client_end
pair_stop beta alpha
same_files "$VM.img" one.img two.img three.img
remusd_begin alpha
remusd_begin beta
boots beta
all_have third
protect_from beta
