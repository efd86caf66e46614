# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Debian with GRUB, systemd and PostgreSQL on one disk, under a real cluster
# when: all
# runs: beside

t_reference t_cases "$SRC/tests/cluster/run" debian
