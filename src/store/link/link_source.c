/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "link_source.h"

#include <endian.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "byte_order.h"
#include "discard.h"
#include "pairing.h"
#include "store_priv.h"
#include "store_undo.h"
#include "verify.h"

#define ROWS_AT (STORE_FRAME_HEADER_BYTES + WORD_HEAD_BYTES)
#define NAME_IT "'remusctl status' shows both; 'remusctl source' on one node discards the other's"

void source_free(struct link_source *x)
{
	free(x->samples);
}

static uint64_t row(const struct word *w, size_t i)
{
	return load_le64(w->rows + i * sizeof(uint64_t));
}

static int put_numbers(struct link *l, uint8_t *frame, unsigned int type, struct word *w,
		       const uint64_t *numbers)
{
	for (size_t i = 0; i < w->nrows; i++) {
		uint64_t n = htole64(numbers[i]);

		memcpy(frame + ROWS_AT + i * sizeof(n), &n, sizeof(n));
	}
	return link_put(l, frame, word_put(frame, type, w));
}

static int put_summary(struct link *l, uint8_t *frame, unsigned int type)
{
	struct word w = { .what = WORD_SUMMARY };
	struct disk_summary ours;

	store_summary(l->store, &ours);
	w.nrows = disk_summary_put_all(frame + ROWS_AT, &ours) / 8;
	return link_put(l, frame, word_put(frame, type, &w));
}

static int get_summary(struct link *l, struct link_source *x, const struct word *w)
{
	int rc = disk_summary_get(w->rows, w->nrows * 8, &x->theirs);

	x->heard = rc == 0;
	if (x->heard)
		l->store->peer_changed_ms = x->theirs.changed_ms;
	return rc;
}

static const char *objection(const struct disk_summary *source, const struct disk_summary *target)
{
	if (source->condition != DISKS_KNOWN)
		return "another program has changed the primary's disks";
	switch (target->condition) {
	case DISKS_NEW:
		return "the backup's disks have content of unknown origin";
	case DISKS_CHANGED:
		return "another program has changed the backup's disks";
	case DISKS_REPLACED:
		return "a disk of the backup was replaced by one that is not blank";
	default:
		return "the backup's disks have writes that the primary's lack";
	}
}

/* Blank disks are void.  Otherwise the source includes their writes, or was named by an
 * administrator; disks_may_overwrite() tells either. */
static struct discard_permit decide_overwrite(const struct disk_summary *target, bool proven)
{
	struct copy_facts facts = { .empty = proven && target->content == 0,
				    .other_as_new = proven,
				    .other_may_run = proven };

	return discard_decide(COPY_DISK, &facts);
}

/* 0, and a permit for the target's disks; or the link has failed. */
static int judge(struct link *l, const struct disk_summary *source,
		 const struct disk_summary *target, struct discard_permit *permit)
{
	enum overwrite verdict = disks_may_overwrite(source, target);

	*permit = decide_overwrite(target, verdict == OVERWRITE_YES);
	if (discard_allowed(permit, COPY_DISK))
		return 0;
	if (verdict == OVERWRITE_UNDECIDED)
		return link_fail(l, 0, "the backup is still reading its disks, to compare them");
	return link_fail(l, 0, "%s, so nothing is copied: " NAME_IT, objection(source, target));
}

/* ---- the primary ---- */

static int get_samples(struct store *s, struct link_source *x, const struct word *w)
{
	if (w->disk >= s->config.disks || w->nrows > SAMPLES_MAX)
		return 0; /* HAVE says that it has other disks */
	if (x->samples == NULL)
		x->samples = calloc((size_t)s->config.disks * SAMPLES_MAX, sizeof(*x->samples));
	if (x->samples == NULL)
		return -ENOMEM;
	for (size_t i = 0; w->number == s->disk[w->disk].bytes && i < w->nrows; i++)
		x->samples[(size_t)w->disk * SAMPLES_MAX + i] = row(w, i);
	return 0;
}

int source_heard(struct link *l, struct link_source *x, const struct word *w)
{
	return w->what == WORD_SUMMARY ? get_summary(l, x, w) : get_samples(l->store, x, w);
}

/* Disks that have had other backups since they left this one behind are judged by what they had
 * then: the later copies do not make up for writes that they had lost before. */
static void recall_progress(struct store *s, const struct disk_summary *theirs,
			    struct disk_summary *ours)
{
	const struct disk_progress *then;

	pthread_mutex_lock(&s->disks.lock);
	then = pairing_left_at(s->disks.backing, theirs->progress.pair);
	if (then != NULL)
		ours->progress = *then;
	pthread_mutex_unlock(&s->disks.lock);
}

/* Another node than the one that has adopted our newest id gets an id of its own.  Otherwise a
 * snapshot from between the two copies would seem to include what the second node has got. */
static bool needs_another_id(struct store *s, const struct word *have)
{
	const struct pair *pair = &s->disks.pair;
	bool needs;

	pthread_mutex_lock(&s->disks.lock);
	needs = pair->id != 0 && pair->offered == 0 && !pair_matches(pair, have->id, have->offered);
	pthread_mutex_unlock(&s->disks.lock);
	return needs;
}

/* A guest that writes through has departed from the backup, though it has not written yet: the
 * lineage must not change between the offer and the first epoch. */
int source_judge(struct link *l, const struct link_source *x, const struct word *have)
{
	struct store *s = l->store;
	struct discard_permit unused; /* the backup makes its own */
	struct disk_summary ours;
	bool another;
	int rc = 0;

	if (s->guard == NULL || have->detail != 0)
		return 0;
	if (!x->heard)
		return -EBADMSG;
	another = needs_another_id(s, have);
	pthread_rwlock_rdlock(&s->epochs.lock);
	pthread_mutex_lock(&s->marks.lock);
	store_summary(s, &ours);
	if (another && (ours.lineage.flags & LINEAGE_UNSHARED) == 0)
		s->marks.departed = false;
	if (s->epochs.mode == STORE_THROUGH)
		rc = store_depart(s);
	pthread_mutex_unlock(&s->marks.lock);
	pthread_rwlock_unlock(&s->epochs.lock);
	if (rc != 0)
		return link_fail(l, rc, "%s/guard: %s", s->config.state, strerror(-rc));
	store_summary(s, &ours);
	recall_progress(s, &x->theirs, &ours);
	return judge(l, &ours, &x->theirs, &unused);
}

struct disk_progress source_progress(const struct link_source *x, const struct word *have)
{
	if (x->theirs.has_progress)
		return x->theirs.progress;
	return plan_progress_of_epoch(have->id, have->number, x->theirs.torn);
}

/* `disks` is held.  The lineage stays as it is until the first epoch. */
static void note_line(struct store *s)
{
	struct disk_summary ours;

	guard_summary(s->guard, &ours);
	s->disks.pair.line = (struct disk_line){ ours.lineage.family, ours.lineage.count };
}

bool source_grows(const struct link_source *x, unsigned int disk)
{
	return x->heard && (x->theirs.files >> disk & 1) != 0;
}

/* A digest is withdrawn before its region is written, so one that is known is current. */
void source_compare(struct store *s, const struct link_source *x, struct todo *const *todo)
{
	for (unsigned int d = 0; s->guard != NULL && x->samples != NULL && d < s->config.disks;
	     d++) {
		const uint64_t *theirs = x->samples + (size_t)d * SAMPLES_MAX;
		uint64_t ours[SAMPLES_MAX];
		struct sample_places places;
		unsigned int differing = 0;
		char text[200];

		guard_samples(s->guard, d, &places, ours);
		if (places.disk_bytes != s->disk[d].bytes)
			continue; /* the guard samples all of a larger volume */
		for (unsigned int i = 0; i < places.n; i++) {
			if (ours[i] == theirs[i] || ours[i] == SAMPLE_UNKNOWN ||
			    theirs[i] == SAMPLE_UNKNOWN || todo_has(todo[d], places.at[i]))
				continue;
			verify_dispute(s, place_range(d, places.at[i], SAMPLE_BYTES));
			differing++;
		}
		if (differing == 0)
			continue;
		snprintf(
			text, sizeof(text),
			"%s differs from the backup's in %u samples where neither dirty bitmap has "
			"a bit: the disks will be verified",
			s->config.disk[d].name, differing);
		s->config.say(text);
	}
}

int source_offer(struct link *l, uint8_t *frame)
{
	struct store *s = l->store;
	struct word w = { .what = WORD_SIZES, .nrows = s->config.disks };
	uint64_t sizes[HELD_DISKS_MAX];
	int rc;

	if (s->guard == NULL)
		return 0;
	rc = guard_share(s->guard);
	if (rc != 0)
		return link_fail(l, rc, "%s/guard: %s", s->config.state, strerror(-rc));
	pthread_mutex_lock(&s->disks.lock);
	note_line(s);
	pthread_mutex_unlock(&s->disks.lock);
	for (unsigned int i = 0; i < s->config.disks; i++)
		sizes[i] = s->disk[i].bytes;
	rc = put_summary(l, frame, STORE_FRAME_DATA);
	return rc == 0 ? put_numbers(l, frame, STORE_FRAME_DATA, &w, sizes) : rc;
}

int source_unchanged(struct link *l)
{
	if (!store_is_tainted(l->store))
		return 0;
	return link_fail(l, 0,
			 "another program has changed the primary's disks, so the resync is "
			 "aborted");
}

/* ---- the backup ---- */

int source_tell(struct link *l, uint8_t *frame)
{
	struct store *s = l->store;
	bool tainted;
	int rc;

	if (s->guard == NULL)
		return 0;
	tainted = store_is_tainted(s);
	rc = put_summary(l, frame, STORE_FRAME_STATE);
	for (unsigned int d = 0; rc == 0 && !tainted && d < s->config.disks; d++) {
		struct word w = { .what = WORD_SAMPLES, .disk = d };
		uint64_t digests[SAMPLES_MAX];
		struct sample_places places;

		guard_samples(s->guard, d, &places, digests);
		w.number = places.disk_bytes;
		w.nrows = places.n;
		rc = put_numbers(l, frame, STORE_FRAME_STATE, &w, digests);
	}
	return rc;
}

/* The summary that is offered says what the lineage will be.  Its bearer may have lost the
 * flag UNORDERED by the offer, and with it the right to a backup of another family. */
static int judge_offer(struct link *l, const struct link_source *x, struct disk_summary *ours,
		       struct discard_permit *permit)
{
	struct disk_summary source = x->theirs;
	const bool reading = guard_is_reading(l->store->guard);
	int rc = guard_check(l->store->guard);

	if (rc != 0)
		return link_fail(l, rc, "cannot check the backup's disks: %s", strerror(-rc));
	store_summary(l->store, ours);
	if (!x->heard)
		return -EBADMSG;
	if (reading && source.lineage.named_ms <= ours->changed_ms)
		return link_fail(
			l, 0,
			"the backup is still reading its disks, to be sure that they are "
			"blank: wait, or discard what they may hold by 'remusctl source' on "
			"the primary");
	if ((source.lineage.flags & LINEAGE_UPGRADED) != 0)
		source.lineage.flags |= LINEAGE_UNORDERED;
	return judge(l, &source, ours, permit);
}

static void restart(const struct store *s)
{
	s->config.say("the disks have the primary's size now: the store restarts");
	_exit(EXIT_FAILURE); /* nbdkit would wait for the QEMU that is connected */
}

/* A smaller size takes effect only when the disks are adopted, so that it hides none of their data. */
static int take_sizes(struct link *l, const struct link_source *x, const struct word *w)
{
	struct store *s = l->store;
	struct disk_summary ours = { 0 };
	struct discard_permit permit;
	bool grown = false;
	int rc = w->nrows == s->config.disks ? judge_offer(l, x, &ours, &permit) : -EBADMSG;
	const uint32_t foreign = disks_unknown(&ours) | ~ours.content;
	const enum rest_of_disk rest =
		ours.lineage.named_ms == x->theirs.lineage.named_ms ? REST_UNUSED : REST_OF_GUEST;

	for (unsigned int i = 0; rc == 0 && i < s->config.disks; i++) {
		if (row(w, i) % DISK_SECTOR != 0 || (row(w, i) != 0) != store_has_disk(s, i))
			return -EBADMSG;
		grown |= row(w, i) > s->disk[i].bytes;
		if (row(w, i) <= s->sizes.capacity[i]) {
			rc = store_sizes_follow(s, i, row(w, i),
						(foreign >> i & 1) != 0 ? REST_FOREIGN : rest);
			if (rc != 0)
				return link_fail(l, rc, "%s/sizes: %s", s->config.state,
						 strerror(-rc));
			continue;
		}
		if (row(w, i) > INT64_MAX || (ours.files >> i & 1) == 0)
			return -EBADMSG;
		if (ftruncate(s->disk[i].fd, (off_t)row(w, i)) != 0)
			return link_fail(l, -errno, "cannot enlarge %s on the backup: %s",
					 s->config.disk[i].path, strerror(errno));
	}
	if (!grown)
		return rc;
	rc = guard_grown(s->guard);
	if (rc != 0)
		return link_fail(l, rc, "%s/guard: %s", s->config.state, strerror(-rc));
	restart(s);
	return 0;
}

int source_offered(struct link *l, struct link_source *x, const struct word *w)
{
	if (l->store->guard == NULL)
		return -EBADMSG;
	return w->what == WORD_SUMMARY ? get_summary(l, x, w) : take_sizes(l, x, w);
}

/* Torn before the lineage changes: after a crash in between, nothing boots from the disks as they are. */
static int adopt(struct link *l, const struct link_source *x, uint64_t id,
		 const struct disk_summary *ours, const struct discard_permit *permit)
{
	struct store *s = l->store;
	int rc;

	if (!discard_allowed(permit, COPY_DISK))
		return link_fail(l, 0,
				 "the backup's disks may be the newest, so nothing is copied");
	/* The primary may have planned by maps that are wrong. */
	if (guard_outdated(s->guard))
		return link_fail(l, 0, "another program is using the backup's disks");
	rc = store_undo_begin(s, ours, id);
	if (rc == 0)
		rc = pair_note(&s->disks.pair, s->disks.pair.id, s->disks.pair.offered, false);
	if (rc == 0 && ours->condition >= DISKS_LOST)
		rc = store_forget_pairs(s);
	if (rc == 0 && s->accepting.foreign)
		rc = backing_abandon(s->disks.backing);
	if (rc == 0)
		rc = guard_adopt(s->guard, &x->theirs.lineage);
	if (rc == 0) {
		s->accepting.foreign = s->accepting.suspect = s->touched = false;
		note_line(s);
		rc = pairing_adopt(s->disks.backing, &s->disks.pair, id);
	}
	return rc == 0 ? 0 : link_fail(l, rc, "%s: %s", s->config.state, strerror(-rc));
}

static int write_run(void *backing, const struct run *r)
{
	return backing_through(backing, r);
}

/* Whoever gets all of a larger disk one day must not find a former user's data there. */
static int clear_rest(struct store *s, unsigned int disk)
{
	const uint64_t from = store_sizes_noted(s, disk), to = s->disk[disk].bytes;
	const struct run rest = {
		.disk = disk, .kind = EXTENT_TRIM, .offset = from, .bytes = to - from
	};
	int rc;

	if (from == 0 || from >= to)
		return 0;
	rc = undo_write(s->disks.undo, &rest, write_run, s->disks.backing);
	if (rc == 0)
		rc = undo_flush(s->disks.undo, write_run, s->disks.backing);
	return rc == 0 ? backing_flush(s->disks.backing) : rc;
}

int source_adopt(struct link *l, const struct link_source *x, uint64_t id)
{
	struct store *s = l->store;
	struct discard_permit permit = { 0 };
	struct disk_summary ours = { 0 };
	int rc = judge_offer(l, x, &ours, &permit);

	if (rc == 0)
		rc = adopt(l, x, id, &ours, &permit);
	for (unsigned int i = 0; rc == 0 && i < s->config.disks; i++)
		if ((ours.content >> i & 1) != 0 && (rc = clear_rest(s, i)) != 0)
			return link_fail(l, rc, "cannot clear the rest of %s: %s",
					 s->config.disk[i].path, strerror(-rc));
	if (rc == 0 && store_sizes_changed(s))
		restart(s);
	return rc;
}
