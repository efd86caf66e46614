# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# archive - what a nightly archive costs: space, the guest's throughput, and memory.

# shellcheck source=tests/bench/table_verify.sh
. "$BENCH_DIR/table_verify.sh"

archive_pair() { # MB
	VM_DISK=$(($1 + $1 / 4))M VM_DISK_FILL=$1 pair_up 128 "" "interval = 25"
	protect
	verify_now # which may have been due
	rm -rf "${ARCHIVES:?}"/*
	archive_take full --full
}

# Leaves the peak memory of the largest of its processes, in kB, in $ARCHIVES/kb.
archive_take() { # NAME OPTION...
	host_exec "${ARCHIVE_ON:-beta}" python3 -c 'import resource, subprocess, sys
subprocess.run(sys.argv[1:], check=True, stdout=subprocess.DEVNULL)
print(resource.getrusage(resource.RUSAGE_CHILDREN).ru_maxrss)' \
		remusctl snapshot "$VM" "$ARCHIVES/$1" "${@:2}" >"$ARCHIVES/kb" || give_up "snapshot fails"
}

archive_increment() {
	rm -rf "$ARCHIVES/next"
	archive_take next --since "$ARCHIVES/full"
}

archive_store_kb() {
	local pid
	for pid in $(ip netns pids "$(host_ns beta)"); do
		[ "$(<"/proc/$pid/comm")" != nbdkit ] || awk '/^VmHWM/ { print $2 }' "/proc/$pid/status"
	done
}

# Behind the guest's back, whose file system is of no use afterwards.
archive_change_a_hundredth() { # MB
	shuf -i 0-$(($1 * 256 - 1)) -n $(($1 * 256 / 100)) --random-source=<(yes) |
		awk '{ printf "write -q -s /dev/urandom %dk 4k\n", $1 * 4 } END { print "flush" }' |
		host_exec alpha qemu-io -f raw "nbd+unix:///disk0?socket=/run/remus/$VM.nbd" >/dev/null
	host_exec alpha remusctl checkpoint "$VM" >/dev/null
}

archive_mean_rate() { awk '{ time += 1 / $1 } END { print NR / time }'; }

archive_guest_row() { # NODE ROLE
	local taking with base
	rm -f "$ARCHIVES"/{alone,beside}
	for _ in $(seq "$ARCHIVE_ROUNDS"); do
		for _ in 1 2 3; do verify_throughput; done | archive_mean_rate >>"$ARCHIVES/alone"
		ARCHIVE_ON=$1 archive_increment &
		taking=$!
		while verify_throughput && [ -e "/proc/$taking" ]; do :; done >"$ARCHIVES/rates"
		wait "$taking" || give_up "snapshot fails"
		archive_mean_rate <"$ARCHIVES/rates" >>"$ARCHIVES/beside"
	done
	with=$(median "$ARCHIVES/beside" 1) base=$(median "$ARCHIVES/alone" 1)
	row what="commands/s, taken on the $2" with="$with" base="$base" ratio="$(calc "$with / $base")"
}

archive_ratio_row() { row what="$1" with="$2" base="$3" ratio="$(calc "$2 / $3")"; }

# shellcheck disable=SC2034 # VERIFY_COMMANDS, for verify_throughput
table_archive() {
	local mb=600 ARCHIVE_ROUNDS=3 VERIFY_COMMANDS=2000 command_kb store_kb
	[ "$QUICK" = false ] || mb=400 ARCHIVE_ROUNDS=1 VERIFY_COMMANDS=500
	make_tmp ARCHIVES
	table archive "Incremental archives" "what|what|-" "with|measured|0" "base|compared with|0" \
		"ratio|ratio|3"
	archive_pair $((mb / 10))
	archive_increment
	command_kb=$(<"$ARCHIVES/kb") store_kb=$(archive_store_kb)
	pair_down
	archive_pair "$mb"
	archive_guest_row beta backup
	archive_guest_row alpha primary
	rm -rf "$ARCHIVES/full"
	archive_take full --full
	archive_change_a_hundredth "$mb"
	archive_increment
	archive_ratio_row "kB for 1 % of the disk; a full one" "$(du -sk "$ARCHIVES/next" | cut -f 1)" \
		"$(du -sk "$ARCHIVES/full" | cut -f 1)"
	archive_ratio_row "the command's kB; a tenth of the disk" "$(<"$ARCHIVES/kb")" "$command_kb"
	archive_ratio_row "the store's kB; a tenth of the disk" "$(archive_store_kb)" "$store_kb"
	pair_down
	note "$mb MB of noise; the 1 % is scattered blocks of 4 KiB. Memory: the peak of the largest" \
		"process. Commands: fifty clients of redis, which syncs each write, from the beginning to the" \
		"end of an increment, beside none. Medians of $ARCHIVE_ROUNDS rounds, by turns."
	load_note
	table_end
}
