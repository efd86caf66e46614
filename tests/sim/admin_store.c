/* SPDX-License-Identifier: GPL-2.0-or-later */
/* admin_store.c - the steps of store_open.c and store_guard.c, on simulated files. */
#include <string.h>

#include "admin_world.h"
#include "pairing.h"
#include "store_resize.h"
#include "store_undo.h"
#include "util.h"

#define REFRESH_NS (30 * SECONDS)

/* ---- struct guard_ops ---- */

static int facts(void *ctx, unsigned int disk, struct disk_facts *out)
{
	struct node *n = ctx;
	const struct medium *m = n->open[disk];

	if (!lives(n))
		return -EIO;
	*out = (struct disk_facts){ .id = world.broken == NO_IDENTITY ? 1 : m->id,
				    .bytes = DISK_BYTES,
				    .file = is_file(n),
				    .prompt = n->kind == LOCAL_FILE };
	if (out->file) {
		out->mtime_ns = world.broken == NO_TIMES ? 1 : m->times.mtime_ns;
		out->ctime_ns = m->times.ctime_ns;
	}
	return 0;
}

static int sync_times(void *ctx, unsigned int disk)
{
	return medium_sync_times(((struct node *)ctx)->open[disk]);
}

static uint64_t now_ns(void *ctx)
{
	return clock_of(ctx);
}

static uint64_t any_number(void *ctx)
{
	(void)ctx;
	return draw(UINT64_MAX);
}

static uint64_t no_hole(void *ctx, uint64_t at, uint64_t bytes)
{
	(void)ctx;
	(void)at;
	(void)bytes;
	return 0;
}

/* ---- in front of the guard: the oracle sees what the store is about to write ---- */

static struct store_file guarded(const struct slot *s)
{
	return guard_file(s->node->s.guard, s->disk);
}

static int seen_read(void *ctx, uint64_t at, void *buf, size_t bytes)
{
	const struct store_file f = guarded(ctx);

	return store_file_read(&f, at, buf, bytes);
}

static int seen_write(void *ctx, uint64_t at, const struct iovec *iov, int iovs)
{
	const struct store_file f = guarded(ctx);
	uint64_t bytes = 0;

	for (int i = 0; i < iovs; i++)
		bytes += iov[i].iov_len;
	oracle_store_writes(ctx, at, bytes, true);
	return store_file_writev(&f, at, iov, iovs);
}

static int seen_zero(void *ctx, uint64_t at, uint64_t bytes, bool keep_room)
{
	const struct store_file f = guarded(ctx);

	oracle_store_writes(ctx, at, bytes, false);
	return store_file_zero(&f, at, bytes, keep_room);
}

static int seen_sync(void *ctx)
{
	struct slot *s = ctx;
	const struct store_file f = guarded(s);
	int rc = store_file_sync(&f);

	if (!s->node->dead)
		oracle_store_synced(s);
	return rc;
}

/* ---- store_open.c ---- */

uint64_t store_files_key(const struct store *s)
{
	uint64_t key = 1;

	FOR_NODES(n)
		FOR_DISKS(d)
			if (&n->s == s && is_file(n))
				key = key * 31 + n->open[d]->id;
	return key | 1;
}

int store_recover(struct store *s)
{
	int rc;

	guard_replaying(s->guard, true);
	rc = backing_settle(s->disks.backing, BACKING_ALL);
	guard_replaying(s->guard, false);
	return rc;
}

static struct store_file state(struct node *n, unsigned int file)
{
	return (struct store_file){ &state_ops, &n->file[file] };
}

static int open_guard(struct node *n)
{
	static const struct guard_ops ops = { facts, sync_times, now_ns, any_number };
	struct guard_config c = { .ops = &ops,
				  .ctx = n,
				  .disks = world.disks,
				  .record = state(n, RECORD),
				  .stamps = state(n, STAMPS),
				  .boot_id = n->boot_id,
				  .boot_ns = n->boot_ns };
	int rc;

	FOR_DISKS(d)
		c.disk[d] = (struct sampled_disk){ .file = { &medium_ops, n->open[d] },
						   .hole = no_hole,
						   .sample_bytes = SECTOR,
						   .spread = SPREAD };
	rc = guard_open(&n->s.guard, &c);
	if (rc == 0 && !n->dead)
		oracle_opened(n);
	return rc == 0 ? guard_digest(n->s.guard, UINT64_MAX) : rc;
}

static int open_backing(struct node *n)
{
	static const struct store_file_ops seen = {
		.read = seen_read, .write = seen_write, .zero = seen_zero, .sync = seen_sync
	};
	struct backing_config c = {
		.disks = world.disks,
		.region_bytes = REGION,
		.journal = state(n, JOURNAL),
		.journal_bytes = JOURNAL_BYTES_MIN,
		.formers = { .file = state(n, FORMERS),
			     .keep = world.nodes - 2,
			     .disks = world.disks,
			     .region_bytes = REGION,
			     .disk_bytes = { DISK_BYTES, DISK_BYTES } },
		.seed = draw(UINT64_MAX),
	};

	FOR_DISKS(d)
		c.disk[d] = (struct backing_disk){ { &seen, &n->slot[d] },
						   state(n, MAP + d),
						   DISK_BYTES };
	return backing_open(&n->s.disks.backing, &c);
}

static int check_disks(struct store *s)
{
	int rc = store_check_progress(s);

	if (rc != 0)
		return rc;
	s->accepting.journal_waits = !backing_settled(s->disks.backing);
	s->accepting.foreign = store_is_tainted(s);
	if (s->accepting.foreign)
		return pairing_open(s->disks.backing, &s->disks.pair);
	rc = pair_note_disks(&s->disks.pair, store_files_key(s));
	if (rc == 0 && guard_maps_void(s->guard) &&
	    (s->disks.pair.id != 0 || s->disks.pair.offered != 0))
		rc = pair_forget(&s->disks.pair, s->disks.pair.disks);
	if (rc == 0)
		rc = pairing_open(s->disks.backing, &s->disks.pair);
	return rc == 0 ? store_recover(s) : rc;
}

static void say(const char *text)
{
	tell("%s", text);
	if (strstr(text, "cannot keep the blocks") != NULL)
		world.backup->owes_older = false;
}

/* The verifier keeps that in a file of its own. */
static void note_unguarded(struct node *n)
{
	if (guard_unguarded(n->s.guard) == n->unguarded || !lives(n))
		return;
	n->unguarded = guard_unguarded(n->s.guard);
	n->owed = world.broken != NO_VERIFICATION;
}

struct disk_summary node_summary(struct node *n)
{
	struct disk_summary s;

	store_summary(&n->s, &s);
	return s;
}

static void check_trusted(struct node *n)
{
	const struct disk_summary seen = node_summary(n);

	if (n->owes_older && seen.torn && seen.condition == DISKS_KNOWN)
		violate("a copy that was cut has left %c without usable disks", name(n));
	if (!world.meddled && disks_lost_writes(&seen))
		violate("false alarm: the disks of %c lack writes", name(n));
	if (!world.meddled && store_is_tainted(&n->s))
		violate("false alarm: the disks of %c are %s", name(n),
			disks_condition_to_str(node_summary(n).condition));
}

/* Locks that are zeroes are initialised, with glibc and musl. */
bool node_start(struct node *n)
{
	const struct store_file note = state(n, NOTE), undo = state(n, UNDO);
	struct store *s = &n->s;
	int rc;

	memset(s, 0, sizeof(*s));
	s->config = (struct store_config){ .disks = world.disks, .state = "state", .say = say };
	s->region_bytes = REGION;
	FOR_DISKS(d) {
		n->open[d] = n->path[d];
		s->disk[d].bytes = s->sizes.capacity[d] = DISK_BYTES;
		s->disk[d].device = true; /* without holes */
	}
	s->undo_file = (struct disk_file){ .fd = -1, .bytes = n->file[UNDO].bytes };
	n->up = true;
	n->unguarded = n->unsettled = 0;
	n->refreshed_ns = world.now_ns;
	rc = pair_open(&s->disks.pair, &note);
	if (rc == 0)
		rc = open_guard(n);
	if (rc == 0)
		rc = open_backing(n);
	if (rc == 0)
		rc = check_disks(s);
	if (rc == 0)
		rc = store_undo_open(s, &undo, s->undo_file.bytes);
	if (rc == 0)
		note_unguarded(n);
	if (!worked(n, rc, "start"))
		return false;
	s->epochs.whole = s->disks.pair.whole;
	s->epochs.mode = s->epochs.whole && !s->accepting.foreign ? STORE_THROUGH : STORE_BACKUP;
	tell("%c starts: %s%s, content %x", name(n),
	     disks_condition_to_str(node_summary(n).condition), s->epochs.whole ? "" : ", torn",
	     node_summary(n).content);
	n->owes_older &= !s->epochs.whole;
	check_trusted(n);
	return true;
}

void node_close(struct node *n)
{
	guard_close(n->s.guard);
	backing_close(n->s.disks.backing);
	undo_close(n->s.disks.undo);
	n->s.disks.undo = NULL;
	n->s.guard = NULL;
	n->s.disks.backing = NULL;
	/* The event is lost, and the change may have been recorded as the store's own. */
	world.latent |= n->poked;
	if (n->up)
		n->ran_ns = max_u64(n->ran_ns, clock_of(n)); /* a clock may be set back */
	n->up = n->dead = n->poked = false;
	n->fuse = n->poke = 0;
	for (unsigned int d = 0; d < DISKS; d++) {
		n->open[d] = NULL;
		n->closed[d] = false;
	}
}

/* ---- store_sizes.c and store_resize.c: all disks have one size ---- */

uint64_t store_sizes_noted(struct store *, unsigned int)
{
	return DISK_BYTES;
}

int store_sizes_note(struct store *, unsigned int, uint64_t, uint64_t)
{
	return 0;
}

int store_sizes_keep(struct store *)
{
	return 0;
}

int store_sizes_follow(struct store *, unsigned int, uint64_t, enum rest_of_disk)
{
	return 0;
}

bool store_sizes_changed(struct store *)
{
	return false;
}

int store_resize_take(struct store *, unsigned int, uint64_t, uint64_t)
{
	return -EINVAL;
}

/* ---- store_guard.c ---- */

void node_watch(struct node *n)
{
	struct store *s = &n->s;
	unsigned int poke = n->poke;
	int rc = 0;

	n->poke = 0;
	FOR_DISKS(d) {
		s->touched |= n->closed[d];
		if (rc == 0 && n->closed[d] && world.broken != NO_INSPECTION)
			rc = guard_inspect(s->guard, d);
		n->closed[d] = false;
	}
	if (rc == 0)
		rc = guard_check(s->guard);
	if (rc == 0)
		note_unguarded(n);
	if (!worked(n, rc, "check"))
		return;
	n->poked = false;
	oracle_checked(n);
	check_trusted(n);
	if (world.now_ns - n->refreshed_ns < REFRESH_NS)
		return;
	n->poke = poke;
	n->refreshed_ns = world.now_ns;
	rc = guard_refresh(s->guard, false);
	worked(n, rc == 0 ? store_renew_landmarks(s) : rc, "refresh");
}

bool node_settle(struct node *n)
{
	n->unsettled = 0;
	return worked(n,
		      n->s.accepting.foreign ? 0 : backing_settle(n->s.disks.backing, BACKING_ALL),
		      "settle");
}

void node_rest(struct node *n)
{
	n->poke = 0;
	node_watch(n);
	if (n->dead || !node_settle(n) || !worked(n, store_rest(&n->s), "rest"))
		return;
	FOR_DISKS(d)
		if (node_summary(n).affected == 0 &&
		    memcmp(&n->slot[d].left, &n->open[d]->now, sizeof(struct image)) == 0)
			n->slot[d].rested = true;
}

bool node_moved(const struct node *n)
{
	FOR_DISKS(d)
		if (n->path[d] != n->open[d])
			return true;
	return false;
}
