#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# A shutdown while b runs a release that knows no last epoch, as the backup and as the primary.  The
# release comes from git's history.
# shellcheck source=tests/pair/installed.sh
. "$(dirname "$0")/../pair/installed.sh" RELEASE_0_2
# shellcheck source=tests/store/last_epoch_lab.sh
. "$(dirname "$0")/last_epoch_lab.sh"

release_up() {
	REMUS_STORE_PLUGIN=$(find "$RELEASE_ROOT" -name remus-store.so) \
		remusd=$RELEASE_ROOT/usr/sbin/remusd up b
}

begin "the release is the backup: its ticket says that it is behind"
configure
release_up
runs_on a
writes a 1
ends a shutdown
[[ $out == *"its version cannot receive them"* ]] || fail "$step: it says: $out"
has_now a 1
until_matches b ticket '^alone\(a\)$'
refuses "no committed epoch" b activate --peer-is-dead
refuses "older|alone" b start
runs_on a
equal_now

begin "a switchover leaves nobody older"
run a move --wait
until_matches b state protected
run b move --wait
[ ! -e "$dir/a/state/vm1.older" ] || fail "$step: a counts as older"
run a move --wait

begin "the release is the primary"
writes b 2
ends b shutdown
until_matches a disks_boot no
refuses "lack the guest's last writes" a start --peer-is-dead
down b
has_now b 2
knows_it_is_older a
release_up
runs_on b
equal_now

begin "shared disks"
configure shared
release_up
runs_on a
writes a 1
ctl a shutdown vm1 >/dev/null 2>&1 || : # it fails if b takes too long
until_matches a role backup
has_now a 1
refuses "no committed epoch" b activate --peer-is-dead
