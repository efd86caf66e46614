# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# tests/check: each part and case is counted, and no cache hides a fault
# when: all
# runs: beside

packages_need lint
t_run schedule bash "$SRC/tests/lib/test_schedule.sh"
t_run "the case runner" bash "$SRC/tests/lib/test_cases.sh"
t_run "the caches" bash "$SRC/tests/lib/test_caches.sh"
