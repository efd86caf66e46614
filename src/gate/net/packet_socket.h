/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * packet_socket.h - the datagrams between the gate and a NIC with offloads.
 *
 * A datagram is one Ethernet frame, unless both ends have agreed on whole packets.  Then it is a
 * packet of up to 64 kB, followed by its struct virtio_net_hdr.
 *
 * During an upgrade, remusd and QEMU's library may be of different versions.  So the gate offers
 * whole packets, and the library accepts them.  They note that in the SO_PRIORITY of QEMU's end,
 * which both have open: AF_UNIX ignores it, and values up to 6 need no privilege (socket(7)).
 */
#ifndef REMUS_PACKET_SOCKET_H
#define REMUS_PACKET_SOCKET_H

#include <linux/if_tun.h>
#include <linux/virtio_net.h>
#include <stdint.h>
#include <string.h>
#include <sys/socket.h>

#define PACKET_TAIL_BYTES sizeof(struct virtio_net_hdr)
#define PACKET_BYTES_MAX (65536 + 72) /* with IPv6, Ethernet, two VLAN tags and the tail */
/* What a packet for the guest may have left undone. */
#define PACKET_OFFLOADS (TUN_F_CSUM | TUN_F_TSO4 | TUN_F_TSO6)

enum packet_mode { PACKETS_CUT = 0, PACKETS_OFFERED, PACKETS_WHOLE };

static inline int packet_mode_get(int fd)
{
	socklen_t bytes = sizeof(int);
	int mode;

	return getsockopt(fd, SOL_SOCKET, SO_PRIORITY, &mode, &bytes) == 0 ? mode : PACKETS_CUT;
}

/* After a failure the mode stays, and frames still pass. */
static inline void packet_mode_set(int fd, int mode)
{
	(void)setsockopt(fd, SOL_SOCKET, SO_PRIORITY, &mode, sizeof(mode));
}

/* The header that follows a packet of `bytes`. */
static inline struct virtio_net_hdr packet_tail(const uint8_t *packet, size_t bytes)
{
	struct virtio_net_hdr header;

	memcpy(&header, packet + bytes, sizeof(header));
	return header;
}

#endif
