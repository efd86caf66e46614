# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# a released version on one node, this one on the other
# when: all
# runs: beside

t_run "both ways, with a disk" "$SRC/tests/upgrade"
t_run "both ways, with the last release" "$SRC/tests/upgrade" --release "$LAST_RELEASE"
t_run "both ways, with 0.2.0" "$SRC/tests/upgrade" --release "$RELEASE_0_2"
t_run "both ways, with the first release" "$SRC/tests/upgrade" --release "$FIRST_RELEASE"
t_run "this agent with the released remusd" "$SRC/tests/agents/with_release"
t_run "live changes with the released remusd" "$SRC/tests/pair/changes_with_release.sh"
t_run "a shutdown with the released remusd" "$SRC/tests/store/last_epoch_with_release.sh"
t_run "witnesses and nodes of the last release" "$SRC/tests/pair/witnesses_with_release.sh"
[ -z "$CHECK_LONG" ] ||
	t_run "witnesses and nodes of 0.2.0" env RELEASE_COMMIT="$RELEASE_0_2" "$SRC/tests/pair/witnesses_with_release.sh"
t_run "what scripts get from each release" "$SRC/tests/nodes/promise" ${CHECK_LONG:+--long}
t_run "the names that each release has documented" "$SRC/tests/nodes/promise_names"
