# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# tests/check: parts beside each other are counted, and ended, each by itself
# when: all
# runs: beside

t_run schedule bash "$SRC/tests/lib/test_schedule.sh"
