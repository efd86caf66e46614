# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2034,SC2153,SC2154 # set here for those who source it, and there
#
# Ten machines with disks on five hosts, each with a client that counts.  Hosts die one after
# the other until two are left, then all come back: once, or for an hour with --long.

KILL_EVERY_S=120

# "VM PRIMARY BACKUP" of those that are protected, by the word of the remusd that live.
protected_pairs() {
	local n
	for n in "${NODES[@]}"; do
		! host_running "$n" || quiet "$n" remusctl list --json |
			jq -r --arg n "$n" '.vms[] | select(.state == "protected") |
				"\(.vm) \($n) \(.status.peer)"'
	done
}

all_protected_without() { # NODE
	sleep 2 # five hosts are asked, which have much to do
	[ "$(protected_pairs | awk -v n="$1" '$3 != n' | wc -l)" -eq ${#VMS[@]} ]
}

all_heal() { # [LOST-NODE]
	local vm pid pids=()
	wait_for 400 "all protected" all_protected_without "${1:-none}"
	wait_for 200 "rest in the cluster" idle
	wait_for 200 "all protected still" all_protected_without "${1:-none}"
	for vm in "${VMS[@]}"; do
		watch_goes_on "$vm" &
		pids+=("$!")
	done
	for pid in "${pids[@]}"; do
		wait "$pid"
	done
}

# "SECOND NODE" of each line of the hosts' logs that matches, the oldest first.
logged() { # PATTERN
	local n
	for n in "${NODES[@]}"; do
		sed -En "/$1/s/^(.{15}).*/\1/p" "$(host_dir "$n" disk)/var/log/syslog" |
			date -f - "+%s $n"
	done | sort -n
}

# Where Pacemaker has had the guest, one after the other.
places_of() {
	logged "Result of promote operation for $1 on" | cut -d ' ' -f 2 | uniq | paste -sd ' '
}

# For each of these words in the place of @, the seconds until it was logged: "MEDIAN MOST".
logged_after() { # SECOND PATTERN WORD...
	local word
	for word in "${@:3}"; do
		logged "${2/@/$word}" | awk -v t="$1" '$1 >= t && !n++ { print $1 - t }'
	done | sort -n | awk '{ v[NR] = $1 } END { print v[int((NR + 1) / 2)], v[NR] }'
}

# By the logs: to ask the hosts would take the processors from what is measured.
protections() { cat "$LAB_DIR"/*/disk/var/log/syslog | grep -c ': protected by .* in generation'; }
has_protections() {
	note_processors
	[ "$(protections)" -ge "$1" ] || { sleep 1 && false; }
}

# A line "SECOND cpu TICKS..." (proc(5)), of which the fourth and fifth are spent idle.
note_processors() {
	local ticks
	read -r ticks </proc/stat
	echo "$EPOCHSECONDS $ticks" >>"$WATCH_DIR/processors"
}

# Per cent of the time from one second to another in which this machine's processors worked.
busy_share() { # FROM TO
	awk -v from="$1" -v to="$2" '
		{ idle = $6 + $7; busy = $3 + $4 + $5 + $8 + $9 + $10 }
		$1 <= from { idle0 = idle; busy0 = busy }
		$1 > to { exit }
		END { printf "%d", 100 * (busy - busy0) / (busy - busy0 + idle - idle0) }' \
		"$WATCH_DIR/processors"
}

# With kernel.sched_autogroup_enabled each session has an equal share of the processors: all
# actions of a host together would get as much as one of this machine's twenty emulators.
pacemaker_first() {
	local n
	[ -e /proc/self/autogroup ] || return 0
	for n in "${NODES[@]}"; do
		# shellcheck disable=SC2016 # expands in the host
		on "$n" sh -c 'for pid in $(pgrep -P "$(cat /run/lab/pacemakerd.pid)"); do
			echo -15 >"/proc/$pid/autogroup"; done' || say "$n: no larger share"
	done
}

lose_one() { # NODE
	local hit guests at before noticed started copying protected due=$((SECONDS + KILL_EVERY_S))
	mapfile -t hit < <(protected_pairs | awk -v n="$1" '$2 == n || $3 == n { print $1 }')
	guests=$(protected_pairs | awk -v n="$1" '$2 == n' | wc -l)
	at=$(date +%s)
	before=$(protections)
	node_crash "$1"
	link_heal "$1" svc # at a port that is down, each ear would look 1000 times a second
	wait_for 400 "word of ${#hit[@]} protections" has_protections $((before + ${#hit[@]}))
	all_heal "$1"
	noticed=$(logged_after "$at" "Node @ state is now lost" "$1")
	started=$(logged_after "$at" "Result of start operation for @ on" "${hit[@]}")
	copying=$(logged_after "$at" " @: connected to " "${hit[@]}")
	protected=$(logged_after "$at" " @: protected by " "${hit[@]}")
	"${REPORT:-say}" lost="$1" guests="$guests" copies=$((${#hit[@]} - guests)) \
		noticed="${noticed% *}" started="${started% *}" copying="${copying% *}" \
		protected="${protected% *}" last="${protected#* }" \
		busy="$(busy_share $((at + ${noticed% *})) $((at + ${protected% *})))"
	[ -z "$LONG" ] || [ "$SECONDS" -ge "$due" ] || sleep $((due - SECONDS))
}

ten_machines() {
	local i vm
	VMS=()
	for i in $(seq 10); do
		vm=vm$i
		VMS+=("$vm")
		VM_ADDR[$vm]=10.77.2.$((9 + i)) VM_PORT[$vm]=$((7069 + i))
		# Ten emulated guests saturate two processors with the default times.  There are no
		# witnesses, for a majority of the nodes is lost.
		vm_files "$vm" "interval = 1s" "link_timeout = 5s"
		vm_on_all "$vm"
		on alpha pcs resource create "$vm" ocf:remus:vm "config=/etc/remus/$vm.conf" \
			promotable notify=true interleave=true clone-max=2
		wait_for 120 "an answer of $vm" vm_ping "$vm"
		wait_for 60 "a quiet redis in $vm" client_redis "$vm" config set hz 1
	done
	wait_for 200 "rest in the cluster" idle
	for vm in "${VMS[@]}"; do
		watch_start "$vm"
	done
}

# Ten machines on five nodes, three of which are lost in turn (fresh)
case_five_nodes() {
	local VM_DISK=32M TOKEN_MS=3000 TOKEN_ROUNDS=2 WATCH_RATE=2 next=0 end n vm wrong=0
	cluster_start alpha beta gamma delta epsilon
	# All of them have this one machine's load, for which Pacemaker would hold back.
	on alpha pcs property set load-threshold=2000% node-action-limit=20
	ten_machines
	all_heal
	end=$((SECONDS + (${LONG:-0} ? 3600 : 1)))
	while [ "$SECONDS" -lt "$end" ]; do
		pacemaker_first
		for _ in 1 2 3; do
			[ "$next" -lt 3 ] || [ "$SECONDS" -lt "$end" ] || break
			lose_one "${NODES[next++ % 5]}"
		done
		for n in "${NODES[@]}"; do
			host_running "$n" || node_rejoin "$n"
		done
		all_heal
	done
	for vm in "${VMS[@]}"; do
		watch_end "$vm" "$(places_of "$vm")" || wrong=$((wrong + 1))
	done
	[ "$wrong" -eq 0 ]
}
