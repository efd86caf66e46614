# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# real guests, real failures, one TCP connection that counts
# when: all
# runs: beside

[ -z "${CHECK_LONG:-}" ] || export SAVES=10000
t_reference t_lab e2e ${CHECK_LONG:+--asked} --except 'disk*'
