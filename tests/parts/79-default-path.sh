# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# what users get: README's adopt, with witnesses, the guard and all defaults; a cord, a move, export
# when: core

t_reference t_cases "$SRC/tests/cluster/run" adopt
