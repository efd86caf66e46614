# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# S10 under Xen: neither a reboot nor a failure of remusd's own steps ends the VM.

# guest-init.sh keeps the kernel's boot_id in a setting of redis.
boot_id() {
	host_exec client timeout "$CLIENT_ASKS_S" redis-cli -h "$XEN_VM_IP" config get syslog-ident \
		2>/dev/null | grep -E '^[0-9a-f-]{36} '
}

boot_is_not() {
	local now
	now=$(boot_id) && [ "$now" != "$1" ]
}

domid() { xen_on "$1" xl domid "$VM" </dev/null 2>/dev/null; }

domid_is_not() { # HOST ID
	local now
	now=$(domid "$1") && [ "$now" != "$2" ]
}

guest_reboots() { # HOST
	local before
	before=$(boot_id) || die "the guest does not tell its boot_id"
	echo reboot | host_exec client busybox nc -w "$CLIENT_ASKS_S" "$XEN_VM_IP" 2300 &
	on_exit kill_pid $!
	wait_until 60 boot_is_not "$before" || die "the guest is not up again after its reboot"
	domains_soon "$1" "$VM "
}

has_console_lines() { # HOST TEXT COUNT
	[ "$(xen_on "$1" grep -c "$2" "/var/log/xen/console/guest-$VM.log" </dev/null)" -ge "$3" ]
}

# A guest that reboots stays protected, and a takeover resumes its new boot
case_reboot() {
	local boot id boots
	pair_start
	client_works
	client_abandon
	must alpha set "$VM" interval=500ms
	guest_reboots alpha
	protected_soon alpha
	all_there e2e

	# The backup has only the old boot, so nothing of the new one may be seen.
	id=$(domid alpha)
	boots=$(xen_on alpha grep -c 'guest: ready' "/var/log/xen/console/guest-$VM.log" </dev/null)
	link_cut alpha repl
	xen_on alpha xl reboot "$VM" </dev/null
	wait_until 60 domid_is_not alpha "$id" || die "xl reboot makes no new domain"
	wait_until 60 has_console_lines alpha 'guest: ready' $((boots + 1)) ||
		die "the guest does not boot without its backup"
	! xen_answers && ! xen_answers || die "a boot that the backup does not have is visible"
	link_heal alpha repl
	wait_until 60 boot_id || die "the guest does not answer when its backup is back"
	protected_soon alpha
	! has_console_lines alpha 'Freezing' 1 || die "a checkpoint has held up a boot"

	boot=$(boot_id)
	client_works second
	host_kill alpha
	must beta activate "$VM" --peer-is-dead
	writer_goes_on second 3
	client_abandon
	[ "$(boot_id)" = "$boot" ] || die "the takeover has resumed another boot"
	all_there e2e second
}

shuts_down() { # HOST
	must "$1" shutdown "$VM" | has -v force
	domains_soon "$1" ""
	xen_on "$1" sh -c 'grep -q "guest: clean shutdown" /var/log/xen/console/*' </dev/null
}

# A protected guest is reset, is protected again, and shuts down in good order
case_reset() {
	local id
	pair_start
	id=$(domid alpha)
	must alpha set "$VM" interval=1s
	must alpha reset "$VM"
	domid_is_not alpha "$id" || die "the reset is done without a new domain"
	wait_until 120 boot_id || die "the guest is not up again after a reset"
	protected_soon alpha
	shuts_down alpha
}

crashes() { # HOST
	host_signal "$1" remusd KILL </dev/null
	wait_until 30 xen_on "$1" test -e "/run/remus/$VM.kept" </dev/null || die "$1: nothing is preserved"
}

# The domain outlives a crash of its remusd, and the backup's checkpoint, then the last copy, another
case_remusd_killed() {
	local id
	pair_start
	client_works
	id=$(domid alpha)
	crashes alpha
	remusd_begin alpha
	protected_soon alpha
	client_goes_on
	[ "$(domid alpha)" = "$id" ] || die "alpha has another domain"
	host_kill alpha
	crashes beta
	remusd_begin beta
	soon beta .state standby
	must beta activate "$VM" --peer-is-dead
	client_has_all
	disk_has_all beta
}

# remusd dies with its keeper: the peer takes over, and the next remusd removes the old domain and is the backup
case_all_killed() {
	pair_start
	client_works
	remusd_dies_whole alpha </dev/null
	must beta activate "$VM" --peer-is-dead
	client_goes_on
	domains_soon beta "$VM "
	remusd_begin alpha
	domains_soon alpha ""
	refused alpha 1 'runs on beta already' remusctl start "$VM" </dev/null
	protect_from beta
	client_has_all
}

# A helper holds a lock on its log.
helper_of() { # HOST
	# shellcheck disable=SC2016 # expands in the host
	xen_on "$1" sh -c 'awk -v i=":$(stat -c %i "$1")\$" '\''$2 == "POSIX" && $6 ~ i { print $5 }'\'' \
		/proc/locks' - "/run/remus/$VM.xen.log" </dev/null | grep .
}

takeover_waits() { get beta .waits_for | has 'checkpoint is intact'; }

# A guest outlives its helper, and a checkpoint a restore that fails
case_last_copy() {
	local id pid script=/etc/xen/scripts/vif-bridge
	pair_start
	client_works
	id=$(domid alpha)
	for _ in 1 2 3; do
		pid=$(helper_of alpha) || die "alpha has no helper"
		xen_on alpha kill -KILL "$pid" </dev/null
		client_goes_on
	done
	protected_soon alpha
	[ "$(domid alpha)" = "$id" ] || die "alpha has another domain"

	xen_on beta mv "$script" "$script.away" </dev/null
	host_kill alpha
	ctl beta activate "$VM" --peer-is-dead &
	pid=$!
	wait_until 60 takeover_waits || die "beta does not say what it waits for"
	xen_on beta mv "$script.away" "$script" </dev/null
	wait "$pid" || die "the takeover has failed"
	client_goes_on
	domains_soon beta "$VM "
	client_has_all
}
