/* SPDX-License-Identifier: GPL-2.0-or-later */
/* verify_link.c - the verifier and the store's link. */
#include <sys/socket.h>
#include <time.h>

#include "thread.h"
#include "util.h"
#include "verify_priv.h"

#define SEND_AGAIN_NS 2000000
#define POLL_MS 1000 /* a link's end wakes nobody */

/* `epochs` is held. */
static bool is_link(const struct store *s, uint64_t number)
{
	return s->epochs.link != NULL && s->epochs.link->number == number;
}

struct verify_peer verify_peer(struct store *s)
{
	struct verify_peer p = { 0 };

	pthread_rwlock_rdlock(&s->epochs.lock);
	if (s->epochs.link == NULL || s->epochs.link->number == 0)
		p.obstacle = VERIFY_NO_PEER;
	else if (s->epochs.link_state != STORE_LINK_STEADY)
		p.obstacle = VERIFY_RESYNC;
	else
		p = (struct verify_peer){ .link = s->epochs.link->number,
					  .backup = s->epochs.link->takes,
					  .places = s->epochs.link->places };
	pthread_rwlock_unlock(&s->epochs.lock);
	return p;
}

/* A message of SOCK_SEQPACKET is sent whole, so this may go between any two of the link's own.
 * The socket stays open while the link is the store's. */
bool verify_send(struct store *s, uint64_t link, const uint8_t *frame, size_t bytes)
{
	static const struct timespec pause = { .tv_nsec = SEND_AGAIN_NS };

	for (;;) {
		int rc = -ECONNRESET;
		bool full;

		pthread_rwlock_rdlock(&s->epochs.lock);
		if (is_link(s, link))
			rc = send(s->epochs.link->fd, frame, bytes, MSG_DONTWAIT | MSG_NOSIGNAL) <
					     0 ?
				     -errno :
				     0;
		full = rc == -EAGAIN || rc == -EINTR || rc == -ENOBUFS || rc == -ENOMEM;
		if (rc != 0 && !full && is_link(s, link))
			link_shut(s->epochs.link); /* or the peer would wait for ever */
		pthread_rwlock_unlock(&s->epochs.lock);
		if (!full)
			return rc == 0;
		nanosleep(&pause, NULL);
	}
}

static bool await_settled(struct store *s, uint64_t link, uint64_t epoch)
{
	for (;;) {
		bool alive, settled;
		uint64_t seen;

		pthread_mutex_lock(&s->wake.lock);
		seen = s->wake.events;
		pthread_mutex_unlock(&s->wake.lock);
		pthread_rwlock_rdlock(&s->epochs.lock);
		alive = is_link(s, link);
		settled = s->epochs.at.settled >= epoch;
		pthread_rwlock_unlock(&s->epochs.lock);
		if (!alive || settled)
			return alive;
		pthread_mutex_lock(&s->wake.lock);
		if (s->wake.events == seen)
			thread_wait_until(&s->wake.done, &s->wake.lock,
					  now_mono_ns() + POLL_MS * NS_PER_MS);
		pthread_mutex_unlock(&s->wake.lock);
	}
}

bool verify_await_settled(struct store *s, uint64_t link, uint64_t epoch)
{
	bool alive;

	store_want_settled(s, true);
	alive = await_settled(s, link, epoch);
	store_want_settled(s, false);
	return alive;
}

int verify_tell_places(struct link *l)
{
	struct verifier *v = l->store->verifier;
	uint8_t frame[VERIFY_PLACES_FRAME_BYTES];
	struct disk_summary ours;
	size_t bytes;

	if (v == nullptr || !l->places || !store_summary(l->store, &ours))
		return 0;
	verify_note_blank(l->store, disks_unknown(&ours) & ~ours.content);
	pthread_mutex_lock(&v->mutex);
	bytes = verify_put_places(frame, &v->state.disputed, PLACES_DISPUTED);
	pthread_mutex_unlock(&v->mutex);
	return link_put(l, frame, bytes);
}

/* ---- what arrives; `mutex` is held ---- */
static int hear_ask(struct link *l, struct verify_worker *w, const struct store_frame *f)
{
	const struct store *s = l->store;
	struct verify_ask *a = &w->next_ask;
	int rc;

	w->next_link = l->number;
	rc = verify_get_ask(f, a) == 0 ? 0 : -EBADMSG;
	if (rc == 0 && store_has_disk(s, a->disk) && a->offset + a->bytes <= s->disk[a->disk].bytes)
		return 0;
	a->id = 0;
	/* The primary drops a disk after the backup, and needs no answer then. */
	return rc == 0 && !store_has_disk(s, a->disk) ? 0 : -EBADMSG;
}

static int hear_state(struct link *l, struct verifier *v, const struct store_frame *f)
{
	int rc = verify_get_state(f, &v->heard, &v->heard_token);

	if (rc == 0 && !l->places)
		verify_assume_places(&v->heard);
	else if (rc == 0 && l->takes)
		v->heard.disputed = v->heard_places;
	v->heard.named = l->places && l->takes && v->heard_named;
	v->heard_link = rc == 0 ? l->number : 0;
	verify_wake(v);
	return rc;
}

static int hear_places(struct link *l, struct verifier *v, const struct store_frame *f)
{
	struct verify_places places;
	enum verify_places_kind kind;
	const int rc = verify_get_places(f, &places, &kind);

	if (rc != 0)
		return rc;
	if (l->takes) {
		v->heard_places = places;
		v->heard_named = kind == PLACES_NAMED;
		return kind == PLACES_UNREAD ? -EBADMSG : 0;
	}
	if (kind == PLACES_UNREAD) {
		places_add_all(&v->first, &places);
		return 0;
	}
	/* A batch of the previous link may have compared these places before they went wrong. */
	if (v->link != l->number) {
		v->link = 0;
		verify_rewind(v);
	}
	places_add_all(&v->state.disputed, &places);
	verify_wake(v);
	return 0;
}

int verify_hear(struct link *l, const struct store_frame *f)
{
	struct verifier *v = l->store->verifier;
	unsigned int type = verify_msg_type(f);
	struct verify_worker *w;
	int rc = -EBADMSG;

	if (v == NULL)
		return -EBADMSG;
	w = &v->worker[verify_msg_id(f) % VERIFY_WORKERS];
	pthread_mutex_lock(&v->mutex);
	if (type == VERIFY_MSG_STATE)
		rc = hear_state(l, v, f);
	else if (type == VERIFY_MSG_PLACES && l->places)
		rc = hear_places(l, v, f);
	else if (type == VERIFY_MSG_ASK && l->takes)
		rc = hear_ask(l, w, f);
	else if (type == VERIFY_MSG_DIGESTS && !l->takes)
		rc = verify_get_digests(f, &w->theirs);
	pthread_cond_broadcast(&v->changed);
	pthread_mutex_unlock(&v->mutex);
	return rc;
}

/* ---- the primary's epochs ---- */
static int send_repair(const struct verify_worker *w, run_fn *fn, void *ctx)
{
	int rc = 0;

	/* It may have become known since the units were read. */
	if (w->store->accepting.suspect || w->store->touched)
		return 0;
	for (size_t i = 0; rc == 0 && i < w->repair_units; i++)
		rc = batch_repair(&w->batch, w->repair_unit[i].at, w->repair_unit[i].data,
				  w->repair_unit[i].bytes, fn, ctx);
	return rc;
}

/* A repair leaves out what earlier epochs have written since the comparison, and this epoch's
 * own writes come after it. */
int verify_epoch_begins(struct link *l, uint64_t epoch, bool copied_all, run_fn *fn, void *ctx)
{
	struct verifier *v = l->store->verifier;
	struct verify_worker *w = NULL;
	int rc;

	if (v == NULL)
		return 0;
	pthread_mutex_lock(&v->mutex);
	v->sending_link = l->number;
	v->sending_epoch = epoch;
	v->copied_all = copied_all;
	for (struct verify_worker *c = v->worker; c < v->worker + VERIFY_WORKERS; c++)
		if (w == NULL && c->repair == REPAIR_READY && c->link == l->number)
			w = c;
	if (w != NULL)
		w->repair = REPAIR_SENDING;
	pthread_mutex_unlock(&v->mutex);
	if (w == NULL)
		return 0;
	rc = send_repair(w, fn, ctx);
	pthread_mutex_lock(&v->mutex);
	w->repair = REPAIR_NONE;
	pthread_cond_broadcast(&v->changed);
	pthread_mutex_unlock(&v->mutex);
	return rc;
}

/* A worker that begins to watch within an epoch waits until the disks have that epoch. */
void verify_sending(struct store *s, const struct run *r)
{
	struct verifier *v = s->verifier;

	if (v == NULL || v->watchers == 0)
		return;
	pthread_mutex_lock(&v->mutex);
	for (struct verify_worker *w = v->worker; w < v->worker + VERIFY_WORKERS; w++)
		if (w->watching)
			batch_written(&w->batch, r->disk, r->offset, r->bytes);
	pthread_mutex_unlock(&v->mutex);
}
