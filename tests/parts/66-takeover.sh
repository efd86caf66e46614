# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# a guest with a disk is taken over, under the sanitizers
# runs: beside

t_sanitized_product
t_cases "$SRC/tests/e2e/run" disk
