# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# live changes on three nodes, against a model
# when: all
# runs: beside

t_run "what a node refuses" "$SRC/tests/nodes/refusals"
t_run "random requests" "$SRC/tests/nodes/random" ${CHECK_LONG:+200}
t_run "idle disks" "$SRC/tests/nodes/idle_disks"
t_run "a restore on each node" "$SRC/tests/nodes/restore"
t_run "a last holder that is lost" "$SRC/tests/nodes/lost_holder"
t_run "a last holder without the newest disks" "$SRC/tests/nodes/newest_disks"
t_run "archives of other owners" "$SRC/tests/nodes/foreign_archives"
t_run "what a restore or an edit does not name" "$SRC/tests/nodes/other_disks"
t_run "new UEFI variables and a new TPM" "$SRC/tests/nodes/new_firmware"
t_run "nightly archives" "$SRC/tests/nodes/schedule"
t_run "their timer, and a restore through the service" "$SRC/tests/nodes/timer"
t_run "an administrator's commands and a model of the bytes" "$SRC/tests/admin/sequences.py" \
	$((${CHECK_LONG:-0} ? 50 : 8)) "$CHECK_SEED"
t_run "a lost node that Pacemaker has not noticed" "$SRC/tests/nodes/stale_view"
