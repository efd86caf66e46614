# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# a guest with a disk is taken over; with --all under the sanitizers
# runs: beside

t_product
t_cases "$SRC/tests/e2e/run" disk
