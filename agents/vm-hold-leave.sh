# shellcheck shell=sh
# SPDX-License-Identifier: GPL-2.0-or-later
# vm-hold-leave.sh - Pacemaker shuts this node down during a refusal (vm-hold.sh).  It runs no
# action on the blocked instance, so the agent hands the guest over, or shuts it down, itself.
# shellcheck disable=SC2034,SC2154 # set by eval, or for who sources this

# How long a node that shuts down waits for another node to get an instance.
SUCCESSOR_S=30

is_unmanaged() {
	has_property maintenance-mode || ocf_is_true "$(meta_option maintenance)" ||
		ocf_is_true "$(crm_attribute -q --node "$SELF" --name maintenance --query 2>/dev/null)" ||
		! ocf_is_true "$(meta_option is-managed | grep . || echo true)"
}

# After a cleanup Pacemaker would shut this node down without waiting for the probe.  So the guest
# leaves first.  0: it has.
leave_node() { # LEAVING-NODES
	OCF_RESKEY_CRM_meta_timeout=$(stop_timeout_ms)
	imagine_plan "$1"
	case $seen in
	primary*)
		decide_leave
		case $remus_answer in
		hand-over) hand_over || return 1 ;;
		shut-down) shut_down_for_good ;;
		end) kill_guest || return 1 ;;
		*) return 1 ;;
		esac
		;;
	esac
	end_watcher
	end_machine && forget_instance
}

# The transition that Pacemaker would make if this instance were managed.
imagine_plan() { # LEAVING-NODES
	OCF_RESKEY_CRM_meta_notify_stop_uname=$1
	OCF_RESKEY_CRM_meta_notify_active_uname=$(states | cut -d ' ' -f 1 | tr '\n' ' ')
	OCF_RESKEY_CRM_meta_notify_start_uname=
	successors=$OCF_RESKEY_CRM_meta_notify_active_uname
	! noted_within "$SUCCESSOR_S" "$LINKED" || successors=$(node_names "[@join='member']")
	for node in $successors; do
		one_of "$node" "$1 $remus_peer" || OCF_RESKEY_CRM_meta_notify_start_uname=$node
	done
}

stop_timeout_ms() {
	value=$(cibadmin --query --no-children --xpath "$OPERATIONS/op[@name='stop']" 2>/dev/null |
		sed -n 's/.*<op .*timeout="\([0-9][0-9]*\) *\([a-z]*\)".*/\1 \2/p' | head -n 1)
	case $value in
	'') echo 60000 ;;
	*\ ms*) echo "${value% *}" ;;
	*\ m*) echo $((${value% *} * 60000)) ;;
	*\ h*) echo $((${value% *} * 3600000)) ;;
	*) echo $((${value% *} * 1000)) ;;
	esac
}
