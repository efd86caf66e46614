# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# the other cases on a real Xen: more than an hour
# when: long

t_cases "$SRC/tests/xen/run" --except host --except disk
