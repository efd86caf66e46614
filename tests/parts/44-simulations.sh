# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# the simulations at full length, and with the rules that are broken on purpose
# when: all
# runs: idle

t_gcc_tests
export top_builddir=$GCC_BUILD REMUS_STRICT=1
for script in tests/sim/test_failovers.sh $(t_make_words "$GCC_BUILD" BROKEN_SH); do
	t_beside "$script" bash "$SRC/$script"
done
t_beside tests/qdevice/test_qdevice_world "$GCC_BUILD/tests/qdevice/test_qdevice_world"
t_join
