# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# make check, without sanitizers, and without the slowest
# when: everyday
# runs: beside

# --all runs these too.  Each takes long, and tests something that few changes touch.
SLOW='_broken_rules|^tests/bench/|/test_(guest_clock|guest_clock_tcg|guest_cpu|guest_log|prometheus'
SLOW+='|version_build|catch_up|fence_clientprobe|restart_unit|same_schedule|disk_changed|store_thin'
SLOW+='|interval|ioeventfd|resync_traffic|unmap_ahead|trial|shared_path|qualify|sick_backup|write_limit)\.sh$'
SLOW+='|/test_(driver_qemu|store_link|store_verify|stream)$'

# shellcheck disable=SC2034 # for t_make_check; the scripts wait most of the time
T_TESTS_AT_ONCE=$((3 * $(nproc)))
export REMUS_SIM_SHORT=1
t_foreign_checkers
t_gcc_tests
tests=$(t_make_words "$GCC_BUILD" TESTS | grep -vE "$SLOW" | t_longest_first | xargs)
t_make_check "$GCC_BUILD" check TESTS="$tests"
