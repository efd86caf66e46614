# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# the C programs of make check, under the sanitizers, and without the slowest
# when: everyday
# runs: beside

# --all runs these too.
SLOW='/test_(driver_qemu|store_link|store_verify|stream)$'

export REMUS_SIM_SHORT=1
t_sanitized_build
tests=$(t_make_words "$SANITIZED_BUILD" TESTS | grep -vE "\.sh$|$SLOW" | t_longest_first | xargs)
t_make_check "$SANITIZED_BUILD" check TESTS="$tests"
