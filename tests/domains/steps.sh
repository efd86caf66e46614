# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2153 # set by run
#
# steps.sh - takes some domains through all steps, side by side.
#
#   steps_run NAME...     leaves these files in $DOMAINS/NAME:
#       faults            a line for each; a domain without a guest leaves out the further steps
#       announced         the subjects of those notes of adopt that excused a difference
#       done              it has been through all steps, or adopt has rightly refused it
#
# A step's function runs in a process of its own, with VM, HOME_DIR and STEP set.

fault() {
	echo "$STEP: $*" >>"$HOME_DIR/faults"
	return 1
}

# NODE COMMAND...: its output is in SAID.
must() {
	say "$1# ${*:2}"
	SAID=$(quiet "$1" timeout $((400 * ${REMUS_SLOW:-1})) "${@:2}" 2>&1) ||
		{ note "$SAID"; fault "${*:2:3} fails: $(tail -n 1 <<<"$SAID")"; }
	note "$SAID"
}

await() { wait_for "$@" || fault "in $1 s there was no: $2"; }
is_protected() { # on the node that Pacemaker has promoted, which is then in PRIMARY
	PRIMARY=$(where_promoted "$VM-clone")
	[ -n "$PRIMARY" ] && quiet "$PRIMARY" remusctl status "$VM" --json | jq -e '.state == "protected"'
}
await_protection() { await 180 "protection" is_protected; }

look() { # HOST BOOT
	LAB_ID=$LAB_ID RATES_ARE_STATED=$RATES_ARE_STATED ip netns exec "$LAB_SWITCH" \
		python3 -B "$TESTS_DIR/domains/tool.py" look "$HOME_DIR" "$STEP" "$@"
}

look_under_libvirt() {
	virsh_on "$1" dumpxml "$VM" >"$HOME_DIR/$STEP.xml"
	look "$@"
}

is_running() { [ "$(<"$HOME_DIR/state")" = running ]; }

step_libvirt() {
	must alpha virsh -q define "$HOME_DIR/domain.xml"
	must alpha virsh -q start "$VM"
	look_under_libvirt alpha cold
	is_running || must alpha virsh -q destroy "$VM"
}

libvirt_view() {
	virsh_on alpha domstate "$VM"
	virsh_on alpha dumpxml --inactive "$VM"
}

has_chosen_port() { [ -e "$(host_dir beta etc)/$VM.conf" ] || pid_ended "$1"; } # PID

# Each adopt chooses a port that no configuration has, so the next one waits for that.
adopt_in_turn() { # [OPTION]
	local lock
	exec {lock}>"$DOMAINS/adopt.lock"
	flock "$lock"
	quiet alpha timeout 600 remusctl adopt "$VM" "$@" {lock}>&- &
	wait_until 600 has_chosen_port $!
	flock -u "$lock"
	wait $!
}

# [OPTION...]: one that takes no port.  It would be refused if another took its choice meanwhile.
adopt_between() { quiet alpha flock -so "$DOMAINS/adopt.lock" timeout 600 remusctl adopt "$VM" "$@"; }

# [OPTION]: 0 if it is adopted, or rightly refused; REFUSAL is then what adopt said.  Only what the
# dry run says counts as announced, since only that is sure to come before any change.
try_adopt() {
	local before plan foreseen=0 rc=0
	before=$(libvirt_view)
	plan=$(adopt_between --dry-run "$@" 2>&1) || foreseen=$?
	note "$plan"
	say "alpha# remusctl adopt $VM $*"
	if [ "$foreseen" = 0 ]; then
		REFUSAL=$(adopt_in_turn "$@" 2>&1) || rc=$?
	else
		REFUSAL=$(adopt_between "$@" 2>&1) || rc=$?
	fi
	note "$REFUSAL"
	if [ "$rc" = 0 ]; then
		grep -xF -f <(echo "$plan") <<<"$REFUSAL" >"$HOME_DIR/told" || :
		REFUSAL=
		[ "$foreseen" = 0 ] || fault "the dry run refuses what adopt does: ${plan##*$'\n'}"
		return
	fi
	[ "$foreseen" != 0 ] || fault "the dry run has not foreseen: ${REFUSAL##*$'\n'}" || :
	[ "$(libvirt_view)" = "$before" ] || fault "it refuses, and has changed the domain"
	! is_running || STEP=refusal look_under_libvirt alpha same
}

# A reboot is accepted if adopt proposes it.
step_adopt() {
	local boot=same
	is_running || boot=cold
	try_adopt
	if [[ $REFUSAL == *--reboot* ]]; then
		echo "it needs a reboot" >>"$HOME_DIR/announced"
		boot=cold
		try_adopt --reboot
	fi
	if [ -n "$REFUSAL" ]; then
		echo "it is refused: $(grep -v 'nothing was changed' <<<"$REFUSAL" | tail -n 1)" \
			>>"$HOME_DIR/announced"
		touch "$HOME_DIR"/{done,left,refused}
		return
	fi
	[ "$boot" = same ] || touch "$HOME_DIR/booted"
	await_protection
	look "$PRIMARY" "$boot"
}

step_move() {
	await_protection
	must alpha remusctl move "$VM" --to beta
	look beta same
}

step_protection() { await_protection; }

step_failover() {
	await 180 "guest on alpha" promoted "$VM-clone" alpha
	look alpha same
}

step_reboot() {
	await_protection
	look "$PRIMARY" reboot
}

set_role() { must alpha crm_resource --resource "$VM-clone" --meta --set-parameter target-role -v "$1"; }

step_cold_boot() {
	set_role Stopped
	await 180 "stop" stopped "$VM-clone"
	set_role Started
	await_protection
	touch "$HOME_DIR/booted"
	look "$PRIMARY" cold
}

step_export() {
	local lock
	await_protection
	# One at a time, as INTERRUPTED EXPORT in remus-import(7) asks.
	exec {lock}>"$DOMAINS/export.lock"
	flock "$lock"
	must "$PRIMARY" remusctl export "$VM" --to libvirt {lock}>&-
	flock -u "$lock"
	look_under_libvirt "$PRIMARY" same
	must "$PRIMARY" virsh -q destroy "$VM"
	must "$PRIMARY" virsh -q undefine --nvram "$VM"
	touch "$HOME_DIR/done"
}

each() { # STEP
	local name pids=()
	say "step $1"
	for name in "${BATCH[@]}"; do
		[ ! -e "$DOMAINS/$name/left" ] || continue
		(
			cleanups_begin
			VM=$name HOME_DIR=$DOMAINS/$name STEP=${1/_/ }
			on_exit step_ends
			"step_$1"
		) >>"$DOMAINS/$name/steps.log" 2>&1 &
		pids+=($!)
	done
	[ ${#pids[@]} = 0 ] || wait "${pids[@]}" || :
}

# A cleanup: rc is the step's exit status.
# shellcheck disable=SC2154
step_ends() {
	[ "$rc" != 0 ] || return 0
	touch "$HOME_DIR/left"
	grep -qs "^$STEP: " "$HOME_DIR/faults" || fault "$(tail -n 1 "$HOME_DIR/steps.log")"
}

# libvirtd exits on a host without domains, as its unit's --timeout says; its sockets start it again.
libvirt_idles() { quiet "$1" timeout 120 systemctl stop libvirtd.service 2>/dev/null; }

steps_run() {
	local name BATCH=("$@")
	for name; do
		disks_make "$name"
	done
	each libvirt
	each adopt
	each move
	libvirt_idles alpha
	each protection
	node_crash beta
	each failover
	wait_for 120 "beta fenced" offline beta
	wait_for 60 "the end of all fencing" no_fencing_pending
	node_rejoin beta
	each reboot
	each cold_boot
	each export
}
