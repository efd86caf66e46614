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

# The caller has read the notes.
tell_disks() {
	[ "$remus_disks_conflict" != "$told_disks" ] || return 0
	advise disks "$remus_disks_conflict" || return 0
	told_disks=$remus_disks_conflict
	notes_write
}
