# shellcheck shell=bash disable=SC2016 # for the hosts' shells
# SPDX-License-Identifier: GPL-2.0-or-later
#
# Many machines (MACHINES, of the driver fake) share their reports to the witnesses.  That hides
# no remusd that hangs, outlives a witness's restart, and all are taken over when their host dies.

machines=${MACHINES:-20}
mapfile -t names < <(seq -f 'm%03g' "$machines")

define_all() {
	local name h port=7100
	for name in "${names[@]}"; do
		port=$((port + 1))
		for h in alpha beta; do
			cat >"$(host_dir "$h" etc)/$name.conf" <<-END
			name = $name
			driver = fake
			memory = 2M
			interval = 2s
			link_timeout = 3s
			heartbeat = 500ms
			takeover = clients
			node = alpha 10.77.1.1:$port
			node = beta 10.77.1.2:$port
			key_file = /etc/remus/witness.key
			$(witness_lines)
			END
		done
	done
}

each() { host_exec "$1" sh -c "for m; do $2 || exit; done" sh "${names[@]}"; } # HOST COMMAND
are() { # HOST STATE HOW-MANY
	ctl "$1" list --json |
		jq -e --arg s "$2" --argjson n "$3" 'map(arrays[] | select(.state == $s)) | length == $n'
}
signal_first() { host_exec alpha sh -c "kill -$1 \$(cat /run/remus/m001.lock)"; }

# Of 60 reports of alpha to w1, most have the receipts of other machines.
reports_are_shared() {
	local shared
	shared=$(host_exec w1 timeout 30 tcpdump -Z root -lnA -c 60 -i svc0 \
		"src 10.77.2.1 and greater 300" 2>/dev/null |
		grep -cE "\"again\":\[([0-9]+,){$((machines / 2))}")
	[ "$shared" -gt 30 ]
}
packets() { ip -n "$(host_ns w1)" -j -s link show svc0 | jq '.[0].stats64.rx.packets'; }

packages_need cluster # tcpdump
vm_lab
witness_begin "${names[@]}"
witness_key_to alpha
witness_key_to beta
define_all
each beta 'remusd $m'
each alpha 'remusd $m'
wait_until 60 each alpha '{ remusctl protect $m || remusctl start $m && remusctl protect $m; }' ||
	die "they do not start"
wait_until 120 are alpha protected "$machines" || die "not all are protected"

witness_stop w1
witness_start w1
wait_until 60 reports_are_shared || die "each reports by itself"
before=$(packets) began=$(now_ms)
reports_are_shared || :
fact "$machines machines: a witness gets $((($(packets) - before) * 1000 / ($(now_ms) - began)))" \
	"packets a second"

signal_first STOP
wait_until 60 are beta active 1 || die "a remusd that hangs keeps its machine"
signal_first CONT
wait_until 60 are beta protected 1 || die "it is not protected again"
are alpha protected $((machines - 1)) >/dev/null || die "its neighbours were disturbed"

host_kill alpha
began=$(now_ms)
wait_until 60 are beta active "$machines" || die "not all were taken over"
fact "all were taken over after $(($(now_ms) - began)) ms"
host_exec beta fence_clientprobe -o off -n alpha -k /etc/remus/witness.key -w "$(witness_list)" ||
	die "alpha is not fenced"
