# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2034,SC2153,SC2154 # shared by the files of the soak
#
# state.sh - what the soak's steps share: random choices, the journal, the changes that are
# in force, the excuses for a new boot, and queries of the cluster.

# Each change that is in force, and the command that undoes it.  Keys:
#   away:NODE  standby:NODE  maintenance:NODE|all  avoids:VM:NODE:...  prefers:VM:...
#   colocation:...  utilization  meta:VM:...  disabled:VM  cut:CABLE:NODE  slow:NODE
declare -A SOAK_UNDO=()
# Excuses that expire when the cluster is at rest, and not before this value of SECONDS.
declare -A SOAK_EXPIRING=()
SOAK_UNFENCED=()
SOAK_STEPS=0 SOAK_EXCUSES=0 SOAK_LAST_FAULT=0

# ---- random choices: not by RANDOM, whose sequence depends on the version of bash ----

soak_draw() { # N: 0 to N-1, into $drawn
	SOAK_RANDOM=$(((SOAK_RANDOM * 1103515245 + 12345) % (1 << 31)))
	drawn=$(((SOAK_RANDOM >> 12) % $1))
}
soak_one_in() { soak_draw "$1" && [ "$drawn" -eq 0 ]; }
soak_pick() { # VARIABLE CHOICE...
	soak_draw $(($# - 1))
	printf -v "$1" %s "${*:drawn+2:1}"
}
soak_shuffle() { # WORD...: into $shuffled
	local word
	shuffled=()
	for word; do
		soak_draw $((${#shuffled[@]} + 1))
		shuffled=("${shuffled[@]:0:drawn}" "$word" "${shuffled[@]:drawn}")
	done
}
soak_pause() { # SECONDS...: one of these
	local pause
	soak_pick pause "$@"
	sleep "$pause"
}

# ---- the journal, which judge.py reads ----

soak_journal() { echo "${EPOCHREALTIME/,/.} $*" >>"$LAB_DIR/soak.log"; }

soak_step() { # KIND TEXT...
	SOAK_STEPS=$((SOAK_STEPS + 1))
	soak_journal step "$@"
	say "$(printf '%(%T)T') $*"
}

soak_fail() {
	SOAK_FAILURE=${*//$'\n'/; }
	exit 1
}

soak_wait() { # SECONDS WHAT CMD...
	wait_until "$1" "${@:3}" || soak_fail "waited $1 s in vain for $2"
}

# VM CAUSE [SINCE]: one new boot is permitted until the excuse expires; its id into $excuse.
soak_excuse() {
	excuse=$((++SOAK_EXCUSES))
	echo "${3:-${EPOCHREALTIME/,/.}} excuse $excuse $1 $2" >>"$LAB_DIR/soak.log"
	note "$1 may be booted again: $2"
}

soak_expire() { # ID...
	local id
	for id; do
		soak_journal expired "$id"
		unset "SOAK_EXPIRING[$id]"
	done
}

soak_expire_due() {
	local id
	for id in "${!SOAK_EXPIRING[@]}"; do
		[ "$SECONDS" -lt "${SOAK_EXPIRING[$id]}" ] || ! soak_at_rest || soak_expire "$id"
	done
}

# ---- changes in force ----

soak_remember() { SOAK_UNDO[$1]=$(printf '%q ' "${@:2}"); } # KEY COMMAND...

# shellcheck disable=SC2053 # a pattern
soak_keys() { # PATTERN
	local key
	for key in "${!SOAK_UNDO[@]}"; do
		[[ $key != $1 ]] || echo "$key"
	done | LC_ALL=C sort
}
soak_in_force() { [ -n "$(soak_keys "$1")" ]; }

soak_undo() { # PATTERN
	local key command
	for key in $(soak_keys "$1"); do
		soak_step undo "$key"
		command=${SOAK_UNDO[$key]}
		eval "$command"
		unset "SOAK_UNDO[$key]"
		soak_find_members
	done
}

# The nodes whose cluster software runs, into SOAK_MEMBERS.  The first one is queried.
soak_find_members() {
	local n
	SOAK_MEMBERS=()
	for n in "${NODES[@]}"; do
		[ -n "${SOAK_UNDO[away:$n]:-}" ] || SOAK_MEMBERS+=("$n")
	done
	QUERY=${SOAK_MEMBERS[0]}
}

# ---- the cluster ----

# Unlike `idle`, this is false while an action runs.
soak_at_rest() {
	local dc
	dc=$(quiet "$QUERY" timeout 20 crmadmin --dc_lookup --quiet 2>&1) &&
		quiet "$QUERY" timeout 20 crmadmin --status "$dc" 2>&1 | has S_IDLE
}

# A node that returned before it was fenced would be switched off at an unknown time.
soak_await_fencing() {
	local n
	for n in "${SOAK_UNFENCED[@]}"; do
		soak_wait 180 "the fencing of $n" offline "$n"
	done
	SOAK_UNFENCED=()
}

# The others keep quorum without one more node.
soak_can_spare_node() {
	soak_await_fencing
	quiet "$QUERY" corosync-quorumtool -s |
		awk '/^Total votes:/ { votes = $3 } /^Quorum:/ { quorum = $2 } END { exit votes <= quorum }'
}

soak_has_replied() { # VM SINCE: in a later second
	local at kind
	read -r at kind _ < <(tail -n 1 "$LAB_DIR/client-soak-$1.log") &&
		[[ $kind == ack && ${at%.*} -gt $2 ]]
}

# A line for each remusd that replies.
soak_statuses() {
	local n
	for n in "${NODES[@]}"; do
		! host_running "$n" || quiet "$n" timeout 30 remusctl list --json 2>/dev/null || :
	done | jq -c '.vms[].status | select(.role)'
}

# "VM NODE HOLDS PEER" of each, into $copies.  HOLDS is protected (the guest, with a backup), guest
# (without one), replica (a current checkpoint), stale or nothing.  A node that is cut off may not
# know that its copy is stale: most witnesses know it, or the primary that has gone on without it.
soak_find_copies() {
	copies=$(soak_statuses |
		jq -rs --slurpfile registers <(cat "$LAB_DIR"/*/lib/node-witness/*.register 2>/dev/null) '
		def outvoted: . as $s | [$registers[] | select(.vm == $s.vm).value | .state == "alone" and
			.holder == $s.peer and .generation >= $s.generation] |
			2 * (map(select(.)) | length) > length;
		def left_by($p): .node as $n | $p.vm == .vm and $p.node != $n and $p.role == "primary" and
			$p.generation >= .generation and ($p.ticket | contains($n) | not);
		. as $all | .[] | "\(.vm) \(.node) \(
		if outvoted or ([left_by($all[])] | any) then "stale"
		elif .state == "protected" and .link_up then "protected"
		elif .role == "primary" and .state != "failed" then "guest"
		elif .state == "standby" and .ticket == "protected(\(.peer),\(.node))" then "replica"
		else "nothing" end) \(.peer)"')
}

soak_holds() { grep -qE "^$1 $2 ($3) " <<<"$copies"; } # VM NODE HOLDS, as patterns
soak_holders() { awk -v vm="$1" '$1 == vm { print $2 }' <<<"$copies"; }

soak_copy_elsewhere() { # VM NODE
	grep -v "^$1 $2 " <<<"$copies" | has -E "^$1 [a-z]+ (protected|guest|replica) "
}

# VM: mostly one of its two nodes, into $node.
soak_pick_node() {
	local holders
	soak_find_copies
	mapfile -t holders < <(soak_holders "$1")
	if [ ${#holders[@]} -eq 0 ] || soak_one_in 4; then
		holders=("${NODES[@]}")
	fi
	soak_pick node "${holders[@]}"
}
