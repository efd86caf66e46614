/* SPDX-License-Identifier: GPL-2.0-or-later */
/* verify_worker.c - a thread that compares batches on the primary, and digests on the backup. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include "util.h"
#include "verify_priv.h"

#define UNIT (UINT64_C(1) << VERIFY_UNIT_LOG2)
#define BATCH_BYTES_MAX (UINT64_C(64) << 20)
#define BATCHES_A_SECOND 4u
#define READS_A_SECOND 32u
#define REPAIRS_MAX 2u /* of one batch */

/* ioprio_set(2): this thread; best effort, the lowest level.  The idle class may starve. */
#define IOPRIO_THREAD 1
#define IOPRIO_LOWEST (2 << 13 | 7)

/* The share of the rate that is one read, or one batch. */
static uint64_t share(const struct store *s, unsigned int a_second, uint64_t most)
{
	uint64_t bytes = s->config.verify_rate / a_second / UNIT * UNIT;

	return s->config.verify_rate == 0 ? most : max_u64(UNIT, min_u64(bytes, most));
}

/* `mutex` is held. */
static bool is_wanted(const struct verify_worker *w)
{
	const struct verifier *v = w->store->verifier;

	return !v->stop &&
	       (w->generation != 0 ? w->generation == v->generation : w->next_ask.id == 0);
}

static bool may_read(void *ctx, size_t bytes)
{
	struct verify_worker *w = ctx;
	struct verifier *v = w->store->verifier;
	uint64_t rate = w->store->config.verify_rate, at;
	bool wanted;

	pthread_mutex_lock(&v->mutex);
	at = max_u64(v->pace_ns, now_mono_ns());
	if (rate != 0)
		v->pace_ns = at + bytes * UINT64_C(1000000000) / rate;
	while ((wanted = is_wanted(w)) && now_mono_ns() < at)
		verify_wait_until(v, at);
	pthread_mutex_unlock(&v->mutex);
	return wanted && verify_peer(w->store).link == w->link;
}

static uint64_t unit_offset(const struct verify_ask *a, size_t n)
{
	return a->offset + ((uint64_t)a->unit[n] << a->unit_log2);
}

/* Smaller units are asked for only where the guest has just written. */
static void check_hashes(struct verify_worker *w, const struct hash_watch *watch)
{
	const struct verify_ask *a = &w->ask;

	memcpy(w->expected, w->ours.digest, a->units * sizeof(w->expected[0]));
	for (size_t i = 0, n; a->unit_log2 == VERIFY_UNIT_LOG2 && i < a->units; i += n) {
		struct hash_row row = { watch, a->disk, unit_offset(a, i), 0, false };

		for (n = 1; i + n < a->units && a->unit[i + n] == a->unit[i] + n;)
			n++;
		row.bytes = min_u64(n * UNIT, a->offset + a->bytes - row.offset);
		hashes_check(store_hashes(w->store), &row, w->ours.digest + i, w->expected + i);
	}
}

static bool digest(struct verify_worker *w)
{
	struct store *s = w->store;
	const struct verify_ask *a = &w->ask;
	struct hash_watch watch;
	bool is_read;

	w->ours.id = a->id;
	if (!verify_await_settled(s, w->link, a->epoch))
		return false;
	hashes_watch(store_hashes(s), &watch, a->disk, a->offset, a->bytes);
	is_read = verify_digest(&w->reader, &s->verifier->disk[a->disk], a, w->ours.digest) == 0;
	if (is_read)
		check_hashes(w, &watch);
	hashes_unwatch(store_hashes(s), &watch);
	return is_read;
}

/* ---- the backup ---- */
static void answer(struct verify_worker *w)
{
	if (!digest(w) || !store_has_disk(w->store, w->ask.disk))
		return;
	for (size_t n = 0; n < w->ask.units; n++)
		if (w->ours.digest[n] != w->expected[n])
			w->ours.digest[n] = VERIFY_UNREADABLE;
	verify_send(w->store, w->link, w->frame,
		    verify_put_digests(w->frame, &w->ours, w->ask.units));
}

/* ---- the primary; false: the batch is void ---- */
static bool begin_round(struct verify_worker *w)
{
	struct verifier *v = w->store->verifier;
	bool more;

	pthread_mutex_lock(&v->mutex);
	more = batch_ask(&w->batch, &w->ask);
	w->ask.id = ++w->asks * VERIFY_WORKERS + w->number;
	w->ask.epoch = v->sending_epoch;
	v->watchers += !w->watching;
	w->watching = true;
	pthread_mutex_unlock(&v->mutex);
	return more;
}

/* `mutex` is held. */
static void end_watch(struct verify_worker *w)
{
	if (w->watching)
		w->store->verifier->watchers--;
	w->watching = false;
}

/* False: the disk here refuses a repair, or the backup does. */
static bool weigh_unit(struct verify_worker *w, size_t n, uint64_t *theirs, bool may_mend)
{
	struct store *s = w->store;
	const struct verify_ask *a = &w->ask;
	const uint64_t at = unit_offset(a, n), bytes = min_u64(UNIT, a->offset + a->bytes - at);
	uint64_t *ours = &w->ours.digest[n];

	switch (batch_weigh(*ours, w->expected[n], *theirs)) {
	case EVIDENCE_SAYS_NOTHING:
		return true;
	case EVIDENCE_SAYS_MEND:
		if (!may_mend || !verify_mend(w, a->disk, at, *ours != VERIFY_UNREADABLE, ours))
			return false;
		w->mended += bytes;
		return true;
	case EVIDENCE_SAYS_NEITHER:
		*theirs = w->expected[n]; /* differs, and is no call for a repair */
		return true;
	case EVIDENCE_SAYS_BOTH_ALIKE:
		verify_note_damage(s, a->disk, at);
		hashes_mark(store_hashes(s), a->disk, at, bytes);
		return true;
	}
	return true;
}

/* Before the comparison, this node's own damage is mended. */
static void weigh(struct verify_worker *w, uint64_t *theirs)
{
	bool may_mend = true;

	for (size_t n = 0; w->ask.unit_log2 == VERIFY_UNIT_LOG2 && n < w->ask.units; n++)
		may_mend &= weigh_unit(w, n, &theirs[n], may_mend);
}

static bool end_round(struct verify_worker *w)
{
	struct verifier *v = w->store->verifier;
	uint64_t theirs[VERIFY_UNITS_MAX];
	bool wanted;

	/* Once the link has ended, the disks get writes that no epoch has shown. */
	if (verify_peer(w->store).link != w->link)
		return false;
	pthread_mutex_lock(&v->mutex);
	while ((wanted = is_wanted(w)) && w->theirs.id != w->ask.id)
		pthread_cond_wait(&v->changed, &v->mutex);
	memcpy(theirs, w->theirs.digest, sizeof(theirs));
	pthread_mutex_unlock(&v->mutex);
	if (!wanted)
		return false;
	weigh(w, theirs);
	pthread_mutex_lock(&v->mutex);
	batch_judge(&w->batch, &w->ask, w->ours.digest, theirs);
	pthread_mutex_unlock(&v->mutex);
	return true;
}

static bool compare(struct verify_worker *w)
{
	while (begin_round(w))
		if (!verify_send(w->store, w->link, w->frame, verify_put_ask(w->frame, &w->ask)) ||
		    !digest(w) || !end_round(w))
			return false;
	return true;
}

/* What cannot be read is left out, and the next comparison finds it still bad. */
static bool read_repair(struct verify_worker *w, uint64_t *at)
{
	const struct verify_batch *b = &w->batch;
	size_t bytes, n = 0;

	for (; n < VERIFY_REPAIR_UNITS && (bytes = batch_next_repair(b, at)) > 0; *at += UNIT) {
		const uint8_t *data;
		int rc = verify_read(&w->reader, &w->store->verifier->disk[b->disk],
				     b->offset + *at, bytes, &data);

		if (rc == -ECANCELED)
			return false;
		if (rc != 0)
			continue;
		memcpy(w->repair_unit[n].data, data, bytes);
		w->repair_unit[n].at = *at;
		w->repair_unit[n++].bytes = bytes;
	}
	w->repair_units = n;
	return true;
}

static bool hand_over_repair(struct verify_worker *w)
{
	struct verifier *v = w->store->verifier;
	bool wanted;

	pthread_mutex_lock(&v->mutex);
	w->repair = REPAIR_READY;
	while (w->repair == REPAIR_SENDING || (w->repair == REPAIR_READY && is_wanted(w)))
		pthread_cond_wait(&v->changed, &v->mutex);
	w->repair = REPAIR_NONE;
	wanted = is_wanted(w);
	pthread_mutex_unlock(&v->mutex);
	return wanted;
}

static bool repair(struct verify_worker *w)
{
	for (uint64_t at = 0; batch_next_repair(&w->batch, &at) > 0;)
		if (!read_repair(w, &at) || !hand_over_repair(w))
			return false;
	batch_recheck(&w->batch);
	return compare(w);
}

/* A new difference after another program had a disk open for writing speaks against this node's
 * disks (S10).  One that was known before does not.  `mutex` is held. */
static bool incriminates(const struct verify_worker *w)
{
	const struct store *s = w->store;
	const struct verify_batch *b = &w->batch;

	return s->touched && !s->accepting.suspect &&
	       !places_overlap(&s->verifier->state.disputed,
			       place_range(b->disk, batch_first_bad(b), 1));
}

static bool has_repairs(const struct verify_worker *w)
{
	uint64_t at = 0;

	return !w->store->accepting.suspect && batch_next_repair(&w->batch, &at) > 0;
}

/* Durably, before anything is done about it. */
static bool note_found(struct verify_worker *w, uint64_t end, uint64_t bytes)
{
	struct store *s = w->store;
	struct verifier *v = s->verifier;
	bool wanted, is_suspect;

	pthread_mutex_lock(&v->mutex);
	wanted = is_wanted(w);
	is_suspect = wanted && incriminates(w);
	if (is_suspect)
		s->accepting.suspect = true;
	if (wanted) {
		v->open += bytes;
		verify_found(&v->state, v->open, end);
		places_add_all(&v->state.disputed, &w->batch.disputed);
		verify_wake(v);
	}
	pthread_mutex_unlock(&v->mutex);
	if (!wanted)
		return false;
	if (is_suspect)
		verify_say(
			s,
			"verification repairs nothing from this node: another program had a disk open for writing");
	verify_say(s,
		   "verification: disk %s differs from the backup's in %" PRIu64 " bytes, from "
		   "offset %" PRIu64 " on",
		   s->config.disk[w->batch.disk].name, bytes, batch_first_bad(&w->batch));
	(void)verify_save(s); /* after an error the cursor on file is still before this batch */
	return true;
}

static void retire(struct verify_worker *w, uint64_t end, const struct verify_result *r)
{
	struct verifier *v = w->store->verifier;

	pthread_mutex_lock(&v->mutex);
	while (is_wanted(w) && v->state.cursor != end - w->batch.bytes)
		pthread_cond_wait(&v->changed, &v->mutex);
	if (is_wanted(w)) {
		v->open -= r->found;
		v->state.differed += w->mended;
		verify_retire(&v->state, end, r, (uint64_t)time(NULL));
		for (size_t i = 0; i < places_count(&w->batch.unread); i++)
			verify_add_unread(v, w->batch.unread.range[i]);
		if (r->left > 0)
			v->retry_ms = now_boot_ms() + VERIFY_RETRY_MS;
		if (r->found > 0 || end == v->total)
			verify_wake(v);
		pthread_cond_broadcast(&v->changed);
	}
	pthread_mutex_unlock(&v->mutex);
}

/* With the places up to the next disk, so that a pass leaves none out: a disk may have gone. */
static struct place_range range_of_batch(const struct verify_worker *w, uint64_t end)
{
	const struct store *s = w->store;
	const struct verify_batch *b = &w->batch;
	struct place_range r = place_range(b->disk, b->offset, b->bytes);
	unsigned int next = b->disk + 1;

	if (end == b->bytes)
		r.from = 0;
	if (b->offset + b->bytes < s->disk[b->disk].bytes)
		return r;
	while (next < HELD_DISKS_MAX && s->disk[next].bytes == 0)
		next++;
	r.to = block_place(next, 0);
	return r;
}

/* r->found bytes are bad. */
static bool repair_backup(struct verify_worker *w, struct verify_result *r)
{
	struct verifier *v = w->store->verifier;

	for (unsigned int i = 0; has_repairs(w) && i < REPAIRS_MAX; i++) {
		if (!repair(w))
			return false;
		r->left = min_u64(r->found, batch_bad_bytes(&w->batch));
	}
	pthread_mutex_lock(&v->mutex);
	v->mended_there += w->batch.named ? 0 : r->found - r->left;
	pthread_mutex_unlock(&v->mutex);
	return true;
}

static void run_batch(struct verify_worker *w, uint64_t end)
{
	struct store *s = w->store;
	const char *disk = s->config.disk[w->batch.disk].name;
	struct verify_result r = { 0 };

	w->mended = 0;
	if (!compare(w))
		return;
	r.found = r.left = batch_bad_bytes(&w->batch);
	r.unreadable = w->batch.unreadable;
	if ((r.found > 0 && !note_found(w, end, r.found)) || !repair_backup(w, &r))
		return;
	r.range = range_of_batch(w, end);
	r.disputed = w->batch.disputed;
	if (!w->batch.named && places_count(&r.disputed) > 0)
		verify_say(s, "verification overwrites nothing, for either node's disks may be the "
			      "wrong ones: run 'remusctl source' on the node with the right data");
	if (has_repairs(w))
		verify_say(s,
			   "verification: %" PRIu64 " bytes of disk %s still differ after their "
			   "repair: check the backup's drive",
			   r.left, disk);
	if (r.unreadable > 0)
		verify_say(s,
			   "verification: %" PRIu64 " bytes of disk %s after offset %" PRIu64
			   " cannot be read here",
			   r.unreadable, disk, w->batch.offset);
	retire(w, end, &r);
}

/* `mutex` is held. */
static bool has_batches(const struct verifier *v)
{
	return v->link != 0 && (v->state.flags & VERIFY_RUNNING) != 0 && v->next < v->total &&
	       places_count(&v->first) == 0;
}

/* Returns the position of the batch's end; 0: there is none. */
static uint64_t claim(struct verify_worker *w)
{
	struct store *s = w->store;
	struct verifier *v = s->verifier;
	uint64_t at, bytes, end = 0;
	unsigned int disk = 0;
	bool any, named;

	pthread_mutex_lock(&v->claiming);
	pthread_mutex_lock(&v->mutex);
	any = has_batches(v);
	named = v->state.named != 0;
	at = v->next;
	w->generation = v->generation;
	w->link = v->link;
	pthread_mutex_unlock(&v->mutex);
	if (any) {
		while (at >= s->disk[disk].bytes)
			at -= s->disk[disk++].bytes;
		bytes = verify_span(&v->disk[disk], at, share(s, BATCHES_A_SECOND, BATCH_BYTES_MAX),
				    w->reader.piece_bytes);
		batch_begin(&w->batch, disk, at, bytes, named);
		pthread_mutex_lock(&v->mutex);
		if (is_wanted(w))
			end = v->next += bytes;
		pthread_mutex_unlock(&v->mutex);
	}
	pthread_mutex_unlock(&v->claiming);
	return end;
}

/* ---- known bad places come first ---- */

/* `mutex` is held.  False: it is no longer on a disk, or so large that a pass does as well. */
static bool begin_early_batch(struct verify_worker *w, struct place_range r)
{
	const struct verifier *v = w->store->verifier;
	const unsigned int disk = block_place_disk(r.from);
	const uint64_t at = block_place_offset(r.from) / UNIT * UNIT;
	const uint64_t end =
		(block_place_offset(r.from) + (r.to - r.from) + UNIT - 1) / UNIT * UNIT;

	if (at >= w->store->disk[disk].bytes || end - at > BATCH_BYTES_MAX)
		return false;
	w->generation = v->generation;
	w->link = v->link;
	batch_begin(&w->batch, disk, at, min_u64(end, w->store->disk[disk].bytes) - at,
		    v->state.named != 0);
	return true;
}

/* `mutex` is held, and released meanwhile.  A void batch is tried again. */
static void run_early_batch(struct verify_worker *w)
{
	struct verifier *v = w->store->verifier;
	const struct place_range place = v->first.range[0];
	struct verify_result r = { 0 };
	bool is_done;

	if (!begin_early_batch(w, place)) {
		places_remove(&v->first, place);
		return;
	}
	pthread_mutex_unlock(&v->mutex);
	is_done = compare(w);
	r.found = r.left = batch_bad_bytes(&w->batch);
	is_done = is_done && repair_backup(w, &r);
	pthread_mutex_lock(&v->mutex);
	end_watch(w);
	if (is_done && is_wanted(w)) {
		r.range = place_range(w->batch.disk, w->batch.offset, w->batch.bytes);
		r.disputed = w->batch.disputed;
		/* What could not be compared stays as it was. */
		if (w->batch.unreadable == 0 && r.left == places_bytes(&r.disputed))
			verify_retire_early(&v->state, &r);
		places_remove(&v->first, place);
	} else if (is_wanted(w)) {
		v->link = 0; /* it has ended */
		verify_rewind(v);
	}
	verify_wake(v);
}

/* `mutex` is held. */
static bool has_early_batch(const struct verify_worker *w)
{
	const struct verifier *v = w->store->verifier;

	return w->number == 1 && v->link != 0 && places_count(&v->first) > 0;
}

/* `mutex` is held. */
static bool rereads(const struct verify_worker *w)
{
	return w->number == 0 && places_count(&w->store->verifier->state.unread) > 0;
}

void *verify_worker_run(void *worker)
{
	struct verify_worker *w = worker;
	struct verifier *v = w->store->verifier;
	uint64_t end;

	/* A hint for the I/O scheduler; the rate is the bound. */
	(void)syscall(SYS_ioprio_set, IOPRIO_THREAD, 0, IOPRIO_LOWEST);
	pthread_mutex_lock(&v->mutex);
	while (!v->stop) {
		if (w->next_ask.id != 0) {
			w->ask = w->next_ask;
			w->link = w->next_link;
			w->next_ask.id = w->generation = 0;
			pthread_mutex_unlock(&v->mutex);
			answer(w);
			pthread_mutex_lock(&v->mutex);
		} else if (rereads(w) && now_mono_ns() >= v->reread_ns) {
			verify_reread(w);
		} else if (has_early_batch(w)) {
			run_early_batch(w);
		} else if (has_batches(v)) {
			pthread_mutex_unlock(&v->mutex);
			if ((end = claim(w)) != 0)
				run_batch(w, end);
			pthread_mutex_lock(&v->mutex);
			end_watch(w);
			/* A void batch leaves a gap: claim no more until all begin again. */
			if (end != 0 && is_wanted(w) && v->state.cursor < end) {
				v->next = v->total;
				verify_wake(v);
			}
		} else if (rereads(w)) {
			verify_wait_until(v, v->reread_ns);
		} else {
			pthread_cond_wait(&v->changed, &v->mutex);
		}
	}
	pthread_mutex_unlock(&v->mutex);
	return NULL;
}

int verify_worker_init(struct verify_worker *w, struct store *s, unsigned int number)
{
	w->store = s;
	w->number = number;
	w->reader = (struct verify_reader){
		.buffer = aligned_alloc(VERIFY_ALIGN, VERIFY_BUFFER_BYTES),
		.piece_bytes = (size_t)share(s, READS_A_SECOND, VERIFY_PIECE_MAX),
		.may_read = may_read,
		.ctx = w,
	};
	w->frame = malloc(STORE_FRAME_MAX);
	return w->reader.buffer == NULL || w->frame == NULL ? -ENOMEM : 0;
}

void verify_worker_fini(struct verify_worker *w)
{
	free(w->reader.buffer);
	free(w->frame);
}
