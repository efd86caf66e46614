# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later

task_failover() {
	types
	not host_running alpha
	runs_on beta
	node_rejoin alpha
	types
	[ "$(web_status beta .state)" = protected ]
}
