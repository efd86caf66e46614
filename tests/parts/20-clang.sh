# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# clang without a warning, the tests' programs included
# when: all
# runs: idle

t_clang_build
t_run "the simulations build" make -s -C "$CLANG_BUILD" -j"$(nproc)" \
	tests/sim/{failover,nodes,store,ticket}_sim
t_sanitized_build
t_run "a seed is the same schedule as with gcc" env top_builddir="$CLANG_BUILD" \
	bash "$SRC/tests/sim/test_same_schedule.sh" "$SANITIZED_BUILD"
# Nothing runs these, and clang's warnings come before any code is made.
t_run "the other test programs compile" make -s -C "$CLANG_BUILD" -j"$(nproc)" check TESTS= \
	CC="clang -fsyntax-only" CCLD=: AR=: RANLIB=:
