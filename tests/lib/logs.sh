# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# logs.sh - where the logs of failed cases are kept.  Sourced by common.sh.
#
#   logs_begin            sets REMUS_LOGS, unless the environment has it: a directory in the
#                         cache, for this run and all that it starts.  A run without a failure
#                         does not create it.
#   logs_dir CASE         creates the directory of that case, and prints it
#   logs_copy FROM TO     the logs below the directory FROM, but no disks and no keys

logs_begin() {
	[ -n "${REMUS_LOGS:-}" ] || REMUS_LOGS=$(cache_dir)/logs/$(date +%Y%m%d-%H%M%S)-$$
	export REMUS_LOGS
}

logs_dir() {
	local dir=$REMUS_LOGS/${1//[^A-Za-z0-9_.=-]/_}
	mkdir -p "$dir" && echo "$dir"
}

logs_copy() (
	cd "$1" && find . -type f \( -name '*.log' -o -name '*.console' -o -name syslog \
		-o -name refused-calls -o -name cib.xml -o -name '*.conf' \
		-o -name '*.pcap' -o -name 'pe-*.bz2' \) \
		-not -path './root/*' -exec cp --parents -t "$2" {} +
)
