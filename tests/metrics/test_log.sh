#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# What remusd logs in the foreground: all that it says of its machine, and nothing of
# libqb's; to systemd's journal without time and name, which the journal adds.
# shellcheck source=tests/pair/two_nodes.sh
. "${top_srcdir:-$(dirname "$0")/../..}/tests/pair/two_nodes.sh"

logged() { out=$(<"$dir/a.log"); says "$1"; }

up a
until_is a role backup
logged '^[A-Z][a-z][a-z] [ 0-9][0-9] [0-9:.]* remusd: info: vm1: preparing -> backup$'
ctl a stop vm1 >/dev/null
wait "${pid[a]}" || fail "remusd failed"

: >"$dir/a.log"
JOURNAL_STREAM=$(stat -c %d:%i "$dir/a.log")
export JOURNAL_STREAM
up a
until_is a role backup
logged '^<6>vm1: preparing -> backup$'
logged '^<5>vm1: remusd .* on a$'
"$build/src/remusd" -f --node c -c "$dir/a/vm1.conf" vm1 2>>"$dir/a.log" && fail "node c runs it"
logged "^<3>.*this node is called 'c'"
! grep -v '^<[0-7]>' "$dir/a.log" || fail "see above: lines without a priority"
exit 0
