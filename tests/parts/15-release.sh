# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# the last release builds, for the part upgrade; with --long, all
# when: all
# runs: idle

build_release() (release_build "$1")
for commit in "${RELEASES[@]}"; do
	[[ -n $CHECK_LONG || $commit == "$LAST_RELEASE" ]] || continue
	t_run "$commit builds" build_release "$commit"
done
