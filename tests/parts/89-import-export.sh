# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# import --domain and export, with a real libvirtd
# when: all
# runs: beside

t_run "from libvirt and back" "$SRC/tests/import/with_libvirt"
t_run "the same hardware under libvirt" "$SRC/tests/import/with_libvirt" "$SRC/tests/import/data"
