#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# S10: the agent destroys a copy only in destruction.c; test_agent_steps.c shows that this needs a
# permit.  The agent reaches the node through its ops alone, so the dangerous ones are searched for.
set -eu
cd "${top_srcdir:-$(dirname "$0")/../..}"
# shellcheck source=tests/lib/assert.sh
. tests/lib/assert.sh
mapfile -t files < <(find src/cluster/{agent,decide,model} -name '*.c' ! -name 'agent_host*' | sort)

only_in() { # REGEX FILE...
	local found
	found=$(grep -lE -- "$1" "${files[@]}" | sed 's|.*/||' | paste -sd ' ')
	[ "$found" = "${*:2}" ] || complain "'$1' is in: $found"
}

only_in 'ops->kill' destruction.c
only_in 'ops->remove' destruction.c files.c record_file.c # the others remove only their own files
only_in 'ops->rename' configuration.c
only_in 'ops->sleep' agent.c
only_in 'discard_decide' destroy.c
only_in 'ops->end_hook' hook.c
only_in 'ops->ask' remusd_channel.c
only_in '\bagent_send\(' destruction.c remusd_channel.c
only_in '"end"[,)] (end|1|true)|\{ "(stop|start)", [N"]|"(cmd|remusctl)", "(stop|start)"' destruction.c
only_in '\{ "[a-z]*", "end" \}|\{ "demote", "force" \}'

programs=$(grep -ohE 'ARGS\("(remusctl|systemctl)", "[a-z]*"|ARGS\("[^"]*"' "${files[@]}" |
	tr -d '",' | cut -d '(' -f 2 | LC_ALL=C sort -u | paste -sd ,)
[ "$programs" = "/bin/sh,remus-witness,remusctl check,remusctl serve,remusctl start,remusd,\
sh,systemctl show,systemctl start" ] || complain "the agent runs: $programs"
! grep -wE 'PCS_[A-Z_]*|CRMSH_[A-Z]*' "${files[@]}" || complain "the agent runs a cluster shell"
! grep -rE --include='*.[ch]' --exclude=pacemaker_tools.h \
	'(ARGS\(|", )"(crm|crm_(attribute|diff|mon|node|resource|simulate)|cibadmin|attrd_updater|stonith_admin|pcs)",' src fence ||
	complain "a command line for Pacemaker stands outside pacemaker_tools.h"

! sed '/^meta_data()/,/^}/d; /^[[:blank:]]*#/d' agents/vm |
	grep -wE 'kill|pkill|killall|rm|unlink|truncate|systemctl|remusctl' ||
	complain "agents/vm destroys something"

# What a library calls outside itself, but for the compiler's own helpers.
imports() {
	local library=${top_builddir:-.}/src/cluster/$1
	[ -e "$library" ] || fail "no $library"
	nm -g "$library" | awk '$1 == "U" { used[$2] } NF == 3 { own[$3] } END { for (s in used) if (!(s in own)) print s }' |
		sed -E 's/^__(isoc[0-9]*_)?|_chk$//g' | LC_ALL=C sort |
		grep -vE '^((a|ub|t|sanitizer_)?san|sanitizer|gcov|llvm|(start|stop)_)' |
		grep -vxE '_GLOBAL_OFFSET_TABLE_|stack_chk_fail|assert_fail|mem(cpy|move|set)|popcountdi2'
}

# The decisions have no I/O, no ops table and no comparison of strings.
calls=$(imports libdecide.a | paste -sd ' ')
judge="last_holder_excludes_self last_holder_is_news last_holder_judge"
[ "$calls" = "discard_allowed discard_decide discard_reason $judge pool_date pool_format text_checksum ticket_cmp ticket_make" ] ||
	complain "the decisions call: $calls"
! grep -nE 'agent_ops|\bsame\(|(str[a-z]*|mem)cmp\(' src/cluster/decide/*.[ch] || complain "a decision is not pure"

# Of the C library, the rest calls only what computes.
calls=$(imports libagent.a | grep -vE '^(ra_|xml|json_|unfit_kind_|ctype_)' |
	grep -vxE 'next_step|discard_allowed|ticket_to_str|parse_uint|vm_name_ok|config_lines_(add|find|free)|vm_config_(skim|show|has_node_paths|free)' |
	grep -vxE 'str[a-z]*|mem[a-z]*|bcmp|(c|re)alloc|free|abort|(vas|sn)printf|sscanf|fnmatch|qsort|tolower|reg(comp|exec|free)|gmtime_r' || :)
[ -z "$calls" ] || complain "the agent calls, past its ops: $calls"
exit "$failed"
