#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# A seed means one schedule, whatever the CPU, the number of CPUs, the contents and addresses of
# fresh memory, and the schedules that ran before.
set -eu
# shellcheck source=tests/sim/lib.sh
. "$(dirname "$0")/lib.sh"

first_cpu=$(sed -n 's/^Cpus_allowed_list:\s*\([0-9]*\).*/\1/p' /proc/self/status)

same() { # WHAT COMMAND...: prints $expected
	local what=$1 got
	shift
	got=$("$@") || sim_fail "$SIM, $what: exit $?: $got"
	[ "$got" = "$expected" ] ||
		sim_fail "$SIM, $what: another schedule:"$'\n'"$got"$'\n'"not"$'\n'"$expected"
	echo "$SIM: the same $what"
}

same_anywhere() { # OPTION...
	expected=$("$SIM_PATH" "$@")
	same "on one CPU, with other bytes in fresh memory" \
		env MALLOC_PERTURB_=165 taskset -c "$first_cpu" "$SIM_PATH" "$@"
}

quietly() { "$@" 2>/dev/null; }

digest_of() { # SEED SCHEDULES
	local text
	text=$("$SIM_PATH" --seed "$1" --schedules "$2")
	text=${text##* digest=}
	echo "$((16#${text%% *}))"
}

sim ticket_sim
same_anywhere --schedules 200
same "in three processes" "$SIM_PATH" --schedules 200 --jobs 3
sim nodes_sim
same_anywhere --schedules 2000
same "in three processes" "$SIM_PATH" --schedules 2000 --jobs 3
sim store_sim
same_anywhere --schedules 20
same "in three processes" "$SIM_PATH" --schedules 20 --jobs 3

sim failover_sim
# With the host's clock, a schedule would differ only when the host stalls for seconds.
imports=$(nm -u "$SIM_PATH")
! grep -wE 'time|clock_gettime' <<<"$imports" || sim_fail "$SIM can read the host's clock"
same_anywhere --schedules 6
same "with --verbose" quietly "$SIM_PATH" --schedules 6 --verbose
cpus=$("$SIM_PATH" --help | sed -n 's/^CPUs: *//p')
[[ $cpus == *scalar*sums-plain* ]] || sim_fail "too few CPUs: $cpus"
for cpu in $cpus; do
	same "with --cpu $cpu" "$SIM_PATH" --schedules 6 --cpu "$cpu"
done
expected=$(digest_of 1 6)
same "without the schedules before it" echo $(($(digest_of 1 2) + $(digest_of 3 4)))
