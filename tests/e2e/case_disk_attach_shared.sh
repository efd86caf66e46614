# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# when: asked
#
# A shared disk is attached once the nodes have proved that they see the same one.
export WITNESSED= # adopt gives shared disks none
export VM_DISK_SHARED=yes
# shellcheck source=tests/e2e/disk_attach.sh
. "$TESTS_DIR/e2e/disk_attach.sh"

attach_up
for name in one two; do
	new_file alpha $name 2
	ln "$(lib_file alpha $name.img)" "$(lib_file beta $name.img)"
done
new_file alpha copy 2
cp "$(lib_file alpha copy.img)" "$(lib_file beta copy.img)"
refused alpha 1 'is not shared' remusctl attach "$VM" "disk=$LIB/copy.img" shared
same_files copy.img

unbroken attach alpha one shared
unbroken attach beta two shared
guest_puts "$(dev two)" 1 first
unbroken detach alpha one
guest_puts "$(dev two)" 1 second
takes_over beta
guest_has "$(dev two)" 1 second
returns alpha
takes_over alpha
guest_has "$(dev two)" 0 two
guest_has "$(dev two)" 1 second
client_end
