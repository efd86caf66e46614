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
	struct worker worker;
	pthread_cond_t replied;
	struct letter request, reply;	      /* the newest that came; under worker.lock */
	struct letter serving;		      /* the thread's */
	uint8_t reply_frame[STORE_FRAME_MAX]; /* the thread's too */
	pthread_mutex_t asking;		      /* from a request to its reply; for the rest */
	uint64_t asked;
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

	if (p == NULL || peer_msg_get(f, &m) != 0 || m.reply == l->takes)
		return -EBADMSG;
	pthread_mutex_lock(&p->worker.lock);
	keep(m.reply ? &p->reply : &p->request, l->number, &m);
	pthread_cond_broadcast(&p->replied);
	pthread_mutex_unlock(&p->worker.lock);
	if (!m.reply)
		worker_wake(&p->worker);
	return 0;
}

/* ---- the primary ---- */

int store_peer_link(struct store *s, uint64_t *link, char *err, size_t err_bytes)
{
	bool steady;

	pthread_rwlock_rdlock(&s->epochs.lock);
	/* The backup has acknowledged the first epoch, so its link is steady too. */
	steady = s->epochs.link != NULL && !s->epochs.link->takes &&
		 s->epochs.link_state == STORE_LINK_STEADY && s->epochs.first != 0 &&
		 s->epochs.at.committed >= s->epochs.first;
	*link = steady ? s->epochs.link->number : 0;
	pthread_rwlock_unlock(&s->epochs.lock);
	if (!steady)
		return set_err(err, err_bytes, -ENOTCONN,
			       "the VM is not protected: try again when it is");
	return 0;
}

/* 0, -EAGAIN: none has come yet, or -EREMOTEIO with a line.  `data` gets what PEER_READ has read. */
static int await_reply(struct store_peer *p, uint64_t link, const struct iovec *data, char *err,
		       size_t err_bytes)
{
	struct letter *r = &p->reply;
	int rc = 0;

	pthread_mutex_lock(&p->worker.lock);
	if (r->link != link || r->msg.id != p->asked)
		thread_wait_until(&p->replied, &p->worker.lock, now_mono_ns() + POLL_NS);
	if (r->link != link || r->msg.id != p->asked) {
		rc = -EAGAIN;
	} else if (r->msg.failed || (data != NULL && r->msg.data_bytes != data->iov_len)) {
		replace_unprintable((char *)r->data, r->msg.data_bytes);
		rc = set_err(err, err_bytes, -EREMOTEIO, "on the backup: %.*s",
			     (int)r->msg.data_bytes, (const char *)r->data);
	} else if (data != NULL) {
		memcpy(data->iov_base, r->data, data->iov_len);
	}
	pthread_mutex_unlock(&p->worker.lock);
	return rc;
}

static int ask(struct store *s, uint64_t link, struct peer_msg *m, const struct iovec *data,
	       char *err, size_t err_bytes)
{
	struct store_peer *p = s->peer;
	int rc = -EAGAIN;

	pthread_mutex_lock(&p->asking);
	m->id = ++p->asked;
	if (verify_send(s, link, p->frame, peer_msg_put(p->frame, m)))
		while (rc == -EAGAIN && store_peer_alive(s, link))
			rc = await_reply(p, link, data, err, err_bytes);
	pthread_mutex_unlock(&p->asking);
	return rc != -EAGAIN ? rc :
			       set_err(err, err_bytes, -ECONNRESET,
				       "the connection to the backup was lost: try again when "
				       "the VM is protected");
}

int store_peer_ask(struct store *s, uint64_t link, struct peer_msg *m, char *err, size_t err_bytes)
{
	return ask(s, link, m, NULL, err, err_bytes);
}

int store_peer_read(struct store *s, uint64_t link, unsigned int disk, uint64_t at, void *buf,
		    size_t bytes)
{
	struct peer_msg m = { .op = PEER_READ, .disk = disk, .at = at, .number = bytes };
	char ignored[8]; /* the caller has the error of its own disk to tell */

	return ask(s, link, &m, &(struct iovec){ buf, bytes }, ignored, sizeof(ignored));
}

/* ---- the backup ---- */

static int serve_read(struct store *s, struct letter *l, char *why, size_t why_bytes)
{
	const struct peer_msg *m = &l->msg;
	int rc = -EINVAL;

	if (store_is_tainted(s) || s->touched)
		rc = -ESTALE;
	else if (store_has_disk(s, m->disk) && m->number <= sizeof(l->data) &&
		 m->at + m->number <= s->disk[m->disk].bytes)
		rc = store_read_at(s, STORE_NEWEST, m->disk, m->at, l->data, m->number);
	return rc == 0 ? 0 : set_err(why, why_bytes, rc, "%s", strerror(-rc));
}

static void serve(struct store *s, struct letter *l)
{
	struct store_peer *p = s->peer;
	struct peer_msg reply = { .reply = true, .id = l->msg.id };
	char why[400] = "";
	int rc;

	pthread_mutex_lock(&s->changing.lock);
	if (l->msg.op == PEER_READ)
		rc = serve_read(s, l, why, sizeof(why));
	else if (l->msg.op == PEER_GROW)
		rc = store_resize_serve(s, l->link, &l->msg, why, sizeof(why));
	else
		rc = store_new_serve(s, l->link, &l->msg, why, sizeof(why));
	reply.failed = rc != 0;
	reply.data = (const uint8_t *)why;
	reply.data_bytes = strlen(why);
	if (rc == 0 && l->msg.op == PEER_READ) {
		reply.data = l->data;
		reply.data_bytes = l->msg.number;
	}
	verify_send(s, l->link, p->reply_frame, peer_msg_put(p->reply_frame, &reply));
	pthread_mutex_unlock(&s->changing.lock);
}

static void run(void *ctx)
{
	struct store *s = ctx;
	struct store_peer *p = s->peer;

	while (worker_rest(&p->worker, WORKER_FOREVER)) {
		pthread_mutex_lock(&p->worker.lock);
		p->serving.link = 0; /* the last round may have served it already */
		if (p->request.link != 0)
			keep(&p->serving, p->request.link, &p->request.msg);
		p->request.link = 0;
		pthread_mutex_unlock(&p->worker.lock);
		if (p->serving.link != 0)
			serve(s, &p->serving);
	}
}

/* ---- life ---- */

int store_peer_start(struct store *s)
{
	struct store_peer *p = s->peer = calloc(1, sizeof(*p));
	int rc;

	if (p == NULL)
		return -ENOMEM;
	pthread_cond_init(&p->replied, NULL);
	pthread_mutex_init(&p->asking, NULL);
	rc = worker_start(&p->worker, run, s);
	if (rc != 0)
		store_peer_close(s);
	return rc;
}

void store_peer_close(struct store *s)
{
	if (s->peer == NULL)
		return;
	worker_stop(&s->peer->worker, WORKER_FOREVER);
	pthread_cond_destroy(&s->peer->replied);
	pthread_mutex_destroy(&s->peer->asking);
	free(s->peer);
	s->peer = NULL;
}
