# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# cases.sh - the case runner of tests/e2e, tests/cluster, tests/kvm and tests/xen.  Needs common.sh.
#
#   cases_choose ARG...   reads the command line, and sets CASES to the names that are to run;
#                         --list and --help end the script here
#   cases_run DIR         runs them, each with its output in DIR/case.NAME; fails if one has failed.
#                         Do not call it in a condition, where `set -e` would not hold in a case.
#   cases_in FILE...      NAME <tab> COMMENT for each function case_NAME, with the line above it
#   cases_name_conditions  in a case's own process: a bare [ ] that ends it says where it is
#   matches_any NAME PATTERN...
#
# A lab defines these after sourcing this file:
#
#   runner_cases            prints NAME <tab> always|asked <tab> TITLE for each case, in their order.
#                           A pattern matches an asked case only with --asked.
#   runner_case NAME TITLE  runs one: 0 passes, 77 is skipped, and the last line printed says why
#   runner_failed NAME LOG  keeps and shows what explains a failure, and prepares the next case
#
# and, where it needs them:
#
#   runner_before NAME TITLE   runs in the runner's own process before each case
#   runner_after NAME LOG      likewise, after each
#   runner_option OPTION NEXT  takes an option of the lab's own, and sets OPTION_WORDS if it is not 1
#   runner_usage               describes those
#
# Each case gets one of the lines that parts.sh counts.  Of a case that passes, only the lines that
# begin with # are shown.

CASES=()
CASES_ASKED=
CASES_VERBOSE=
declare -A CASE_TITLE=()

runner_before() { :; }
runner_after() { :; }
runner_option() { return 1; }
runner_usage() { :; }

cases_in() {
	sed -n '/^# /{h;d};/^case_[a-z0-9_]*()/{s/^case_\([^(]*\).*/\1/;G;s/\n# /\t/;p}' "$@"
}

matches_any() {
	local pattern
	for pattern in "${@:2}"; do
		# shellcheck disable=SC2053 # a pattern
		[[ $1 != $pattern ]] || return 0
	done
	return 1
}

cases_name_conditions() {
	CASE_PID=$BASHPID
	set -E
	trap '[[ $BASHPID != "$CASE_PID" || $- != *e* || $BASH_COMMAND != "["* ]] ||
		echo "${BASH_SOURCE[0]##*/}: ${FUNCNAME[0]}: not true: $BASH_COMMAND" >&2' ERR
}

cases_usage() {
	cat <<-END
	usage: $0 [OPTION...] [CASE...]
	A CASE may be a pattern, such as 'disk*'; without one, it is '*'.
	  --list          list the cases
	  --except CASE   leave it out (may be repeated)
	  --asked         patterns also match the cases that otherwise run only by their names
	  -v, --verbose   show what each case does, also if it passes
	END
	runner_usage
}

cases_refuse() {
	warn "$*"
	exit 2
}

cases_match() { # PATTERN NAME...
	local name
	for name in "${@:2}"; do
		! matches_any "$name" "$1" || return 0
	done
	return 1
}

# $CASES_PIECE is K/N, the Kth of N stretches of the cases (schedule.sh).  $CASES_PASSED names those of
# an earlier run (progress.sh).  A lab that a case starts must see neither.
cases_narrow() {
	local name left=() piece=${CASES_PIECE:-1/1} from to
	from=$((${#CASES[@]} * (${piece%/*} - 1) / ${piece#*/}))
	to=$((${#CASES[@]} * ${piece%/*} / ${piece#*/}))
	for name in "${CASES[@]:from:to-from}"; do
		[[ " ${CASES_PASSED:-} " == *" $name "* ]] || left+=("$name")
	done
	unset CASES_PASSED CASES_PIECE
	[ ${#left[@]} -gt 0 ] || exit 0
	CASES=("${left[@]}")
}

cases_choose() {
	local wanted=() unwanted=() offered=() list='' all name when title pattern OPTION_WORDS
	while [ $# -gt 0 ]; do
		OPTION_WORDS=1
		case $1 in
		--list) list=1 CASES_ASKED=1 ;;
		--except) unwanted+=("${2:?--except needs a case}") && OPTION_WORDS=2 ;;
		--asked) CASES_ASKED=1 ;;
		-v | --verbose) CASES_VERBOSE=1 ;;
		-h | --help) cases_usage && exit 0 ;;
		-*) runner_option "$1" "${2:-}" || cases_refuse "no option $1: --help shows them" ;;
		*) wanted+=("$1") ;;
		esac
		shift "$OPTION_WORDS"
	done
	all=$(runner_cases)
	while IFS=$'\t' read -r name when title; do
		[ -z "${CASE_TITLE[$name]+set}" ] || cases_refuse "the case $name is defined twice"
		CASE_TITLE[$name]=$title
		[[ $when != asked || -n $CASES_ASKED || " ${wanted[*]} " == *" $name "* ]] || continue
		offered+=("$name")
		! matches_any "$name" "${wanted[@]:-*}" || matches_any "$name" "${unwanted[@]}" ||
			CASES+=("$name")
	done <<<"$all"
	# A misspelt name must not leave a case out unnoticed.
	for pattern in "${wanted[@]}" "${unwanted[@]}"; do
		cases_match "$pattern" "${!CASE_TITLE[@]}" || cases_refuse "no case '$pattern': --list shows them"
	done
	for pattern in "${wanted[@]}"; do
		cases_match "$pattern" "${offered[@]}" ||
			cases_refuse "no case is left of '$pattern': name it exactly, or add --asked"
	done
	[ ${#CASES[@]} -gt 0 ] || cases_refuse "no case is left: name it exactly, or add --asked"
	[ -n "$list" ] || { cases_narrow; return; }
	for name in "${CASES[@]}"; do
		printf '%-20s %s\n' "$name" "${CASE_TITLE[$name]}"
	done | sed 's/ *$//'
	exit 0
}

cases_report() { # NAME STATUS MILLISECONDS LOG
	local took="$(($3 / 1000)).$(($3 % 1000 / 100)) s" title=${CASE_TITLE[$1]} last
	last=$(tail -n 1 "$4" | sed 's/^ *//; s/^run: //; s/^[^ ]*: skipped: //; s/^skipped: //')
	[ -n "$CASES_VERBOSE" ] || grep -a '^#' "$4" || :
	case $2 in
	0) echo "ok $1 ($took)${title:+: $title}$(sed -n 's/^# \(retry .*\)/; \1/p' "$4")" ;;
	77) echo "skipped $1: $last" ;;
	*) echo "not ok $1: $last ($took)" ;;
	esac
}

# The variables begin with an underscore, so that a case's own do not meet them.
cases_run() {
	local _name _log _begin _status _passed=0 _failed=0 _skipped=0
	for _name in "${CASES[@]}"; do
		_log=$1/case.$_name
		runner_before "$_name" "${CASE_TITLE[$_name]}"
		_begin=$(now_ms)
		set +e
		if [ -n "$CASES_VERBOSE" ]; then
			runner_case "$_name" "${CASE_TITLE[$_name]}" </dev/null 2>&1 | tee "$_log"
			_status=${PIPESTATUS[0]}
		else
			runner_case "$_name" "${CASE_TITLE[$_name]}" </dev/null >"$_log" 2>&1
			_status=$?
		fi
		set -e
		cases_report "$_name" "$_status" $(($(now_ms) - _begin)) "$_log"
		runner_after "$_name" "$_log"
		case $_status in
		0) _passed=$((_passed + 1)) ;;
		77) _skipped=$((_skipped + 1)) ;;
		*)
			_failed=$((_failed + 1))
			runner_failed "$_name" "$_log"
			;;
		esac
	done
	printf '%d passed, %d failed' "$_passed" "$_failed"
	[ "$_skipped" -eq 0 ] || printf ', %d skipped' "$_skipped"
	printf '\n'
	[ "$_failed" -eq 0 ]
}
