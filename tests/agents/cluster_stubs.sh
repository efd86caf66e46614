# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# cluster_stubs.sh - the tools by which an agent talks to Pacemaker, as small
# scripts that keep what they are told in files, shared by all hosts of a lab,
# and write every call down.
#
#   stubs_make DIR     DIR/bin has the tools, and DIR/calls the calls.  They read:
#       members        the nodes in sight
#       refuse         if it is there, every tool fails as without a cluster
#       located        what crm_resource prints
#       mon, failures  the elements that crm_mon prints
#       primitive      if it is there, the resource exists; it has its options (nvpair)
#       clone          the same of its clone
#       uncloned       if it is there, the resource is in no clone
#       rsc_defaults   more options
#       resources      other resources
#       history        the resource's lrm_rsc_op, on every node
#       others         the lrm_resource of other resources, on every node
#       lost           the status knows no score until all that was told is written anew
#   stub_attr HOST NAME, stub_config NAME, stub_score HOST

stubs_make() {
	STUBS=$1
	mkdir -p "$STUBS/bin" "$STUBS/attr" "$STUBS/config"
	: >"$STUBS/calls"
	sed "s|@STUBS@|$STUBS|" >"$STUBS/bin/stub" <<-'END'
	#!/bin/sh
	# One script, called by several names.
	stubs=@STUBS@
	me=${0##*/}
	read -r here </proc/sys/kernel/hostname
	echo "$here $me $*" >>"$stubs/calls"
	if [ -e "$stubs/refuse" ]; then
		echo "$me: Could not connect: Transport endpoint is not connected" >&2
		exit 102
	fi
	part() { [ ! -e "$stubs/$1" ] || cat "$stubs/$1"; }
	pair() { read -r v <"$2" && echo "<nvpair name='$1' value='$v'/>"; }
	# NODE: what crm_mon lists, as entries of the history from which Pacemaker has recovered.
	failures_of() {
		part failures | sed -n "s/.*op_key=.${r}_\([a-z]*\)_\([0-9]*\). node=.$1.*/\1 \2/p" |
			while read -r op ms; do
				echo "<lrm_rsc_op id='${r}_last_failure_0' operation_key='${r}_${op}_$ms'"
				echo "operation='$op' interval='$ms' call-id='1'/><lrm_rsc_op id='${r}_last_0' call-id='2'/>"
			done
	}
	cib() {
		r=${OCF_RESOURCE_INSTANCE%%:*}
		echo "<cib crm_feature_set='3.16.2'><configuration><crm_config><cluster_property_set id='remus'>"
		for f in "$stubs"/config/*; do [ ! -e "$f" ] || pair "${f##*/}" "$f"; done
		echo "<nvpair name='stonith-watchdog-timeout' value='10s'/>" # in place of a fence device
		echo "</cluster_property_set></crm_config><resources>"
		part resources
		p="<primitive id='$r'><meta_attributes>$(part primitive)</meta_attributes></primitive>"
		if [ -e "$stubs/uncloned" ]; then
			echo "$p"
		elif [ -e "$stubs/clone" ] || [ -e "$stubs/primitive" ]; then
			echo "<clone id='$r-clone'><meta_attributes>$(part clone)</meta_attributes>$p</clone>"
		fi
		echo "</resources><rsc_defaults><meta_attributes>"
		part rsc_defaults
		echo "</meta_attributes></rsc_defaults></configuration><status>"
		for f in "$stubs"/attr/score@*; do
			echo "<node_state uname='${f##*@}'><transient_attributes>"
			[ -e "$stubs/lost" ] || [ ! -e "$f" ] || pair "master-$r" "$f"
			echo "</transient_attributes><lrm><lrm_resources><lrm_resource id='$r'>"
			part history
			failures_of "${f##*@}"
			echo "</lrm_resource>$(part others)</lrm_resources></lrm></node_state>"
		done
		echo "</status></cib>"
	}
	name='' value='' do='' type='' node='' score='' quorum=''
	all='' fail=''
	while [ $# -gt 0 ]; do
		case $1 in
		--update=*) do=update value=${1#*=} ;;
		-v | -U | -B)
			# as the real ones do
			case $2 in -*) echo "$me: no node ${2#-}" >&2; exit 105 ;; esac
			do=update value=$2
			shift
			;;
		-n | --name) name=$2; shift ;;
		--update) do=update value=$2; shift ;;
		-N | --node) node=$2; shift ;;
		-t | --type) type=$2; shift ;;
		-d | --scope | --xpath) shift ;;
		-R) all=y ;;
		--fail) fail=y ;;
		--modify) exit 0 ;;
		--set-name | -l) shift ;;
		-D | --delete) do=delete ;;
		-Q | --query) do=query ;;
		-p | --partition) score=y ;;
		--quorum) quorum=y ;;
		esac
		shift
	done
	case $me in
	crm_node)
		if [ -n "$quorum" ]; then
			cat "$stubs/quorum" 2>/dev/null || echo 1
		else
			cat "$stubs/members"
		fi
		exit 0
		;;
	crm_resource)	# what was asked is in the calls
		[ -z "$fail" ] || echo "<failure op_key=\"vm1_asyncmon_0\" node=\"$node\"/>" >>"$stubs/failures"
		while [ -n "$fail" ] && [ -e "$stubs/no-answer" ]; do sleep 0.1; done
		cat "$stubs/located" 2>/dev/null
		exit 0
		;;
	corosync-quorumtool) exit 1 ;;
	crm_mon | stonith_admin)
		echo "<result>$(cat "$stubs/mon" "$stubs/failures" 2>/dev/null)</result>"
		exit 0
		;;
	cibadmin)
		[ "$do" != query ] || cib
		exit 0
		;;
	esac
	[ "$me" != attrd_updater ] || [ -z "$all" ] || {
		rm -f "$stubs/lost"
		exit 0
	}
	if [ "$me" = attrd_updater ] && [ "$do" = query ]; then
		# -A means all nodes only where this is not set.
		for f in "$stubs/attr/$name@"${OCF_RESKEY_CRM_meta_on_node:-*}; do
			[ -e "$f" ] || exit 105
			echo "name=\"$name\" host=\"${f##*@}\" value=\"$(cat "$f")\""
		done
		exit 0
	fi
	file=$stubs/attr/$name@${node:-$here}
	[ -z "$score" ] || file=$stubs/attr/score@$here
	[ "$type" != crm_config ] || file=$stubs/config/$name
	case $do in
	update) # at once, as remusd's hook and the test run side by side
		new=$(mktemp "$stubs/new.XXXXXX") && echo "$value" >"$new" && chmod 644 "$new" &&
			mv "$new" "$file"
		;;
	delete)
		rm -f "$file"
		# The real one goes on to list it, without a value.
		[ "$me" != attrd_updater ] || : >"$file"
		;;
	query) cat "$file" 2>/dev/null || exit 105 ;;
	esac
	END
	chmod 755 "$STUBS/bin/stub"
	local tool
	for tool in attrd_updater crm_attribute crm_node crm_resource crm_mon cibadmin stonith_admin \
		corosync-quorumtool; do
		ln -sf stub "$STUBS/bin/$tool"
	done
}

stub_attr() { cat "$STUBS/attr/$2@$1" 2>/dev/null || :; }
stub_score() { stub_attr "$1" score; }
stub_config() { cat "$STUBS/config/$1" 2>/dev/null || :; }
