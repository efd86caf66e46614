#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# The threads that encode, encrypt, decode and apply pages, in a build with -fsanitize=thread:
# through syncs, killed helpers and takeovers.  With REMUS_TEST_RACE=1 a lock is missing, and the
# test passes only if ThreadSanitizer reports that.
# shellcheck source=tests/threads/heavy_nodes.sh
. "$(dirname "$0")/heavy_nodes.sh"

start() { heavy_up "$1" "memory = 12M" "encode_threads = $2" "compression = $3" "cache = $4"; }
judge() { ! grep -A 60 -E 'ThreadSanitizer|digest|memory differed|corrupt' "$dir"/?.log || exit 1; }
has_epoch() { # NODE EPOCH
	judge
	[ "$(value "$1" epoch_committed)" -ge "$2" ]
}
more_epochs() { eventually "epochs reach $1" has_epoch "$1" $(($(value "$1" epoch_committed) + 2)); }
# Threads other than the first have been woken for work ten times (sched-stats.rst in Linux).
threads_worked() { # PID
	local task slices total=0
	for task in /proc/"$1"/task/*; do
		if grep -qsx encode "$task/comm" && read -r _ _ slices <"$task/schedstat"; then
			total=$((total + slices - 2))
		fi
	done
	((total >= 10))
}
helper_worked() { threads_worked "$(helpers "$1" "$2" | tail -n 1)"; }

round() { # PRIMARY BACKUP NODE HELPER-TO-KILL
	ctl "$1" -t 120 protect vm1 >/dev/null || fail "replication does not start"
	eventually "$1 is protected" is "$1" state protected
	eventually "threads encode" threads_worked "${pid[$1]}"
	eventually "threads encrypt" helper_worked "$1" remusd-tls
	eventually "threads decode" helper_worked "$2" remusd-pages
	eventually "threads apply" threads_worked "${pid[$2]}"
	# shellcheck disable=SC2046 # PIDs
	kill -KILL $(helpers "$3" "$4")
	more_epochs "$2"
	crash "$1"
	ctl "$2" -t 120 activate vm1 --peer-is-dead >/dev/null || fail "no takeover"
	judge
}

start a 4 fast 1M
start b 3 tight auto
ctl a start vm1 >/dev/null
if [ -n "${REMUS_TEST_RACE:-}" ]; then
	ctl a -t 120 protect vm1 >/dev/null
	eventually "a report of the race" grep -q 'SUMMARY: ThreadSanitizer: data race.*stage\.c' "$dir/b.log"
	exit 0
fi
round a b b remusd-pages
start a 2 off 16M
round b a b remusd-tls
