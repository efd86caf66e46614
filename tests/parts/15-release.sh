# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# the released versions, for the part upgrade, build
# when: all
# runs: idle

build_release() (release_build "$1")
for commit in "${RELEASES[@]}"; do
	t_run "$commit builds" build_release "$commit"
done
