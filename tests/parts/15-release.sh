# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# the last two releases build, for the part upgrade
# when: all
# runs: idle

build_release() (release_build "$1")
for commit in "$LAST_RELEASE" "$RELEASE_0_5"; do
	t_run "$commit builds" build_release "$commit"
done
