/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * tap_preload.c - see tap_preload.h.
 *
 * A guest that has negotiated offloads keeps using them, and QEMU loads its NIC only over a TAP
 * device (virtio_net_vnet_post_load() in hw/net/virtio-net.c).  QEMU uses that with ioctl(), read()
 * and writev() (net/tap.c and net/tap-linux.c), under its big lock.  packet_socket.h has the gate's side.
 *
 * The queues of a multiqueue NIC are descriptors of one socket.
 */
#include "tap_preload.h"

#include <errno.h>
#include <linux/if_tun.h>
#include <net/if.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

#include "offload.h"
#include "packet_socket.h"
#include "pause/sink.h"

#define TAPS_MAX 80
#define QEMU_PACKET_BYTES (4096 + 65536) /* QEMU's NET_BUFSIZE */
#define KNOWN_OFFLOADS 0x7fu		 /* TUN_F_CSUM to TUN_F_USO6; no tunnels */
#define HEADER_BYTES_MAX 32
#define IDENTITY_BYTES 128

/* Under other names, because the fortified headers define read() themselves. */
#define REPLACES(name) __asm__(name) __attribute__((visibility("default")))
ssize_t tap_read(int fd, void *data, size_t bytes) REPLACES("read");
ssize_t tap_writev(int fd, const struct iovec *parts, int n) REPLACES("writev");
ssize_t tap_send_frame(int fd, const void *data, size_t bytes, int flags) REPLACES("send");
int tap_close(int fd) REPLACES("close");

extern __attribute__((weak)) bool runstate_is_running(void);

static struct tap {
	atomic_int fd1; /* plus 1; 0: free */
	ino_t socket;
	struct tap *first;  /* queue of its NIC */
	unsigned int reads; /* of the first queue; in another: when that last stood back */
	bool whole;
	size_t frames_read; /* of the socket's first packet */
	int header_bytes;
	unsigned int offloads; /* TUN_F_*: what the guest takes */
	uint32_t packets;
	/* Of a packet for which the socket had no room.  QEMU offers it again, or drops it. */
	size_t frames_sent;
	uint8_t unfinished[IDENTITY_BYTES];
} taps[TAPS_MAX];
static atomic_int taps_used; /* no later one ever was */

static struct tap *find(int fd)
{
	for (int i = 0; fd >= 0 && i < taps_used; i++)
		if (taps[i].fd1 == fd + 1)
			return &taps[i];
	return NULL;
}

static bool accept_whole(int fd)
{
	if (packet_mode_get(fd) == PACKETS_OFFERED) {
		packet_mode_set(fd, PACKETS_WHOLE);
		while (recv(fd, &(char){ 0 }, 1, MSG_DONTWAIT) > 0) /* these have no tail */
			continue;
	}
	return packet_mode_get(fd) == PACKETS_WHOLE;
}

static bool has_datagrams(int fd)
{
	socklen_t bytes = sizeof(int);
	int type;

	return getsockopt(fd, SOL_SOCKET, SO_TYPE, &type, &bytes) == 0 && type == SOCK_DGRAM;
}

static struct tap *add_if_socket(int fd)
{
	struct tap *t = taps;
	struct stat st;

	while (t < taps + taps_used && t->fd1 != 0)
		t++;
	if (t == taps + TAPS_MAX || !has_datagrams(fd) || fstat(fd, &st) < 0)
		return NULL;
	t->socket = st.st_ino;
	t->first = t;
	for (int i = 0; i < taps_used; i++)
		if (taps[i].fd1 != 0 && taps[i].socket == t->socket)
			t->first = taps[i].first;
	t->whole = accept_whole(fd);
	t->header_bytes = sizeof(struct virtio_net_hdr);
	t->offloads = 0;
	t->frames_sent = t->frames_read = 0;
	t->fd1 = fd + 1;
	taps_used += t == taps + taps_used;
	return t;
}

static bool answer(struct tap *t, uint32_t request, void *arg)
{
	int *number = arg;

	switch (request) {
	case TUNGETIFF:
		*(struct ifreq *)arg =
			(struct ifreq){ .ifr_flags = IFF_TAP | IFF_NO_PI | IFF_VNET_HDR };
		return true;
	case TUNGETVNETHDRSZ:
		*number = t->header_bytes;
		return true;
	case TUNSETVNETHDRSZ:
		if (*number < (int)sizeof(struct virtio_net_hdr) || *number > HEADER_BYTES_MAX)
			return false;
		t->header_bytes = *number;
		return true;
	case TUNSETOFFLOAD:
		if (((uint32_t)(uintptr_t)arg & ~KNOWN_OFFLOADS) != 0)
			return false;
		t->first->offloads = (uint32_t)(uintptr_t)arg;
		return true;
	default:
		return request == TUNSETSNDBUF || request == TUNSETQUEUE;
	}
}

bool tap_ioctl(int fd, unsigned long request, void *arg, int *result)
{
	struct tap *t;

	if (_IOC_TYPE(request) != 'T' || _IOC_NR(request) < _IOC_NR(TUNSETNOCSUM))
		return false;
	t = find(fd);
	if (t == NULL && (t = add_if_socket(fd)) == NULL)
		return false;
	*result = answer(t, (uint32_t)request, arg) ? 0 : -1;
	if (*result < 0)
		errno = EINVAL;
	return true;
}

/* Without its tail, which goes to *header. */
static ssize_t receive(int fd, struct virtio_net_hdr *header, uint8_t *packet, int flags)
{
	ssize_t n = recv(fd, packet, PACKET_BYTES_MAX, flags);

	if (n <= (ssize_t)PACKET_TAIL_BYTES)
		return n < 0 ? n : 0;
	*header = packet_tail(packet, (size_t)n - PACKET_TAIL_BYTES);
	return n - (ssize_t)PACKET_TAIL_BYTES;
}

/* For a guest that lacks an offload.  The packet stays in the socket until its last frame, because
 * QEMU reads only while that is readable. */
static ssize_t receive_frame(struct tap *t, int fd, uint8_t *frame)
{
	static uint8_t packet[PACKET_BYTES_MAX];
	static const struct tap *owner;
	static struct offload o;
	static size_t frames;
	struct offload_frame f = { .payload = packet };

	if (owner != t || t->frames_read == 0) {
		struct virtio_net_hdr header = { 0 };
		ssize_t n = receive(fd, &header, packet, MSG_PEEK);

		if (n < 0)
			return n;
		owner = t;
		frames = offload_begin(&o, &header, packet, (size_t)n);
	}
	if (t->frames_read < frames)
		offload_frame(&o, t->frames_read++, 0, &f);
	memcpy(mempcpy(frame, f.head, f.head_bytes), f.payload, f.payload_bytes);
	if (t->frames_read >= frames && recv(fd, packet, 0, 0) == 0)
		t->frames_read = 0;
	return (ssize_t)(f.head_bytes + f.payload_bytes);
}

/* Input goes to the first queue, so it stays in order.  Another queue takes it only while the first
 * has stopped reading: QEMU would otherwise poll without a rest. */
static bool stands_back(struct tap *t)
{
	const bool first_reads = t->reads != t->first->reads;

	t->reads = t->first->reads + (t == t->first);
	return first_reads;
}

ssize_t tap_read(int fd, void *data, size_t bytes)
{
	struct virtio_net_hdr header = { 0 };
	struct tap *t = find(fd);
	uint8_t *packet;
	ssize_t n;

	if (t == NULL || bytes < QEMU_PACKET_BYTES)
		return syscall(SYS_read, fd, data, bytes);
	if (stands_back(t)) {
		errno = EAGAIN;
		return -1;
	}
	packet = (uint8_t *)data + t->header_bytes;
	if (!t->whole)
		n = recv(fd, packet, PACKET_BYTES_MAX, 0);
	else if ((~t->first->offloads & PACKET_OFFLOADS) != 0 || t->first->frames_read > 0)
		n = receive_frame(t->first, fd, packet);
	else
		n = receive(fd, &header, packet, 0);
	if (n <= 0)
		return n;
	memset(data, 0, (size_t)t->header_bytes);
	memcpy(data, &header, sizeof(header));
	return n + t->header_bytes;
}

/* False with errno. */
static bool send_frames(struct tap *t, uint8_t *packet, size_t bytes)
{
	struct virtio_net_hdr header;
	struct offload_frame f;
	struct offload o;
	size_t frames;

	memcpy(&header, packet, sizeof(header));
	frames = offload_begin(&o, &header, packet + t->header_bytes,
			       bytes - (size_t)t->header_bytes);
	if (t->frames_sent == 0 || memcmp(t->unfinished, packet, IDENTITY_BYTES) != 0) {
		t->frames_sent = 0;
		t->packets++;
	}
	for (; t->frames_sent < frames; t->frames_sent++) {
		struct iovec parts[3] = { [2] = { &(struct virtio_net_hdr){ 0 },
						  PACKET_TAIL_BYTES } };

		offload_frame(&o, t->frames_sent, t->packets, &f);
		parts[0] = (struct iovec){ f.head, f.head_bytes };
		parts[1] = (struct iovec){ f.payload, f.payload_bytes };
		if (syscall(SYS_writev, t->fd1 - 1, parts, t->whole ? 3 : 2) < 0) {
			memcpy(t->unfinished, packet, IDENTITY_BYTES);
			return false;
		}
	}
	t->frames_sent = 0;
	errno = EINVAL;
	return frames > 0;
}

/* The parts are in the guest's memory, which may change meanwhile and must not be written. */
static ssize_t write_frames(struct tap *t, const struct iovec *parts, int n)
{
	static uint8_t packet[QEMU_PACKET_BYTES];
	size_t bytes = 0;

	for (; n > 0 && parts->iov_len <= sizeof(packet) - bytes; parts++, n--) {
		memcpy(packet + bytes, parts->iov_base, parts->iov_len);
		bytes += parts->iov_len;
	}
	errno = EINVAL;
	return n == 0 && bytes > (size_t)t->header_bytes && send_frames(t, packet, bytes) ?
		       (ssize_t)bytes :
		       -1;
}

/* UDP is segmented here, because a TAP takes such packets only since Linux 6.2, and an adopted guest
 * may have begun on a newer host. */
static ssize_t write_whole(struct tap *t, const struct iovec *parts, int n)
{
	__attribute__((uninitialized)) struct iovec moved[UIO_MAXIOV];
	union {
		struct virtio_net_hdr h;
		uint8_t all[HEADER_BYTES_MAX];
	} header = { .all = { 0 } };
	size_t lacks = (size_t)t->header_bytes;
	ssize_t sent;

	for (int i = 0; i < n; i++) {
		const size_t part = parts[i].iov_len < lacks ? parts[i].iov_len : lacks;

		if (part > 0)
			memcpy(header.all + t->header_bytes - lacks, parts[i].iov_base, part);
		lacks -= part;
		moved[i] =
			(struct iovec){ (char *)parts[i].iov_base + part, parts[i].iov_len - part };
	}
	if (lacks > 0 ||
	    (header.h.gso_type != VIRTIO_NET_HDR_GSO_NONE && !offload_is_tcp(&header.h)))
		return write_frames(t, parts, n);
	moved[n] = (struct iovec){ &header, PACKET_TAIL_BYTES };
	sent = syscall(SYS_writev, t->fd1 - 1, moved, n + 1);
	return sent < 0 ? sent : sent - (ssize_t)PACKET_TAIL_BYTES + t->header_bytes;
}

/* QEMU does not save a packet that waits for the socket (async_tx in hw/net/virtio-net.c), and the
 * restored queue would never send again.  Such a packet turns a short pause into a `stop`, which offers
 * it again (net_vm_change_state_handler()).  Any error but EAGAIN then makes QEMU drop it. */
static ssize_t never_waits_in_a_stop(int fd, ssize_t sent)
{
	static bool told;

	if (sent >= 0 || errno != EAGAIN || !runstate_is_running || runstate_is_running() ||
	    !has_datagrams(fd))
		return sent;
	if (!told)
		fputs("libremus-track: the gate is full in a pause; packets are dropped\n", stderr);
	told = true;
	errno = ENOBUFS;
	return -1;
}

/* For a NIC without offloads: net_dgram_receive() in net/dgram.c. */
ssize_t tap_send_frame(int fd, const void *data, size_t bytes, int flags)
{
	return never_waits_in_a_stop(fd, sendto(fd, data, bytes, flags, NULL, 0));
}

ssize_t tap_writev(int fd, const struct iovec *parts, int n)
{
	struct tap *t = find(fd);
	ssize_t taken;

	if (t == NULL)
		return sink_takes(fd, parts, n, &taken) ? taken : syscall(SYS_writev, fd, parts, n);
	taken = t->whole && n < UIO_MAXIOV ? write_whole(t, parts, n) : write_frames(t, parts, n);
	return never_waits_in_a_stop(fd, taken);
}

int tap_close(int fd)
{
	struct tap *t = find(fd);

	if (t != NULL)
		t->fd1 = 0;
	return (int)syscall(SYS_close, fd);
}
