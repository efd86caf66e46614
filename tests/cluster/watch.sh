# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# watch.sh - virtual machines under the cluster, and who judges them: a client
# that counts what was acknowledged, and an ear at every host's cable.
#
#   vm_files VM [LINE...]     key and definition on both nodes; with WITNESSED
#                             set, witnesses decide (witness.sh)
#   vm_make VM [WORD...]      the same, then `pcs resource create` with the
#                             further words
#   settled                   all nodes online, every VM of $VMS protected, no
#                             failure
#   look                      sets P, where vm1 runs, and B, where its backup is;
#                             they stay so until the next look
#   watch_start [VM]          client and ears
#   watch_goes_on [VM]        more is acknowledged from now on
#   watch_end VM HOSTS [WORD...]   nothing lost, doubled or reconnected, and the
#                             guest's frames came from these hosts, one after
#                             the other: "alpha beta" means never from alpha
#                             again after the first from beta.  WORD reconnected:
#                             the connection may have died (the guest was booted
#                             anew), and only the ears are judged
#
# Every guest obeys its power button, and powers off in about a second (tests/lib/guest.sh).
#   VM_BUTTON=SECONDS|deaf    before vm_files: the guest takes that much longer, or ignores it
#   vm_button VM SECONDS|deaf the same for a running guest; stored on its disk, if it has one
#   vm_boot_id VM             prints an id that is new after each boot; fails without a reply
#   vm_last_shutdown VM       prints how the previous boot ended: clean, unclean or none; it
#                             needs VM_DISK.  Without a disk, look for "guest: clean shutdown"
#                             in the node's /run/VM.console

declare -A VM_ADDR=([vm1]=10.77.2.10 [vm2]=10.77.2.11)
declare -A VM_PORT=([vm1]=7070 [vm2]=7071)
declare -A WATCH_TAG=() WATCH_EARS=()
VMS=(vm1)
# Commands a second.  Each reply costs a checkpoint, and other labs need the CPUs too.
WATCH_RATE=${WATCH_RATE:-10}

vm_files() {
	local vm=$1 h VM_WORDS="remus.button=${VM_BUTTON:-0} ${VM_WORDS:-}"
	shift
	VM=$vm VM_IP=${VM_ADDR[$vm]} VM_TAP=${vm}t0 vm_define "$@" \
		${VM_DISK:+"source = alpha"}
	sed -i "s/:7070/:${VM_PORT[$vm]}/" "$(host_dir alpha etc)/$vm.conf" \
		"$(host_dir beta etc)/$vm.conf"
	[ -n "${WITNESSED:-}" ] || return 0
	for h in alpha beta; do
		witness_lines >>"$(host_dir "$h" etc)/$vm.conf"
		witness_key_to "$h"
	done
}

vm_make() {
	local vm=$1
	shift
	vm_files "$vm" ${VM_LINES:+"$VM_LINES"}
	on "$(any)" pcs resource create "$vm" ocf:remus:vm \
		"config=/etc/remus/$vm.conf" "$@" promotable notify=true
}

vm_value() { VM=$1 vm_get "$2" "$3"; }
vm_ping() { VM_IP=${VM_ADDR[$1]} vm_answers; }

vm_button() { [ "$(client_redis "$1" set button "$2")" = OK ]; }
vm_boot_id() { vm_boot_field "$1" 1; }
vm_last_shutdown() { vm_boot_field "$1" 2; }
vm_boot_field() {
	[[ $(client_redis "$1" config get syslog-ident) =~ ([0-9a-f-]{36})\ ([a-z]+) ]] &&
		echo "${BASH_REMATCH[$2]}"
}

# ---- how it should be ----

vm_protected() {
	local p
	p=$(where_promoted "$1-clone")
	[[ $p =~ ^[a-z]+$ ]] && [ "$(vm_value "$1" "$p" .state)" = protected ] &&
		unpromoted "$1-clone" "$(other "$p")"
}

# Two of three nodes have no vote to spare, which a VM without witnesses needs to be "protected".
is_protected_but_for_quorum() { # VM NODE
	[ "$(vm_value "$1" "$2" '.state == "protected" or
		(.peer_resumes and (.unfit | contains("would lose its quorum")))')" = true ]
}

# The first VM is protected on two nodes, none of which is NODE; into P and B.
protected_without() { # NODE
	local vm=${VMS[0]}
	P=$(where_promoted "$vm-clone")
	[[ $P =~ ^[a-z]+$ && $P != "$1" ]] && is_protected_but_for_quorum "$vm" "$P" &&
		B=$(vm_value "$vm" "$P" .peer) && [ "$B" != "$1" ] && unpromoted "$vm-clone" "$B"
}

# It may run on all nodes: with a disk there, and the same definition.
vm_on_all() { # VM
	local h VM=$1
	for h in "${NODES[@]:2}"; do
		echo "node = $h 10.77.1.${NODE_ID[$h]}:${VM_PORT[$VM]}"
		[ -n "${VM_DISK:-}" ] || continue
		# A sync overwrites equal disks.
		cp "$(vm_image alpha)" "$(vm_image "$h")"
		cp "$(vm_image alpha)" "$(vm_image beta)"
	done >>"$(host_dir alpha etc)/$VM.conf"
	for h in "${NODES[@]:1}"; do
		cp -p "$(host_dir alpha etc)/$VM".* "$(host_dir "$h" etc)/"
	done
}

other() { case $1 in alpha) echo beta ;; *) echo alpha ;; esac; }

all_protected() {
	local v
	for v in "${VMS[@]}"; do
		vm_protected "$v" || return 1
	done
}

settled() {
	local n v
	for n in "${NODES[@]}"; do
		wait_for 60 "$n online" online "$n"
	done
	wait_for 120 "${VMS[*]} protected" all_protected
	wait_for 60 "rest in the cluster" idle
	wait_for 90 "cluster without a failure" no_failures
	for v in "${VMS[@]}"; do
		wait_for 120 "an answer of $v" vm_ping "$v"
	done
}

# Of Pacemaker itself: a cleanup that comes while the same device is being started
# makes its controller drop the executor, and what was under way there, the guest's
# monitor too, goes down as failed.
executor_dropped() { crm_xml | has 'executor connection was dropped'; }

# DEVICE: forget that it failed.
clean_fencing() {
	on "$(any)" pcs stonith cleanup "$1"
	if ! wait_until 15 no_failures && executor_dropped; then
		say "Pacemaker has dropped an executor"
		on "$(any)" pcs resource cleanup vm1-clone
	fi
}

# shellcheck disable=SC2034 # for the cases
look() {
	P=$(where_promoted vm1-clone)
	B=$(other "$P")
}

# ---- the client ----

client_redis() {
	local vm=$1
	shift
	host_exec client timeout 5 redis-cli -h "${VM_ADDR[$vm]}" "$@" 2>/dev/null
}

watch_start() {
	local vm=${1:-vm1}
	watch_seq=$((${watch_seq:-0} + 1))
	WATCH_TAG[$vm]=w$watch_seq.$RANDOM
	watch_ears "$vm"
	host_spawn client "${WATCH_TAG[$vm]}" "$LAB_DIR/ackclient" \
		--host "${VM_ADDR[$vm]}" --rate "$WATCH_RATE" --quiet \
		--tag "${WATCH_TAG[$vm]}" --stall-limit 900 --seconds 7200
	on_exit watch_kill "${WATCH_TAG[$vm]}"
	watch_goes_on "$vm"
	wait_for 20 "frames of $vm at an ear" watch_hears "$vm"
}

watch_kill() { host_signal client "$1" KILL 2>/dev/null || :; }
watch_verdict() { tail -n 1 "$LAB_DIR/client-${WATCH_TAG[$1]}.log"; }

watch_counter() { client_redis "$1" get "${WATCH_TAG[$1]}:counter"; }

# Some more than what it was when the guest answered first: a few may be on their way.
watch_advances() {
	local n
	n=$(watch_counter "$1")
	[[ $n =~ ^[0-9]+$ ]] || return 1
	: "${watch_from:=$n}"
	[ "$n" -ge $((watch_from + 6)) ]
}
watch_client_runs() {
	host_alive client "${WATCH_TAG[$1]}" && return
	say "the client of $1 has ended: $(watch_verdict "$1")"
	return 1
}
watch_goes_on() {
	local vm=${1:-vm1} seconds=${2:-60} watch_from='' up
	watch_client_runs "$vm" || return
	wait_for "$seconds" "progress of the client of $vm" watch_advances "$vm" && return
	watch_client_runs "$vm" || :
	up=$(client_redis "$vm" info server | sed -n 's/^uptime_in_seconds:\([0-9]*\).*/has run for \1 s/p') || :
	say "in $seconds s the client of $vm made no progress; its server ${up:-does not answer}"
	return 1
}

# ---- the ears ----

watch_ears() {
	local vm=$1 n
	on_exit watch_ears_end "$vm"
	wait_for 120 "$vm's address at the client" client_knows_mac "$vm"
	for n in "${NODES[@]}"; do
		ip netns exec "$LAB_SWITCH" tcpdump -n -i "s-$n" -Q in -s 64 -U \
			--immediate-mode -w "$WATCH_DIR/$vm.$n.pcap" \
			"ether src $(client_mac "$vm")" \
			>"$WATCH_DIR/$vm.$n.ear" 2>&1 &
		WATCH_EARS[$vm]+=" $!"
		wait_for 20 "an ear at $n" grep -q "listening on" \
			"$WATCH_DIR/$vm.$n.ear"
	done
}

# More than the head of a file: on a busy machine an ear may be late.
watch_hears() {
	find "$WATCH_DIR" -name "$1.*.pcap" -size +24c | grep -q .
}

# Once: the numbers may be somebody else's later.
watch_ears_end() {
	local pid
	for pid in ${WATCH_EARS[$1]:-}; do
		kill_pid "$pid" INT
	done
	WATCH_EARS[$1]=
}

client_mac() {
	host_exec client ip neigh show "${VM_ADDR[$1]}" |
		sed -n 's/.*lladdr \([0-9a-f:]*\).*/\1/p'
}
client_knows_mac() { vm_ping "$1" && [ -n "$(client_mac "$1")" ]; }

# Hosts in the order in which the guest's frames came from them.
watch_heard() {
	local n
	for n in "${NODES[@]}"; do
		tcpdump -n -tt -r "$WATCH_DIR/$1.$n.pcap" 2>/dev/null |
			sed "s/ .*/ $n/"
	done | sort -n | cut -d ' ' -f 2 | uniq | paste -sd ' '
}

watch_end() {
	local vm=$1 hosts=$2 word=${3:-} result heard rc=0
	host_signal client "${WATCH_TAG[$vm]}" TERM 2>/dev/null || :
	wait_for 200 "verdict of the client" \
		not host_alive client "${WATCH_TAG[$vm]}"
	watch_ears_end "$vm"
	result=$(watch_verdict "$vm")
	say "client of $vm: $result"
	if [ "$word" != reconnected ]; then
		[[ " $result " == *" lost=0 duplicated=0 reconnects=0 "* &&
			$result != *error=?* ]] || rc=1
		[[ $result =~ acked=([0-9]+)\ stored=([0-9]+) &&
			${BASH_REMATCH[1]} -gt 0 &&
			${BASH_REMATCH[1]} -eq ${BASH_REMATCH[2]} ]] || rc=1
	fi
	heard=$(watch_heard "$vm")
	if [ "$heard" != "$hosts" ]; then
		say "frames of $vm came from: ${heard:0:60}; expected: $hosts"
		rc=1
	fi
	return "$rc"
}
