# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# results.sh - what tests/check says at its end.
#
#   results_show [EXCUSES]
#                      reads $RESULTS, a line for each case,
#                          pass|fail|skip <tab> PART: CASE <tab> WHY <tab> MS
#                              <tab> TEST <tab> SECTION   (both for skips.sh)
#                      and $CHECK_DIR/seconds, a line for each part,
#                          SECONDS <tab> PART
#                      and $CHECK_DIR/PART.failures, what failures said
#                      fails when a case has failed, or none has passed; with EXCUSES
#                      also when a test ran in no build (skips.sh)

. "${BASH_SOURCE[0]%/*}/skips.sh"

results_count() { grep -c "^$1"$'\t' "$RESULTS" || :; }

results_list() { # fail|skip TITLE
	[ "$(results_count "$1")" -gt 0 ] || return 0
	echo "$2:"
	awk -F '\t' -v v="$1" '$1 == v { print "  " $2 ": " $3 }' "$RESULTS"
}

results_seconds() {
	[ "$(wc -l <"$CHECK_DIR/seconds")" -gt 1 ] || return 0
	echo "seconds of each part (some ran beside each other):"
	sort -rn "$CHECK_DIR/seconds" |
		awk -F '\t' '{ printf "%7d  %s\n", $1, $2 }'
	echo "seconds of the slowest cases:"
	sort -t $'\t' -k 4,4rn "$RESULTS" | awk -F '\t' \
		'NR <= 30 { printf "%7d  %s\n", $4 / 1000, $2 }'
}

# The beginning alone, once more: whoever keeps only the end of the output has it too.
results_failures() {
	local f
	for f in "$CHECK_DIR"/*.failures; do
		[ -e "$f" ] || continue
		f=${f##*/}
		echo "what failed in ${f%.failures}:"
		head -n 60 "$CHECK_DIR/$f"
	done
}

results_show() {
	local passed failed skipped
	results_seconds
	results_list skip skipped
	[ -z "${1:-}" ] || skips_judge "$1"
	results_failures
	results_list fail failed
	passed=$(results_count pass)
	failed=$(results_count fail)
	skipped=$(results_count skip)
	[[ $failed -eq 0 || ! -d ${REMUS_LOGS:-} ]] || echo "the logs of what failed are in $REMUS_LOGS"
	printf 'in %d s\n' "$SECONDS"
	printf '%d passed, %d failed' "$passed" "$failed"
	[ "$skipped" -eq 0 ] || printf ', %d skipped' "$skipped"
	printf '\n'
	[ "$failed" -eq 0 ] && [ "$passed" -gt 0 ]
}
