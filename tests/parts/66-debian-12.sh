# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# the cluster on this machine's own system: adopt, and the upgrade from releases that were built for it
# when: all
# runs: beside

cases=('upgrade*')
[ -n "${CHECK_LONG:-}" ] || cases+=(scores_lost adopt) # with --long, other parts run them here
t_lab cluster "${cases[@]}"
