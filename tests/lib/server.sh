# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2034 # for those who source it
#
# server.sh - the guest with a server's devices: two NICs, four idle disks, a guest agent's channel
# and an RNG.  After tests/e2e/drivers.sh.
#
#   server_image [MODULE...]   the drivers and a shell; it also suits a guest without those devices
#   server_hosts      the disks and the second bridge, on alpha and beta
#   SERVER_LINES      for the configuration

SERVER_LINES=("nic = ${VM}t1 bridge=br1" "guest_agent = on" "qemu_arg = -device virtio-rng-pci"
	"disk = /var/lib/remus/idle"{0..3}.img)

# shellcheck disable=SC2120 # optional
server_image() {
	drivers_over virtio_blk virtio_console virtio-rng "$@"
	shell_over
	init_over 's|^ip link set eth0 up$|&; ip link set eth1 up 2>/dev/null|'
	image_over
}

server_hosts() {
	local h
	for h in alpha beta; do
		truncate -s 16M "$(host_dir $h lib)"/idle{0..3}.img
		ip -n "$(host_ns $h)" link show br1 &>/dev/null ||
			printf 'link %s\n' "add br1 up type bridge" "add end0 type veth peer name end1" \
				"set end0 master br1 up" "set end1 up" | ip -n "$(host_ns $h)" -batch -
	done
}
