#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# `remusctl doctor` on a host that is made of namespaces: node a, with a real remusd on node b.
# QEMU is a script; Pacemaker's tools are the real ones, on a file.
for tool in jq setpriv; do
	command -v "$tool" >/dev/null || { echo "SKIP: no $tool" && exit 77; }
done
# shellcheck source=tests/pair/two_nodes.sh
. "${top_srcdir:-.}/tests/pair/two_nodes.sh"
trap 'umount "$dir/a/ram" 2>/dev/null || :; end' EXIT

as=()
doctor() { # OPTION...: sets $status, and $out to a line for each finding
	status=0
	# shellcheck disable=SC2016
	PATH=$dir/bin:$PATH unshare -u sh -c 'echo a >/proc/sys/kernel/hostname && exec "$@"' sh \
		"${as[@]}" "$build/src/remusctl" --config-dir "$dir/a" doctor --json "$@" \
		>"$dir/doctor.log" || status=$?
	out=$(jq -r '.findings[] | "\(.level) \(.topic) \(.text) -> \(.advice)"' "$dir/doctor.log")
	jq -e --argjson x "$status" '.exit == $x and .ok == ($x == 0) and
		all(.findings[]; (.level == "ok") == (.advice == ""))' "$dir/doctor.log" >/dev/null ||
		fail "exit status $status, or the advice, does not match: $out"
}
reports() { # STATUS PATTERN...: each begins a finding
	[ "$status" -eq "$1" ] || fail "exit status $status, not $1: $out"
	shift
	says "${@/#/^}"
}
program() { # NAME LINE...
	printf '%s\n' '#!/bin/sh' "${@:2}" >"$dir/bin/$1"
	chmod 755 "$dir/bin/$1"
}
define() { # NAME PORT LINE...
	printf '%s\n' "name = $1" "memory = 6M" "node = a 192.0.2.1:$2" "node = b 192.0.2.2:$2" \
		"key_file = $dir/key" "run_dir = $dir/a/run" "state_dir = $dir/a/state" \
		"ram_dir = $dir/a/ram" "link_timeout = 10s" "${@:3}" >"$dir/a/$1.conf"
	chmod 644 "$dir/a/$1.conf"
}
forwards() { bridge link show dev "$1" | grep -q 'state forwarding'; }
is_gone() { ! grep -qs '^State:.[^Z]' "/proc/$1/status"; }
snapshot() { find "$dir/a" -printf '%p %s %T@\n' && ip -o link | cut -d: -f2; }

mkdir -m 755 "$dir/bin"
mount -t tmpfs -o size=10M tmpfs "$dir/a/ram"
ip link add br0 type bridge
ip link add up0 type veth peer name switch0
ip link set up0 master br0
for link in lo br0 up0 switch0; do ip link set "$link" up; done
await forwards up0
program qemu-system-x86_64 'echo "QEMU emulator version 10.0.2"'
program cibadmin 'exit 127'
program corosync "exit 0"

echo "== no definition"
rm "$dir/a/vm1.conf"
doctor
reports 0 "note vm $dir/a has no VM configuration" "[a-z]+ kvm " "ok qemu .* 10.0" "[a-z]+ ram_dir /dev/shm"

echo "== a fit host, which is left as it was"
define vm1 7070 "nic = t0 bridge=br0"
doctor
reports 0 "warn peer b refuses connections at 192.0.2.2:7070; round trip [0-9]"
up b
until_is b role backup
before=$(snapshot)
doctor
reports 0 "ok vm vm1: " "ok bridge vm1: bridge br0 has the uplink up0" "[a-z]+ tracker " \
	"ok ram_dir $dir/a/ram has 10 MiB; its VMs need 6 MiB" "(ok|note) huge_pages " \
	"(ok|warn) swap " "(ok|warn) locking " "ok memory " \
	"(ok|warn) peer b listens at 192.0.2.2:7070" "ok link va to b has 10000 Mbit/s" \
	"unknown token corosync does not answer" "note fencing Pacemaker is not installed"
[ "$(snapshot)" = "$before" ] || fail "something has changed: $(diff <(echo "$before") <(snapshot))"
ctl b status vm1 >/dev/null || fail "the peer's remusd is gone"
! grep 'cannot tell whether' <<<"$out" || fail "a remusd that does not run is taken for silent"

echo "== a remusd that does not answer, and a healthy disk"
truncate -s 1M "$dir/vm3.img"
define vm3 7073 "driver = fake"
"$build/src/remusd" -f --node a -c "$dir/a/vm3.conf" vm3 2>"$dir/vm3.log" &
pid[vm3]=$!
await grep -q -- '-> backup' "$dir/vm3.log"
kill -STOP "${pid[vm3]}"
echo "disk = $dir/vm3.img" >>"$dir/a/vm3.conf"
doctor
crash vm3
says "^unknown vm vm3: cannot tell whether its interval limits its clients: .* -> see 'remusctl status vm3'"
! grep 'vm3.img has' <<<"$out" || fail "a disk's size is a finding"
rm "$dir/a/vm3.conf"

echo "== without the right to lock memory"
as=(prlimit --memlock=65536 setpriv --bounding-set "-ipc_lock,-sys_resource")
doctor
reports 0 "warn locking cannot lock"

echo "== without root"
chmod 755 "$dir" "$dir/a"
as=(setpriv --reuid 65534 --regid 65534 --clear-groups)
if "${as[@]}" test -x "$build/src/remusctl" -a -x "$dir/bin"; then
	doctor
	reports 0 "unknown vm .*key_file.*Permission denied -> .* as root" "unknown locking " \
		"ok bridge " "(ok|warn) peer b listens" "ok link " "ok ram_dir "
	! grep '^ok vm' <<<"$out" || fail "a VM is called fit without its key"
else
	echo "skipped an ordinary user: user 65534 cannot reach the build"
fi
as=()

echo "== an unfit host"
define vm2 7071 "nic = t1 bridge=br9" "qemu_binary = $dir/bin/none" "tracker = pagemap"
printf 'colour\033 = red\n' >"$dir/a/bad.conf"
ip link set up0 down
REMUS_TRACK_LIB=$dir/none doctor
reports 1 "fail vm $dir/a/bad.conf:1: " "fail vm vm2: there is no bridge br9" \
	"fail bridge vm1: uplink up0 of bridge br0 is down" "fail qemu $dir/bin/none not found" \
	"warn ram_dir .* together need 12 MiB" \
	"fail tracker vm2: this host lacks the tracker pagemap"
[ "$(grep -c '^[a-z]* peer ' <<<"$out")" -eq 1 ] || fail "one line for a peer expected: $out"
text=$(PATH=$dir/bin:$PATH "$build/src/remusctl" --config-dir "$dir/a" doctor) &&
	fail "a failure exits with 0: $text"
[[ $text == *"fail     vm  "*"-> correct it"*"1 fail, "* && $text != *$'\033'* ]] ||
	fail "the text is: $text"
rm "$dir/a/vm2.conf" "$dir/a/bad.conf"
define vm1 7070 "nic = none"

if command -v cibadmin >/dev/null; then
	echo "== fencing"
	rm "$dir/bin/cibadmin"
	export CIB_file=$dir/cib.xml
	cibadmin --empty >"$CIB_file"
	doctor
	reports 1 "fail fencing .* no fence device"
	cibadmin --create --scope resources \
		--xml-text '<primitive id="power" class="stonith" type="fence_ipmilan"/>'
	doctor
	reports 0 "ok fencing .* 1 device;"
	for node in a b c; do
		cibadmin --create --scope nodes --xml-text "<node id='$node' uname='$node'/>"
	done
	cibadmin --create --scope resources --xml-text "<primitive id='vm1' class='ocf'
		provider='remus' type='vm'><instance_attributes id='i'><nvpair id='p' name='config'
		value='$dir/a/vm1.conf'/></instance_attributes></primitive>"
	truncate -s 1M "$dir/a/disk"
	define vm1 7070 "nic = none" "disk = $dir/a/disk"
	doctor
	says "note +boot +vm1: after a power failure, it boots only when"
	define vm1 7070 "nic = none"
	crm_attribute --type crm_config --name stonith-enabled --update false
	doctor
	reports 1 "fail fencing fencing is off"
else
	echo "skipped fencing: no cibadmin"
fi
program cibadmin 'exit 102'

echo "== the definitions of other nodes make no traffic"
sed -i 's/^node = a /node = c /' "$dir/a/vm1.conf"
opened=$(awk '/^Tcp: [0-9]/ { print $6 }' /proc/net/snmp)
doctor
reports 0 "warn vm .*this node is called 'a'" "unknown fencing Pacemaker does not answer"
[ "$(awk '/^Tcp: [0-9]/ { print $6 }' /proc/net/snmp)" = "$opened" ] || fail "it has connected"
define vm1 7070 "nic = none"

echo "== a silent peer"
ip -n "$other" addr flush dev vb
doctor
reports 1 "fail peer cannot reach b at 192.0.2.2:7070"

echo "== a program that hangs is named and killed"
rm "$dir/a/vm1.conf"
program qemu-system-x86_64 "sleep 600 & echo \$! >$dir/hung; wait"
doctor --timeout 5
reports 4 "unknown host timed out at qemu-system-x86_64" "[a-z]+ swap " "unknown token "
await is_gone "$(cat "$dir/hung")"

"$build/src/remusctl" doctor vm1 2>/dev/null && status=0 || status=$?
reports 2
