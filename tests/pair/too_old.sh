#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# A backup of version 0.4.0 is refused with the upgrade step.  That version comes from git's history.
# shellcheck source=tests/pair/installed.sh
. "$(dirname "$0")/installed.sh" LAST_RELEASE
# shellcheck source=tests/pair/two_nodes.sh
. "$(dirname "$0")/two_nodes.sh"

up a
remusd=$RELEASE_ROOT/usr/sbin/remusd up b
await is a role backup
await is b role backup
exits 0 ctl a start vm1
exits 0 ctl a protect vm1
await is a reason '.*b is older than version 0.5.0: upgrade it by way of 0.5.0.*'
is a gate_state open || fail "the guest does not serve"
