# shellcheck shell=sh
# SPDX-License-Identifier: GPL-2.0-or-later
# vm-decide.sh - the agent gathers facts, and `remusctl decide` decides (src/ctl/decide.h).
# shellcheck disable=SC2034,SC2154 # set by eval, or for who sources this

# 0: the answer's code is in $remus_answer, its value in $remus_answer_value, its text in $why.
# 1: there is no answer, as while remusctl is being replaced.  The caller must then leave the
# guest and the score as they are.
#
# A fact that costs a query is fetched only when the answer depends on it: learn_FACT puts it
# into $fact.
decide() { # QUESTION KEY=VALUE...
	while remus_answer=; decision=$(remusctl decide "$@" 2>/dev/null) && eval "$decision"; do
		why=$remus_answer_why
		case $remus_answer in
		'') break ;;
		need) ;;
		*) return 0 ;;
		esac
		fact=
		"learn_$remus_answer_value"
		set -- "$@" "$remus_answer_value=$fact"
	done
	remus_answer=
	why="remusctl does not decide: $(remusctl decide "$@" 2>&1 >/dev/null)"
	ocf_log warn "$NAME: $why"
	return 1
}

# For learn_FACT: whether the command succeeds, into $fact.
learn() { # COMMAND...
	if "$@"; then fact=true; else fact=false; fi
}
