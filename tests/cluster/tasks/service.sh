# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later

task_service() {
	types
	runs_on beta
	not quiet alpha pgrep 'remusd|qemu'
	types_rest
	[ "$(web_status beta .state)" = protected ]
}
