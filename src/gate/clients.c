/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clients.h"

#include "segments.h"

static struct client *find(struct clients *c, const void *packet, size_t len)
{
	uint32_t hash;

	return segment_has_data(packet, len, &hash) ? &c->slot[hash % CLIENTS_SLOTS] : NULL;
}

/* An upload is one request, which soon stops counting. */
void clients_received(struct clients *c, const void *packet, size_t len, uint64_t now_ns)
{
	struct client *one = find(c, packet, len);

	if (one == NULL || one->asks)
		return;
	one->eager = one->epoch > c->released_before && one->epoch <= c->released &&
		     now_ns <= c->released_ns + CLIENTS_EAGER_NS;
	one->asks = true;
	one->period = c->period;
	c->count.asking++;
	c->asking_now++;
}

void clients_sent(struct clients *c, const void *packet, size_t len, uint64_t now_ns)
{
	struct client *one = find(c, packet, len);

	if (one == NULL)
		return;
	if (one->asks) {
		c->count.asking -= one->period + 1 >= c->period;
		c->asking_now -= one->period == c->period;
		c->count.answered++;
		c->count.eager += one->eager;
		c->count.answered_ns = now_ns;
	}
	one->asks = false;
	one->epoch = c->closed + 1;
}

void clients_epoch_closed(struct clients *c, uint64_t epoch, uint64_t now_ns)
{
	c->count = (struct clients_count){ .asking = c->count.asking };
	if (now_ns >= c->period_ns + CLIENTS_PERIOD_NS) {
		c->count.asking = c->asking_now;
		c->asking_now = 0;
		c->period++;
		c->period_ns = now_ns;
	}
	c->closed = epoch;
}

void clients_released(struct clients *c, uint64_t epoch, uint64_t now_ns)
{
	c->released_before = c->released;
	c->released = epoch;
	c->released_ns = now_ns;
}
