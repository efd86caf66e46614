# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# A guest has VLANs and a further MAC on its virtio NIC, as a firewall on a trunk has.  It answers in
# each after a switchover and after a failover, also where the preloaded library cannot help.
# shellcheck source=tests/e2e/drivers.sh
. "$TESTS_DIR/e2e/drivers.sh"

FURTHER_MAC=02:00:00:00:77:01

cat >"$E2E_TMP/arp.py" <<'END'
"""arp.py VLAN MAC IP: asks that MAC for that address, and waits for the reply."""
import socket, sys
s = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(3))
s.bind(("svc0", 0))
s.settimeout(1)
me, ip = s.getsockname()[4], socket.inet_aton(sys.argv[3])
to = bytes.fromhex(sys.argv[2].replace(":", ""))
head = to + me + b"\x81\0" + int(sys.argv[1]).to_bytes(2, "big") + bytes.fromhex("0806000108000604")
s.send(head + b"\0\1" + me + ip[:3] + b"\x64" + bytes(6) + ip + bytes(18))
while not (b"\6\4\0\2" in (frame := s.recv(2000)) and ip in frame):
    pass
END
replies() { host_exec client timeout 5 python3 "$E2E_TMP/arp.py" "$@" 2>/dev/null; }
all_answer() { # WHEN
	wait_until 30 replies 30 ff:ff:ff:ff:ff:ff 10.77.6.10 || die "$1: VLAN 30 is dead"
	wait_until 30 replies 4094 $FURTHER_MAC 10.77.7.10 || die "$1: VLAN 4094 is dead"
}

# A QEMU that starts while the file `deaf` exists has no channel to remusd.  That is alpha's second.
cat >"$E2E_TMP/qemu" <<END
#!/bin/bash
[ ! -e "$E2E_TMP/deaf" ] || unset REMUS_RPC
exec qemu-system-x86_64 "\$@"
END
chmod 755 "$E2E_TMP/qemu"

drivers_over llc stp garp mrp 8021q
shell_over
guest_copy_program "$(command -v ip)" /opt/ip "$OVER"
image_over
VM_MEMORY=160M pair_up "qemu_binary = $E2E_TMP/qemu"
in_guest "/opt/ip link add v1 link eth0 up type vlan id 30
	/opt/ip link add v2 link eth0 address $FURTHER_MAC up type vlan id 4094
	/opt/ip addr add 10.77.6.10/24 dev v1; /opt/ip addr add 10.77.7.10/24 dev v2"
all_answer "at first"

touch "$E2E_TMP/deaf"
must alpha move "$VM" --wait
all_answer "after the switchover"

loses_host beta
all_answer "after the failover"
host_exec alpha grep -qvz REMUS_RPC= "/proc/$(qemu_pid alpha)/environ" || die "no QEMU at alpha"
! host_exec alpha grep -qz REMUS_RPC= "/proc/$(qemu_pid alpha)/environ" || die "the library has helped"
