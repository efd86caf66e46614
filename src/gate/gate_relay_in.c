/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * gate_relay_in.c - the guest's input, which is not held.
 *
 * While the gate is CLOSED, input is dropped, but for the newest segment of each TCP connection
 * (segments.h).  The guest gets those when the gate opens.
 */
#include <errno.h>
#include <qb/qblog.h>

#include "gate_relay_priv.h"
#include "offload.h"
#include "util.h"

static void send_packet(struct port *p, struct virtio_net_hdr header, const void *packet,
			size_t len)
{
	struct iovec parts[] = { { (void *)(uintptr_t)packet, len }, { &header, sizeof(header) } };
	const struct msghdr m = { .msg_iov = parts, .msg_iovlen = relay_is_whole(p) ? 2 : 1 };
	struct gate_stats *n = &p->gate->core.n;

	if (p->ours >= 0 &&
	    len <= (p->whole ? PACKET_BYTES_MAX - sizeof(header) : FRAME_BYTES_MAX) &&
	    sendmsg(p->ours, &m, MSG_DONTWAIT | MSG_NOSIGNAL) >= 0)
		n->inbound++;
	else
		n->inbound_dropped++;
}

void relay_send_inbound(void *ctx, const void *frame, size_t len)
{
	send_packet(ctx, (struct virtio_net_hdr){ 0 }, frame, len);
}

static void keep_late(void *ctx, const void *frame, size_t len)
{
	const struct port *p = ctx;

	segments_put(p->late, frame, len, now_boot_ns());
}

static void divert(void *ctx, const void *frame, size_t len)
{
	const struct port *p = ctx;
	const struct gate_watchers *w = &p->gate->watchers;

	w->divert(w->ctx, p->gate->core.mac[p->card], frame, len);
}

/* False: the packet is dropped. */
static bool pass(struct port *p, const struct virtio_net_hdr *h, const uint8_t *packet, size_t len)
{
	const struct gate_watchers *w = &p->gate->watchers;

	if (len < FRAME_BYTES_MIN || len >= PACKET_BYTES_MAX)
		return false;
	if (relay_takes_ping(p, packet, len))
		return true;
	relay_overhear(p, packet, len);
	if ((packet[0] & 1) == 0 && w->diverts != NULL && w->diverts(w->ctx))
		return offload_cut(h, packet, len, OFFLOAD_ALL, divert, p);
	if (!relay_is_in_limit(p, NIC_IN_RATE, len))
		return false;
	if (p->gate->core.state == GATE_CLOSED) {
		offload_cut(h, packet, len, OFFLOAD_LAST, keep_late, p);
		return false;
	}
	if (!relay_is_whole(p))
		return offload_cut(h, packet, len, OFFLOAD_ALL, relay_send_inbound, p);
	send_packet(p, *h, packet, len);
	return true;
}

int32_t relay_on_tap(int32_t fd, __attribute__((unused)) int32_t revents, void *data)
{
	struct port *p = data;
	struct gate *g = p->gate;
	struct virtio_net_hdr header;
	ssize_t n = 0;

	for (size_t work = 0; work < RELAY_SLICE; work += gate_work((size_t)n)) {
		n = tap_receive(&p->tap, &header, g->inbound, sizeof(g->inbound));
		if (n < 0)
			break;
		if (!pass(p, &header, g->inbound, (size_t)n))
			g->core.n.inbound_dropped++;
	}
	if (n >= 0 || errno == EAGAIN || errno == EINTR)
		return 0;
	if (errno == EINVAL) { /* no header describes this one packet: tun_put_user() */
		g->core.n.inbound_dropped++;
		return 0;
	}
	qb_log(LOG_ERR, "%s: gate: tap '%s' is lost: %s", g->core.vm, p->tap.name, strerror(errno));
	/* After a result of -1, libqb would leave the descriptor in its epoll set, and sleep 100 ms
	 * for each of its events (lib/loop_poll_epoll.c). */
	qb_loop_poll_del(g->loop, fd);
	p->tap_watched = false;
	return 0;
}
