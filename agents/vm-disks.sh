# shellcheck shell=sh
# SPDX-License-Identifier: GPL-2.0-or-later
# vm-disks.sh - the guest boots where its data is.  remusd compares the nodes' disks and decides
# (disks_boot in remusctl(8)); a VM without disks of its own has no such status.
# shellcheck disable=SC2034,SC2154 # set by eval, or for who sources this

# How long a start waits for that comparison.
COMPARE_S=8

# Then both nodes know the result when Pacemaker notifies them of the start, before it promotes.
await_comparison() {
	[ "$remus_disks_boot" = wait ] || return 0
	case $(states) in *" primary"*) return 0 ;; esac
	end=$(($(now_s) + COMPARE_S))
	while [ "$remus_disks_boot" = wait ] && [ "$(now_s)" -lt "$end" ]; do
		sleep 0.1
		ask_status || return 0
	done
}

# 0: they may be booted from; 1: $why not.  OTHERS: the other nodes that have an instance.
disks_may_boot() { # OTHERS
	why=$remus_disks_boot_why
	case $remus_disks_boot in
	no | wait) return 1 ;;
	if-alone) [ -z "$1$(told_instances | grep -vxF "$SELF")" ] ;;
	esac
}

# 0: the node that had the guest last has lost its disks, or an administrator has chosen these.
disks_overrule_ticket() {
	[ "$remus_disks_boot" = only-here ] || return 1
	case $cluster_ticket in
	*"($remus_peer)" | *"($remus_peer,$SELF)" | *"($SELF,$remus_peer)" | *"($SELF)") return 0 ;;
	esac
	! is_of_many
}

# 0: the guest runs here on disks that another program has changed, and the backup's are right.
is_better_on_backup() {
	[ "$remus_link_up" = true ] && [ "$remus_ticket" = "protected($SELF,$remus_peer)" ] &&
		has_changed_disks "$SELF"
}

has_changed_disks() { # NODE
	case $remus_unfit in "$1: disks: "*) ;; *) return 1 ;; esac
}

# The caller has read the notes.
tell_disks() {
	[ "$remus_disks_conflict" != "$told_disks" ] || return 0
	advise disks "$remus_disks_conflict" || return 0
	told_disks=$remus_disks_conflict
	notes_write
}
