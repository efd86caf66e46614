# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# it builds with -Werror for Debian 13's libraries, in a root of its own; most labs run there
# when: core

if is_reference; then
	t_skip "builds on Debian 13" "this machine has Debian 13, and its labs get the build of the part gcc"
else
	t_reference_build
fi
