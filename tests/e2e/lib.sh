# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# lib.sh - what the end-to-end cases share, on top of tests/lib: a pair of
# remusd on two hosts, and the counting client.
#
#   pair_begin [KEY=VALUE...]    hosts and one remusd each; nothing runs yet
#   WITNESSED=1                  three witnesses decide (witness.sh), and the backup takes over by
#                                itself; `run` sets it, and a case that clears it says why
#   pair_up [KEY=VALUE...]       ... the guest runs on alpha, protected by beta
#   protect_from HOST            wait until protected, and its peer a standby
#   loses_host HOST              the primary's host loses power, and the guest resumes on its peer
#   restarts_protected HOST      the primary's remusd restarts, and its guest is protected there again
#   resumes_on HOST              the guest does so, after a failure of the primary
#   client_begin, client_goes_on, client_end     one TCP connection, counting;
#                                CLIENT_ASKS_S: so long an answer may take (2)
#   fact TEXT                    a number worth reading

# shellcheck source=tests/lib/pair.sh
. "$TESTS_DIR/lib/pair.sh"

fact() { printf '# %s\n' "$*"; }

# ---- the pair ----

# PAIR_PREPARE: what is to be done on the hosts before.
pair_begin() {
	vm_lab "$@"
	${PAIR_PREPARE:-}
	[ -z "${WITNESSED:-}" ] || pair_witnesses
	remusd_begin alpha
	remusd_begin beta
	soon alpha .state syncing
	soon beta .state syncing
}

pair_witnesses() {
	local h conf
	witness_begin "$VM=$VM_IP"
	for h in alpha beta; do
		conf=$(host_dir "$h" etc)/$VM.conf
		witness_lines >>"$conf"
		grep -q ^takeover "$conf" || echo "takeover = clients" >>"$conf" # as with witness = nodes
		witness_key_to "$h"
	done
}

pair_up() {
	local begin=$EPOCHSECONDS
	pair_begin "$@"
	echo "remusd on both after $((EPOCHSECONDS - begin)) s"
	must alpha start "$VM"
	wait_until 240 vm_answers || die "the guest does not answer" # an emulated boot beside other labs
	[ "$(vm_accel_on alpha)" = "$(vm_accel)" ] || die "accel is not $(vm_accel)"
	echo "the guest answers after $((EPOCHSECONDS - begin)) s"
	protect_from alpha
	echo "protected after $((EPOCHSECONDS - begin)) s"
}

protect_from() {
	must "$1" protect "$VM"
	protected_soon "$1"
}

protected_soon() {
	soon "$1" .state protected 60
	soon "$(peer_of "$1")" .state standby
}

resumes_on() {
	if [ -n "${WITNESSED:-}" ]; then
		soon "$1" .role primary 30
	else
		must "$1" activate "$VM" --peer-is-dead
	fi
}

loses_host() {
	[ -z "${WITNESSED:-}" ] || protected_soon "$1" # a stall of a busy machine starts a resync
	host_kill "$1"
	resumes_on "$(peer_of "$1")"
}

either_is_protected() { get_is alpha .state protected || get_is beta .state protected; }

# The primary's last message asks the backup to wait, but the closed connection may lose it.  The
# backup then takes over, as S10 in remus-safety(7) allows, and the guest is moved back.
restarts_protected() { # PRIMARY
	must "$1" keep "$VM"
	wait_until 60 remusd_ended "$1" || die "$1: remusd does not end"
	remusd_begin "$1"
	wait_until 60 either_is_protected || die "not protected after a restart of remusd on $1"
	get_is "$1" .role primary || must "$(peer_of "$1")" move "$VM" --wait
	protected_soon "$1"
}

# A host that comes back after a crash, with remusd as its init starts it.
host_back() {
	vm_host "$1"
	remusd_begin "$1"
}

# ---- the client ----

# Each reply costs a checkpoint, so a client without a rate would take a whole CPU from other labs.
client_begin() {
	host_spawn client ack "$E2E_TMP/ackclient" --host "$VM_IP" --tag e2e --rate 40 "$@"
	wait_until 10 client_counter || die "the client does not begin"
}

client_counter() {
	local n
	n=$(host_exec client timeout "${CLIENT_ASKS_S:-2}" redis-cli -h "$VM_IP" get e2e:counter \
		2>/dev/null)
	[[ $n =~ ^[0-9]+$ ]] && echo "$n"
}
client_is_past() {
	local n
	n=$(client_counter) && [ "$n" -gt "$1" ]
}

# What it counts moves on: asked for twice, of the guest itself.
client_goes_on() {
	wait_until "${1:-20}" client_counter ||
		die "the guest does not answer the client's host"
	local n
	n=$(client_counter) || n=0
	wait_until 20 client_is_past $((n + 3)) ||
		die "the client does not go on: $(client_last)"
}

client_last() { tail -n 1 "$LAB_DIR/client-ack.log"; }
client_ended() { ! host_alive client ack; }

# client_end: the verdict on everything that was acknowledged.
client_end() {
	local got acked stored
	host_alive client ack || die "the client ended early: $(client_last)"
	host_signal client ack TERM
	wait_until 60 client_ended || die "the client does not end"
	got=$(client_last)
	[[ $got == acked=* ]] || die "no verdict of the client: $got"
	[[ $got != *error=* ]] || die "client: $got"
	[[ " $got " == *" lost=0 duplicated=0 reconnects=0 "* ]] ||
		die "client: $got"
	read -r acked stored _ <<<"$got"
	[ "${acked#*=}" -gt 20 ] || die "client: too little: $got"
	[ "${acked#*=}" = "${stored#*=}" ] || die "client: $got"
	fact "client: $got"
}

# ---- what left a host ----

# stays SECONDS VALUE CMD...: CMD prints VALUE all that time.
stays() {
	local end now
	end=$(($(now_ms) + $1 * 1000))
	while [ "$(now_ms)" -lt "$end" ]; do
		now=$("${@:3}")
		[ "$now" = "$2" ] || die "${*:3}: $2, then $now"
		sleep 0.1
	done
}

gate_released() { get "$1" .gate.released; }

get_says_both() { [[ $(vm_get "$1" .reason) == *both*primary* ]]; }
