# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later

task_move() {
	types_rest
	[ "$(web_status beta .state)" = protected ]
	runs_on beta
}
