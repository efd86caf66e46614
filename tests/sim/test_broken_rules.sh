#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# The simulation finds each safety rule that is broken on purpose, within a
# bounded number of schedules, and says which seed shows it.
set -eu
# shellcheck source=tests/lib/assert.sh
. "$(dirname "${BASH_SOURCE[0]}")/../lib/assert.sh"
unset REMUS_STRICT # mistakes are made on purpose
sim=${top_builddir:-.}/tests/sim/failover_sim
first=${REMUS_SIM_SEED:-1}
SCHEDULES=5000 # the rarest rule shows in about one of 40
# A broken rule has many consequences, and any change of the daemon changes which one a seed
# shows first.  The search passes over so many seeds that show another one.
OTHERS_MAX=40

finds() { # RULE PROPERTY...: the violation begins with one of them
	local rule=$1 seed=$first others rc text property
	shift
	for ((others = 0; others <= OTHERS_MAX; others++)); do
		rc=0
		text=$("$sim" --schedules $((first + SCHEDULES - seed)) --seed "$seed" \
			--break "$rule" 2>&1) || rc=$?
		if [[ $rc != 1 || $text != *"failover_sim: seed "*"--break $rule"* ]]; then
			complain "$rule: exit $rc, not found: $text"
			return
		fi
		text=${text#*failover_sim: seed }
		text=${text%%$'\n'*}
		seed=${text%%:*}
		if ! "$sim" --schedules 1 --seed "$seed" >/dev/null; then
			complain "seed $seed fails with all rules kept: fix that first"
			exit 1
		fi
		for property; do
			[[ $text == "$seed: $property: "* ]] || continue
			echo "$rule: seed $text"
			return
		done
		echo "$rule: passed over: seed $text"
		seed=$((seed + 1))
	done
	complain "$rule: found only as something else than $*"
}

finds release-unacked S1
finds commit-torn S2
# liveness: the rightful guest ends, because the twin has the newer ticket.
# S9: or it boots again from the disk of the wrong one.
finds link-activates S1 S3 S9 liveness
# S5: the epochs go into the memory of a guest that runs.  liveness: with disks it is not
# started, for the answer of its store finds a backup.
finds ack-after-activation S1 S2 S5 liveness
finds stale-old-page S5
finds no-digest S2
finds output-ahead S1
finds disk-left S2
finds writes-uncounted S2
finds disk-ahead S9
finds flush-unawaited S9
finds ahead-uncopied S2 S5
finds always-idle share
finds nobody-waits wait
# Only the schedules with witnesses have these rules.
finds lease-unawaited S1
finds takeover-once liveness
# The audit finds a tracker that loses writes, unless a takeover comes first.
for seed in $(seq 100) none; do
	[ "$seed" != none ] || { echo "test_broken_rules: lossy-tracker: not found"; failed=1; }
	text=$("$sim" --schedules 1 --seed "$seed" --break lossy-tracker 2>&1) || :
	[[ $text != *": S11: "* ]] || break
done
"$sim" --break no-such-rule >/dev/null 2>&1 && {
	echo "test_broken_rules: a rule that there is not was broken"
	failed=1
}
exit "$failed"
