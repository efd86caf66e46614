/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * store_copy.c - the regions that may differ, from the primary to the backup, while the
 * guest writes: todo.h says how nothing is missed, and pair.h how a copy that was cut is
 * gone on with.
 */
#include "store_send.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>
#include <sys/random.h>

#include "disk_wait.h"
#include "disk_zero.h"
#include "pairing.h"
#include "store_faults.h"
#include "store_priv.h"
#include "util.h"
#include "verify.h"

#define FEW_BYTES (UINT64_C(16) << 20)
#define SLOW_MS 1000 /* for a request to a disk */

bool copy_again(uint64_t before, uint64_t left)
{
	return left > FEW_BYTES && left < before - before / 4;
}

/* ---- which ---- */
int copy_make_todo(const struct store *s, struct todo **todo)
{
	for (unsigned int i = 0; i < HELD_DISKS_MAX; i++) { /* a disk may join meanwhile */
		todo[i] = todo_new(s->disk[i].bytes, s->region_bytes);
		if (todo[i] == NULL)
			return -ENOMEM;
	}
	return 0;
}

static int mark_held(void *ctx, unsigned int disk, const struct extent *e)
{
	struct todo **todo = ctx;

	todo_mark(todo[disk], e->offset, e->bytes);
	return 0;
}

void copy_mark_held(struct store *s, struct todo **todo)
{
	held_each(s->epochs.held, mark_held, todo);
}

/* No write is under way. */
void copy_begin(struct sending *x)
{
	struct store *s = x->store;

	pairing_begin(s->disks.backing, x->plan.all, s->epochs.todo);
	copy_mark_held(s, s->epochs.todo);
	for (unsigned int i = 0; i <= s->config.formers; i++)
		x->has_formers |= formers_ids(backing_formers(s->disks.backing), i) != NULL;
	s->epochs.first = s->epochs.heard = 0;
	s->epochs.copying = true;
	s->epochs.link_state = STORE_LINK_COPYING;
}

/* A region goes as a whole, also the part of it that the guest has not written. */
static int spare_disputed(struct sending *x, unsigned int disk, uint64_t at, uint64_t bytes)
{
	if (!verify_is_disputed(x->store, place_range(disk, at, bytes)))
		return 0;
	return link_fail(x->link, 0,
			 "the disks differ, and either node's may be the wrong ones, so %s is not "
			 "copied from byte %" PRIu64 " on: run 'remusctl source' on the right node; "
			 "the backup lacks the newest writes",
			 x->store->config.disk[disk].name, at);
}

int copy_check_disputes(struct sending *x)
{
	struct store *s = x->store;
	int rc = 0;

	if (x->plan.all && x->source.heard)
		verify_note_blank(s, ~x->source.theirs.content);
	for (unsigned int d = 0; d < s->config.disks; d++) {
		uint64_t at = 0, bytes;

		for (; rc == 0 && todo_next(s->epochs.todo[d], at, &at, &bytes); at += bytes)
			rc = spare_disputed(x, d, at, bytes);
	}
	return rc;
}

/* ---- the new pair id ---- */
int copy_send_marks(struct sending *x, enum word_what what, unsigned int disk,
		    const struct todo *marks, uint64_t *digest)
{
	struct word w = { .what = what, .disk = disk,
			  .detail = (unsigned int)__builtin_ctzll(x->store->region_bytes),
			  .rows = x->frame + STORE_FRAME_HEADER_BYTES + WORD_HEAD_BYTES };
	uint64_t offset, bytes, at = 0;
	int rc = 0;

	while (rc == 0) {
		w.nrows = 0;
		while (w.nrows < WORD_ROWS_MAX && todo_next(marks, at, &offset, &bytes)) {
			word_put_row(x->frame, w.nrows++, offset, bytes, w.detail);
			at = offset + bytes;
		}
		if (w.nrows == 0)
			break;
		if (digest != NULL)
			*digest = word_digest(&w, *digest);
		rc = link_put(x->link, x->frame, word_put(x->frame, STORE_FRAME_DATA, &w));
	}
	return rc;
}

/* ---- the backup's disks are of no use until the copy is complete ---- */

static bool backup_has_usable_disks(const struct sending *x)
{
	return x->source.heard && x->source.theirs.content != 0 && !x->source.theirs.torn;
}

/* Also an error of long ago: nothing may have touched that place since. */
static bool disks_are_suspect(struct store *s)
{
	return s->unread != 0 || store_sync_failures(s) != 0 || store_fault(s, STORE_THROUGH) != 0 ||
	       disk_wait_ms() >= SLOW_MS;
}

static int try_reading(struct sending *x, unsigned int disk, uint64_t at, uint64_t end)
{
	struct store *s = x->store;
	struct store_frame f;
	int rc = 0;

	for (size_t n; rc == 0 && at < end; at += n) {
		n = (size_t)min_u64(copy_piece_bytes(s), end - at);
		rc = store_read_at(s, STORE_NEWEST, disk, at, x->piece, n);
		if (rc != 0)
			return link_fail(x->link, rc,
					 "disk %s cannot be read: %s; the backup keeps its older disks",
					 s->config.disk[disk].name, strerror(-rc));
		rc = link_wait(x->link, 0, &f);
		if (rc == 1)
			rc = x->link->hear(x->link->ctx, &f);
	}
	return rc;
}

/* They may be the last ones that can boot, so a copy that is bound to fail does not begin. */
static int rehearse(struct sending *x)
{
	struct store *s = x->store;
	int rc = link_flush(x->link);

	if (rc != 0 || !disks_are_suspect(s))
		return rc;
	for (unsigned int d = 0; d < s->config.disks; d++) {
		uint64_t at = 0, bytes;

		for (; rc == 0 && todo_next(s->epochs.todo[d], at, &at, &bytes); at += bytes)
			rc = try_reading(x, d, at, at + bytes);
	}
	return rc;
}

/* Before the first byte. */
static int tell_base(struct sending *x)
{
	struct store *s = x->store;
	struct word w = { .what = WORD_BASE };
	int rc;

	if (x->id != 0)
		return 0;
	if (backup_has_usable_disks(x) && (rc = rehearse(x)) != 0)
		return rc;
	if (getrandom(&w.number, sizeof(w.number), 0) != sizeof(w.number))
		return -errno;
	w.number |= 1; /* 0 is none */
	/* The note first: once the lineage is shared, only that shows that writes went through. */
	pthread_mutex_lock(&s->disks.lock);
	rc = pairing_offer(&s->disks.pair, x->have.id, w.number);
	pthread_mutex_unlock(&s->disks.lock);
	if (rc == 0)
		rc = source_offer(x->link, x->frame);
	for (unsigned int d = 0; rc == 0 && d < s->config.disks; d++)
		rc = copy_send_marks(x, WORD_MARKS, d, s->epochs.todo[d], NULL);
	if (rc == 0)
		rc = link_put(x->link, x->frame,
			      word_put(x->frame, STORE_FRAME_DATA, &w));
	if (rc != 0)
		return rc;
	x->id = w.number;
	return 0;
}

int copy_based(struct sending *x)
{
	struct store *s = x->store;
	/* Most of it before anybody has to wait. */
	int rc = link_flush(x->link);

	pthread_mutex_lock(&s->disks.lock);
	if (rc == 0)
		rc = pairing_handed(s->disks.backing, &s->disks.pair, x->id);
	if (rc == 1) {
		pthread_mutex_lock(&s->marks.lock);
		pairing_clear(s->disks.backing);
		pthread_mutex_unlock(&s->marks.lock);
	}
	pthread_mutex_unlock(&s->disks.lock);
	x->based = true;
	return rc < 0 ? rc : 0;
}

/* ---- their bytes ---- */
struct piece {
	unsigned int disk;
	uint64_t epoch; /* as of its end, or STORE_NEWEST */
	uint64_t at, bytes;
};

static int send_run(struct sending *x, const struct piece *p, size_t from, size_t to,
		    bool zero)
{
	struct iovec iov = { x->piece + from, to - from };
	const struct run r = {
		.disk = p->disk,
		.kind = zero ? EXTENT_TRIM : EXTENT_DATA,
		.offset = p->at + from,
		.bytes = to - from,
		.iov = &iov,
		.iovs = 1,
	};

	return records_put(&x->out, &r);
}

/* Blocks of zeroes go as trims: a device does not say which of them are unmapped. */
static int send_blocks(struct sending *x, const struct piece *p, size_t from, size_t end)
{
	size_t at = from;
	bool zero = false;
	int rc = 0;

	while (rc == 0 && at < end) {
		size_t n = min_u64(end - at, DISK_ZERO_BLOCK);
		bool z = all_zeroes(x->piece + at, n);

		if (z != zero && at > from) {
			rc = send_run(x, p, from, at, zero);
			from = at;
		}
		zero = z;
		at += n;
	}
	return rc == 0 && at > from ? send_run(x, p, from, at, zero) : rc;
}

/* Records the hashes of the piece from `from` on, as it was read into `data` (NULL: zeroes).  Returns
 * where the first unit begins that is damaged here, and may be good on the backup; else p->bytes. */
static uint64_t find_damage(struct sending *x, const struct piece *p, const uint8_t *data,
			    uint64_t from)
{
	struct store *s = x->store;
	const bool backup_is_blank = x->source.heard && (x->source.theirs.content >> p->disk & 1) == 0;
	bool is_on_disk;

	pthread_rwlock_rdlock(&s->epochs.lock);
	is_on_disk = s->epochs.link == x->link && !held_any(s->epochs.held, p->disk);
	pthread_rwlock_unlock(&s->epochs.lock);
	for (; is_on_disk && from < p->bytes; from += HASH_UNIT_MAX) {
		const struct hash_row rest = { &x->watch, p->disk, p->at + from, p->bytes - from, false };

		from += hashes_check_data(store_hashes(s), &rest, data != NULL ? data + from : NULL);
		if (!backup_is_blank)
			return from;
		if (from < p->bytes) {
			verify_note_damage(s, p->disk, p->at + from);
			hashes_mark(store_hashes(s), p->disk, p->at + from,
				    min_u64(HASH_UNIT_MAX, p->bytes - from));
		}
	}
	return p->bytes;
}

/* A damaged unit is left out, and verification mends it from the backup if that has its data. */
static int send_data(struct sending *x, const struct piece *p)
{
	int rc = store_read_at(x->store, p->epoch, p->disk, p->at, x->piece, p->bytes);

	if (rc != 0)
		return link_fail(x->link, rc, "disk %s cannot be read: %s",
				 x->store->config.disk[p->disk].name, strerror(-rc));
	for (uint64_t from = 0, to; rc == 0 && from < p->bytes; from = to + HASH_UNIT_MAX) {
		to = find_damage(x, p, x->piece, from);
		x->has_spared |= to < p->bytes;
		if (to < p->bytes)
			rc = verify_note_difference(
				x->store, place_range(p->disk, p->at + to,
						      min_u64(HASH_UNIT_MAX, p->bytes - to)));
		if (rc == 0)
			rc = send_blocks(x, p, from, to);
	}
	return rc;
}

/* Bytes from p->at on that take no room on the disk, and are held nowhere either. */
static uint64_t hole(struct store *s, const struct piece *p)
{
	uint64_t bytes;
	bool held;

	pthread_rwlock_rdlock(&s->epochs.lock);
	held = p->epoch == STORE_NEWEST ? held_any(s->epochs.held, p->disk) :
					  held_any_at(s->epochs.held, p->epoch, p->disk);
	pthread_rwlock_unlock(&s->epochs.lock);
	if (held)
		return 0;
	bytes = disk_file_hole(&s->disk[p->disk], p->at, p->bytes);
	return bytes == p->bytes ? bytes : bytes / s->region_bytes * s->region_bytes;
}

size_t copy_piece_bytes(const struct store *s)
{
	return s->region_bytes < CHUNK_BYTES ? CHUNK_BYTES : s->region_bytes;
}

/* p->bytes becomes what is a hole, up to the first region that should have data. */
static void take_hole(struct sending *x, struct piece *p)
{
	struct store *s = x->store;
	struct todo *todo = s->epochs.todo[p->disk];
	const uint64_t bytes = p->bytes = hole(s, p);

	if (bytes == 0)
		return;
	todo_take(todo, p->at, bytes);
	/* Still?  What is written from here on is marked again. */
	p->bytes = hole(s, p) == bytes ? find_damage(x, p, NULL, 0) : 0;
	if (p->bytes == bytes)
		return;
	p->bytes = p->bytes / s->region_bytes * s->region_bytes;
	todo_mark(todo, p->at + p->bytes, bytes - p->bytes);
}

/* The first regions of a row, as many as are one piece; p->bytes says how many. */
static int copy_piece(struct sending *x, struct piece *p)
{
	struct store *s = x->store;
	const uint64_t row = p->bytes;
	int rc;

	hashes_watch(store_hashes(s), &x->watch, p->disk, p->at, row);
	take_hole(x, p);
	hashes_unwatch(store_hashes(s), &x->watch);
	if (p->bytes > 0)
		return records_put(&x->out, &(struct run){ .disk = p->disk,
							   .kind = EXTENT_TRIM,
							   .offset = p->at,
							   .bytes = p->bytes });
	p->bytes = min_u64(copy_piece_bytes(s), row);
	hashes_watch(store_hashes(s), &x->watch, p->disk, p->at, p->bytes);
	todo_take(s->epochs.todo[p->disk], p->at, p->bytes);
	rc = send_data(x, p);
	hashes_unwatch(store_hashes(s), &x->watch);
	return rc;
}

/* The backup may forget its marks of regions that the guest has not written since the copy began.
 * What is held is in no map here, so then it forgets none. */
static int say_done(struct sending *x, const struct piece *p)
{
	struct store *s = x->store;
	uint64_t end = p->at + p->bytes, bytes = 0;
	bool through = true;
	int rc = 0;

	for (uint64_t at = p->at; rc == 0 && through && at < end; at += bytes + s->region_bytes) {
		pthread_rwlock_rdlock(&s->epochs.lock);
		pthread_mutex_lock(&s->marks.lock);
		through = s->epochs.mode == STORE_THROUGH;
		if (through)
			bytes = pairing_may_forget(s->disks.backing, p->disk, at, end - at);
		pthread_mutex_unlock(&s->marks.lock);
		pthread_rwlock_unlock(&s->epochs.lock);
		if (through && bytes > 0)
			rc = records_put_done(&x->out, p->disk, at, bytes);
	}
	return rc;
}

static int copy_pass(struct sending *x, uint64_t epoch)
{
	struct store *s = x->store;
	int rc = tell_base(x);

	for (unsigned int d = 0; rc == 0 && d < s->config.disks; d++) {
		struct piece p = { .disk = d, .epoch = epoch };
		uint64_t left = 0; /* of a row, whose end is too dear to seek for each piece */

		while (rc == 0 && (left > 0 || todo_next(s->epochs.todo[d], p.at, &p.at, &left))) {
			p.bytes = left;
			rc = source_unchanged(x->link);
			if (rc == 0)
				rc = spare_disputed(x, d, p.at, left);
			if (rc == 0)
				rc = copy_piece(x, &p);
			if (rc == 0 && epoch == STORE_NEWEST)
				rc = say_done(x, &p);
			p.at += p.bytes;
			left -= p.bytes;
			if (rc == 0 && x->based_heard == x->id && !x->based)
				rc = copy_based(x);
		}
	}
	return rc == 0 ? records_flush(&x->out) : rc;
}

static uint64_t sum(const struct store *s)
{
	uint64_t bytes = 0;

	for (unsigned int d = 0; d < s->config.disks; d++)
		bytes += todo_bytes(s->epochs.todo[d]);
	return bytes;
}

static int await_based(struct sending *x)
{
	struct store_frame f;
	int rc = 0;

	while (rc == 0 && x->based_heard != x->id)
		if ((rc = link_wait(x->link, -1, &f)) == 1)
			rc = x->link->hear(x->link->ctx, &f);
	return rc == 0 && !x->based ? copy_based(x) : rc;
}

/* A trim of a terabyte is one record, and the backup may work on it for minutes.  The first
 * epoch, and with it the guest's output, must not queue behind that.  A backup of any version
 * answers a repeated BASE when it has written all that came before. */
static int await_backup(struct sending *x)
{
	const struct word w = { .what = WORD_BASE, .number = x->id };
	int rc = await_based(x);

	if (rc != 0)
		return rc;
	x->based_heard = 0;
	rc = link_put(x->link, x->frame, word_put(x->frame, STORE_FRAME_DATA, &w));
	return rc == 0 ? await_based(x) : rc;
}

int copy_while_running(struct sending *x, uint64_t *left)
{
	uint64_t before;
	int rc;

	*left = sum(x->store);
	do {
		before = *left;
		rc = copy_pass(x, STORE_NEWEST);
		if (rc == 0)
			rc = await_backup(x);
		*left = sum(x->store);
	} while (rc == 0 && copy_again(before, *left));
	/* So that the first epoch need not wait for it. */
	return rc == 0 ? link_flush(x->link) : rc;
}

int copy_rest(struct sending *x, uint64_t epoch)
{
	int rc = copy_pass(x, epoch);

	if (rc == 0)
		rc = source_unchanged(x->link);
	/* The backup must not take an epoch that was read from pages which were then lost. */
	return rc == 0 ? link_flush(x->link) : rc;
}
