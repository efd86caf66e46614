# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2034,SC2153,SC2154 # shared by the files of the soak
#
# oracle.sh - what excuses a loss under witnesses, and what the status promises.
#
# Only the soak's own faults excuse a boot, by the copies that exist at the moment of the fault.
# Nothing that the cluster does afterwards, such as fencing, gives an excuse.

SOAK_TAKEOVER_S=30

# KIND VM...: soak_strike_KIND destroys what $node has of these.  The VMs that $node had called
# protected go into $promised.
soak_destroy() {
	local v before since cause peer
	promised=()
	soak_find_copies
	before=$copies since=${EPOCHREALTIME/,/.}
	"soak_strike_$1"
	SOAK_LAST_FAULT=$SECONDS
	soak_find_copies
	for v in "${@:2}"; do
		copies=$before soak_holds "$v" "$node" '.*' || continue
		peer=$(sed -n "s/^$v $node protected //p" <<<"$before")
		if [ -n "$peer" ]; then
			soak_holds "$v" "$peer" stale || { promised+=("$v"); continue; }
			cause="the end of protection between the status and the fault"
		elif copies=$before soak_copy_elsewhere "$v" "$node" && soak_copy_elsewhere "$v" "$node"; then
			continue
		else
			cause="the loss of its only copy"
		fi
		soak_excuse "$v" "$cause" "$since"
		soak_expire "$excuse"
	done
}

# VM...: each has to reply from its backup, before anything is repaired.  judge.py has the verdict.
soak_hold_to_promise() {
	local v since=$EPOCHSECONDS
	for v; do
		wait_until "$SOAK_TAKEOVER_S" soak_has_replied "$v" "$since" || :
		soak_journal promise "$v" $((since + 1))
	done
	soak_judge check || exit 1
}

# VM: types the one command that its status names.
soak_obey() {
	local advice words
	advice=$(soak_statuses | python3 "$CLUSTER_DIR/soak/advice.py" "$1" 2>&1) ||
		soak_fail "everything is undone, but $missing, and $advice"
	read -ra words <<<"$advice"
	soak_journal typed "$1" "${words[@]:1}"
	on "${words[0]}" timeout 120 "${words[@]:1}" || soak_fail "the status's command fails: $advice"
}
