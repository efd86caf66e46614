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
t_run "both ways, with 0.5.0" "$SRC/tests/upgrade"
t_run "witnesses and nodes of 0.5.0" "$SRC/tests/pair/witnesses_with_release.sh"
t_run "a node with 0.4.0 is refused" "$SRC/tests/pair/too_old.sh"
t_run "an archive of 0.5.0 with Latin-1" "$SRC/tests/nodes/latin1_archive"
