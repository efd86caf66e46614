/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * tap_preload.c - see tap_preload.h.
 *
 * A guest that has negotiated offloads keeps using them, and QEMU loads its NIC only over a TAP
 * device (virtio_net_vnet_post_load() in hw/net/virtio-net.c).  QEMU uses that with ioctl(), read()
 * and writev() (net/tap.c and net/tap-linux.c), under its big lock.  The gate still sees nothing but
 * complete Ethernet frames.
 */
#include "tap_preload.h"

#include <errno.h>
#include <linux/if_tun.h>
#include <net/if.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

#include "coalesce.h"
#include "offload.h"
#include "pause/sink.h"

#define TAPS_MAX 16
#define PACKET_BYTES_MAX (4096 + 65536) /* QEMU's NET_BUFSIZE */
#define KNOWN_OFFLOADS 0x7fu		/* TUN_F_CSUM to TUN_F_USO6; no tunnels */
#define HEADER_BYTES_MAX 32
#define IDENTITY_BYTES 128

/* Under other names, because the fortified headers define read() themselves. */
#define REPLACES(name) __asm__(name) __attribute__((visibility("default")))
ssize_t tap_read(int fd, void *data, size_t bytes) REPLACES("read");
ssize_t tap_writev(int fd, const struct iovec *parts, int n) REPLACES("writev");
int tap_close(int fd) REPLACES("close");

static struct tap {
	atomic_int fd1; /* plus 1; 0: free */
	int header_bytes;
	unsigned int offloads; /* TUN_F_*: what the guest takes */
	uint32_t packets;
	/* Of a packet for which the socket had no room.  QEMU offers it again, or drops it. */
	size_t frames_sent;
	uint8_t unfinished[IDENTITY_BYTES];
} taps[TAPS_MAX];

static struct tap *with_fd1(int fd1)
{
	for (struct tap *t = taps; t < taps + TAPS_MAX; t++)
		if (t->fd1 == fd1)
			return t;
	return NULL;
}

static struct tap *find(int fd)
{
	return fd < 0 ? NULL : with_fd1(fd + 1);
}

static struct tap *add_if_socket(int fd)
{
	socklen_t bytes = sizeof(int);
	struct tap *t = with_fd1(0);
	int type;

	if (t == NULL || getsockopt(fd, SOL_SOCKET, SO_TYPE, &type, &bytes) < 0 ||
	    type != SOCK_DGRAM)
		return NULL;
	t->header_bytes = sizeof(struct virtio_net_hdr);
	t->offloads = 0;
	t->frames_sent = 0;
	t->fd1 = fd + 1;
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
		t->offloads = (uint32_t)(uintptr_t)arg;
		return true;
	default:
		return request == TUNSETSNDBUF;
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

/* A frame that is not taken stays in the socket, for QEMU reads only while that is readable. */
static bool take_segment(int fd, struct coalesce *c)
{
	uint8_t head[COALESCE_HEAD_MAX];
	struct iovec parts[] = { { head, c->head_bytes },
				 { c->packet + c->bytes, c->segment_bytes } };
	struct msghdr m = { .msg_iov = parts, .msg_iovlen = 2 };
	ssize_t n = recvmsg(fd, &m, MSG_DONTWAIT | MSG_PEEK | MSG_TRUNC);

	return n > 0 && coalesce_add(c, head, (size_t)n) && recv(fd, head, 0, MSG_DONTWAIT) == 0;
}

ssize_t tap_read(int fd, void *data, size_t bytes)
{
	const struct tap *t = find(fd);
	struct virtio_net_hdr header;
	struct coalesce c;
	uint8_t *packet;
	ssize_t n;

	if (t == NULL || bytes < HEADER_BYTES_MAX)
		return syscall(SYS_read, fd, data, bytes);
	packet = (uint8_t *)data + t->header_bytes;
	bytes -= (size_t)t->header_bytes;
	n = recv(fd, packet, bytes, 0);
	if (n <= 0)
		return n;
	coalesce_begin(&c, packet, (size_t)n, bytes >= COALESCE_BYTES_MAX ? t->offloads : 0);
	while (coalesce_is_open(&c) && take_segment(fd, &c))
		continue;
	header = coalesce_end(&c);
	memset(data, 0, (size_t)t->header_bytes);
	memcpy(data, &header, sizeof(header));
	return (ssize_t)c.bytes + t->header_bytes;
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
		struct iovec parts[2];

		offload_frame(&o, t->frames_sent, t->packets, &f);
		parts[0] = (struct iovec){ f.head, f.head_bytes };
		parts[1] = (struct iovec){ f.payload, f.payload_bytes };
		if (syscall(SYS_writev, t->fd1 - 1, parts, 2) < 0) {
			memcpy(t->unfinished, packet, IDENTITY_BYTES);
			return false;
		}
	}
	t->frames_sent = 0;
	errno = EINVAL;
	return frames > 0;
}

/* The parts are in the guest's memory, which may change meanwhile and must not be written. */
ssize_t tap_writev(int fd, const struct iovec *parts, int n)
{
	static uint8_t packet[PACKET_BYTES_MAX];
	struct tap *t = find(fd);
	size_t bytes = 0;
	ssize_t taken;

	if (t == NULL)
		return sink_takes(fd, parts, n, &taken) ? taken : syscall(SYS_writev, fd, parts, n);
	for (; n > 0 && parts->iov_len <= sizeof(packet) - bytes; parts++, n--) {
		memcpy(packet + bytes, parts->iov_base, parts->iov_len);
		bytes += parts->iov_len;
	}
	errno = EINVAL;
	return n == 0 && bytes > (size_t)t->header_bytes && send_frames(t, packet, bytes) ?
		       (ssize_t)bytes :
		       -1;
}

int tap_close(int fd)
{
	struct tap *t = find(fd);

	if (t != NULL)
		t->fd1 = 0;
	return (int)syscall(SYS_close, fd);
}
