#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# test_cases.sh - cases.sh runs what was chosen, and no failure or misspelt name goes unnoticed.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
. "$here/common.sh"
. "$here/assert.sh"
tmp=
make_tmp tmp

cat >"$tmp/run" <<END
set -euo pipefail
. "$here/common.sh"
. "$here/cases.sh"
runner_cases() { printf '%s\t%s\t%s\n' good always "All is well" bad always "" \
	lacking always "" slow asked ""; }
runner_case() (
	set -e
	cases_name_conditions
	echo "chatter"
	[ -z "\${UNTRUE:-}" ]
	case \$1 in
	good) echo "# a fact" ;;
	bad) echo "the cause"; false; echo "beyond the failure" ;;
	lacking) skip "no tool" ;;
	esac
)
runner_failed() { echo "logs of \$1"; }
cases_choose "\$@"
cases_run "$tmp"
END
run() { bash "$tmp/run" "$@"; }

exits 1 run
says '^# a fact$' '^ok good \(.* s\): All is well$' '^not ok bad: the cause \(' '^logs of bad$' \
	'^skipped lacking: no tool$' '^1 passed, 1 failed, 1 skipped$'
[[ $out != *chatter* && $out != *slow* ]] || fail "too much: $out"
gives 1 'chatter.*not ok bad: the cause' run -v bad
UNTRUE=1 gives 1 'not ok good: runner_case: not true: . -z' run good
gives 0 'ok slow.*1 passed, 0 failed$' run slow
gives 0 'ok good.*ok slow.*2 passed' run --asked --except bad --except 'l*'
gives 0 '^good +All is well.bad.lacking.slow$' run --list
pieces() { for k in 1 2 3; do CASES_PIECE=$k/3 run --asked || :; done | grep -oE '^(not ok|ok|skipped) [a-z]+' | xargs; }
gives 0 '^ok good not ok bad skipped lacking ok slow$' pieces
CASES_PIECE=1/3 gives 0 '1 passed, 0 failed$' run --asked
gives 2 "no case is left" run 's*'
gives 2 "no case is left of 's" run good 's*'
gives 2 "no case 'god'" run good god
gives 2 "no case 'god'" run --except god
gives 2 "no option --fast" run --fast
