#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Live changes while b runs the remusd of 0.1.0, as the backup and as the primary.  Each
# works or is refused by name, and the VM stays protected.  The release comes from git's history.
# shellcheck source=tests/pair/installed.sh
. "$(dirname "$0")/installed.sh" RELEASE
# shellcheck source=media_lab.sh
. "$(dirname "$0")/media_lab.sh"

starts_release() { with_remusd_of "$RELEASE_ROOT" starts b; }
all_refused() { # PATTERN [OPTION...]
	local command
	for command in "apply vm1 $dir/wanted" "attach vm1 nic=t1" "insert vm1 $images/two.iso" \
		"attach vm1 disk=$images/two.iso" "eject vm1" "rekey vm1"; do
		# shellcheck disable=SC2086 # words
		refuses a "$1" $command "${@:2}"
	done
}
still_protected() {
	[ "$(value "$1" state)" = protected ] || fail "$1 is not protected: $(value "$1" reason)"
	does "$1" checkpoint vm1
	[ "$(stat -c %s "$dir"/?/images/disk.img | uniq)" = 1048576 ] || fail "a disk has grown"
}
OLD="remusd on b is version 0.1.0"
wanted 's/^interval.*/interval = 80ms/'

echo "- the backup has the old package"
starts a
starts_release
does a start vm1 --peer-is-dead
does a protect vm1 --wait
grep -q "are not compared: b runs version 0.1.0" "$dir/a.log" || fail "nothing is said of the CD"
all_refused "remus-node on b .*upgrade"
all_refused "$OLD" --without b
refuses a "version|too old" resize vm1 2M
still_protected a
does a protect vm1 --off
refuses b "epoch|checkpoint|alone" activate vm1 --peer-is-dead
does a protect vm1 --on --wait

echo "- it has the new package, and its remusd was not restarted"
services
all_refused "$OLD"
still_protected a

echo "- the old remusd is the primary"
does a move vm1 --wait
all_refused "$OLD"
refuses b "version|too old" resize vm1 2M
refuses b "version|too old" protect vm1 --off
still_protected b

echo "- it returns after changes that it has missed"
crash b
does a activate vm1 --peer-is-dead
does a insert vm1 "$images/two.iso" --without b
starts_release
does a protect vm1
eventually "b has a checkpoint" has_value b state standby
unfit_for a "b runs version 0.1.0, and the guest.*devices have changed"
crash b
until_is a link_up false
does a alone vm1 --peer-is-dead
does a resize vm1 2M
starts_release
does a protect vm1
eventually "a names the disk's size" has_value a reason "smaller|bytes"
[ "$(value a state)" != protected ] || fail "protected by a smaller disk"
