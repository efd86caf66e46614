# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later

task_look() {
	types
	has -E '^ *web +.*protected' <<<"$TYPED"
	types
	has -w protected <<<"$TYPED"
}
