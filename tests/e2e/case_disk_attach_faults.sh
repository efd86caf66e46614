# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# when: asked
# seconds: 1800
#
# A host crashes at each step of attaching and detaching a writable disk.  The guest survives, the
# source stays as it was, and the same command completes the change.
# shellcheck source=tests/e2e/disk_attach.sh
. "$TESTS_DIR/e2e/disk_attach.sh"

has_begun() { [ "$(head -n 1 "$(lib_file "$1" "$2.img")" 2>/dev/null | tr -d '\0')" = "$2" ]; }
edit() { sed -i "$1" "$(host_dir alpha etc)/$VM.conf" "$(host_dir beta etc)/$VM.conf"; }
ended() { ! host_alive "$1" attach; }
both_known() {
	local h
	for h in alpha beta; do
		[ "$(get $h .disks_condition)" = known ] || die "$h: $(get $h .disks_condition)"
	done
}
# The copy is slow, and has begun.
copies() { # FROM NAME
	link_throttle alpha 40
	host_spawn "$(peer_of "$1")" attach remusctl attach "$VM" "disk=$LIB/$2.img" "serial=$2"
	wait_until 60 has_begun "$(peer_of "$1")" "$2" || die "the copy does not begin"
}
# The steps of attach up to the second change of the configuration, which nobody reloads.
is_equal() { # PRIMARY NAME WORDS
	new_file "$1" "$2" 2
	truncate -s 64K "$(lib_file "$(peer_of "$1")" "$2.img")"
	configure "new_disk = $LIB/$2.img serial=$2 $3"
	must alpha reload "$VM"
	must beta reload "$VM"
	wait_until 30 store_asks_quietly "$1" copy || die "the store does not copy"
	edit 's/^new_disk /disk /'
}
store_asks_quietly() { (store_asks "$@") 2>/dev/null; }

attach_up

echo "---- the primary, during the copy"
new_file alpha one 48
source=$(sum_of alpha one.img)
copies alpha one
client_goes_on
takes_over beta
wait_until 90 ended beta || die "attach does not end"
returns alpha
link_throttle alpha 0
[[ $(ctl beta status "$VM") == *"half done"*one.img* ]] || die "status does not show the new disk"
refused beta 1 'only part of another' remusctl attach "$VM" "disk=$LIB/one.img" serial=one
[ "$(sum_of alpha one.img)" = "$source" ] || die "the source has changed"
must beta move "$VM" --wait

echo "---- the backup, during the copy"
: >"$(lib_file beta one.img)"
truncate -s 48M "$(lib_file beta one.img)"
copies alpha one
host_kill beta
goes_alone alpha
returns beta
link_throttle alpha 0
attach alpha one
[ "$(sum_of beta one.img)" = "$source" ] || die "the copy differs"

echo "---- the primary, when only the backup has the disk"
is_equal alpha two "at=f1:00.0 number=2"
must beta reload "$VM"
takes_over beta
returns alpha
both_known
attach alpha two
guest_has "$(dev two)" 0 two

echo "---- the backup, before either has it"
is_equal beta three "at=f2:00.0 number=3"
host_kill alpha
goes_alone beta
host_back alpha
node_service alpha
must beta protect "$VM"
attach beta three
both_known
guest_puts "$(dev three)" 1 third
protected_soon beta

echo "---- the primary, when only the backup has dropped a disk"
guest_puts "$(dev two)" 1 second
slot=$(in_guest "readlink -f /sys/block/$(dev two)" | grep -o '0000:..:00' | tail -n 1)
in_guest "echo 0 >\$(dirname \$(grep -lx $slot /sys/bus/pci/slots/*/address))/power"
edit '/two\.img/d'
wait_until 30 ctl alpha reload "$VM" || die "the backup does not drop the disk"
takes_over alpha
unwritten beta one returns beta
both_known
guest_has "$(dev three)" 1 third
takes_over beta
guest_has "$(dev three)" 1 third
guest_has "$(dev one)" 0 one
client_end
pair_stop beta
same_files one.img two.img three.img
