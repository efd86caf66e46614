# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# a released version on one node, this one on the other
# when: all
# runs: beside

t_run "what scripts got from each release" "$SRC/tests/nodes/promise"
t_run "the names that each release has documented" "$SRC/tests/nodes/promise_names"
t_run "what each release has stored" "$SRC/tests/nodes/promise_stored"
for commit in "${RELEASES[@]}"; do
	t_run "what the witnesses of $commit have stored" \
		env RELEASE_COMMIT="$commit" "$SRC/tests/pair/witnesses_stored.sh"
done
for commit in "$RELEASE_0_2" "$RELEASE_0_3" "$LAST_RELEASE"; do
	t_run "the TPM that $commit has stored" env RELEASE_COMMIT="$commit" "$SRC/tests/qemu/tpm_stored.sh"
done
t_run "the archives and alert recipients of each release" "$SRC/tests/nodes/promise_archives"
for commit in "${RELEASES_WITH_ARCHIVES[@]}"; do
	t_run "the record of the agent of $commit" env RELEASE_COMMIT="$commit" "$SRC/tests/agents/record_stored.sh"
done
t_run "both ways, with 0.5.0" "$SRC/tests/upgrade" --release "$RELEASE_0_5"
t_run "witnesses and nodes of 0.5.0" env RELEASE_COMMIT="$RELEASE_0_5" "$SRC/tests/pair/witnesses_with_release.sh"
t_run "both ways, with 0.4.0" "$SRC/tests/upgrade" --release "$LAST_RELEASE"
t_run "witnesses and nodes of 0.4.0" "$SRC/tests/pair/witnesses_with_release.sh"
[ -n "$CHECK_LONG" ] || exit 0

t_run "rollbacks with 0.4.0" "$SRC/tests/store/rollback_with_release.sh"
t_run "both ways, with 0.3.0" "$SRC/tests/upgrade" --release "$RELEASE_0_3"
t_run "both ways, with 0.2.0" "$SRC/tests/upgrade" --release "$RELEASE_0_2"
t_run "witnesses and nodes of 0.2.0" env RELEASE_COMMIT="$RELEASE_0_2" "$SRC/tests/pair/witnesses_with_release.sh"
t_run "a shutdown with the remusd of 0.2.0" "$SRC/tests/store/last_epoch_with_release.sh"
t_run "both ways, with 0.1.0" "$SRC/tests/upgrade"
t_run "this agent with the remusd of 0.1.0" "$SRC/tests/agents/with_release"
t_run "live changes with the remusd of 0.1.0" "$SRC/tests/pair/changes_with_release.sh"
t_run "both ways, with the first release" "$SRC/tests/upgrade" --release "$FIRST_RELEASE"
