# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# the simulations at full length, and with the rules that are broken on purpose
# when: all
# runs: idle

t_gcc_tests
export top_builddir=$GCC_BUILD REMUS_STRICT=1

# Most of test_agent.sh's time is that of Pacemaker's scheduler.  Its plans are kept for the next run,
# by their input.  An interrupted run may have torn one, and keeps none.
plans=$(cache_dir)/plans-$({ tools_digest && cat "$SRC"/tests/sim/agent/*; } | sha256sum | cut -c 1-16)
export REMUS_SIM_PLANS=$PART_DIR/plans
[ ! -e "$plans" ] || mv "$plans" "$REMUS_SIM_PLANS"
rm -f "${plans%-*}"-*
t_beside tests/sim/test_failovers.sh env "REMUS_SIM_SEED=${REMUS_SIM_SEED:-$CHECK_SEED}" \
	bash "$SRC/tests/sim/test_failovers.sh"
# These keep their seeds, with which they find each broken rule in time.
for script in $(t_make_words "$GCC_BUILD" BROKEN_SH); do
	t_beside "$script" bash "$SRC/$script"
done
t_beside tests/qdevice/test_qdevice_world "$GCC_BUILD/tests/qdevice/test_qdevice_world"
t_join
[ -z "$(find "$REMUS_SIM_PLANS" -size -200M)" ] || { mv "$REMUS_SIM_PLANS" "$plans.new" && mv "$plans"{.new,}; }
