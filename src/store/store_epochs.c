/* SPDX-License-Identifier: GPL-2.0-or-later */
/* store_epochs.c - what remusd asks a store for. */
#include <errno.h>
#include <sys/socket.h>

#include "store_faults.h"
#include "store_link.h"
#include "store_priv.h"
#include "store_shared.h"
#include "util.h"

void store_end_pace(struct store *s)
{
	store_limits_end_pace(&s->limits);
	if (s->page != NULL)
		s->page->read_limit = s->page->plain = s->page->blocks.secret = 0;
}

void store_end_link(struct store *s)
{
	if (s->epochs.link != NULL)
		link_shut(s->epochs.link);
	s->epochs.link = NULL;
	s->epochs.link_state = STORE_LINK_NONE;
	s->epochs.copying = false;
	s->epochs.first = 0;
	store_end_pace(s);
}

int store_hold(struct store *s)
{
	int rc = 0;

	pthread_rwlock_wrlock(&s->epochs.lock);
	if (s->epochs.mode == STORE_BACKUP)
		rc = -EBUSY;
	else
		s->epochs.mode = STORE_HELD;
	pthread_rwlock_unlock(&s->epochs.lock);
	return rc;
}

/* Sealed epochs up to this one, to the journal and the disks.  Both locks are held. */
static int write_until(struct store *s, uint64_t epoch)
{
	struct held_epoch e;
	int rc = store_mend_journal(s, true);

	while (rc == 0 && held_next(s->epochs.held, s->epochs.at.journalled, &e) &&
	       e.epoch <= epoch) {
		rc = store_journal(s, &e);
		if (rc == 0)
			s->epochs.at.journalled = e.epoch;
		if (rc == JOURNAL_FULL && s->epochs.at.settled < s->epochs.at.journalled) {
			rc = store_settle(s, epoch);
			if (rc == 0)
				s->epochs.at.settled = s->epochs.at.journalled;
		}
	}
	if (rc == 0)
		rc = store_settle(s, epoch);
	if (rc == 0 && s->epochs.at.settled < epoch)
		s->epochs.at.settled = epoch < s->epochs.at.journalled ? epoch :
									 s->epochs.at.journalled;
	store_drop_settled(s);
	return rc;
}

/* What the other node's guest wrote, or one that may have gone on there.  Nothing of it is
 * ours to write.  `epochs` for writing. */
static int forget_all(struct store *s)
{
	int gone = held_discard(s->epochs.held);

	if (gone < 0)
		return gone;
	held_forget(s->epochs.held);
	store_is_at(s, s->epochs.at.epoch);
	s->epochs.exact = false;
	return gone;
}

/* All that is held, to the disks.  Both locks are held. */
static int drain(struct store *s)
{
	struct held_epoch e;
	int rc;

	if (s->epochs.mode == STORE_BACKUP && s->config.shared) {
		rc = forget_all(s);
		return rc < 0 ? rc : 0;
	}
	/* Of an epoch that was still on its way here nothing is whole. */
	if (s->epochs.mode == STORE_BACKUP && s->epochs.at.epoch > s->epochs.at.committed)
		rc = held_commit(s->epochs.held, s->epochs.at.epoch);
	else
		rc = 0;
	if (rc == 0 && s->epochs.mode == STORE_BACKUP)
		rc = held_discard(s->epochs.held);
	if (rc >= 0)
		rc = held_seal(s->epochs.held, s->epochs.at.epoch + 1, &e);
	if (rc != 0)
		return rc;
	if (s->epochs.anew)
		s->epochs.restart = e.epoch;
	s->epochs.anew = false;
	s->epochs.at.committed = ++s->epochs.at.epoch;
	held_commit(s->epochs.held, s->epochs.at.epoch);
	return write_until(s, BACKING_ALL);
}

/* `seen`: what is held becomes the guest's past, which the backup lacks. */
static int go_through(struct store *s, bool seen)
{
	int rc = 0;

	pthread_mutex_lock(&s->disks.lock);
	pthread_rwlock_wrlock(&s->epochs.lock);
	if (s->epochs.mode != STORE_THROUGH) {
		/* Before a disk changes that a copy may be reading. */
		store_end_link(s);
		backing_apart(s->disks.backing);
		s->marks.departed = false;
		rc = !s->disks.pair.whole ? -EUCLEAN : s->accepting.foreign ? -ESTALE : 0;
		if (rc == 0 && seen && s->epochs.mode == STORE_HELD &&
		    held_uncommitted(s->epochs.held))
			rc = store_depart(s);
		if (rc == 0)
			rc = drain(s);
	}
	if (rc == 0 && s->epochs.mode != STORE_THROUGH) {
		if (s->epochs.mode == STORE_BACKUP)
			store_close_valve(s);
		s->epochs.mode = STORE_THROUGH;
		store_faults_through(s);
		store_shared_tidy(s);
		s->epochs.anew = true;
		s->disks.paired = 0;
	}
	pthread_rwlock_unlock(&s->epochs.lock);
	pthread_mutex_unlock(&s->disks.lock);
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
 * epoch.  `epochs` is held for writing. */
static int seal_anew(struct store *s, uint64_t epoch, struct held_epoch *out)
{
	uint64_t was = s->epochs.at.epoch;
	int rc = epoch == 0 ? -EINVAL : held_restart(s->epochs.held, epoch - 1);

	if (rc == 0)
		rc = held_seal(s->epochs.held, epoch, out);
	if (rc != 0) {
		held_restart(s->epochs.held, was);
		return rc;
	}
	store_is_at(s, epoch - 1);
	s->epochs.restart = epoch;
	s->epochs.anew = false;
	s->epochs.exact = true;
	s->epochs.heard = 0;
	return 0;
}

int store_seal(struct store *s, uint64_t epoch, struct held_epoch *out)
{
	int rc = -EINVAL;

	pthread_rwlock_wrlock(&s->epochs.lock);
	if (s->epochs.mode == STORE_BACKUP ||
	    (s->epochs.mode == STORE_THROUGH && !s->epochs.copying))
		rc = -EBUSY;
	else if (s->epochs.anew)
		rc = seal_anew(s, epoch, out);
	else if (epoch > s->epochs.at.epoch)
		rc = held_seal(s->epochs.held, epoch, out);
	if (rc == 0) {
		s->epochs.mode = STORE_HELD;
		s->epochs.at.epoch = epoch;
		if (s->epochs.copying)
			s->epochs.first = epoch;
		s->epochs.copying = false;
		if (s->epochs.link != NULL)
			store_limits_sealed(&s->limits, epoch,
					    s->page != NULL ? s->page->interval_ns : 0);
	}
	pthread_rwlock_unlock(&s->epochs.lock);
	if (rc == 0)
		store_wake(s);
	return rc;
}

int store_commit(struct store *s, uint64_t epoch)
{
	int rc = 0;

	pthread_rwlock_wrlock(&s->epochs.lock);
	if (epoch > s->epochs.at.committed) /* else it was, and may be dropped already */
		rc = held_commit(s->epochs.held, epoch);
	if (rc == 0 && epoch > s->epochs.at.committed)
		s->epochs.at.committed = epoch;
	store_tell_pace(s);
	pthread_rwlock_unlock(&s->epochs.lock);
	if (rc == 0)
		store_wake(s);
	return rc;
}

int store_go_back(struct store *s, uint64_t epoch)
{
	int rc = 0;

	if (epoch < s->epochs.at.committed || epoch > s->epochs.at.epoch)
		return -ENOENT;
	if (epoch > s->epochs.at.committed)
		rc = held_commit(s->epochs.held, epoch);
	if (rc == 0) {
		s->epochs.at.committed = epoch;
		if (s->config.shared)
			store_follow(s, epoch);
		rc = write_until(s, epoch);
	}
	if (rc == 0)
		rc = backing_forget(s->disks.backing, epoch);
	if (rc == 0)
		rc = held_discard(s->epochs.held);
	if (rc < 0)
		return rc;
	held_restart(s->epochs.held, epoch);
	store_is_at(s, epoch);
	s->epochs.restart = 0;
	s->epochs.anew = false;
	return 0;
}

/* No memory but that of the guest that ran here can want them: they have all that it
 * wrote, whatever it counted meanwhile. */
static bool are_its_own(const struct store *s)
{
	return s->config.epoch == 0 && (s->epochs.mode == STORE_THROUGH ||
					(s->config.shared && s->epochs.newest_link == 0));
}

static int go_on(struct store *s, uint64_t epoch)
{
	int rc = backing_restart(s->disks.backing, epoch);

	if (rc == 0)
		rc = held_restart(s->epochs.held, epoch);
	if (rc != 0)
		return rc;
	store_is_at(s, epoch);
	s->epochs.restart = 0;
	s->epochs.anew = false;
	return 0;
}

/* Without a disk, any epoch will do: the link may have begun after it, or be in its first copy. */
static int go_on_empty(struct store *s, uint64_t epoch)
{
	int rc;

	store_end_link(s);
	rc = store_mend_journal(s, true);
	if (rc == 0)
		rc = backing_abandon(s->disks.backing);
	if (rc == 0) /* only now: the journal is mended from what is held */
		rc = forget_all(s);
	if (rc >= 0)
		rc = pair_note(&s->disks.pair, 0, 0, true);
	if (rc == 0)
		rc = go_on(s, epoch);
	s->epochs.whole = s->disks.pair.whole;
	s->epochs.exact = rc == 0;
	return rc;
}

int store_takeover(struct store *s, uint64_t epoch)
{
	int rc;

	pthread_mutex_lock(&s->disks.lock);
	pthread_rwlock_wrlock(&s->epochs.lock);
	if (s->epochs.mode == STORE_HELD) {
		rc = -EBUSY;
	} else if (store_is_empty(s)) {
		rc = go_on_empty(s, epoch);
	} else if (store_is_tainted(s)) {
		rc = -ESTALE;
	} else if (!s->epochs.exact) {
		rc = -ENOENT;
	} else if (!s->disks.pair.whole) {
		rc = -EUCLEAN;
	} else if (are_its_own(s) && epoch != s->epochs.at.epoch) {
		rc = go_on(s, epoch);
	} else {
		store_end_link(s);
		rc = store_go_back(s, epoch);
	}
	if (rc == 0) {
		backing_apart(s->disks.backing);
		store_close_valve(s);
		s->epochs.mode = STORE_HELD;
	}
	pthread_rwlock_unlock(&s->epochs.lock);
	pthread_mutex_unlock(&s->disks.lock);
	store_room_again(s);
	return rc;
}

int store_discard(struct store *s)
{
	int gone = 0, rc = 0;

	pthread_mutex_lock(&s->disks.lock);
	pthread_rwlock_wrlock(&s->epochs.lock);
	if (s->epochs.mode != STORE_THROUGH && s->config.shared) {
		store_end_link(s);
		gone = forget_all(s);
	} else if (s->epochs.mode != STORE_THROUGH) {
		store_end_link(s);
		rc = write_until(s, s->epochs.at.committed);
		if (rc == 0 && s->epochs.at.journalled > s->epochs.at.committed)
			rc = backing_abandon(s->disks.backing);
		gone = rc == 0 ? held_discard(s->epochs.held) : rc;
	}
	if (gone >= 0 && rc == 0)
		s->epochs.at.journalled = s->epochs.at.settled;
	pthread_rwlock_unlock(&s->epochs.lock);
	pthread_mutex_unlock(&s->disks.lock);
	store_room_again(s);
	return gone;
}

struct store_limits *store_limits_of(struct store *s)
{
	return &s->limits;
}

void store_valve(struct store *s, bool open)
{
	store_limits_valve(&s->limits, open);
	pthread_rwlock_wrlock(&s->epochs.lock);
	if (s->epochs.mode != STORE_BACKUP)
		held_valve(s->epochs.held, open);
	pthread_rwlock_unlock(&s->epochs.lock);
	store_room_again(s);
}

/* 0: it is there; -EAGAIN: not yet. */
typedef int look_fn(struct store *s, uint64_t epoch);

static int is_journalled(struct store *s, uint64_t epoch)
{
	struct held_epoch e;

	if (s->epochs.mode == STORE_THROUGH)
		return -ENOENT;
	if (epoch <= (s->config.shared && s->epochs.mode == STORE_HELD ? s->epochs.at.settled :
									 s->epochs.at.journalled))
		return 0;
	return held_next(s->epochs.held, epoch - 1, &e) && e.epoch == epoch ? -EAGAIN : -ENOENT;
}

static int is_settled_after(struct store *s, uint64_t epoch)
{
	if (s->epochs.at.settled > epoch)
		return 0;
	return s->epochs.at.committed > epoch ? -EAGAIN : -ENOENT;
}

/* `patient`: a disk that fails may work again. */
static int await(struct store *s, uint64_t epoch, look_fn *look, bool patient)
{
	for (;;) {
		uint64_t seen;
		int failed, rc;

		pthread_mutex_lock(&s->wake.lock);
		seen = s->wake.events;
		failed = s->wake.failed;
		pthread_mutex_unlock(&s->wake.lock);
		pthread_rwlock_rdlock(&s->epochs.lock);
		rc = look(s, epoch);
		pthread_rwlock_unlock(&s->epochs.lock);
		if (rc != -EAGAIN)
			return rc;
		if (failed != 0 && failed != JOURNAL_FULL && !patient)
			return failed;
		pthread_mutex_lock(&s->wake.lock);
		while (s->wake.events == seen)
			pthread_cond_wait(&s->wake.done, &s->wake.lock);
		pthread_mutex_unlock(&s->wake.lock);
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
	int rc;

	store_want_settled(s, true);
	rc = await(s, epoch, is_settled_after, false);
	store_want_settled(s, false);
	return rc;
}

/* ---- status ---- */
static uint64_t sum_maps(struct store *s)
{
	uint64_t regions = 0;

	pthread_mutex_lock(&s->marks.lock);
	for (unsigned int i = 0; i < s->config.disks; i++)
		regions += changes_regions(backing_changes(s->disks.backing, i));
	pthread_mutex_unlock(&s->marks.lock);
	return regions * s->region_bytes;
}

/* Of the copy under way, or as the maps say.  Whoever writes to the disks at this moment
 * is not waited for: the former sum is as good. */
static uint64_t differs(struct store *s)
{
	uint64_t sum = 0;
	bool copy;

	pthread_rwlock_rdlock(&s->epochs.lock);
	copy = s->epochs.todo[0] != NULL;
	for (unsigned int i = 0; copy && i < s->config.disks; i++)
		sum += todo_bytes(s->epochs.todo[i]);
	pthread_rwlock_unlock(&s->epochs.lock);
	if (!copy) {
		if (pthread_mutex_trylock(&s->disks.lock) != 0)
			return s->differs;
		sum = sum_maps(s);
		pthread_mutex_unlock(&s->disks.lock);
	}
	s->differs = sum;
	return sum;
}

void store_status(struct store *s, struct store_status *out)
{
	uint64_t bytes = differs(s);
	struct disk_summary seen;

	pthread_rwlock_rdlock(&s->epochs.lock);
	*out = s->epochs.at;
	out->mode = s->epochs.mode;
	out->room = held_state(s->epochs.held);
	held_use(s->epochs.held, &out->use);
	out->whole = s->epochs.whole || store_is_empty(s) ||
		     (s->epochs.link == NULL && store_summary(s, &seen) && !seen.torn);
	out->link = s->epochs.link_state;
	pthread_rwlock_unlock(&s->epochs.lock);
	out->differs = bytes;
	pthread_mutex_lock(&s->wake.lock);
	out->waiting = s->wake.waiting;
	out->failed = s->wake.failed == JOURNAL_FULL ? 0 : s->wake.failed;
	pthread_mutex_unlock(&s->wake.lock);
	if (out->failed == 0)
		out->failed = store_fault(s, out->mode);
}
