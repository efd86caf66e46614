# shellcheck shell=sh
# SPDX-License-Identifier: GPL-2.0-or-later
# vm-on-fail.sh - sets on-fail=block on an operation for one refusal (vm-hold.sh), and restores
# what the administrator had configured.
# shellcheck disable=SC2154 # set by who sources this

OPERATIONS="//primitive[@id='$RESOURCE']/operations"
OWN_OP=$RESOURCE-remus-hold

# An attribute of the op outranks every other source of on-fail.  The former value is stored
# beside it, so that any node can restore it.
block_on_failure() { # ACTION
	op=$(cibadmin --query --no-children --xpath "$OPERATIONS/op[@name='$1']" 2>/dev/null |
		grep -m 1 '<op ')
	case $op in
	*' on-fail="block"'*) return 0 ;;
	*' on-fail="'*) former=${op#* on-fail=\"} former=${former%%\"*} ;;
	*) former=default ;;
	esac
	id=${op#* id=\"} id=${id%%\"*} new=
	[ -n "$op" ] || id=$OWN_OP-$1 former=absent new="name='$1' interval='0s'"
	out=$(cibadmin --modify --scope resources --xml-text "<primitive id='$RESOURCE'><operations>
		<op id='$id' $new on-fail='block'><meta_attributes id='$OWN_OP-$1-meta'>
		<nvpair id='$OWN_OP-$1-former' name='remus-on-fail' value='$former'/>
		</meta_attributes></op></operations></primitive>" 2>&1)
}

# Only once the refusal is out of Pacemaker's history: else a refused stop has the node fenced.
unblock() {
	ops=$(cibadmin --query --xpath "${OPERATIONS}[.//nvpair[@name='remus-on-fail']]" \
		2>/dev/null) || return 0
	for action in demote stop; do
		case $ops in *"\"$OWN_OP-$action-former\""*) ;; *) continue ;; esac
		is_listed "$action" ""
		[ $? -ne 1 ] || restore_op "$action" ||
			ocf_log warn "$NAME: cannot take on-fail=block off the operation $action: $out"
	done
}

restore_op() { # ACTION
	place="$OPERATIONS/op[meta_attributes/@id='$OWN_OP-$1-meta']"
	out=$(cibadmin --query --xpath "$place" 2>&1) || return 1
	former=${out#*name=\"remus-on-fail\" value=\"} former=${former%%\"*}
	case $former in
	absent)
		out=$(cibadmin --delete --xpath "$place" 2>&1)
		return
		;;
	default) former= ;;
	*) former=" on-fail=\"$former\"" ;;
	esac
	op=$(printf '%s\n' "$out" | sed -e "/<op /s/ on-fail=\"block\"/$former/" \
		-e "/<meta_attributes id=\"$OWN_OP-$1-meta\"/,/<\/meta_attributes>/d")
	out=$(cibadmin --replace --xpath "$place" --xml-text "$op" 2>&1)
}

# 0: Pacemaker's history has a failure of the action; 1: it has none; 2: unknown.
is_listed() { # ACTION NODE, or "" for any
	node="//node_state${2:+[@uname='$2']}"
	cib_has "$node//lrm_resource[@id='$RESOURCE']/lrm_rsc_op[@operation='$1'][@rc-code!='0']"
}
