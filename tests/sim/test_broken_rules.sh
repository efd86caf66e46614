#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# The simulation finds each safety rule that is broken on purpose, within a
# bounded number of schedules, and says which seed shows it.
set -eu
unset REMUS_STRICT # mistakes are made on purpose
sim=${top_builddir:-.}/tests/sim/failover_sim
failed=0

finds() { # RULE PROPERTY...: the violation begins with one of them
	local rule=$1 rc=0 text property
	shift
	text=$("$sim" --schedules 5000 --seed 1 --break "$rule" 2>&1) || rc=$?
	if [ "$rc" -ne 1 ]; then
		echo "test_broken_rules: $rule: exit $rc, not found: $text"
		failed=1
		return
	fi
	for property in "$@"; do
		case $text in
		*"failover_sim: seed "*": $property: "*"--break $rule"*)
			echo "$rule: ${text%%$'\n'*}"
			return
			;;
		esac
	done
	echo "test_broken_rules: $rule: found as something else: $text"
	failed=1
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
finds disk-ahead S9
finds flush-unawaited S9
finds ahead-uncopied S2 S5
finds always-idle share
finds nobody-waits wait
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
