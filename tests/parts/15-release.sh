# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# the last two releases build, for the part upgrade; with --long, all
# when: all
# runs: idle

build_release() (release_build "$1")
for commit in "${RELEASES[@]}" "$RELEASE_0_5"; do
	[[ -n $CHECK_LONG || $commit == @($LAST_RELEASE|$RELEASE_0_5) ]] || continue
	t_run "$commit builds" build_release "$commit"
done
