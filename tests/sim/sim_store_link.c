/* SPDX-License-Identifier: GPL-2.0-or-later */
/* sim_store_link.c - disk_link.h: a socket with room for a few frames each way between
 * remusd and a thread of its store (sim_store_copy.c). */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "sim_store.h"

#define FROM_STORE 200u

static struct disk_link *links;

/* ---- frames ---- */

static void put(struct messages *q, unsigned int type, uint64_t number,
		const void *payload, size_t bytes)
{
	struct message *m = malloc(sizeof(*m) + bytes);

	if (m == NULL)
		abort();
	*m = (struct message){ .type = type, .number = number, .bytes = bytes };
	if (bytes > 0)
		memcpy(m->payload, payload, bytes);
	if (q->head == NULL)
		q->tail = &q->head;
	*q->tail = m;
	q->tail = &m->next;
	q->n++;
}

struct message *message_take(struct messages *q)
{
	struct message *m = q->head;

	if (m == NULL)
		return NULL;
	q->head = m->next;
	q->n--;
	return m;
}

static void drop_all(struct messages *q)
{
	while (q->head != NULL)
		free(message_take(q));
}

/* ---- the store's end ---- */

bool link_full(const struct disk_link *l)
{
	return l->out.n >= l->room;
}

static void hear(void *data, uint64_t arg);

static void hear_later(struct disk_link *l)
{
	if (l->hearing || l->closed || !l->listens ||
	    (l->out.head == NULL && !l->over))
		return;
	l->hearing = true;
	world_at(rnd_delay(world.k.job_ns), l->node, hear, l, 0);
}

void link_say(struct disk_link *l, unsigned int type, uint64_t number,
	      const void *payload, size_t bytes)
{
	if (l->over || l->closed)
		return;
	put(&l->out, type, number, payload, bytes);
	hear_later(l);
}

void link_fail(struct disk_link *l, const char *why)
{
	say("%s: store: the link fails: %s", l->node->name, why);
	link_say(l, STORE_FRAME_FAILED, 0, why, strlen(why) + 1);
	link_over(l);
}

void link_over(struct disk_link *l)
{
	struct store *s = l->store;

	if (l->over)
		return;
	l->over = true;
	if (s->served == l)
		s->served = NULL;
	if (s->link == l) {
		s->link = NULL;
		s->copying = false;
		if (s->mode == STORE_BACKUP) /* of that one nothing is whole */
			memset(&s->open, 0, sizeof(s->open));
	}
	hear_later(l);
}

static void give_room(void *data, uint64_t arg)
{
	struct disk_link *l = data;

	(void)arg;
	if (l->closed || !l->wants_room || l->in.n >= l->room)
		return;
	l->wants_room = false;
	l->events->room(l->ctx);
}

static void work(void *data, uint64_t life)
{
	struct disk_link *l = data;
	struct store *s = l->store;
	bool more;

	if (!store_acts(s, life, work, l))
		return;
	l->woken = false;
	if (l->over)
		return;
	if (l->closed && !l->c.began) { /* its thread was late */
		link_over(l);
		return;
	}
	if (s->served != l) { /* one at a time, and the newest */
		if (s->served != NULL)
			link_over(s->served);
		s->served = s->link = l;
	}
	more = copy_step(l);
	if (l->wants_room && l->in.n < l->room)
		world_at(rnd_delay(world.k.job_ns), l->node, give_room, l, 0);
	if (more)
		link_wake(l);
	else if (l->closed && l->in.head == NULL)
		link_over(l);
}

void link_wake(struct disk_link *l)
{
	if (l->woken || l->over || !l->store->up || l->life != l->store->life)
		return;
	l->woken = true;
	store_at(l->store, rnd_delay(world.k.store_ns), work, l);
}

void links_clear(void)
{
	while (links != NULL) {
		struct disk_link *l = links;

		links = l->next;
		drop_all(&l->in);
		drop_all(&l->out);
		free(l);
	}
}

/* ---- remusd's end ---- */

static void hear(void *data, uint64_t arg)
{
	struct disk_link *l = data;

	(void)arg;
	l->hearing = false;
	while (!l->closed && l->listens && l->out.head != NULL &&
	       l->out.head->type >= FROM_STORE) {
		struct message *m = message_take(&l->out);

		link_wake(l);
		l->events->said(l->ctx, m->type, m->number,
				m->type == STORE_FRAME_FAILED ?
					(const char *)m->payload :
					"");
		free(m);
	}
	if (l->closed || !l->listens)
		return;
	if (l->out.head != NULL) {
		l->listens = false;
		l->events->frames(l->ctx);
	} else if (l->over && !l->told_down) {
		l->told_down = true;
		l->events->down(l->ctx);
	}
}

static void usable(const struct disk_link *l, const char *what)
{
	if (l->closed)
		violate("store: %s on a link that %s has closed", what, l->node->name);
}

int disk_link_open(struct disk_link **out, qb_loop_t *loop, const char *path,
		   unsigned int role, uint64_t number,
		   const struct disk_link_events *events, void *ctx)
{
	struct node *n = node_of_loop(loop);
	struct store *s = &stores[n->id];
	struct disk_link *l;

	(void)path;
	if (effect(n) && !s->up)
		return -ECONNREFUSED;
	l = calloc(1, sizeof(*l));
	if (l == NULL)
		abort();
	l->next = links;
	links = l;
	l->store = s;
	l->life = s->life;
	l->node = n;
	l->role = role;
	l->memory = number & ~STORE_PEER_ALL;
	l->events = events;
	l->ctx = ctx;
	l->room = (unsigned int)rnd_in(1, 6);
	l->listens = true;
	*out = l;
	if (!n->crashed)
		link_wake(l);
	return 0;
}

void disk_link_close(struct disk_link *l)
{
	if (l == NULL)
		return;
	usable(l, "close");
	l->closed = true;
	drop_all(&l->out);
	if (!l->node->crashed)
		link_wake(l);
}

unsigned int disk_link_peek(struct disk_link *l)
{
	usable(l, "peek");
	if (!l->listens && l->out.head != NULL && l->out.head->type < FROM_STORE)
		return l->out.head->type;
	l->listens = true;
	hear_later(l);
	return 0;
}

size_t disk_link_next(struct disk_link *l, uint8_t *buf, uint64_t *epoch)
{
	struct message *m = message_take(&l->out);
	size_t bytes;

	usable(l, "next");
	*epoch = 0;
	if (m == NULL) {
		violate("store: %s takes a frame that is not there", l->node->name);
		return 0;
	}
	store_frame_put_header(buf, m->type, m->bytes);
	memcpy(buf + STORE_FRAME_HEADER_BYTES, m->payload, m->bytes);
	if (m->type == STORE_FRAME_END)
		*epoch = m->number;
	bytes = STORE_FRAME_HEADER_BYTES + m->bytes;
	free(m);
	link_wake(l);
	return bytes;
}

int disk_link_put(struct disk_link *l, unsigned int type, const uint8_t *payload,
		  size_t bytes)
{
	usable(l, "put");
	if (!effect(l->node))
		return 0;
	if (l->over)
		return -EPIPE; /* down() comes */
	if (l->in.n >= l->room) {
		l->wants_room = true;
		return -EAGAIN;
	}
	put(&l->in, type, 0, payload, bytes);
	link_wake(l);
	return 0;
}

void disk_link_copy(struct disk_link *l)
{
	usable(l, "copy");
	if (!effect(l->node) || l->over)
		return;
	put(&l->in, STORE_FRAME_COPY, 0, NULL, 0);
	link_wake(l);
}
