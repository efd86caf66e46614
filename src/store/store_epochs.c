/* SPDX-License-Identifier: GPL-2.0-or-later */
/* store_epochs.c - what remusd asks a store for. */
#include <errno.h>
#include <sys/socket.h>

#include "store_faults.h"
#include "store_link.h"
#include "store_priv.h"
#include "store_shared.h"
#include "util.h"

void store_end_link(struct store *s)
{
	if (s->link != NULL)
		link_shut(s->link);
	s->link = NULL;
	s->link_state = STORE_LINK_NONE;
	s->copying = false;
	s->first = 0;
}

int store_hold(struct store *s)
{
	int rc = 0;

	pthread_rwlock_wrlock(&s->lock);
	if (s->mode == STORE_BACKUP)
		rc = -EBUSY;
	else
		s->mode = STORE_HELD;
	pthread_rwlock_unlock(&s->lock);
	return rc;
}

/* Sealed epochs up to this one, to the journal and the disks.  Both locks are held. */
static int write_until(struct store *s, uint64_t epoch)
{
	struct held_epoch e;
	int rc = 0;

	while (rc == 0 && held_next(s->held, s->at.journalled, &e) && e.epoch <= epoch) {
		rc = store_journal(s, &e);
		if (rc == 0)
			s->at.journalled = e.epoch;
		if (rc == -ENOSPC && s->at.settled < s->at.journalled) {
			rc = store_settle(s, epoch);
			if (rc == 0)
				s->at.settled = s->at.journalled;
		}
	}
	if (rc == 0)
		rc = store_settle(s, epoch);
	if (rc == 0 && s->at.settled < epoch)
		s->at.settled = epoch < s->at.journalled ? epoch : s->at.journalled;
	store_drop_settled(s);
	return rc;
}

/* What the other node's guest wrote, or one that may have gone on there.  Nothing of it is
 * ours to write.  `lock` for writing. */
static int forget_all(struct store *s)
{
	int gone = held_discard(s->held);

	if (gone < 0)
		return gone;
	held_forget(s->held);
	store_is_at(s, s->at.epoch);
	s->exact = false;
	return gone;
}

/* All that is held, to the disks.  Both locks are held. */
static int drain(struct store *s)
{
	struct held_epoch e;
	int rc;

	if (s->mode == STORE_BACKUP && s->config.shared) {
		rc = forget_all(s);
		return rc < 0 ? rc : 0;
	}
	/* Of an epoch that was still on its way here nothing is whole. */
	if (s->mode == STORE_BACKUP && s->at.epoch > s->at.committed)
		rc = held_commit(s->held, s->at.epoch);
	else
		rc = 0;
	if (rc == 0 && s->mode == STORE_BACKUP)
		rc = held_discard(s->held);
	if (rc >= 0)
		rc = held_seal(s->held, s->at.epoch + 1, &e);
	if (rc != 0)
		return rc;
	if (s->anew)
		s->restart = e.epoch;
	s->anew = false;
	s->at.committed = ++s->at.epoch;
	held_commit(s->held, s->at.epoch);
	return write_until(s, BACKING_ALL);
}

/* `seen`: what is held becomes the guest's past, which the backup lacks. */
static int go_through(struct store *s, bool seen)
{
	int rc = 0;

	pthread_mutex_lock(&s->disks);
	pthread_rwlock_wrlock(&s->lock);
	if (s->mode != STORE_THROUGH) {
		/* Before a disk changes that a copy may be reading. */
		store_end_link(s);
		s->departed = false;
		rc = !s->pair.whole ? -EUCLEAN : s->foreign ? -ESTALE : 0;
		if (rc == 0 && seen && s->mode == STORE_HELD && held_uncommitted(s->held))
			rc = store_depart(s);
		if (rc == 0)
			rc = drain(s);
	}
	if (rc == 0 && s->mode != STORE_THROUGH) {
		if (s->mode == STORE_BACKUP)
			held_valve(s->held, false);
		s->mode = STORE_THROUGH;
		store_faults_through(s);
		store_shared_tidy(s);
		s->anew = true;
		s->paired = 0;
	}
	pthread_rwlock_unlock(&s->lock);
	pthread_mutex_unlock(&s->disks);
	store_room_again(s);
	if (rc != 0)
		store_wake(s); /* the thread tries again */
	return rc;
}

int store_through(struct store *s)
{
	return go_through(s, true);
}

int store_finish(struct store *s)
{
	return go_through(s, false);
}

/* After `through` there is nothing in the journal, and nothing held but in the open
 * epoch.  `lock` is held for writing. */
static int seal_anew(struct store *s, uint64_t epoch, struct held_epoch *out)
{
	uint64_t was = s->at.epoch;
	int rc = epoch == 0 ? -EINVAL : held_restart(s->held, epoch - 1);

	if (rc == 0)
		rc = held_seal(s->held, epoch, out);
	if (rc != 0) {
		held_restart(s->held, was);
		return rc;
	}
	store_is_at(s, epoch - 1);
	s->restart = epoch;
	s->anew = false;
	s->exact = true;
	s->heard = 0;
	return 0;
}

int store_seal(struct store *s, uint64_t epoch, struct held_epoch *out)
{
	int rc = -EINVAL;

	pthread_rwlock_wrlock(&s->lock);
	if (s->mode == STORE_BACKUP || (s->mode == STORE_THROUGH && !s->copying))
		rc = -EBUSY;
	else if (s->anew)
		rc = seal_anew(s, epoch, out);
	else if (epoch > s->at.epoch)
		rc = held_seal(s->held, epoch, out);
	if (rc == 0) {
		s->mode = STORE_HELD;
		s->at.epoch = epoch;
		if (s->copying)
			s->first = epoch;
		s->copying = false;
	}
	pthread_rwlock_unlock(&s->lock);
	if (rc == 0)
		store_wake(s);
	return rc;
}

int store_commit(struct store *s, uint64_t epoch)
{
	int rc = 0;

	pthread_rwlock_wrlock(&s->lock);
	if (epoch > s->at.committed) /* else it was, and may be dropped already */
		rc = held_commit(s->held, epoch);
	if (rc == 0 && epoch > s->at.committed)
		s->at.committed = epoch;
	pthread_rwlock_unlock(&s->lock);
	if (rc == 0)
		store_wake(s);
	return rc;
}

int store_go_back(struct store *s, uint64_t epoch)
{
	int rc = 0;

	if (epoch < s->at.committed || epoch > s->at.epoch)
		return -ENOENT;
	if (epoch > s->at.committed)
		rc = held_commit(s->held, epoch);
	if (rc == 0) {
		s->at.committed = epoch;
		if (s->config.shared)
			store_follow(s, epoch);
		rc = write_until(s, epoch);
	}
	if (rc == 0)
		rc = backing_forget(s->backing, epoch);
	if (rc == 0)
		rc = held_discard(s->held);
	if (rc < 0)
		return rc;
	held_restart(s->held, epoch);
	store_is_at(s, epoch);
	s->restart = 0;
	s->anew = false;
	return 0;
}

/* No memory but that of the guest that ran here can want them: they have all that it
 * wrote, whatever it counted meanwhile. */
static bool are_its_own(const struct store *s)
{
	return s->config.epoch == 0 && (s->mode == STORE_THROUGH ||
					(s->config.shared && s->newest_link == 0));
}

static int go_on(struct store *s, uint64_t epoch)
{
	int rc = backing_restart(s->backing, epoch);

	if (rc == 0)
		rc = held_restart(s->held, epoch);
	if (rc != 0)
		return rc;
	store_is_at(s, epoch);
	s->restart = 0;
	s->anew = false;
	return 0;
}

/* Without a disk, any epoch will do: the link may have begun after it, or be in its first copy. */
static int go_on_empty(struct store *s, uint64_t epoch)
{
	int rc;

	store_end_link(s);
	rc = forget_all(s);
	if (rc >= 0)
		rc = backing_abandon(s->backing);
	if (rc == 0)
		rc = pair_note(&s->pair, 0, 0, true);
	if (rc == 0)
		rc = go_on(s, epoch);
	s->whole = s->pair.whole;
	s->exact = rc == 0;
	return rc;
}

int store_takeover(struct store *s, uint64_t epoch)
{
	int rc;

	pthread_mutex_lock(&s->disks);
	pthread_rwlock_wrlock(&s->lock);
	if (s->mode == STORE_HELD) {
		rc = -EBUSY;
	} else if (store_is_empty(s)) {
		rc = go_on_empty(s, epoch);
	} else if (store_is_tainted(s)) {
		rc = -ESTALE;
	} else if (!s->exact) {
		rc = -ENOENT;
	} else if (!s->pair.whole) {
		rc = -EUCLEAN;
	} else if (are_its_own(s) && epoch != s->at.epoch) {
		rc = go_on(s, epoch);
	} else {
		store_end_link(s);
		rc = store_go_back(s, epoch);
	}
	if (rc == 0) {
		held_valve(s->held, false);
		s->mode = STORE_HELD;
	}
	pthread_rwlock_unlock(&s->lock);
	pthread_mutex_unlock(&s->disks);
	store_room_again(s);
	return rc;
}

int store_discard(struct store *s)
{
	int gone = 0, rc = 0;

	pthread_mutex_lock(&s->disks);
	pthread_rwlock_wrlock(&s->lock);
	if (s->mode != STORE_THROUGH && s->config.shared) {
		store_end_link(s);
		gone = forget_all(s);
	} else if (s->mode != STORE_THROUGH) {
		store_end_link(s);
		rc = write_until(s, s->at.committed);
		if (rc == 0 && s->at.journalled > s->at.committed)
			rc = backing_abandon(s->backing);
		gone = rc == 0 ? held_discard(s->held) : rc;
	}
	if (gone >= 0 && rc == 0)
		s->at.journalled = s->at.settled;
	pthread_rwlock_unlock(&s->lock);
	pthread_mutex_unlock(&s->disks);
	store_room_again(s);
	return gone;
}

void store_valve(struct store *s, bool open)
{
	pthread_rwlock_wrlock(&s->lock);
	if (s->mode != STORE_BACKUP)
		held_valve(s->held, open);
	pthread_rwlock_unlock(&s->lock);
	store_room_again(s);
}

/* 0: it is there; -EAGAIN: not yet. */
typedef int look_fn(struct store *s, uint64_t epoch);

static int is_journalled(struct store *s, uint64_t epoch)
{
	struct held_epoch e;

	if (s->mode == STORE_THROUGH)
		return -ENOENT;
	if (epoch <= (s->config.shared && s->mode == STORE_HELD ? s->at.settled :
								  s->at.journalled))
		return 0;
	return held_next(s->held, epoch - 1, &e) && e.epoch == epoch ? -EAGAIN : -ENOENT;
}

static int is_settled_after(struct store *s, uint64_t epoch)
{
	if (s->at.settled > epoch)
		return 0;
	return s->at.committed > epoch ? -EAGAIN : -ENOENT;
}

/* `patient`: a disk that fails may work again. */
static int await(struct store *s, uint64_t epoch, look_fn *look, bool patient)
{
	for (;;) {
		uint64_t seen;
		int failed, rc;

		pthread_mutex_lock(&s->wake);
		seen = s->events;
		failed = s->failed;
		pthread_mutex_unlock(&s->wake);
		pthread_rwlock_rdlock(&s->lock);
		rc = look(s, epoch);
		pthread_rwlock_unlock(&s->lock);
		if (rc != -EAGAIN)
			return rc;
		if (failed != 0 && failed != STORE_JOURNAL_FULL && !patient)
			return failed;
		pthread_mutex_lock(&s->wake);
		while (s->events == seen)
			pthread_cond_wait(&s->done, &s->wake);
		pthread_mutex_unlock(&s->wake);
	}
}

int store_await(struct store *s, uint64_t epoch)
{
	return await(s, epoch, is_journalled, false);
}

int store_outwait(struct store *s, uint64_t epoch)
{
	return await(s, epoch, is_journalled, !s->config.shared);
}

int store_await_settled(struct store *s, uint64_t epoch)
{
	return await(s, epoch, is_settled_after, false);
}

/* ---- status ---- */
static uint64_t sum_maps(struct store *s)
{
	uint64_t regions = 0;

	pthread_mutex_lock(&s->marks);
	for (unsigned int i = 0; i < s->config.disks; i++)
		regions += changes_regions(backing_changes(s->backing, i));
	pthread_mutex_unlock(&s->marks);
	return regions * s->region_bytes;
}

/* Of the copy under way, or as the maps say.  Whoever writes to the disks at this moment
 * is not waited for: the former sum is as good. */
static uint64_t differs(struct store *s)
{
	uint64_t sum = 0;
	bool copy;

	pthread_rwlock_rdlock(&s->lock);
	copy = s->todo[0] != NULL;
	for (unsigned int i = 0; copy && i < s->config.disks; i++)
		sum += todo_bytes(s->todo[i]);
	pthread_rwlock_unlock(&s->lock);
	if (!copy) {
		if (pthread_mutex_trylock(&s->disks) != 0)
			return s->differs;
		sum = sum_maps(s);
		pthread_mutex_unlock(&s->disks);
	}
	s->differs = sum;
	return sum;
}

void store_status(struct store *s, struct store_status *out)
{
	uint64_t bytes = differs(s);

	pthread_rwlock_rdlock(&s->lock);
	*out = s->at;
	out->mode = s->mode;
	out->room = held_state(s->held);
	held_use(s->held, &out->use);
	out->whole = s->whole || store_is_empty(s);
	out->link = s->link_state;
	pthread_rwlock_unlock(&s->lock);
	out->differs = bytes;
	pthread_mutex_lock(&s->wake);
	out->waiting = s->waiting;
	out->failed = s->failed == STORE_JOURNAL_FULL ? 0 : s->failed;
	pthread_mutex_unlock(&s->wake);
	if (out->failed == 0)
		out->failed = store_fault(s, out->mode);
}
