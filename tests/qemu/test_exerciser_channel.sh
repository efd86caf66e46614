#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# The exerciser finds no fault when the host opens or closes the guest agent's channel, as remusd does
# after each takeover.
# shellcheck source=tests/qemu/tiny_qemu.sh
. "$(dirname "$0")/tiny_qemu.sh"
[ -e "$build/src/exerciser.bin" ] || cannot_run "the exerciser is built only on x86_64"

cp "$build/src/exerciser.bin" "$dir/firmware"
mkdir -m 777 "$dir/channel"
define tcg
# Not guest_agent = on: remusd would occupy the socket.
qemu_of a -chardev "socket,id=channel,server=on,wait=off,path=$dir/channel/socket" \
	-device virtio-serial-pci,max_ports=2,ioeventfd=off -device virtserialport,nr=1,chardev=channel
up a
eventually "a is ready" is_ready a
ctl a start vm1 >/dev/null || fail "the guest does not start"

works() {
	python3 "$(dirname "$0")/exerciser.py" "$(memory a)" 1 virtserialport || fail "$1"
}
works "without a connection"
python3 - "$dir/channel/socket" <<'END' || fail "cannot connect"
import socket, sys
for _ in range(20000):
    with socket.socket(socket.AF_UNIX) as s:
        s.connect(sys.argv[1])
END
works "after the connections"
