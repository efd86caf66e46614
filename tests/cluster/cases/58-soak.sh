# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2034,SC2153,SC2154 # set here for those who source it, and there
#
# The soak: rounds of random steps, after each of which everything is undone and all VMs must be
# protected again.  remus-hacking(7) describes it and its variables; the parts are in ../soak.

# Each kind of step, as often as it is to be drawn.
SOAK_ALL_KINDS=(location location location colocation colocation stickiness utilization utilization
	standby standby ban ban both both both move move clear refresh refresh cleanup maintenance
	maintenance disable stop stop reboot reboot stop_all undo undo undo undo undo undo undo undo
	crash crash crash cut_ring cut_ring kill kill kill kill cut cut cut slow slow storage storage
	storage)
SOAK_WITNESS_KINDS=(standby ban move move clear refresh maintenance reboot undo undo undo undo
	crash kill kill cut cut slow freeze freeze partition partition partition cord witness witness
	protected protected protected blackout blackout mains mains corosync corosync burst burst burst
	burst storage storage storage storage storage)
SOAK_WITNESSED=
SOAK_LINK_TIMEOUT_S=8
SOAK_SLOWEST_BUTTON_S=6

soak_judge() { python3 "$CLUSTER_DIR/soak/judge.py" "$1" "$LAB_DIR"; }

soak_create() { # VM SED
	vm_files "$1" "link_timeout = ${SOAK_LINK_TIMEOUT_S}s"
	sed -i "$2" "$(host_dir alpha etc)/$1.conf"
	vm_on_all "$1"
	on alpha pcs resource create "$1" ocf:remus:vm "config=/etc/remus/$1.conf" \
		promotable notify=true interleave=true
}

# The resource by which adopt would start remus-node leaves an empty history on a node in standby, on
# which crm_mon 2.1.5 crashes.
soak_prepare_adoption() {
	local n
	for n in "${NODES[@]}"; do
		node_service "$n"
	done
}

soak_begin() {
	local all=(alpha beta gamma delta epsilon) i vm create=trio_adopt
	local edit='s|/var/lib/remus/|/srv/|'${SOAK_LINE:+"; \$a $SOAK_LINE"}
	soak_add_drives "${all[@]:0:SOAK_NODES}"
	trio_cluster "${all[@]:0:SOAK_NODES}"
	soak_find_members
	if [ -z "$SOAK_WITNESSED" ]; then
		create=soak_create
		on alpha pcs property set stonith-max-attempts=1000
		# Time for a node without quorum to act before it is fenced.
		on alpha pcs stonith update power pcmk_delay_base=5s
	else
		soak_prepare_adoption
	fi
	on alpha pcs resource create helper ocf:pacemaker:Dummy op monitor interval=10min
	VMS=()
	for ((i = 0; i < SOAK_VMS; i++)); do
		vm=vm$((i + 1))
		VMS+=("$vm")
		VM_ADDR[$vm]=10.77.2.$((10 + i)) VM_PORT[$vm]=$((7070 + i))
		VM_BUTTON=$((i % 2 * SOAK_SLOWEST_BUTTON_S)) "$create" "$vm" "$edit"
		on alpha pcs resource utilization "$vm" slots=1
	done
	for i in "${NODES[@]}"; do
		drives_sync "$i" # the files that the test has put there
	done
	for vm in "${VMS[@]}"; do
		watch_ears "$vm"
		host_spawn client "soak-$vm" python3 "$CLUSTER_DIR/soak/client.py" "${VM_ADDR[$vm]}"
		on_exit watch_kill "soak-$vm"
	done
}

soak_check() {
	local n
	soak_judge check || exit 1
	for n in "${SOAK_MEMBERS[@]}"; do
		host_running "$n" || soak_fail "$n was fenced, and no fault had struck it"
	done
	soak_expire_due
}

soak_random_step() {
	local kind vm node copies steps=$SOAK_STEPS
	# shellcheck disable=SC2086 # a list
	soak_pick kind $SOAK_KINDS
	soak_pick vm "${VMS[@]}"
	soak_pick_node "$vm"
	"soak_do_$kind"
	[ "$SOAK_STEPS" -gt "$steps" ] || return 0
	# The administrator's patience: none, a few seconds, or until the cluster is at rest.
	soak_draw 20
	if [ "$drawn" -ge 14 ]; then
		sleep 2
		wait_until 30 soak_at_rest || :
	elif [ "$drawn" -ge 6 ]; then
		sleep $((drawn - 5))
	fi
	soak_check
}

# SINCE: by remusd, by Pacemaker and by the clients; what is missing goes into $missing, and of
# which VM into $vm.
soak_all_is_well() {
	local primary backup
	soak_find_copies
	for vm in "${VMS[@]}"; do
		missing="$vm is not protected"
		read -r _ primary _ backup < <(grep "^$vm [a-z]* protected " <<<"$copies") &&
			soak_holds "$vm" "$backup" replica || return 1
		missing="Pacemaker does not show $vm on $primary and $backup"
		promoted "$vm-clone" "$primary" && unpromoted "$vm-clone" "$backup" || return 1
		missing="$vm does not reply"
		soak_has_replied "$vm" "$1" || return 1
	done
	missing="the cluster is not at rest, or has a failed or blocked instance"
	soak_at_rest && ! crm_xml | has -E '<resource .* (blocked|failed)="true"'
}

# No cleanup and no other repair, but with witnesses one command for each VM.
soak_recover() {
	local missing vm copies since end obeyed=() bound=$((SOAK_BOUND * ${REMUS_SLOW:-1}))
	soak_undo 'cut:*'
	soak_undo '*'
	soak_step recovery "everything is undone"
	since=$EPOCHSECONDS end=$((SECONDS + bound))
	until sleep 3 && soak_check && soak_all_is_well "$since"; do
		[ "$SECONDS" -ge "$end" ] || continue
		[[ -n $SOAK_WITNESSED && " ${obeyed[*]} " != *" $vm "* ]] ||
			soak_fail "everything is undone, but $missing"
		soak_obey "$vm"
		obeyed+=("$vm") end=$((SECONDS + bound))
	done
	soak_check
	soak_journal recovered $((EPOCHSECONDS - since))
	note "all are protected after $((EPOCHSECONDS - since)) s"
}

# As a cleanup it sees run_cleanups' exit status.  The last line is the case's verdict.
soak_report() {
	soak_journal end "${SOAK_FAILURE:-}"
	[ "$rc" -eq 0 ] || soak_judge explain
	echo "--- the soak with SOAK_SEED=$SOAK_SEED, after $((SECONDS - BEGIN_S)) s"
	soak_judge summary || rc=1
	[ -z "${SOAK_FAILURE:-}" ] || echo "$SOAK_FAILURE"
}

# A random administrator and random faults; only when it is named (fresh)
case_soak() {
	local VM_DISK=32M TOKEN_MS=8000 part kind end round_end
	[ -z "$SOAK_WITNESSED" ] || TOKEN_MS=3000 # corosync's default
	: "${SOAK_SEED:=$((SRANDOM % 1000000))}" "${SOAK_NODES:=4}" "${SOAK_VMS:=2}"
	: "${SOAK_SECONDS:=$((${LONG:-0} ? 3600 : 300))}" "${SOAK_BOUND:=300}"
	[[ "$SOAK_SEED $SOAK_SECONDS $SOAK_NODES $SOAK_VMS" =~ ^(0|[1-9][0-9]{0,8})\ [1-9][0-9]*\ [3-5]\ [1-3]$ ]] ||
		die "SOAK_SEED and SOAK_SECONDS must be numbers, SOAK_NODES 3 to 5, and SOAK_VMS 1 to 3"
	[[ $SOAK_BOUND =~ ^[1-9][0-9]*$ ]] || die "SOAK_BOUND must be a number of seconds"
	for part in state admin faults oracle upheavals storage; do
		# shellcheck source=/dev/null
		. "$CLUSTER_DIR/soak/$part.sh"
	done
	for kind in ${SOAK_KINDS:=${SOAK_ALL_KINDS[*]}}; do
		declare -F "soak_do_$kind" >/dev/null || die "SOAK_KINDS: no '$kind' in SOAK_ALL_KINDS"
	done
	SOAK_RANDOM=$SOAK_SEED
	say "SOAK_SEED=$SOAK_SEED SOAK_SECONDS=$SOAK_SECONDS SOAK_NODES=$SOAK_NODES SOAK_VMS=$SOAK_VMS"
	soak_journal begin
	on_exit soak_report
	SOAK_FAILURE="the set-up has failed"
	soak_begin
	SOAK_FAILURE=
	soak_recover
	end=$((SECONDS + SOAK_SECONDS))
	while [ "$SECONDS" -lt "$end" ]; do
		soak_draw 14
		round_end=$((SOAK_STEPS + 3 + drawn))
		while [[ $SOAK_STEPS -lt $round_end && $SECONDS -lt $end ]]; do
			soak_random_step
		done
		soak_recover
	done
}

# The same in the set-up of adopt, with power failures, partitions, bursts and failed fencing (fresh)
case_soak_witnesses() {
	local SOAK_WITNESSED=1
	: "${SOAK_NODES:=3}" "${SOAK_KINDS:=${SOAK_WITNESS_KINDS[*]}}" "${SOAK_BOUND:=180}"
	packages_need check
	case_soak
}
