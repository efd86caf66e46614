# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2034,SC2153,SC2154 # set here for those who source it, and there
#
# A host with many guests dies, in a cluster that is set up by a recipe of remus-tutorial(7).
# vm1 is a real guest and has the client.  The others are fake, and come before it by name and
# in Pacemaker's configuration.

# The lines of "Recipe for WORD nodes".
recipe() { # WORD
	sed -n "/^\.Ss Recipe for $1 nodes/,/^\.Ed/{/^pcs /p}" "$TESTS_DIR/../man/remus-tutorial.7"
}

# The lab has no pcsd, by which pcs would copy corosync.conf to all nodes and have it reloaded.
type_recipe() { # WORD
	local lines line n
	mapfile -t lines < <(recipe "$1")
	[ ${#lines[@]} -gt 0 ] || die "remus-tutorial(7) has no recipe for $1 nodes"
	for line in "${lines[@]}"; do
		if [[ $line == "pcs cluster config "* ]]; then
			for n in "${NODES[@]}"; do
				on "$n" sh -c "$line --corosync_conf /etc/corosync/corosync.conf"
			done
			on alpha corosync-cfgtool -R
		else
			on alpha sh -c "$line"
		fi
	done
	on alpha corosync-cmapctl -g runtime.config.totem.token
}

recipe_cluster() { # two|three
	local TOKEN_MS=3000 nodes=(alpha beta) # corosync's default
	[ "$1" = two ] || nodes+=(gamma)
	cluster_start "${nodes[@]}"
	type_recipe "$1"
	# Pacemaker would throttle each node for the load of all, and of whatever else runs here.
	on alpha pcs property set load-threshold=2000%
}

# A fake guest sends four frames in each interval, so the interval is its only pace.
define_fake() { # VM PORT
	local n dir
	dir=$(host_dir alpha etc)
	{
		printf '%s\n' "name = $1" "driver = fake" "memory = 8M" "interval = 1s" \
			"gate = relay" "tap = ${1}t0" "bridge = br0" "key_file = /etc/remus/vm1.key"
		for n in "${NODES[@]}"; do
			echo "node = $n 10.77.1.${NODE_ID[$n]}:$2"
		done
	} >"$dir/$1.conf"
	for n in "${NODES[@]:1}"; do
		cp -p "$dir/$1.conf" "$(host_dir "$n" etc)/"
	done
}

# All on alpha, with their backups on beta.  pcs takes a second for each resource, so the others
# are copies of what it makes of vm1.
make_guests() { # FAKES
	local i vm xml
	VMS=()
	vm_files vm1 "shutdown_timeout = 2s"
	[ ${#NODES[@]} -eq 2 ] || add_third_node
	for ((i = 1; i <= $1; i++)); do
		VMS+=("vm0$i")
		define_fake "vm0$i" $((7100 + i))
	done
	VMS+=(vm1)
	on alpha pcs -f /run/vm1.xml resource create vm1 ocf:remus:vm config=/etc/remus/vm1.conf \
		promotable notify=true interleave=true clone-max=2
	xml=$(quiet alpha env CIB_file=/run/vm1.xml cibadmin --query --xpath //clone)
	quiet alpha cibadmin --modify --allow-create --xml-text "<configuration><resources>
		$(for vm in "${VMS[@]}"; do echo "${xml//vm1/$vm}"; done)
		</resources><constraints>
		<rsc_location id='guests' rsc-pattern='^vm.*-clone' node='alpha' score='5000'
			role='Promoted'/>
		<rsc_location id='copies' rsc-pattern='^vm.*-clone' node='gamma' score='-INFINITY'/>
		</constraints></configuration>" --scope configuration
	wait_for 200 "all protected on alpha" all_protected_on alpha
	quiet alpha cibadmin --delete-all --force --xpath //rsc_location
	guests_rest alpha
	wait_for 120 "an answer of vm1" vm_ping vm1
}

add_third_node() {
	local n
	echo "node = gamma 10.77.1.3:7070" >>"$(host_dir alpha etc)/vm1.conf"
	for n in beta gamma; do
		cp -p "$(host_dir alpha etc)"/vm1.* "$(host_dir "$n" etc)/"
	done
}

all_protected_on() { # NODE
	[ "$(NODES=("$1") && protected_pairs | wc -l)" -eq ${#VMS[@]} ] || { sleep 0.5 && false; }
}

guests_rest() { # NODE
	wait_for 200 "all protected on $1" all_protected_on "$1"
	wait_for 100 "rest in the cluster" idle
	P=$1 B=$(vm_value vm1 "$1" .peer)
}

# A fake guest sends a frame when it resumes.
hear_fakes() { # NODE
	FAKES_HEARD=$LAB_DIR/fakes-heard
	ip netns exec "$(host_ns "$1")" tcpdump -n -tt -q -l -i any -Q in --immediate-mode -s 64 \
		'ether proto 0x88b5' >"$FAKES_HEARD" 2>&1 &
	FAKES_EAR=$!
	on_exit end_fakes_ear
	wait_for 20 "an ear at $1" grep -q "listening on" "$FAKES_HEARD"
}

end_fakes_ear() {
	[ -z "$FAKES_EAR" ] || kill_pid "$FAKES_EAR" INT
	FAKES_EAR=
}

# The millisecond of each one's first frame there, the earliest first.
fakes_heard() { awk '$2 ~ /^vm0/ && !seen[$2]++ { printf "%d\n", $1 * 1000 }' "$FAKES_HEARD"; }
all_fakes_heard() { [ "$(fakes_heard | wc -l)" -eq $((${#VMS[@]} - 1)) ]; }

# The start of an instance on gamma, and with it each promotion, waits for this lock.
hold_starts() {
	quiet gamma sh -c 'mkdir -p /run/held && cp /usr/sbin/remusd /run/held/remusd &&
		printf "#!/bin/sh\nflock -s /run/held/lock true\nexec /run/held/remusd \"\$@\"\n" \
			>/run/held/wrapper && chmod +x /run/held/wrapper &&
		mount --bind /run/held/wrapper /usr/sbin/remusd'
	host_spawn gamma holder flock --no-fork /run/held/lock sleep 600
	wait_for 20 "the lock" not quiet gamma flock -n /run/held/lock true
}

# The guests of a lost host resume before any new instance has started (fresh)
case_many_guests() {
	recipe_cluster three
	make_guests 3
	# This one has to wait for another resource.
	on alpha pcs resource create first ocf:pacemaker:Dummy op_sleep=1
	on alpha pcs constraint colocation add first with Promoted vm01-clone
	on alpha pcs constraint order start first "then" promote vm01-clone
	guests_rest alpha
	watch_start
	hold_starts
	hear_fakes beta
	node_crash alpha
	watch_goes_on
	wait_for 30 "vm02" grep -q " vm02t0 " "$FAKES_HEARD"
	wait_for 30 "vm03" grep -q " vm03t0 " "$FAKES_HEARD"
	not promoted vm1-clone beta
	[ "$(vm_value vm01 beta .role)" = backup ]
	host_signal gamma holder TERM
	guests_rest beta
	all_fakes_heard
	no_failures
	watch_end vm1 "alpha beta"
}
