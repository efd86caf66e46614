#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# S10: the agent destroys a copy only in discard_step.c; test_agent_steps.c shows that this needs a
# permit.  The agent reaches the node through its ops alone, so the dangerous ones are searched for.
set -eu
cd "${top_srcdir:-$(dirname "$0")/../..}"
# shellcheck source=tests/lib/assert.sh
. tests/lib/assert.sh
mapfile -t files < <(find src/cluster/{agent,facts,actions} -name '*.c' ! -name 'agent_host*' | sort)

only_in() { # REGEX FILE...
	local found
	found=$(grep -lE -- "$1" "${files[@]}" | sed 's|.*/||' | paste -sd ' ')
	[ "$found" = "${*:2}" ] || complain "'$1' is in: $found"
}

only_in 'ops->kill' discard_step.c
only_in 'ops->remove' discard_step.c state_files.c # which takes only an enum agent_file
only_in 'ops->rename' state_files.c
only_in 'ops->end_hook' hook.c
only_in 'ops->ask' remusd_facts.c
only_in '\bra_send\(' discard_step.c remusd_facts.c
only_in '"end"[,)] (end|1|true)|\{ "(stop|start)", [N"]|"(cmd|remusctl)", "(stop|start)"' discard_step.c
only_in '\{ "[a-z]*", "end" \}|\{ "demote", "force" \}|ra_write_path\(.*"(kept|retained)"'

programs=$(grep -ohE 'WORDS\("(remusctl|systemctl)", "[a-z]*"|WORDS\("[^"]*"' "${files[@]}" |
	tr -d '",' | cut -d '(' -f 2 | LC_ALL=C sort -u | paste -sd ,)
# The lower-case words that are no programs are actions of the hook.
[ "$programs" = "/bin/sh,attrd_updater,cibadmin,crm_attribute,crm_mon,crm_node,crm_resource,\
crm_simulate,cut,forgive,held,remus-witness,remusctl check,remusctl serve,remusctl start,remusd,\
stonith_admin,systemctl show,systemctl start,taken,watch" ] || complain "the agent runs: $programs"

! sed '/^meta_data()/,/^}/d; /^[[:blank:]]*#/d' agents/vm |
	grep -wE 'kill|pkill|killall|rm|unlink|truncate|systemctl|remusctl' ||
	complain "agents/vm destroys something"

# Of the C library it calls only what computes.
library=${top_builddir:-.}/src/cluster/libagent.a
[ -e "$library" ] || fail "no $library"
calls=$(nm -u "$library" | awk '$1 == "U" { print $2 }' | sort -u | sed -E 's/^__(isoc[0-9]*_)?|_chk$//g' |
	grep -vE '^(ra_|pool_|text_|xml|json_|definition_|decide_|question_|plan_read|fencing_objection)' |
	grep -vE '^(ticket_to_str|parse_uint|parse_bytes|_GLOBAL_OFFSET_TABLE_|stack_chk_fail|assert_fail)$' |
	grep -vE '^((a|ub|t|sanitizer_)?san|sanitizer|gcov|llvm|(start|stop)_)' |
	grep -vxE 'str[a-z]*|mem[a-z]*|bcmp|malloc|realloc|free|abort|(vas|sn)printf|reg(comp|exec|free)|gmtime_r' || :)
[ -z "$calls" ] || complain "the agent calls, past its ops: $calls"
exit "$failed"
