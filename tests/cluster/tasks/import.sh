# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2034 # for 90-tasks.sh

task_import() {
	domain_is alpha web running || die "the task import needs the task export before it"
	TO_TYPE=("${TO_TYPE[@]//192.0.2./10.77.1.}")
	import_fake_scp "$LAB_DIR/fake"
	types
	wait_for 120 "the domain is shut off" domain_is alpha web "shut off"
	types
	not virsh_on alpha start web
	PATH=$LAB_DIR/fake:$PATH types_rest
	WALK_OVER=
	runs_on alpha
	has_same_hardware -I '00:1f\.[4-7]/' # the import adds spare ports
}
