# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2034 # set here for those who source it
#
# What `remusctl doctor` says about constraints, and about the loss of a host.

doctor_placement() { # NODE
	quiet "$1" remusctl doctor --json |
		jq -r '.findings[] | select(.topic | test("^(constraint|capacity)$")) |
			"\(.level) \(.topic) \(.text) -> \(.advice)"' || : # other findings set its exit status
}

doctor_finds() { # NODE REGEX...: one for each line
	local lines i patterns=("${@:2}")
	say "$1# remusctl doctor"
	SAID=$(doctor_placement "$1")
	note "$SAID"
	mapfile -t lines <<<"$SAID"
	[ "${#lines[@]}" = "${#patterns[@]}" ] || die "expected ${#patterns[@]} findings"
	for i in "${!lines[@]}"; do
		[[ ${lines[i]} =~ ${patterns[i]} ]] || die "expected '${patterns[i]}'"
	done
}

types_doctors_advice() { on alpha sh -ec "$(sed -n 's/^warn constraint .* -> //p' <<<"$SAID")"; }

# doctor names the host that must not fail, and the constraints that harm a VM; its commands fix them (fresh)
case_citizen_doctor() {
	local n vm used fine='^ok constraint' room='^ok capacity without any one host, all VMs would run and be protected'
	VMS=()
	trio_cluster
	for vm in web db; do
		printf '%s\n' "name = $vm" "driver = fake" "memory = 16M" >"$(host_dir alpha etc)/$vm.conf"
		ctl_says alpha 0 "done: protected" adopt "$vm" -t 300
		[[ $SAID != *"remusctl: cannot"* ]] || die "adopt complains"
	done
	doctor_finds beta "$fine" "$room"

	# From here on, Pacemaker does not act on the changes.
	on alpha pcs property set maintenance-mode=true
	# Larger than both VMs, but corosync's and Pacemaker's buffers leave room for only one.
	used=$(quiet gamma df -m --output=used /dev/shm | tail -n 1)
	[ "$used" -gt 8 ]
	on gamma mount -o "remount,size=$((used + 24))M" /dev/shm
	doctor_finds alpha "$fine" \
		'^warn capacity without alpha, (web|db) would get no backup; too small: /dev/shm \([0-9]+ MiB for VMs\) on gamma ->' \
		'^warn capacity without beta, (web|db) would get no backup'
	on gamma mount -o remount,size=2G /dev/shm

	for n in "${NODES[@]}"; do on alpha crm_attribute --node "$n" --utilization --name cpu --update 3; done
	for vm in web db; do on alpha pcs resource utilization "$vm" cpu=2; done
	doctor_finds gamma "$fine" "$room"
	on alpha pcs property set placement-strategy=balanced
	doctor_finds gamma '^warn constraint placement-strategy: .* a backup may take the cpu' \
		'^warn capacity without alpha, .* too small: utilization cpu on' \
		'^warn capacity without beta' '^warn capacity without gamma'
	on alpha pcs property set placement-strategy=default

	on alpha pcs resource create address ocf:pacemaker:Dummy
	on alpha pcs constraint colocation add web-clone with address id=together
	on alpha pcs constraint order db-clone 'then' web-clone id=in-turn
	on alpha pcs resource op defaults update on-fail=standby
	doctor_finds beta '^warn constraint together: .* no backup' '^warn constraint in-turn: ' \
		'on-fail=standby, .* web-clone' 'on-fail=standby, .* db-clone' "$room"
	types_doctors_advice
	doctor_finds beta "$fine" "$room"
}
