/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "verify_state.h"

#include <endian.h>
#include <errno.h>
#include <string.h>
#include <xxhash.h>

#include "slot_label.h"
#include "util.h"

#define MAGIC UINT64_C(0x3166726576736d72) /* "rmsverf1" */
#define BLOCK 4096u
#define MEMBERS (VERIFY_STATE_BYTES / sizeof(uint64_t))
#define NUMBER_MAX (UINT64_C(1) << 60) /* sums do not overflow */
#define CLOCK_SLACK_S 86400u
#define LABEL_BYTES (sizeof(struct verify_state) - VERIFY_STATE_BYTES)

static_assert(LABEL_BYTES <= SLOT_LABEL_NUMBERS_MAX * sizeof(uint64_t));

/* ---- bytes ---- */
void verify_state_put(uint8_t out[VERIFY_STATE_BYTES], const struct verify_state *v)
{
	uint64_t n[MEMBERS];

	memcpy(n, v, sizeof(n));
	for (size_t i = 0; i < MEMBERS; i++)
		n[i] = htole64(n[i]);
	memcpy(out, n, sizeof(n));
}

int verify_state_get(const uint8_t in[VERIFY_STATE_BYTES], struct verify_state *out)
{
	uint64_t n[MEMBERS];

	memcpy(n, in, sizeof(n));
	for (size_t i = 0; i < MEMBERS; i++) {
		n[i] = le64toh(n[i]);
		if (n[i] > NUMBER_MAX && i != offsetof(struct verify_state, pass) / sizeof(n[0]))
			return -EBADMSG;
	}
	*out = (struct verify_state){};
	memcpy(out, n, sizeof(n));
	if ((out->flags & ~VERIFY_FLAGS) != 0 || out->cursor > out->total || out->cursor % 512 != 0)
		return -EBADMSG;
	return (out->flags & VERIFY_RUNNING) != 0 && out->cursor == out->total ? -EBADMSG : 0;
}

struct slot {
	uint64_t magic, count;
	uint8_t state[VERIFY_STATE_BYTES];
	uint64_t sum;
};

static uint64_t slot_sum(const struct slot *s)
{
	return htole64(XXH3_64bits(s, offsetof(struct slot, sum)));
}

static int load_label(const struct store_file *f, uint64_t count, struct verify_state *v)
{
	struct verify_state labelled = *v;
	const int rc = slot_label_read(&(struct slot_place){ f, count, sizeof(struct slot) },
				       (uint8_t *)&labelled + VERIFY_STATE_BYTES, LABEL_BYTES);

	if (rc == 1 && places_are_valid(&labelled.disputed) && places_are_valid(&labelled.unread))
		*v = labelled;
	else
		verify_assume_places(v);
	return rc;
}

int verify_state_load(const struct store_file *f, uint64_t now, struct verify_state *out,
		      uint64_t *count)
{
	static const struct slot empty;
	bool damaged = false;
	int rc = store_file_sync(f);

	*out = (struct verify_state){ .created_at = now };
	*count = 0;
	for (uint64_t at = 0; rc == 0 && at < VERIFY_FILE_BYTES; at += BLOCK) {
		struct verify_state v;
		struct slot s;

		rc = store_file_read(f, at, &s, sizeof(s));
		if (rc != 0 || memcmp(&s, &empty, sizeof(s)) == 0)
			continue;
		if (s.magic != htole64(MAGIC) || s.sum != slot_sum(&s) ||
		    verify_state_get(s.state, &v) != 0) {
			damaged = true;
		} else if (le64toh(s.count) > *count) {
			*out = v;
			*count = le64toh(s.count);
		}
	}
	if (rc == 0 && *count != 0)
		rc = load_label(f, *count, out);
	if (damaged)
		out->flags |= VERIFY_WANT_OWED;
	return rc < 0 ? rc : 0;
}

int verify_state_save(const struct store_file *f, const struct verify_state *v, uint64_t *count)
{
	struct slot s = { .magic = htole64(MAGIC), .count = htole64(*count + 1) };
	const struct slot_place place = { f, *count + 1, sizeof(s) };
	int rc;

	verify_state_put(s.state, v);
	s.sum = slot_sum(&s);
	rc = slot_label_write(&place, &s, (const uint8_t *)v + VERIFY_STATE_BYTES, LABEL_BYTES);
	if (rc == 0)
		rc = store_file_sync(f);
	if (rc == 0)
		++*count;
	return rc;
}

/* ---- which disks are right ---- */
/* What passes have found.  A place that the guest's read has shown is not counted before that. */
static uint64_t counted(const struct verify_state *v)
{
	return v->left + v->pending;
}

uint64_t verify_unrepaired(const struct verify_state *v)
{
	return counted(v) > 0 ? counted(v) : places_bytes(&v->disputed);
}

void verify_name(struct verify_state *v)
{
	v->named = 1;
	v->damaged = 0;
	v->flags |= VERIFY_WANT_OWED;
}

void verify_assume_places(struct verify_state *v)
{
	if (counted(v) > 0)
		places_add(&v->disputed, (struct place_range){ 0, PLACES_END });
}

/* ---- when ---- */
uint64_t verify_due_at(const struct verify_state *v, uint64_t every_s, uint64_t now)
{
	uint64_t since = v->completed_at != 0 ? v->completed_at : v->created_at;

	if (every_s == 0)
		return 0;
	/* A clock that was far ahead must not put it off for years. */
	return since > now + CLOCK_SLACK_S ? now : since + every_s;
}

void verify_want(struct verify_state *v, enum verify_flag want)
{
	if (want != VERIFY_WANT_REQUESTED || (v->flags & VERIFY_REQUESTED) == 0)
		v->flags |= want;
}

bool verify_must_begin(const struct verify_state *v, uint64_t total, uint64_t every_s, uint64_t now,
		       bool retry)
{
	if ((v->flags & VERIFY_WANTS) != 0)
		return true;
	if ((v->flags & VERIFY_RUNNING) != 0)
		return v->total != total || v->pass == 0;
	if (retry && verify_unrepaired(v) > 0)
		return true;
	return every_s != 0 && verify_due_at(v, every_s, now) <= now;
}

void verify_begin(struct verify_state *v, uint64_t pass, uint64_t total)
{
	if ((v->flags & VERIFY_WANT_REQUESTED) != 0)
		v->flags |= VERIFY_REQUESTED;
	if ((v->flags & VERIFY_WANT_OWED) != 0)
		v->flags |= VERIFY_OWED;
	v->flags = (v->flags & ~VERIFY_WANTS) | VERIFY_RUNNING;
	if (v->left > 0 || v->total != total)
		v->pending_end = total;
	v->differed = v->pending = counted(v);
	v->cursor = v->left = v->unreadable = 0;
	v->pass = pass;
	v->total = total;
}

/* ---- a pass ---- */
void verify_found(struct verify_state *v, uint64_t open, uint64_t end)
{
	if (open > v->pending) {
		v->differed += open - v->pending;
		v->pending = open;
	}
	v->pending_end = max_u64(v->pending_end, end);
	v->flags |= VERIFY_FOUND_HERE;
}

void verify_retire(struct verify_state *v, uint64_t end, const struct verify_result *r,
		   uint64_t now)
{
	/* What was known and is not found again was repaired before the interruption. */
	uint64_t settled = end >= v->pending_end || end == v->total ? v->pending :
								      min_u64(v->pending, r->found);

	v->pending -= settled;
	v->left += r->left;
	v->repaired += settled - min_u64(settled, r->left);
	v->unreadable += r->unreadable;
	v->cursor = end;
	places_remove(&v->disputed, r->range);
	places_add_all(&v->disputed, &r->disputed);
	if (v->pending == 0)
		v->pending_end = 0;
	if (verify_unrepaired(v) == 0)
		v->flags &= ~(uint64_t)VERIFY_FOUND_HERE;
	if (end < v->total)
		return;
	v->flags &= ~(uint64_t)(VERIFY_RUNNING | VERIFY_REQUESTED | VERIFY_OWED);
	v->completed_at = now;
	if ((v->flags & VERIFY_WANT_OWED) == 0)
		v->named = 0;
}

void verify_retire_early(struct verify_state *v, const struct verify_result *r)
{
	const uint64_t before = places_bytes(&v->disputed), was_counted = counted(v);
	uint64_t resolved;

	places_remove(&v->disputed, r->range);
	places_add_all(&v->disputed, &r->disputed);
	/* A pass has counted them, and would have to come by again to take them off. */
	resolved = before - min_u64(before, places_bytes(&v->disputed));
	v->left -= min_u64(v->left, resolved - min_u64(resolved, v->pending));
	v->pending -= min_u64(v->pending, resolved);
	/* A resync may have repaired them already. */
	v->repaired += max_u64(r->found - r->left, was_counted - counted(v));
}

/* ---- two nodes ---- */
/* The backup took no part in our pass: nothing that it has compared is known of these disks. */
static void meet_stranger(struct verify_state *v, const struct verify_state *backup)
{
	v->flags |= backup->flags & (VERIFY_RUNNING | VERIFY_REQUESTED | VERIFY_OWED);
	v->left = max_u64(counted(v), counted(backup));
	v->pending = v->pending_end = v->pass = 0;
	v->completed_at = min_u64(v->completed_at, backup->completed_at);
}

void verify_meet(struct verify_state *v, const struct verify_state *backup, bool copied_all)
{
	uint64_t known = counted(backup);

	if (verify_unrepaired(v) == 0)
		places_add_all(&v->disputed, &backup->disputed);
	if (v->pass != backup->pass) {
		meet_stranger(v, backup);
	} else if ((backup->flags & VERIFY_FOUND_HERE) != 0 && (v->flags & VERIFY_RUNNING) != 0) {
		/* It was the primary, and failed before it could report what it had found. */
		verify_found(v, known - min_u64(known, v->left), v->total);
	}
	if (!copied_all)
		return;
	v->repaired += counted(v);
	v->left = v->pending = v->pending_end = v->named = 0;
	v->disputed = (struct verify_places){};
	v->flags &= ~(uint64_t)VERIFY_FOUND_HERE;
}

void verify_adopt(struct verify_state *v, const struct verify_state *primary, bool heard)
{
	const struct verify_state own = *v;

	*v = *primary;
	v->flags &= ~(VERIFY_WANTS | VERIFY_FOUND_HERE);
	v->named = 0;
	v->unread = own.unread;
	v->damaged = own.damaged;
	if (heard)
		return;
	v->flags |= own.flags & VERIFY_WANTS;
	places_add_all(&v->disputed, &own.disputed);
}
