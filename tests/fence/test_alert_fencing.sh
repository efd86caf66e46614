#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Pacemaker's alert agent names a fencing that the cluster waits for, and is silent about planned work.
# The tools are stubs.
set -eu
# shellcheck source=tests/lib/assert.sh
. "$(dirname "${BASH_SOURCE[0]}")/../lib/assert.sh"
src=$(cd "${top_srcdir:-$(dirname "$0")/../..}" && pwd)
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT

program() { printf '#!/bin/sh\n%s\n' "$2" >"$dir/$1" && chmod +x "$dir/$1"; }
program crm_resource 'echo /etc/remus/web.conf'
program crm_attribute 'echo regained'
program attrd_updater "echo 'name=\"remus-web-state\" host=\"b\" value=\"primary active\"'"
program crm_mon "cat '$dir/status'"
program tell 'echo "$4"'

alert() { # UNCLEAN STATUS...: of node a, and of the attempts to fence it
	{
		echo "<node name=\"a\" id=\"1\" online=\"false\" unclean=\"$1\" shutdown=\"false\"/>"
		echo '<fence_event action="off" target="ab" origin="a" status="failed"/>'
		printf '<fence_event action="off" target="a" status="%s" extended-status="1"/>\n' "${@:2}"
	} >"$dir/status"
	run_agent
}
run_agent() {
	PATH=$dir:$PATH CRM_alert_recipient=$dir/tell CRM_alert_kind=resource CRM_alert_rsc=web \
		CRM_alert_task=monitor CRM_alert_rc=191 "$src/agents/remus-alert"
}

gives 0 "without protection; the fencing of a has failed.*'pcs stonith confirm a'" alert true pending failed
gives 0 "fencing of a has failed" alert true failed success
gives 0 "fencing of a has not succeeded yet.*confirm a" alert true pending success failed
gives 0 'without protection$' alert false failed

peer_is() { # ATTRIBUTES [LINE]
	printf '%s\n' "<node name=\"a\" id=\"1\" $1/>" '<node name="b" id="2" online="true"/>' "${2:-}" >"$dir/status"
	run_agent
}
off='online="false" standby="false" unclean="false" shutdown="false" expected_up="false"'
gives 0 '^$' peer_is 'online="true" standby="true" standby_onfail="false"'
gives 0 '^$' peer_is "$off"
gives 0 'without protection$' peer_is "$off" '<fence_event action="off" target="a" status="success"/>'
gives 0 'without protection$' peer_is 'online="false" unclean="false" expected_up="true"'
gives 0 'without protection$' peer_is 'online="true" standby="false"'

program crm_mon 'exit 102'
gives 0 'without protection$' alert true failed
