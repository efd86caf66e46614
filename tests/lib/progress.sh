# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# progress.sh - `tests/check --long` goes on where it was interrupted or has failed, also on another
# commit.  A part that has passed is not run again, nor is a lab's case.
#
# All of this does nothing without $CHECK_PROGRESS, a directory outside the checkout:
#
#   passed           NAME <tab> DATE <tab> $CHECK_COMMIT, a line each time that a case passes
#   PART.results     the lines of $RESULTS of a part that has ended without a failure
#   PART.CALL.cases  those of the cases that have passed in one call of t_cases
#
#   progress_passed NAME      notes that it has passed now
#   progress_list             when each case has last passed, and on which commit
#   progress_part_ended PART
#   progress_replay PART      counts its earlier results; fails if it has to run
#   progress_cases CMD...     the file for this call
#   progress_settings         the variables that the part has set for this call, such as XEN_TYPE=hvm
#   progress_forget PART...   they run again next time

# Exported variables without a path, which would be another one in each run.
progress_variables() { env | grep -E '^[A-Z][A-Z0-9_]*=[^/]*$' | grep -vE '^(T_|CASES_)' | LC_ALL=C sort; }
PROGRESS_INHERITED=$(progress_variables)

progress_settings() {
	LC_ALL=C comm -13 <(echo "$PROGRESS_INHERITED") <(progress_variables) | xargs -r -d '\n'
}

progress_passed() {
	[ -z "${CHECK_PROGRESS:-}" ] ||
		printf '%s\t%(%F %R)T\t%s\n' "$1" -1 "${CHECK_COMMIT:-unknown}" >>"$CHECK_PROGRESS/passed"
}

progress_list() {
	[ -s "$CHECK_PROGRESS/passed" ] || { echo "no case has passed with --long on this machine"; return; }
	awk -F '\t' '{ last[$1] = $2 "  " $3 } END { for (name in last) print last[name] "  " name }' \
		"$CHECK_PROGRESS/passed" | LC_ALL=C sort -k 4
}

progress_part_ended() {
	local lines
	[ -n "${CHECK_PROGRESS:-}" ] || return 0
	lines=$(awk -F '\t' -v part="$1: " 'index($2, part) == 1' "$RESULTS")
	[[ -n $lines && $'\n'$lines != *$'\nfail\t'* ]] || return 0
	echo "$lines" >"$CHECK_PROGRESS/$1.new"
	mv "$CHECK_PROGRESS/$1".{new,results}
}

progress_replay() {
	[[ -n ${CHECK_PROGRESS:-} && -e $CHECK_PROGRESS/$1.results ]] || return 1
	cat "$CHECK_PROGRESS/$1.results" >>"$RESULTS"
	echo "== $1: has passed in an earlier run; --afresh runs it again"
}

progress_cases() {
	local call
	call=$(echo "${*//"$SRC"/} $(progress_settings)" | cksum)
	[ -z "${CHECK_PROGRESS:-}" ] || echo "$CHECK_PROGRESS/$PART.${call%% *}.cases"
}

progress_forget() {
	local part
	[ -n "${CHECK_PROGRESS:-}" ] || return 0
	for part; do
		rm -f "$CHECK_PROGRESS/$part".{results,*.cases}
	done
}
