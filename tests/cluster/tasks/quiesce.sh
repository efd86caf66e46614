# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck source=tests/lib/guest_agent.sh
. "$TESTS_DIR/lib/guest_agent.sh"

before_quiesce() {
	guest_agent_files "$WEB_FILES"
	WEB_LINES+=("guest_agent = on")
	export VM_MEMORY=${VM_MEMORY:-160M}
}

agent_responds() { [ "$(web_status alpha '.guest_addresses[0]')" = "${VM_ADDR[web]}" ]; }

task_quiesce() {
	local image
	image=$(host_dir alpha lib)/web-tuesday.img
	wait_for 60 "the guest agent" agent_responds
	types
	[[ $TYPED == *"addresses  ${VM_ADDR[web]}"* ]]
	in_guest 'echo tuesday >/disk/unsynced'
	types
	image_is_clean "$image"
	[ "$(debugfs -R 'cat /unsynced' "$image" 2>/dev/null)" = tuesday ]
}
