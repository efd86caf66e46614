# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# demo_recovery.sh - a server in the guest has sixteen crashes, and its users do not notice:
# remus-recovery(7).  See tests/demo for what it shares with the others.
# shellcheck disable=SC2034,SC2154 # set for tests/demo, and by it

demo_packages="build lab"
demo_logs() { vm_logs; }
unset VM_DISK
guest_as_shipped

armed() { [[ $(vm_get alpha .recovery) == armed* ]]; }

demo_start() {
	local more=$tmp/more
	step "Starting a guest with a server that has deliberate bugs"
	mkdir -p "$more/serve"
	"${CC:-gcc}" -O1 -g -w -fstack-protector-strong -pthread -o "$more/serve/server" \
		"$lib/../recovery/server_threads.c"
	cp "$GUEST_INITRD" "$tmp/initrd"
	(cd "$more" && find . | cpio --quiet -o -H newc -R 0:0) >>"$tmp/initrd"
	GUEST_INITRD=$tmp/initrd
	vm_lab "recover = server:aborts:asserts"
	on_exit explain_failure
	say "alpha# grep recover /etc/remus/$VM.conf"
	note "$(grep recover "$(host_dir alpha etc)/$VM.conf")"
	guest_on_alpha
	as_root alpha remusctl protect "$VM" --wait
	wait_until 30 armed || give_up "recovery is $(vm_get alpha .recovery)"
	wait_until 60 host_exec client python3 "$lib/../recovery/users.py" "$VM_IP" 7000 --ready ||
		give_up "the server does not answer"
}

demo_recovery() {
	local rc=0 told=$tmp/users
	step "Twenty clients use the server, while another client triggers each bug"
	host_exec client python3 "$lib/../recovery/users.py" "$VM_IP" 7000 | tee "$told" || rc=$?
	step "remusd has recorded the last crash, for the server's developer"
	say "alpha# remusctl recoveries $VM | tail -n 5"
	note "$(host_exec alpha remusctl recoveries "$VM" | tail -n 5)"
	[ -z "$keep" ] || stay
	printf 'demo: %s\n' "$(tail -n 1 "$told")"
	exit "$rc"
}
