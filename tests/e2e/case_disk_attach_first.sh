# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# when: asked
#
# A guest without disks gets one, and loses it again.  The backup can take over at each step, and
# neither change makes it give up its checkpoint.
export NO_DISK_AT_BOOT=yes
# shellcheck source=tests/e2e/disk_attach.sh
. "$TESTS_DIR/e2e/disk_attach.sh"

full_syncs() { cat "$LAB_DIR"/{alpha,beta}-remusd.log | grep -c 'full sync'; }
keeps_epoch() {
	local before
	before=$(full_syncs)
	"$@"
	[ "$(full_syncs)" -eq "$before" ] || die "$*: the backup has lost its checkpoint"
}
no_store() { ! host_exec "$1" pgrep -x nbdkit >/dev/null; }
has_store() { ! no_store "$1"; }
stores_end() {
	local h
	for h in alpha beta; do wait_until 30 no_store $h || die "$h keeps a store without disks"; done
}

attach_up
new_file alpha one 4
keeps_epoch attach beta one
guest_puts vda 1 first
takes_over beta
guest_has vda 1 first
returns alpha
keeps_epoch detach alpha one
stores_end
protected_soon beta
same_files one.img

echo "---- only the backup has a store"
new_file beta two 4
configure "new_disk = $LIB/two.img number=0"
must alpha reload "$VM"
wait_until 30 has_store alpha || die "the backup starts no store"
client_goes_on
takes_over alpha
returns beta
must alpha detach "$VM" "disk=$LIB/two.img"
stores_end
protected_soon alpha

keeps_epoch attach alpha one
guest_has "$(dev one)" 1 first
takes_over beta
guest_has "$(dev one)" 1 first
client_end
