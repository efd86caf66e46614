# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# the service's clients hold the ticket; hosts and lines fail
# when: all
# runs: beside

t_reference t_lab cluster ${CHECK_LONG:+--long} 'w_*' 't_*'
