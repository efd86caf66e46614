# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# A guest with a disk: a snapshot of it on either host is in order, and has what was
# acknowledged a moment before.  Then its host dies; the guest goes on at the other one,
# whose disk was something else before, and a cold boot there finds all that was
# acknowledged before and after.
# shellcheck source=tests/e2e/disk.sh
. "$TESTS_DIR/e2e/disk.sh"

pair_up
client_begin --answers "$(answers_of e2e)"
client_goes_on

refused alpha 1 "File exists" remusctl snapshot "$VM" "/var/lib/remus/$VM.img"
# One by its name, and all of them into a directory.
for h in alpha:snapshot beta:; do
	file=${h#*:} h=${h%:*}
	writer_begin "$h"
	must "$h" snapshot "$VM" "/var/lib/remus/$file"
	image=$(host_dir "$h" lib)/${file:-$VM.disk0}
	found=$(guest_disk_check "$image") || die "$h: the snapshot is damaged: $found"
	grep -aq "$h:key:" "$image" || die "$h: the snapshot lacks what was acknowledged"
	writer_dies "$h"
done
client_goes_on

loses_host alpha
client_goes_on
client_end

survives beta
