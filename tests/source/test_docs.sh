#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# The manual pages are well-formed, and they and the programs name the same
# keys, commands and members.
set -eu
src=${top_srcdir:-$(dirname "$0")/../..}
build=${top_builddir:-.}
man=$src/man
# shellcheck source=tests/lib/assert.sh
. "$src/tests/lib/assert.sh"

# Words after `.It Ic` in a page, one a line.
documented() {
	sed -n "s/^\.It Ic //p" "$1" |
		tr -s ', ' '\n' | sort -u
}

if command -v mandoc >/dev/null; then
	for page in "$man"/*.[1-9]; do
		mandoc -T lint -W warning "$page" || complain "$page: see above"
	done
else
	echo "skipped the pages' form: no mandoc"
fi

keys=$(sed -n '/^static const struct key keys/,/^};/s/^\t{ "\([a-z_]*\)".*/\1/p' \
	"$src/src/config/vm_config_keys.c")
[ -n "$keys" ] || complain "no keys found in vm_config_keys.c"
for key in $keys; do
	documented "$man/remus.conf.5" | grep -qxF -- "$key" ||
		complain "remus.conf(5) does not explain '$key'"
done
for key in $(documented "$man/remus.conf.5"); do
	grep -qxF -- "$key" <<<"$keys" ||
		complain "remus.conf(5) explains '$key', which does not exist"
done

keys=$(sed -n '/^static const struct key keys/,/^};/s/^\t{ "\([a-z_]*\)".*/\1/p' \
	"$src/fence/witness/witness_config_keys.c")
[ -n "$keys" ] || complain "no keys found in witness_config_keys.c"
[ "$(sort <<<"$keys")" = "$(documented "$man/remus-witness.conf.5")" ] ||
	complain "remus-witness.conf(5) and the program have other keys"

confdir=$(sed -n 's/^confdir = //p' "$build/Makefile")
prefix=$(sed -n 's/^prefix = //p' "$build/Makefile")
"$build/src/remusd" --help | grep -qF "${confdir//'${prefix}'/$prefix}/VM.conf" ||
	complain "remusd does not read definitions from $confdir, where ./configure put them"

for member in $(grep -o '"[a-z0-9_]*", *$\|"[a-z0-9_]*", \(number\|text\|json\|quantiles\)' \
	"$src/src/epoch/status.c" | grep -o '"[a-z0-9_]*"' | tr -d '"' | sort -u); do
	grep -qw -- "$member" "$man/remus-status.7" ||
		complain "remus-status(7) does not explain '$member'"
done

rows=$(sed -n 's/^\t\[FITNESS_[A-Z]*\] = { "\([a-z]*\)", [A-Z| ]*, \([0-9]*\).*/\1 \2/p' "$src/src/epoch/fitness.c")
[ -n "$rows" ] || complain "no rows found in fitness.c"
[ "$rows" = "$(sed -n 's/^\.It Cm \([a-z]*\) Ta [a-z]* Ta \([0-9]*\) Ta.*/\1 \2/p' "$man/remus-safety.7")" ] ||
	complain "remus-safety(7) and fitness.c have other checks, or other ages"

commands=$("$build/src/remusctl" help | sed -n 's/^  \([a-z]\{2,\}\) .*/\1/p')
[ -n "$commands" ] || complain "remusctl help names no commands"
for command in $commands; do
	grep -q "^\.It Cm .*\b$command\b" "$man/remusctl.8" ||
		complain "remusctl(8) does not explain '$command'"
done

commands=$("$build/src/remus-stream" help | sed -n 's/^  \([a-z]\{2,\}\) .*/\1/p')
[ -n "$commands" ] || complain "remus-stream help names no commands"
for command in $commands; do
	grep -q "^\.It Cm $command\b" "$man/remus-stream.1" ||
		complain "remus-stream(1) does not explain '$command'"
done

# shellcheck disable=SC2013 # names
for task in $(sed -n 's/^\.\\" task: \([a-z_]*\)$/\1/p' "$man/remus-tasks.7"); do
	grep -qs "^task_$task()" "$src/tests/cluster/tasks/$task.sh" ||
		complain "tests/cluster/tasks has no check for the task '$task' of remus-tasks(7)"
done
exit "$failed"
