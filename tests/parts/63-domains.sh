# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# generated libvirt domains are the same under remusd as under libvirt; --long: all pairs of features
# when: all
# runs: beside

how=(--sample 1)
[ -z "${CHECK_LONG:-}" ] || how=(--all)
t_reference t_cases "$SRC/tests/domains/run" "${how[@]}"
