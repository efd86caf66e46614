# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# a real cluster on nodes with systemd, and an OOM kill beside a guest
# when: all

packages_need systemd
t_cases "$SRC/tests/cluster/run" 'systemd*'
t_cases "$SRC/tests/kvm/run" oom_6.12
