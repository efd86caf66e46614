# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# tests/demo and tests/check bear a built checkout, and the kernel of either Debian
# when: all
# runs: beside

t_run "front door" bash "$SRC/tests/lib/test_front_door.sh"
