# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# the service's clients vote and fence
# when: all
# runs: beside

t_reference t_lab cluster 'qdevice_*' 'fence_*'
