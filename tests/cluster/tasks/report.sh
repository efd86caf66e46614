# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later

report_has() { quiet "$1" grep -qE "$2" /run/web.html || die "$1's report lacks '$2'"; }
history_has() { quiet "$1" remusctl report web | has "$2"; }

task_report() {
	if ! history_has beta "Failover: "; then # the task failover has not run
		wait_for 30 "a history on alpha" history_has alpha "<td>alpha: Runs here, protected"
		on beta pcs stonith fence alpha --off
		runs_on beta
		node_rejoin alpha
		settled
	fi
	types_rest
	report_has alpha "beta: <strong>Failover: "
	# The test's hosts share a kernel, so this looks like a crash of remusd.
	report_has alpha "counted as not protected"
}
