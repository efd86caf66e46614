#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# A witness whose disk fails or hangs does not count.  One whose syncs take 0.3 s decides the
# failovers of three VMs and the `alone` of a fourth at once, with the default timeout.
# shellcheck source=tests/pair/two_nodes.sh
. "$(dirname "$0")/two_nodes.sh"
strace -o /dev/null true 2>/dev/null || cannot_run "strace is missing or cannot trace"
# shellcheck source=tests/pair/witnesses.sh
. "$(dirname "$0")/witnesses.sh"

w3_syncs() { # [INJECTION]
	[ -z "${pid[strace]:-}" ] || crash strace
	[ $# -gt 0 ] || return 0
	strace -fqq -o "$dir/syncs" -e trace=fsync,fdatasync -e "inject=fsync,fdatasync:$1" -p "${pid[w3]}" &
	pid[strace]=$!
	await grep -q "^TracerPid:.$!" "/proc/${pid[w3]}/status"
}
w3_is_blamed() { [[ $(ctl a witness vm1) == *"cannot store"* ]]; }
shows() { ctl "$1" "$2" "$3" --json 2>/dev/null | jq -en "input | $4" >/dev/null 2>&1; } # NODE COMMAND VM TEST
primary_of() { [ "$1" = vm4 ] && echo b || echo a; }
all_are_protected() {
	local vm
	for vm in "${vms[@]}"; do
		await shows "$(primary_of "$vm")" status "$vm" '.state == "protected"'
		await shows "$(primary_of "$vm")" witness "$vm" '.settled and all(.witnesses[]; .votes)'
	done
}

# The host's own disk must not add to the delays.
mkdir "$dir/w3"
mount -t tmpfs none "$dir/w3"
trap 'umount -l "$dir/w3"; end' EXIT
use_witnesses "output_timeout = 10s"
sed -i 's/^interval.*/interval = 200ms/' "$dir"/[ab]/vm1.conf
witness_up w1 w2 w3
vms=(vm1 vm2 vm3 vm4)
for vm in "${vms[@]}"; do
	for n in a b; do
		host=()
		[ $n = a ] || host=(ip netns exec "$other")
		[ "$vm" = vm1 ] || sed "s/= vm1/= $vm/; s/:7070/:708${vm#vm}/" "$dir/$n/vm1.conf" >"$dir/$n/$vm.conf"
		"${host[@]}" "$build/src/remusd" -f --node $n -c "$dir/$n/$vm.conf" "$vm" 2>>"$dir/$n.log" &
		pid[$n-$vm]=$!
	done
done
for vm in "${vms[@]}"; do
	await ctl "$(primary_of "$vm")" start "$vm" >/dev/null 2>&1
	exits 0 ctl "$(primary_of "$vm")" protect "$vm"
done
all_are_protected

for fault in error=EROFS delay_enter=600000000; do
	echo "- syncs with $fault"
	w3_syncs $fault
	await w3_is_blamed
	w3_syncs
	all_are_protected
done

echo "- each sync takes 0.3 s, and a host fails with its witness"
w3_syncs delay_exit=300000
await grep -q DELAYED "$dir/syncs"
all_are_protected
began_ms=$(date +%s%3N)
for process in w1 "${vms[@]/#/a-}"; do
	crash "$process"
done
for vm in "${vms[@]}"; do
	await shows b status "$vm" '.role == "primary" and .gate.state == "open"'
done
echo "  all serve after $(($(date +%s%3N) - began_ms)) ms"
! grep -w fsync "$dir/syncs" || fail "a store needs more than its one fdatasync"
