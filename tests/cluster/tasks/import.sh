# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2034 # for 90-tasks.sh

task_import() {
	domain_is alpha web running || die "the task import needs the task export before it"
	types_rest
	wait_for 120 "the domain is shut off" domain_is alpha web "shut off"
	import_types
	WALK_OVER=
	runs_on alpha
	has_same_hardware -I '00:1f\.[4-7]/' # the import adds spare ports
}
