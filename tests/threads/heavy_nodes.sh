# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# heavy_nodes.sh - two_nodes.sh with the guest of heavy_guest.c.
#
#   heavy_up NODE [LINE...]   starts it with these lines in its configuration
#   within WHAT CMD...        waits until CMD succeeds
#   is NODE KEY VALUE
#   helpers NODE NAME         the PIDs of its sandboxed processes of that name
# shellcheck source=tests/pair/two_nodes.sh
. "$(dirname "$0")/../pair/two_nodes.sh"
remusd=$build/tests/threads/remusd-heavy

# shellcheck disable=SC2034 # for assert.sh
POLL_S=0.1
is() { [ "$(value "$1" "$2")" = "$3" ]; }
heavy_up() {
	local line
	for line in "interval = 60ms" "link_timeout = 60s" "${@:2}"; do
		sed -i "/^${line%% *} /d" "$dir/$1/vm1.conf"
		echo "$line" >>"$dir/$1/vm1.conf"
	done
	up "$1"
	eventually "$1 starts" is "$1" state syncing
}
helpers() {
	local peer
	for peer in $(pgrep -P "${pid[$1]}" -x remusd-peer); do
		pgrep -P "$peer" -x "$2" || :
	done
}
