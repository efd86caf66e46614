# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2034,SC2153 # set here for those who source it
#
# The site: its settings, two servers and a third machine without a BMC, and their replacement.  The guests are
# fake ones, whose disks are written in their place.

site_file() { # NODE VM [LINE...]
	(umask 077 && echo "$2" >"$(host_dir "$1" lib)/$2.img")
	truncate -s 8M "$(host_dir "$1" lib)/$2.img"
	printf '%s\n' "name = $2" "driver = fake" "gate = relay" "memory = 8M" "nic = ${2}0 bridge=br0" \
		"disk = /var/lib/remus/$2.img" "${@:3}" >"$(host_dir "$1" etc)/$2.conf"
}

site_adopt() { # VM [LINE...]
	site_file alpha "$@"
	on alpha timeout 400 remusctl adopt "$1"
}

# As ocf_remus_vm(7) has it: the files by hand, and one line for pcs.
site_by_pcs() { # VM PORT [LINE...]
	local n lines=()
	for n in "${NODES[@]}"; do
		lines+=("node = $n 10.77.1.${NODE_ID[$n]}:$2")
	done
	site_file alpha "$1" "source = alpha" "key_file = /etc/remus/$1.key" "${lines[@]}" "${@:3}"
	(umask 077 && head -c 32 /dev/urandom >"$(host_dir alpha etc)/$1.key")
	for n in "${NODES[@]:1}"; do
		cp -p "$(host_dir alpha etc)/$1".{conf,key} "$(host_dir "$n" etc)"
	done
	on alpha pcs resource create "$1" ocf:remus:vm "config=/etc/remus/$1.conf" promotable
	wait_for 120 "$1 protected" site_is_protected "$1"
}

site_primary() { # VM
	local n
	for n in "${NODES[@]}"; do
		! host_running "$n" || [ "$(vm_value "$1" "$n" .role)" != primary ] || { echo "$n" && return; }
	done
	return 1
}
site_is_protected() { local n; n=$(site_primary "$1") && [ "$(vm_value "$1" "$n" .state)" = protected ]; }
site_runs_on() { [ "$(site_primary "$1")" = "$2" ]; } # VM NODE
# A client would see a write acknowledged only after the next checkpoint.
site_disk() { # VM read|write BYTE
	quiet "$(site_primary "$1")" timeout 60 qemu-io -f raw -c "$2 -q -P $3 4M 4k" -c flush \
		"nbd+unix:///disk0?socket=/run/remus/$1.nbd" || return
	[ "$2" = read ] || ! site_is_protected "$1" || quiet "$(site_primary "$1")" remusctl checkpoint "$1"
}
site_passes_frames() { [ "$(vm_value "$1" "$(site_primary "$1")" .gate.released)" -gt "$2" ]; }
site_serves() { # VM
	wait_for 120 "a primary of $1" site_primary "$1"
	wait_for 60 "output of $1" site_passes_frames "$1" $(($(vm_value "$1" "$(site_primary "$1")" .gate.released) + 3))
}
site_all_have() { # VM REGEX
	local n
	for n in "${NODES[@]}"; do
		grep -q -- "$2" "$(host_dir "$n" etc)/$1.conf" || return
	done
}
site_votes() { [ "$(quiet "$(site_primary "$1")" remusctl witness "$1" | grep -c ' votes$')" = "$2" ]; }

# Types a section of remus-tasks(7) that follows the comment `.\" site: NAME`.
site_types() {
	local TO_TYPE
	mapfile -t TO_TYPE < <(page_commands "site_$1" <(sed 's/^\(\.\\"\) site: /\1 task: site_/; s|/backup|'"$LAB_DIR"'&|' "$TASKS_PAGE"))
	[ ${#TO_TYPE[@]} -gt 0 ] || die "remus-tasks(7) has no section $1"
	no_proxy='*' types_rest
}

# A VM that pcs has made on three nodes gets witnesses and the site's schedule, unless it says otherwise (fresh)
case_site_settings() {
	local backup=$LAB_DIR/backup
	VMS=()
	mkdir -p "$backup" "$backup-2"
	trio_cluster
	site_by_pcs own 7072 "arbiter = operator" "archive_dir = none"
	site_by_pcs web 7070
	wait_for 90 "three votes for web" site_votes web 3
	wait_for 60 "the end of the change" site_all_have web "^arbiter = witness"
	site_types settings
	[[ $TYPED == *"witnesses  nodes"*"archives   $backup at=02:00 keep=14"* ]]
	site_all_have web "^archive_dir = $backup\$"
	site_by_pcs mail 7074
	wait_for 90 "the schedule of mail" site_all_have mail "^archive_dir = $backup\$"

	say "a VM that is taken out stays out, and the others follow a change"
	on alpha remusctl schedule mail off
	on alpha remusctl witness mail off
	on beta remusctl site setup "archives=$backup-2" keep=3
	site_all_have web "^archive_dir = $backup-2\$"
	site_all_have web "^archive_plan = .* keep=3 "
	for vm in mail own; do
		site_all_have "$vm" "^archive_dir = none"
		site_all_have "$vm" "^arbiter = operator"
	done
	[ "$(quiet gamma remusctl site setup "archives=$backup-2" --json | jq .changed)" = false ]
	ctl_says alpha 2 "not the absolute path of a directory" site setup archives=/nowhere
	ctl_says alpha 2 "beta is a server" site setup witness=beta
	on alpha remusctl site setup archives=none
	not site_all_have web "^archive_dir"
	[ "$(cat "$LAB_DIR"/*/disk/var/log/syslog | grep -c "web: booted here")" = 1 ]
}

site_plays() { # CHANGES
	sed -n "/^- hosts:/,/^\.Ed/{/^\.Ed/!{s|/backup|$LAB_DIR&|; p}}" "$TASKS_PAGE" >"$LAB_DIR/play.yml"
	quiet alpha env LC_ALL=C.UTF-8 ANSIBLE_HOME=/run/ansible ANSIBLE_REMOTE_TMP=/run/ansible \
		ansible-playbook -i alpha, -c local "$LAB_DIR/play.yml" >"$LAB_DIR/play.log" 2>&1 || :
	note "$(cat "$LAB_DIR/play.log")"
	grep -q "changed=$1 .*failed=0" "$LAB_DIR/play.log"
}

# The play of remus-tasks(7) changes nothing when it runs again, and neither do other repeated commands (fresh)
case_site_ansible() {
	local words
	VMS=()
	packages_need ansible
	mkdir -p "$LAB_DIR/backup"
	trio_cluster
	site_file alpha web
	site_plays 1
	site_all_have web "^archive_dir = $LAB_DIR/backup\$"
	site_plays 0
	for words in "move web --to $(vm_value web "$(site_primary web)" .peer)" "schedule web keep=5" \
		"protect web --off" "protect web --on --wait" "witness web off" "witness web on"; do
		# shellcheck disable=SC2086 # words
		[ "$(quiet alpha remusctl $words --json | jq .changed)" = true ] || die "$words: no change is reported"
		# shellcheck disable=SC2086
		[ "$(quiet alpha remusctl $words --json | jq .changed)" = false ] || die "$words: a change is reported twice"
	done
}

# Two nodes get a fencing delay; then the third machine of one VM replaces that, and serves the next VM too (fresh)
case_site_of_two() {
	VMS=()
	trio_cluster alpha beta
	site_adopt web
	[ "$(quiet beta crm_attribute --quiet --query --name priority-fencing-delay)" = 10s ]
	[ "$(quiet beta crm_resource --resource power --get-parameter pcmk_delay_base)" = alpha:5s ]
	[ "$(quiet beta crm_resource --resource web-clone --meta --get-parameter priority)" = 1 ]
	witness_host w1
	quiet w1 mount -t tmpfs none /var/lib
	quiet alpha remus-witness --print-key | on w1 remus-witness --join
	on alpha remusctl witness web add "w1=$(witness_ip w1)"
	not quiet beta crm_attribute --quiet --query --name priority-fencing-delay
	site_adopt mail
	site_votes mail 3
	site_disk mail write 7
	cord_pull "$(site_primary mail)"
	site_serves mail
	site_disk mail read 7
}

# Sets ENABLED, the units of a server.
site_made() {
	VMS=()
	tutorial_hosts
	tutorial_type cluster_setup alpha
	mapfile -t ENABLED < <(quiet beta ls "$TUTORIAL_WANTS")
	site_adopt web
	site_disk web write 1
}

site_settled() {
	wait_for 180 "web protected" site_is_protected web
	wait_for 90 "three votes for web" site_votes web 3
	wait_for 90 "rest in the cluster" idle
}

# Without a BMC: each cable and machine is lost in turn, and the survivor of two servers reboots (fresh)
case_site_losses() {
	local ENABLED lost left cable
	site_made
	for cable in repl svc; do
		lost=$(site_primary web)
		unplug "$lost" "$cable"
		[ "$cable" = repl ] || wait_for 120 "web on the other server" not site_runs_on web "$lost"
		site_serves web
		site_disk web read 1
		plug "$lost" "$cable"
		site_settled
	done

	say "the third machine is lost"
	host_end w1
	site_serves web
	site_disk web write 2
	tutorial_third_machine
	quiet w1 systemctl start remus-witness
	site_settled

	say "another resource needs real fencing"
	lost=$(site_primary web) left=alpha
	[ "$lost" = beta ] || left=beta
	on "$left" pcs resource create ip ocf:pacemaker:Dummy
	on "$left" pcs constraint location ip prefers "$lost"
	wait_for 60 "ip on $lost" unpromoted ip "$lost"
	wait_for 60 "the vote" votes "$left"
	power_cut "$lost"
	site_serves web
	site_disk web read 2
	site_disk web write 3
	wait_for 120 "a refusal" grep -q "ip may be active there" "$LAB_DIR/$left-journal.log"
	not offline "$lost"
	on "$left" stonith_admin --confirm "$lost"
	wait_for 60 "$lost fenced" offline "$lost"
	on "$left" pcs resource delete ip --force

	say "the survivor loses its power too, and returns alone"
	wait_for 90 "web promoted on $left" promoted web-clone "$left"
	quiet "$left" sync
	power_cut "$left"
	tutorial_boot "$left" "${ENABLED[@]}"
	site_serves web
	site_disk web read 3
}

# remus-tasks(7): the first server is replaced, twice; then the site is rebuilt from its archives (fresh)
case_site_replace() {
	local ENABLED
	mkdir -p "$LAB_DIR/backup"
	site_made
	site_types settings
	power_cut alpha
	wait_for 180 "alpha fenced" offline alpha
	wait_for 90 "web promoted on beta" promoted web-clone beta
	ctl_says beta 1 "cannot run commands on alpha" site replace alpha
	tutorial_fresh alpha
	site_types replace
	site_settled
	site_disk web read 1

	power_cut alpha
	NODES=(beta delta)
	wait_for 180 "alpha fenced" offline alpha
	tutorial_fresh delta
	site_types rename
	site_settled
	wait_for 60 "the vote" votes delta
	on delta remusctl schedule --due # unless a timer has made today's archive
	site_disk web write 2
	power_cut beta
	site_serves web
	site_disk web read 2

	say "all servers are lost"
	power_cut delta
	NODES=(alpha beta)
	tutorial_fresh alpha
	tutorial_fresh beta
	no_proxy='*' ctl_says alpha 1 "w1 is the witness of another cluster" site setup alpha beta witness=w1
	site_types rebuild
	site_settled
	site_disk web read 1
	site_all_have web "^archive_dir = $LAB_DIR/backup\$"
	[ "$(quiet beta remusctl site restore "$LAB_DIR/backup" --json | jq .changed)" = false ]
}
