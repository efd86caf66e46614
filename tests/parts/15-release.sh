# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# the released version, for the part upgrade, builds
# when: all
# runs: idle

build_release() (release_build "$1")
t_run "release builds" build_release "$RELEASE"
t_run "first release builds" build_release "$FIRST_RELEASE"
t_run "last release builds" build_release "$LAST_RELEASE"
