#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# What remusctl shows on terminals of several widths, with and without colours, and in
# pipes; help; and what bash completes.
command -v python3 >/dev/null || { echo "no python3"; exit 77; }
# shellcheck source=tests/pair/two_nodes.sh
. "${top_srcdir:-.}/tests/pair/two_nodes.sh"
src=$(cd "${top_srcdir:-.}" && pwd)
export TERM=xterm LC_ALL=C
unset NO_COLOR
esc=$'\033'

# shows REGEX SIZE WORD...: on a terminal, of node a
shows() {
	local regex=$1 size=$2 out
	shift 2
	out=$(python3 "$src/tests/ctl/on_terminal.py" "$size" -- \
		"$build/src/remusctl" --config-dir "$dir/a" "$@") || fail "$*: $?: $out"
	[[ $out =~ $regex ]] || fail "$size $*: '$out', not '$regex'"
	screen=$out
}
no_line_is_longer_than() {
	local line
	while IFS= read -r line; do
		line=${line%$'\r'}
		[ ${#line} -le "$1" ] || [[ $line != *' '*' '* ]] || fail "longer than $1: '$line'"
	done <<<"$screen"
}

up a
up b
until_is a state syncing
until_is b state syncing
shows 'vm1.* not running .*b \(no link\) +none' 80x24 list
until ctl a start vm1 >/dev/null 2>&1; do sleep 0.05; done
shows "vm1 +$esc\[32mrunning$esc\[m .*$esc\[1;31mnone$esc\[m" 80x24 list
NO_COLOR=1 shows 'vm1 +running +b \(no link\) +none' 80x24 list
TERM=dumb shows 'vm1 +running +b \(no link\) +none' 80x24 list
NO_COLOR=1 shows 'to replicate it to b: remusctl' 40x24 list
no_line_is_longer_than 40

# ---- a name in wide letters is no machine's, and a long one leaves room for the state ----
long=a-name-that-takes-most-of-the-line
sed "s/^name.*/name = $long/" "$dir/a/vm1.conf" >"$dir/a/$long.conf"
NO_COLOR=1 shows $'\n vm1\r\n      running, none' 40x24 list
rm "$dir/a/$long.conf"
echo >"$dir/a/機械.conf"
shows '機械.conf is skipped' 80x24 list
rm "$dir/a/機械.conf"

# ---- top of all, and of one ----
ctl a protect vm1 --wait 2>"$dir/progress"
[ ! -s "$dir/progress" ] || fail "a progress line in a pipe: $(cat "$dir/progress")"
NO_COLOR=1 shows 'Name +Here +Other node +Protection +Pause +Lag +Sent' 100x24 top --count 1
NO_COLOR=1 shows 'vm1 +running +b +protected +[0-9.]+ [mu]?s +[0-9]+ ms +[0-9.]+ k?M?B/s' \
	100x24 top --count 2
shows 'Press q to quit' 80x24 top vm1 --count 1
[[ $(ctl a --config-dir "$dir/a" top --count 1) == "vm1: primary, protected" ]] ||
	fail "top in a pipe is no line"

# ---- with --json, an error is an object too ----
is_error() { python3 -c 'import json, sys
j = json.load(sys.stdin)
sys.exit(not (j["ok"] is False and j["error"] and str(j["exit"]) in sys.argv[1:]))' "$@"; }
sed "s/^name.*/name = twin/; s/^node = a/node = $(uname -n)/" \
	"$dir/a/vm1.conf" >"$dir/twin.conf" # vm1 has its port
said=$(ctl a --config-dir "$dir" check twin --json) || :
is_error 1 <<<"$said" || fail "a failed check is no error object: $said"
# top ends when its reader has.
(trap '' PIPE && ctl a top vm1 --json 2>"$dir/top.err") | {
	read -r _
	kill -STOP "${pid[a]}"
	grep -m 1 -v '^{"ok":true' >"$dir/top"
} || :
kill -CONT "${pid[a]}"
is_error 3 4 <"$dir/top" || fail "top: $(<"$dir/top")"
[[ $(<"$dir/top.err") == "remusctl: vm1: "?* ]] || fail "top's standard error: $(<"$dir/top.err")"

# ---- help ----
shows 'usage: remusctl protect NAME .*--wait .*Example:' 80x24 protect --help
shows 'usage: remusctl move NAME' 80x24 help move
[[ $(ctl a help protect) != *--peer-is-dead* ]] || fail "help names what protect does not take"
for command in $(ctl a help | sed -n 's/^  \([a-z]\{2,\}\) .*/\1/p'); do
	[[ $(ctl a "$command" --help) == *"Example:"*"remusctl $command"* ]] ||
		fail "$command --help has no example"
	ctl a "$command" --help | sed 's|(/[^ ]*)|(DIR)|' | awk 'length > 80 { exit 1 }' ||
		fail "$command --help is wider than 80 columns"
done

# ---- bash completion ----
# completes WANTED WORD...: of the last word
completes() {
	local want=$1 got
	shift
	got=$(PATH=$build/src:$PATH bash -c '
		source "$0"
		COMP_WORDS=("$@") COMP_CWORD=$(($# - 1))
		_remusctl
		echo "${COMPREPLY[*]}"' "$src/src/completion/remusctl" "$@")
	[ "$got" = "$want" ] || fail "$*: completed by '$got', not '$want'"
}
completes 'protect' remusctl pro
completes 'status start stop' remusctl st
completes 'vm1' remusctl --config-dir "$dir/a" status v
completes '--wait' remusctl protect vm1 --w
completes '' remusctl status vm1 --w
completes 'console' remusctl help con
completes 'vm1' remusctl --config-dir "$dir/a" estimate --link 1000 vm
completes 'compression=' remusctl set vm1 c
completes '' remusctl list v
completes 'doctor' remusctl doc
completes '' remusctl --config-dir "$dir/a" doctor v
