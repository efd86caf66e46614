# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# a tiny guest's TPM survives its processes and its nodes
# when: all
# runs: beside

packages_need lab check
t_gcc_build || exit 1
t_run TPM env "top_builddir=$GCC_BUILD" bash "$SRC/tests/qemu/guest_tpm.sh"
t_run poweroff env "top_builddir=$GCC_BUILD" bash "$SRC/tests/qemu/guest_poweroff.sh"
