/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "store_peer.h"

#include <stdlib.h>
#include <string.h>

#include "store_new.h"
#include "store_resize.h"
#include "thread.h"
#include "util.h"
#include "verify_priv.h"

#define POLL_NS (100 * NS_PER_MS) /* a link's end wakes nobody */

struct letter {
	uint64_t link; /* 0: there is none */
	struct peer_msg msg;
	uint8_t data[PEER_MSG_DATA_MAX];
};

struct store_peer {
	pthread_t thread;
	pthread_mutex_t mutex;
	pthread_cond_t changed;
	bool stop;
	struct letter request, reply; /* the newest that came; under `mutex` */
	struct letter serving;	      /* the thread's */
	uint64_t asked;		      /* under `changing`, as is `frame` */
	uint8_t frame[STORE_FRAME_MAX];
};

static void keep(struct letter *to, uint64_t link, const struct peer_msg *m)
{
	to->link = link;
	to->msg = *m;
	to->msg.data = memcpy(to->data, m->data, m->data_bytes);
}

bool store_peer_alive(struct store *s, uint64_t link)
{
	return verify_peer(s).link == link;
}

int store_peer_hear(struct link *l, const struct store_frame *f)
{
	struct store_peer *p = l->store->peer;
	struct peer_msg m;

	if (p == NULL || !l->changes || peer_msg_get(f, &m) != 0 || m.reply == l->takes)
		return -EBADMSG;
	pthread_mutex_lock(&p->mutex);
	keep(m.reply ? &p->reply : &p->request, l->number, &m);
	pthread_cond_broadcast(&p->changed);
	pthread_mutex_unlock(&p->mutex);
	return 0;
}

/* ---- the primary ---- */

int store_peer_link(struct store *s, uint64_t *link, char *err, size_t err_bytes)
{
	bool steady, changes;

	pthread_rwlock_rdlock(&s->lock);
	/* The backup has acknowledged the first epoch, so its link is steady too. */
	steady = s->link != NULL && !s->link->takes && s->link_state == STORE_LINK_STEADY &&
		 s->first != 0 && s->at.committed >= s->first;
	changes = steady && s->link->changes;
	*link = steady ? s->link->number : 0;
	pthread_rwlock_unlock(&s->lock);
	if (!steady)
		return set_err(err, err_bytes, -ENOTCONN,
			       "the VM is not protected: try again when it is");
	return changes ? 0 :
			 set_err(err, err_bytes, -EOPNOTSUPP,
				 "the backup's version cannot change disks while the guest "
				 "runs: upgrade it first");
}

/* 0, -EAGAIN: none has come yet, or -EREMOTEIO with a line. */
static int await_reply(struct store_peer *p, uint64_t link, char *err, size_t err_bytes)
{
	struct letter *r = &p->reply;
	int rc = -EAGAIN;

	pthread_mutex_lock(&p->mutex);
	if (r->link != link || r->msg.id != p->asked)
		thread_wait_until(&p->changed, &p->mutex, now_mono_ns() + POLL_NS);
	if (r->link == link && r->msg.id == p->asked) {
		replace_unprintable((char *)r->data, r->msg.data_bytes);
		rc = !r->msg.failed ? 0 :
				      set_err(err, err_bytes, -EREMOTEIO, "on the backup: %.*s",
					      (int)r->msg.data_bytes, (const char *)r->data);
	}
	pthread_mutex_unlock(&p->mutex);
	return rc;
}

int store_peer_ask(struct store *s, uint64_t link, struct peer_msg *m, char *err, size_t err_bytes)
{
	struct store_peer *p = s->peer;
	int rc = -EAGAIN;

	m->id = ++p->asked;
	if (verify_send(s, link, p->frame, peer_msg_put(p->frame, m)))
		while (rc == -EAGAIN && store_peer_alive(s, link))
			rc = await_reply(p, link, err, err_bytes);
	return rc != -EAGAIN ? rc :
			       set_err(err, err_bytes, -ECONNRESET,
				       "the connection to the backup was lost: try again when "
				       "the VM is protected");
}

/* ---- the backup ---- */

static void serve(struct store *s, const struct letter *l)
{
	struct store_peer *p = s->peer;
	struct peer_msg reply = { .reply = true, .id = l->msg.id };
	char why[400] = "";

	pthread_mutex_lock(&s->changing);
	reply.failed = (l->msg.op == PEER_GROW ? store_resize_serve : store_new_serve)(
			       s, l->link, &l->msg, why, sizeof(why)) != 0;
	reply.data = (const uint8_t *)why;
	reply.data_bytes = strlen(why);
	verify_send(s, l->link, p->frame, peer_msg_put(p->frame, &reply));
	pthread_mutex_unlock(&s->changing);
}

static void *run(void *ctx)
{
	struct store *s = ctx;
	struct store_peer *p = s->peer;

	pthread_mutex_lock(&p->mutex);
	while (!p->stop) {
		if (p->request.link == 0) {
			pthread_cond_wait(&p->changed, &p->mutex);
			continue;
		}
		keep(&p->serving, p->request.link, &p->request.msg);
		p->request.link = 0;
		pthread_mutex_unlock(&p->mutex);
		serve(s, &p->serving);
		pthread_mutex_lock(&p->mutex);
	}
	pthread_mutex_unlock(&p->mutex);
	return NULL;
}

/* ---- life ---- */

static void peer_free(struct store *s)
{
	pthread_cond_destroy(&s->peer->changed);
	pthread_mutex_destroy(&s->peer->mutex);
	free(s->peer);
	s->peer = NULL;
}

int store_peer_start(struct store *s)
{
	struct store_peer *p = s->peer = calloc(1, sizeof(*p));
	int rc;

	if (p == NULL)
		return -ENOMEM;
	pthread_mutex_init(&p->mutex, NULL);
	pthread_cond_init(&p->changed, NULL);
	rc = -pthread_create(&p->thread, NULL, run, s);
	if (rc != 0)
		peer_free(s);
	return rc;
}

void store_peer_close(struct store *s)
{
	struct store_peer *p = s->peer;

	if (p == NULL)
		return;
	pthread_mutex_lock(&p->mutex);
	p->stop = true;
	pthread_cond_broadcast(&p->changed);
	pthread_mutex_unlock(&p->mutex);
	pthread_join(p->thread, NULL);
	peer_free(s);
}
