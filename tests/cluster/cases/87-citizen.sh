# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2034,SC2153 # set here for those who source it, and there
#
# Adopted VMs beside other resources, under constraints, and with too little memory (S14).

neighbour_adopt() { # VM NODE [LINE...]: with a fake guest, unless there are lines
	local lines=("${@:3}")
	[ $# -gt 2 ] || lines=("driver = fake" "memory = 2M")
	printf '%s\n' "name = $1" "${lines[@]}" >"$(host_dir "$2" etc)/$1.conf"
	ctl_says "$2" 0 "done: protected" adopt "$1" -t 300
	VMS+=("$1")
}

has_option() { cib_has "//clone[@id='$1-clone']/*/nvpair[@name='$2'][@value='$3']"; } # VM NAME VALUE
blocks_stop() { cib_has "//primitive[@id='$1']//op[@name='stop'][@on-fail='block']"; }
boots_of() { cat "$LAB_DIR"/*/disk/var/log/syslog | grep -c "$1.*booted here" || :; }

has_pair() { # VM; sets P, B and SPARE
	P=$(where_promoted "$1-clone") && [[ $P =~ ^[a-z]+$ ]] && [ "$(vm_value "$1" "$P" .state)" = protected ] &&
		B=$(vm_value "$1" "$P" .peer) && unpromoted "$1-clone" "$B" &&
		SPARE=$(printf '%s\n' "${NODES[@]}" | grep -vx -e "$P" -e "$B" || :)
}
pair_is() { has_pair "$1" && [ "$P $B" = "$2 $3" ]; }

neighbours_settled() {
	local vm
	for vm in "${VMS[@]}"; do wait_for 120 "$vm protected" has_pair "$vm"; done
	wait_for 60 "rest in the cluster" idle
}

none_has_booted_again() {
	local vm
	for vm in "${VMS[@]}"; do [ "$(boots_of "$vm")" = 1 ] || die "$vm has booted $(boots_of "$vm") times"; done
}

# Its backup goes to the spare.
move_backup_of() {
	local pair
	has_pair "$1"
	pair=("$P" "$SPARE")
	on alpha crm_resource --ban --resource "$1-clone" --node "$B" --quiet
	wait_for 120 "$1 on ${pair[*]}" pair_is "$1" "${pair[@]}"
	on alpha crm_resource --clear --resource "$1-clone" --quiet
}

stage_neighbours() {
	NODES=(alpha beta gamma) TOKEN_MS=3000 VMS=(db app)
	if [ -z "$STAGE_IS_UP" ]; then
		VMS=()
		lab_wipe
		trio_cluster
		neighbour_adopt db alpha
		neighbour_adopt app beta
	fi
	neighbours_settled
}

advises() { quiet "$(asked)" attrd_updater -Q -A -n "remus-$1-options" | has "$2"; }

# a VM that is ordered after another stays protected, and the status names an order that harms it (neighbours)
case_citizen_order() {
	local pair
	has_pair db
	pair=$(printf '%s\n' "$P" "$B" | sort | xargs)
	has_pair app
	[ "$(printf '%s\n' "$P" "$B" | sort | xargs)" != "$pair" ] || move_backup_of app
	has_pair app
	pair=("$P" "$B")
	on alpha pcs constraint order db-clone 'then' app-clone id=in-turn
	wait_for 30 "interleave=false" has_option app interleave false
	neighbours_settled
	pair_is app "${pair[@]}"
	no_new_failure
	wait_for 90 "the constraint's name in the status" advises app 'in-turn: .* pcs constraint'
	ctl_says "$P" 0 "" move app --to "$B" -t 200
	on alpha pcs constraint delete in-turn
	wait_for 90 "interleave=true" has_option app interleave true
	wait_for 30 "no advice" not advises app 'value="[^"]'
	none_has_booted_again
}

is_refusing() { crm_xml | has "<failure op_key=\"$1_\(demote\|stop\)_0\""; }

# a drain moves a backup that may not be promoted, also where the cluster is opt-in (neighbours)
case_citizen_opt_in() {
	local n xml='' second third
	has_pair app
	second=$B third=$SPARE
	for n in "${NODES[@]}"; do
		xml+="<rsc_location id='allow-$n' rsc-pattern='!^app' node='$n' score='0'/>"
		[ "$n" = "$P" ] || xml+="<rsc_location id='allow-app-$n' rsc='app-clone' node='$n' score='0'/>"
	done
	xml+="<rsc_location id='allow-no-guest' rsc='app-clone' node='$second' role='Promoted' score='-INFINITY'/>"
	quiet alpha cibadmin --modify --allow-create --scope constraints --xml-text "<constraints>$xml</constraints>"
	on alpha crm_attribute --name symmetric-cluster --update false
	wait_for 180 "app on $third" pair_is app "$third" "$second"
	! grep -h 'fatal assertion' "$LAB_DIR"/*/disk/var/log/syslog || die "Pacemaker's scheduler has aborted"
	wait_for 60 "no constraint of the agent" not cib_has "//rsc_location[contains(@id, '-remus-')]"
	on alpha crm_attribute --name symmetric-cluster --delete
	quiet alpha cibadmin --delete-all --force --xpath "//rsc_location[starts-with(@id, 'allow-')]"
	none_has_booted_again
}

# VMs that depend on a clone outlast an outage of corosync on all nodes, and none is fenced (neighbours)
case_citizen_outage() {
	local n vm
	on alpha pcs resource create images ocf:pacemaker:Dummy clone interleave=true
	for vm in "${VMS[@]}"; do
		wait_for 90 "on-fail=block for $vm" blocks_stop "$vm"
		on alpha pcs constraint order images-clone 'then' "$vm-clone"
		on alpha pcs constraint colocation add "$vm-clone" with images-clone
	done
	neighbours_settled
	for n in "${NODES[@]}"; do unplug "$n" ring; done
	for vm in "${VMS[@]}"; do
		for n in "${NODES[@]}"; do
			[ "$(vm_value "$vm" "$n" .role)" != primary ] ||
				QUERY=$n wait_for 90 "a refusal of $vm on $n" is_refusing "$vm"
		done
	done
	for n in "${NODES[@]}"; do plug "$n" ring; done
	wait_for 90 "one cluster" trio_is_whole
	for vm in "${VMS[@]}"; do wait_for 120 "no refusal of $vm" not is_refusing "$vm"; done
	neighbours_settled
	! grep -h 'will be fenced: .* failed there' "$LAB_DIR"/*/disk/var/log/syslog || die "a refusal was to be fenced"
	none_has_booted_again
	on alpha pcs resource delete images --force
}

# a stop that times out has its node fenced, although refusals do not (neighbours)
case_citizen_stop_hangs() {
	local victim
	has_pair db
	victim=$B
	wait_for 90 "on-fail=block" blocks_stop db
	quiet alpha cibadmin --modify --xml-text "<op id='db-stop-interval-0s' timeout='10s'/>"
	# shellcheck disable=SC2016 # for the agent
	quiet "$victim" sed -i '1a [ "$1" != stop ] || [ ! -e /run/hangs ] || exec sleep 600' /usr/lib/ocf/resource.d/remus/vm
	quiet "$victim" touch /run/hangs
	on "$P" crm_resource --ban --resource db-clone --node "$victim" --quiet
	wait_for 240 "the fencing of $victim" not host_running "$victim"
	quiet "$(any)" cibadmin --modify --xml-text "<op id='db-stop-interval-0s' timeout='60s'/>"
	on "$(any)" crm_resource --clear --resource db-clone --quiet
	trio_reunite
	neighbours_settled
	wait_for 90 "on-fail=block again" blocks_stop db
	none_has_booted_again
}

has_guest() { [ -n "$(where_promoted "$1-clone")" ]; }

# two hosts have room for two instances each: a third guest displaces the backup of the lowest priority (fresh)
case_citizen_memory() {
	local n vm used_mb lines=("memory = 128M" "nic = none" "onboard = none" "accel = tcg" "shutdown_timeout = 0")
	VMS=()
	trio_cluster
	for vm in late low high; do
		neighbour_adopt "$vm" alpha "${lines[@]}"
		[ "$vm" != late ] || on alpha pcs resource disable late-clone --wait=120
	done
	on alpha pcs resource meta high-clone priority=10
	VMS=(low high)
	on alpha pcs node standby gamma
	neighbours_settled
	wait_for 60 "no instance on gamma" quiet gamma sh -c '! ls /run/remus/*.parameters'
	for n in alpha beta; do
		used_mb=$(quiet "$n" df -m --output=used /dev/shm | tail -n 1)
		on "$n" mount -o "remount,size=$((used_mb + 80))M" /dev/shm
	done
	on alpha pcs resource enable late-clone
	wait_for 180 "the third guest" has_guest late
	wait_for 180 "high protected" has_pair high
	has_guest low
	none_has_booted_again
	for n in alpha beta; do on "$n" mount -o remount,size=2G /dev/shm; done
	VMS=(late low high)
	neighbours_settled
}

shows_statistics() { quiet alpha crm_mon -1A | has "remus-web-epoch "; }
told_epoch() { quiet alpha crm_mon -1A | sed -n 's/.*remus-web-epoch\s*: *//p'; }
epoch_differs() { [[ $(told_epoch) =~ [0-9] && $(told_epoch) != "$1" ]]; }

# statistics reach crm_mon without a write into the status section, and attributes=brief hides them (fresh)
case_citizen_statistics() {
	local n
	VMS=(web)
	trio_cluster
	head -c 32 /dev/urandom >"$LAB_DIR/web.key"
	for n in alpha beta; do
		install -m 600 "$LAB_DIR/web.key" "$(host_dir "$n" etc)"
		printf '%s\n' "name = web" "driver = fake" "memory = 2M" "arbiter = operator" \
			"key_file = /etc/remus/web.key" "node = alpha 10.77.1.1" "node = beta 10.77.1.2" \
			>"$(host_dir "$n" etc)/web.conf"
	done
	on alpha pcs resource create web ocf:remus:vm config=/etc/remus/web.conf promotable
	neighbours_settled
	wait_for 60 "the statistics in crm_mon" shows_statistics
	wait_for 90 "newer ones" epoch_differs "$(told_epoch)"
	not quiet "$P" grep shows_statistics /run/remus/web.agent || die "the agent writes them itself"
	on alpha crm_resource --resource web --set-parameter attributes --parameter-value brief
	wait_for 60 "no statistics in crm_mon" not shows_statistics
	wait_for 30 "the statistics in attrd" quiet "$P" sh -c "attrd_updater -Q -n remus-web-epoch | grep 'value=\"[0-9]'"
	not shows_statistics
}

stops_of() { cat "$LAB_DIR"/*/disk/var/log/syslog | grep -c "Result of stop operation for $1 " || :; }
is_alone_now() { [ "$(vm_value "$1" "$P" .state)" = alone ]; }
unprotected_for() { [ "$(vm_value "$1" "$P" .unprotected_ms)" -gt $(($2 * 1000)) ]; }

stage_twosome() {
	NODES=(alpha beta) TOKEN_MS=3000 VMS=(web)
	if [ -z "$STAGE_IS_UP" ]; then
		VMS=()
		lab_wipe
		trio_cluster alpha beta
		neighbour_adopt web alpha "driver = fake" "memory = 2M" "node = alpha 10.77.1.1" "node = beta 10.77.1.2"
	fi
	neighbours_settled
}

# what depends on a guest keeps running when its protection goes and returns (twosome)
case_citizen_dependent() {
	has_pair web
	on alpha pcs resource create app ocf:pacemaker:Dummy --disabled
	on alpha pcs constraint colocation add app with Promoted web-clone
	on alpha pcs constraint order promote web-clone 'then' start app
	on alpha pcs resource enable app --wait=60
	on alpha crm_standby --node "$B" --update on
	wait_for 90 "a loss that is no longer news" unprotected_for web 35
	on alpha crm_standby --node "$B" --delete
	neighbours_settled
	wait_for 60 "no failure" no_failures
	wait_for 60 "rest in the cluster" idle
	[ "$(stops_of app)" = 0 ] || die "app was restarted"
	on alpha pcs resource delete app
}

# adopt names a default under which no new resource runs (twosome)
case_citizen_halting_default() {
	printf '%s\n' "name = new" "driver = fake" "memory = 2M" >"$(host_dir alpha etc)/new.conf"
	on alpha pcs resource defaults update is-managed=false
	ctl_says alpha 1 "pcs resource defaults update is-managed=" adopt new
	on alpha pcs resource defaults update is-managed=
	rm "$(host_dir alpha etc)/new.conf"
}

# after a cleanup of a degraded VM, commands that wait for the cluster return (twosome)
case_citizen_wait() {
	has_pair web
	on alpha crm_standby --node "$B" --update on
	wait_for 90 "web degraded" degraded
	on alpha pcs resource cleanup web
	wait_for 90 "web degraded again" degraded
	on alpha crm_resource --wait --timeout=30s
	on alpha crm_standby --node "$B" --delete
	neighbours_settled
	wait_for 60 "no failure" no_failures
}

# a cut link costs no service whatever the default on-fail is, and in maintenance the status tells (twosome)
case_citizen_cut_link() {
	has_pair web
	on alpha pcs resource op defaults update on-fail=block
	unplug "$B" repl
	wait_for 60 "web alone" is_alone_now web
	plug "$B" repl
	wait_for 180 "web protected" has_pair web
	wait_for 60 "no failure" no_failures
	on alpha pcs resource op defaults update on-fail=
	on alpha pcs property set maintenance-mode=true
	ctl_says "$P" 0 "protect web --off" status web
	ctl_says "$P" 0 "" protect web --off
	unplug "$B" repl
	wait_for 30 "the status" quiet "$P" sh -c 'remusctl status web --json | jq -e ".protection_off and .output_held_ms == 0"'
	plug "$B" repl
	on alpha pcs property set maintenance-mode=false
	ctl_says "$P" 0 "" protect web --on
	neighbours_settled
	none_has_booted_again
}

# a backup makes room for a guest that has to leave its node (fresh)
case_citizen_memory_drain() {
	local vm used_mb lines=("memory = 128M" "nic = none" "onboard = none" "accel = tcg" "shutdown_timeout = 0")
	VMS=()
	trio_cluster
	neighbour_adopt leaves alpha "${lines[@]}"
	neighbour_adopt stays beta "${lines[@]}"
	on alpha crm_resource --ban --resource stays-clone --node alpha --quiet
	wait_for 120 "stays on beta and gamma" pair_is stays beta gamma
	for vm in beta gamma; do on alpha crm_resource --ban --resource leaves-clone --node $vm --quiet; done
	wait_for 60 "no instance of leaves on gamma" quiet gamma test ! -e /run/remus/leaves.parameters
	used_mb=$(quiet gamma df -m --output=used /dev/shm | tail -n 1)
	on gamma mount -o "remount,size=$((used_mb + 80))M" /dev/shm
	on alpha crm_resource --clear --resource leaves-clone --node gamma --quiet
	on alpha crm_resource --ban --resource leaves-clone --node alpha --quiet
	wait_for 150 "leaves on gamma" promoted leaves-clone gamma
	promoted stays-clone beta
	none_has_booted_again
}
