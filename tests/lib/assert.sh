# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# assert.sh - the assertions of the shell tests.  It needs no other file, and sets no trap.
#
#   fail TEXT...                ends the test.  A function on_failure, if the test has one,
#                               prints what explains a failure, such as logs.
#   complain TEXT...            the test goes on, and ends with `exit "$failed"`
#   cannot_run WHY...           ends the test as skipped
#
#   exits STATUS CMD...         runs CMD, which must end so; all that it printed is in $out
#   gives STATUS REGEX CMD...   the same, and REGEX matches $out, across lines too
#   says REGEX...               each matches a line of $out
#   says_text TEXT...           each is part of $out
#
#   comes_true CMD...           polls CMD every POLL_S (0.05, and 0.2 after ten tries); returns 1
#                               after PATIENCE_S (120)
#   eventually WHAT CMD...      the same, but the test fails
#   await CMD...                the same, where the command itself says what is awaited
#
# Regular expressions are extended ones.  The local variables begin with an underscore, so that
# they hide none from CMD.

# shellcheck disable=SC2034 # for the test
failed=0

fail() {
	echo "${0##*/}: $*"
	! declare -F on_failure >/dev/null || on_failure || :
	exit 1
}

complain() {
	echo "${0##*/}: $*"
	# shellcheck disable=SC2034
	failed=1
}

cannot_run() {
	echo "$*"
	exit 77
}

exits() {
	local _status=0
	out=$("${@:2}" 2>&1) || _status=$?
	[ "$_status" = "$1" ] || fail "${*:2}: exit status $_status, not $1: $out"
}

gives() {
	exits "$1" "${@:3}"
	[[ $out =~ $2 ]] || fail "${*:3}: '$out', not '$2'"
}

says() {
	local _regex
	for _regex; do
		grep -qE -- "$_regex" <<<"$out" || fail "no line matches '$_regex' in: $out"
	done
}

says_text() {
	local _text
	for _text; do
		[[ $out == *"$_text"* ]] || fail "no '$_text' in: $out"
	done
}

comes_true() {
	local _end=$((SECONDS + ${PATIENCE_S:-120})) _tries=0 _pause=0.05
	until "$@"; do
		[ "$SECONDS" -lt "$_end" ] || return 1
		((++_tries < 10)) || _pause=0.2
		sleep "${POLL_S:-$_pause}"
	done
}

eventually() { comes_true "${@:2}" || fail "timeout: $1"; }
await() { eventually "$*" "$@"; }
