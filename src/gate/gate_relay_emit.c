/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * gate_relay_emit.c - permitted frames go to their TAP device.  Those of a NIC with offloads are joined
 * again, so the host's network stack handles one packet, and its NIC can segment it.
 */
#include <linux/if_tun.h>
#include <qb/qblog.h>
#include <string.h>

#include "gate_relay_priv.h"

static bool join(struct coalesce *c, const struct frame *f)
{
	if (!coalesce_is_open(c) || f->len <= c->head_bytes ||
	    f->len - c->head_bytes > c->segment_bytes)
		return false;
	memcpy(c->packet + c->bytes, f->data + c->head_bytes, f->len - c->head_bytes);
	return coalesce_add(c, f->data, f->len);
}

static int send_with_followers(struct gate *g, const struct tap *tap, const void *frame, size_t len)
{
	const struct frame *next = tap->offload ? gate_core_follower(&g->core, NULL) : NULL;
	struct coalesce c;
	int followers = 0, rc;

	if (next == NULL)
		return tap_send(tap, (struct virtio_net_hdr){ 0 }, frame, len);
	coalesce_begin(&c, memcpy(g->joined, frame, len), len,
		       TUN_F_CSUM | TUN_F_TSO4 | TUN_F_TSO6);
	for (; next != NULL && join(&c, next); next = gate_core_follower(&g->core, next))
		followers++;
	rc = tap_send(tap, coalesce_end(&c), c.packet, c.bytes);
	return rc < 0 ? rc : followers;
}

int relay_emit(void *ctx, unsigned int card, const void *frame, size_t len)
{
	struct gate *g = ctx;
	struct port *p = g->port[card];
	int rc = send_with_followers(g, &p->tap, frame, len);

	if (rc < 0 && !p->tap_refuses)
		qb_log(LOG_WARNING, "%s: gate: tap '%s' refuses output: %s; frames are dropped",
		       g->core.vm, p->tap.name, strerror(-rc));
	p->tap_refuses = rc < 0;
	return rc;
}
