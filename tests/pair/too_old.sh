#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# A backup of version 0.4.0 is refused with the upgrade step.  That version comes from git's history.
# shellcheck source=tests/pair/installed.sh
. "$(dirname "$0")/installed.sh" LAST_RELEASE
# shellcheck source=tests/pair/two_nodes.sh
. "$(dirname "$0")/two_nodes.sh"

up a
remusd=$RELEASE_ROOT/usr/sbin/remusd up b
until_is a role backup
until_is b role backup
ctl a start vm1
ctl a protect vm1
is_refused() { [[ $(value a reason) == *"b is older than version 0.5.0: upgrade it by way of 0.5.0"* ]]; }
eventually "the refusal" is_refused
until_is a role primary
