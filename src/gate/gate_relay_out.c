/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * gate_relay_out.c - the guest's output: from its sockets into the queue, and from there to the TAPs.
 *
 * The sockets are not read while the queue is full, or while permitted packets still wait in it.
 * The guest's NIC then stops, as on a busy wire.  A packet that is read late is only held longer.
 *
 * No NIC may stand when the guest is saved (tap_preload.c).  So the socket grows for each pause, and
 * takes all that the NIC has queued.  If that piles up, the oldest is dropped.
 */
#include <errno.h>
#include <linux/sockios.h>
#include <poll.h>
#include <qb/qblog.h>
#include <sys/ioctl.h>

#include "gate_relay_priv.h"
#include "offload.h"
#include "packet_fields.h"
#include "paths.h"
#include "util.h"

#define PAUSE_SOCKET_BYTES (8 * SOCKET_BYTES)
#define SHED_PACKETS 1024

static size_t longest(const struct port *p)
{
	return p->tap.offload ? PACKET_BYTES_MAX : FRAME_BYTES_MAX;
}

/* In packets. */
static size_t room(const struct port *p)
{
	const struct gate_core *c = &p->gate->core;

	return c->behind ? 0 : frame_queue_room(c->queue, longest(p));
}

/* A guest may leave the IPv4 header's length and checksum to the segmentation.  A bridge with
 * br_netfilter checks them before that (br_validate_ipv4()). */
static void complete_ip_header(uint8_t *packet, size_t bytes)
{
	const struct virtio_net_hdr header = packet_tail(packet, bytes);
	struct offload o;

	if (offload_is_tcp(&header) && offload_begin(&o, &header, packet, bytes) > 0 && !o.ipv6 &&
	    bytes - o.ip_at <= UINT16_MAX)
		put_ip_length(packet + o.ip_at, false, bytes - o.ip_at);
}

/* A network filter lets that address pass (nwfilter_xml.c), and the guest sees the replies to it. */
static bool is_from_prober(const struct port *p, const uint8_t *packet, size_t len)
{
	return len >= (size_t)2 * MAC_BYTES &&
	       memcmp(packet + MAC_BYTES, p->tap.prober, MAC_BYTES) == 0;
}

static void take(struct port *p, unsigned int slot)
{
	struct gate *g = p->gate;
	uint8_t *packet = g->iovs[slot].iov_base;
	const size_t len = g->msgs[slot].msg_len, tail = relay_is_whole(p) ? PACKET_TAIL_BYTES : 0;

	p->sends_large = len > FRAME_BYTES_MAX;
	if ((g->msgs[slot].msg_hdr.msg_flags & MSG_TRUNC) != 0 || len < tail ||
	    is_from_prober(p, packet, len) || !relay_is_in_limit(p, NIC_OUT_RATE, len - tail)) {
		g->core.n.dropped++;
		return;
	}
	if (tail != 0)
		complete_ip_header(packet, len - tail);
	if (g->watchers.addresses != NULL)
		addresses_sent(g->watchers.addresses, g->core.mac[p->card], packet, len - tail);
	if (g->watchers.paths != NULL)
		paths_sent(g->watchers.paths, g->core.mac[p->card], packet, len - tail);
	relay_learn_sent(p, packet, len - tail);
	if (g->watchers.clients != NULL && g->core.state == GATE_HOLDING)
		clients_sent(g->watchers.clients, packet, len - tail, now_mono_ns());
	gate_core_take(&g->core, p->card, slot, len, tail != 0);
}

/* The work done (gate_work()), 0 if nothing can be read now, or -errno.  Large packets are read
 * singly, because the queue has to move all but the first of a batch. */
static ssize_t take_batch(struct port *p)
{
	struct gate *g = p->gate;
	unsigned int n = (unsigned int)min_u64(room(p), p->sends_large ? 1 : FRAME_BATCH);
	size_t work = 0;
	int got;

	if (n == 0 || p->ours < 0)
		return 0;
	n = frame_queue_reserve(g->core.queue, g->iovs, n, longest(p));
	for (unsigned int i = 0; i < n; i++)
		g->msgs[i].msg_hdr = (struct msghdr){ .msg_iov = &g->iovs[i], .msg_iovlen = 1 };
	do
		got = recvmmsg(p->ours, g->msgs, n, MSG_DONTWAIT, NULL);
	while (got < 0 && errno == EINTR);
	if (got < 0)
		return errno == EAGAIN ? 0 : -errno;
	for (unsigned int i = 0; i < (unsigned int)got; i++) {
		take(p, i);
		work += gate_work(g->msgs[i].msg_len);
	}
	gate_core_pass(&g->core);
	return (ssize_t)work;
}

int relay_take(struct port *p, size_t work)
{
	ssize_t n = 1;

	for (size_t done = 0; n > 0 && done < work; done += (size_t)n)
		n = take_batch(p);
	return n < 0 ? (int)n : 0;
}

int32_t relay_on_guest(int32_t fd, __attribute__((unused)) int32_t revents, void *data)
{
	struct port *p = data;
	int rc;

	if (fd != p->ours)
		return -1;
	rc = relay_take(p, RELAY_SLICE);
	if (rc < 0 && rc != -ENOMEM) { /* the frames are still there, and the poll tells again */
		qb_log(LOG_ERR, "%s: gate: cannot read the guest's socket for '%s': %s",
		       p->gate->core.vm, p->tap.name, strerror(-rc));
		qb_loop_poll_del(p->gate->loop, fd); /* as in relay_on_tap() */
		return 0;
	}
	relay_follow_queue(p->gate);
	gate_core_tell(&p->gate->core);
	return 0;
}

static void on_behind(void *data)
{
	struct gate *g = data;

	gate_core_go_on(&g->core);
	relay_follow_queue(g);
}

void relay_set_buffer(struct port *p, int fd, int bytes)
{
	if (setsockopt(fd, SOL_SOCKET, SO_SNDBUFFORCE, &bytes, sizeof(bytes)) == 0)
		return;
	if (!p->small_socket)
		qb_log(LOG_WARNING,
		       "%s: gate: cannot enlarge the socket of '%s' beyond net.core.wmem_max: %s; "
		       "bursts may lose packets",
		       p->gate->core.vm, p->tap.name, strerror(errno));
	p->small_socket = true;
	(void)setsockopt(fd, SOL_SOCKET, SO_SNDBUF, &bytes, sizeof(bytes));
}

/* Down to a quarter of the buffer, at which Linux wakes the sender (unix_writable()). */
static void shed(struct port *p)
{
	socklen_t size = sizeof(int);
	int buffer, used;

	if (getsockopt(p->guests, SOL_SOCKET, SO_SNDBUF, &buffer, &size) < 0)
		return;
	for (int i = 0;
	     i < SHED_PACKETS && ioctl(p->guests, SIOCOUTQ, &used) == 0 && used > buffer / 4; i++)
		p->gate->core.n.dropped += recv(p->ours, &(char){ 0 }, 1, MSG_DONTWAIT) >= 0;
}

void relay_pausing(struct gate *g, bool pausing)
{
	for (unsigned int i = 0; i < g->ports; i++) {
		struct port *p = g->port[i];

		if (p->guests < 0)
			continue;
		relay_set_buffer(p, p->guests, pausing ? PAUSE_SOCKET_BYTES : SOCKET_BYTES);
		if (pausing)
			shed(p);
	}
}

void relay_follow_queue(struct gate *g)
{
	if (g->core.behind && !loop_timer_armed(&g->next_slice)) /* it logs a failure */
		(void)loop_timer_set(&g->next_slice, g->loop, QB_LOOP_MED, 0, g, on_behind);
	for (unsigned int i = 0; i < g->ports; i++) {
		struct port *p = g->port[i];
		const bool stops = room(p) == 0;

		if (p->ours >= 0 && stops != p->stopped)
			qb_loop_poll_mod(g->loop, QB_LOOP_MED, p->ours, stops ? 0 : POLLIN, p,
					 relay_on_guest);
		p->stopped = stops;
	}
}

/* The kernel checks the guest's header, as for any VM on a TAP (virtio_net_hdr_to_skb()). */
int relay_emit(void *ctx, const struct frame *f)
{
	struct gate *g = ctx;
	struct port *p = g->port[f->card];
	int rc = tap_send(&p->tap, frame_header(f), f->data, frame_bytes(f));

	if (rc == -EINVAL) /* the guest's fault, with which it must not fill the log */
		return rc;
	if (rc < 0 && !p->tap_refuses)
		qb_log(LOG_WARNING, "%s: gate: tap '%s' refuses output: %s; frames are dropped",
		       g->core.vm, p->tap.name, strerror(-rc));
	p->tap_refuses = rc < 0;
	return rc;
}
