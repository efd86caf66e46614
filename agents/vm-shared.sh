# shellcheck shell=sh
# SPDX-License-Identifier: GPL-2.0-or-later
# vm-shared.sh - disks that both nodes have are whole as long as one node at a time writes to
# them: when the cluster says that a node was fenced, it cannot write any more.
# shellcheck disable=SC2034,SC2154 # $why is for who sources this; $entry, $effective from there

# Of those that the guest writes to.
has_shared_disks() { definition | names_shared_disks; }

# The same of remusd's definition, $effective, without a process.
runs_with_shared_disks() {
	effective=$STATE_DIR/$NAME.conf
	[ -r "$effective" ] && names_shared_disks <"$effective"
}

names_shared_disks() {
	while next_entry disk; do
		case "$entry " in
		*[[:blank:]]readonly[[:blank:]]*) ;;
		*[[:blank:]]shared[[:blank:]]*) return 0 ;;
		esac
	done
	return 1
}

# ---- the cluster's configuration ----

# The elements that an XPath finds, one tag a line.  105 means that there are none, or no cluster.
cib_find() { # XPATH
	cibadmin --query --xpath "$1" 2>/dev/null
	case $? in 0 | 105) ;; *) return 1 ;; esac
}

# An attribute of the tag in $tag, into $field.  1: it has none.
tag_field() { # NAME
	field=
	case $tag in *" $1=\""*) ;; *) return 1 ;; esac
	field=${tag#*" $1=\""}
	field=${field%%\"*}
}

lower() { printf '%s\n' "$1" | tr '[:upper:]' '[:lower:]'; }

# The following is read in Pacemaker's daemons/fenced, and is the same from 2.1.5 to 3.0.

# The devices that may be asked to fence a node, into $probes and $powers.  A device is limited to
# pcmk_host_list and pcmk_host_map unless pcmk_host_check says otherwise; without them only its
# agent knows (can_fence_host_with_device()).
find_devices() { # NODE
	probes='' powers=''
	small=$(lower "$1")
	while read -r tag; do
		case $tag in
		'<primitive '*)
			tag_field id && id=$field
			tag_field type
			type=$field hosts='' check=''
			;;
		'<nvpair '*' name="pcmk_host_check"'*) tag_field value && check=$(lower "$field") ;;
		'<nvpair '*' name="pcmk_host_list"'* | '<nvpair '*' name="pcmk_host_map"'*)
			tag_field value && [ -n "$field" ] &&
				hosts="$hosts $(lower "$field" | tr ',;:=\t' '     ')"
			;;
		esac
		case $tag in '<primitive '*'/>' | '</primitive>') ;; *) continue ;; esac
		[ "${check:-${hosts:+static-list}}" != static-list ] || one_of "$small" "$hosts" || continue
		case $type in
		fence_clientprobe) probes="$probes $id" ;;
		*) powers="$powers $id" ;;
		esac
	done <<-END
	$all_devices
	END
}

# 0: the level in $tag matches the node; 2: that cannot be told (topology_matches()).
level_matches() { # NODE
	if tag_field target; then
		[ "$(lower "$field")" = "$(lower "$1")" ]
	elif tag_field target-pattern; then
		printf '%s\n' "$1" | grep -Eq -e "$field" 2>/dev/null || return 1
	else
		tag_field target-attribute
		xpath="//nodes/node[@uname='$1']/instance_attributes/nvpair[@name='$field']"
		tag_field target-value
		pairs=$(cib_find "${xpath}[@value='$field']") || return 2
		[ -n "$pairs" ]
	fi
}

# The levels that may apply to a node, into $levels as words "ID,ID".  Those that name it exactly
# replace the others.  Among patterns and attributes the fencer takes any one that matches
# (find_topology_for_host()), so all of these count.
find_levels() { # NODE
	named='' levels=''
	while read -r tag; do
		tag_field devices || continue
		ids=$field
		if tag_field target && [ "$field" = "$1" ]; then
			named="$named $ids"
			continue
		fi
		level_matches "$1"
		case $? in 0) levels="$levels $ids" ;; 2) return 1 ;; esac
	done <<-END
	$all_levels
	END
	levels=${named:-$levels}
}

# ---- the verdict ----

# 0: each of the VM's nodes can be fenced, and then writes to no disk.  1: $why that may be otherwise.
fencing_cuts_off() {
	unreadable="the cluster's fencing cannot be read: see whether cibadmin --query works"
	why=$unreadable
	can_fence
	case $? in
	0) ;;
	1) why="fencing is off: set stonith-enabled" && return 1 ;;
	*) return 1 ;;
	esac
	all_devices=$(cib_find "//primitive[@class='stonith']") &&
		all_levels=$(cib_find //fencing-level) && [ -r "$effective" ] || return 1
	while next_entry node; do
		is_cut_off "${entry%%[[:blank:]]*}" </dev/null || return 1
	done <"$effective"
}

# All devices of a level have to succeed, and one level is enough.  Without levels one device is
# enough, so that each is a level of its own.
is_cut_off() { # NODE
	find_devices "$1"
	why=$unreadable
	find_levels "$1" || return 1
	why="no fence device switches $1 off: create one, or add $1 to its pcmk_host_list or pcmk_host_map"
	[ -n "$powers" ] || return 1
	why="no fencing level of $1 can succeed: each has a device that is missing, or not for $1 (pcs stonith level)"
	covered=no
	for level in ${levels:-$probes $powers}; do
		weigh_level "$level"
		case $weight in
		power) covered=yes ;;
		probe)
			why="$level may fence $1 by itself, which does not stop disk writes: put it into one level for $1 with a device that switches the node off (pcs stonith level add)"
			return 1
			;;
		esac
	done
	[ "$covered" = yes ]
}

# Into $weight: power, probe (it succeeds without a power device), or fails.
weigh_level() { # ID,ID
	weight=probe
	rest=$1,
	while [ -n "$rest" ]; do
		id=${rest%%,*} rest=${rest#*,}
		if one_of "$id" "$powers"; then
			weight=power
		elif ! one_of "$id" "$probes"; then
			weight=fails
			return
		fi
	done
}

# ---- while the VM runs ----

# It has the reason why fencing does not suffice.  remusd reads it, and withholds "protected"
# (src/vm/report/vm_fitness.c).
unfenced_file() { echo "$(run_dir)/$NAME.unfenced"; }

# After ask_status.  A cluster that cannot be queried changes nothing.  A repair does not cut off a
# peer that was lost before it, so the file stays until that peer is back or the guest runs here.
attend_fencing() {
	runs_with_shared_disks || return 0
	if fencing_cuts_off; then
		[ ! -e "$(unfenced_file)" ] || { [ "$remus_role" != primary ] && is_peer_unfenced; } ||
			rm -f "$(unfenced_file)"
	elif [ "$why" != "$unreadable" ] && [ "$why" != "$(cat "$(unfenced_file)" 2>/dev/null)" ]; then
		ocf_log warn "$NAME: its disks are shared, and $why"
		echo "$why" >"$(unfenced_file).new" && mv -f "$(unfenced_file).new" "$(unfenced_file)" ||
			ocf_log warn "$NAME: cannot write $(unfenced_file)"
	fi
}

# Only fencing says that the peer has stopped writing.  On a member, this agent has proven it.
is_peer_unfenced() { [ "$remus_handed_over" != true ] && ! is_member "$remus_peer"; }

# For the score: Pacemaker is not to try a promotion that would be refused.
awaits_fencing() { runs_with_shared_disks && [ -e "$(unfenced_file)" ] && is_peer_unfenced; }

# Before a takeover or boot.  0: $why the peer may still write to the disks.
may_be_unfenced() {
	runs_with_shared_disks && is_peer_unfenced || return 1
	if fencing_cuts_off || [ "$why" = "$unreadable" ]; then
		[ -e "$(unfenced_file)" ] || return 1
		why=$(cat "$(unfenced_file)")
	else
		attend_fencing
	fi
	why="$remus_peer may still write to the shared disks, because its fencing did not suffice ($why): see SHARED DISKS in ocf_remus_vm(7)"
}
