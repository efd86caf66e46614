# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# clang without a warning, the tests' programs included
# runs: idle

t_clang_build
t_run "test programs build" make -s -C "$CLANG_BUILD" -j"$(nproc)" check TESTS=
t_sanitized_build
t_run "a seed is the same schedule as with gcc" env top_builddir="$CLANG_BUILD" \
	bash "$SRC/tests/sim/test_same_schedule.sh" "$SANITIZED_BUILD"
