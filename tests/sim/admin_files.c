/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * admin_files.c - media and state files.  A loss of power takes back any of the sectors that were
 * written since the last sync, and a file's times unless they were synced too.
 */
#include <stdlib.h>
#include <string.h>

#include "admin_world.h"
#include "util.h"

#define EPOCH_NS (UINT64_C(1700000000) * SECONDS)
#define JIFFY_NS (4 * MS) /* the resolution of a file's times */

uint64_t clock_of(const struct node *n)
{
	return EPOCH_NS + world.now_ns + n->skew_ns;
}

bool is_file(const struct node *n)
{
	return n->kind == LOCAL_FILE || n->kind == NETWORK_FILE;
}

bool is_blank(const struct image *i)
{
	return is_all_zero((const uint8_t *)i, sizeof(*i));
}

bool lives(struct node *n)
{
	world.now_ns += MS / 100;
	if (n->fuse > 0 && --n->fuse == 0)
		n->dead = true;
	if (n->poke > 0 && --n->poke == 0 && !n->dead)
		hands_poke(n);
	return !n->dead;
}

/* ---- media ---- */

static void touch(struct medium *m)
{
	m->times.mtime_ns = m->times.ctime_ns = clock_of(m->node) / JIFFY_NS * JIFFY_NS;
}

void medium_put(struct medium *m, const struct image *content, bool keep_mtime)
{
	uint64_t mtime_ns = m->times.mtime_ns;

	touch(m);
	if (keep_mtime)
		m->times.mtime_ns = mtime_ns;
	m->durable = m->now = *content;
	m->durable_times = m->times;
}

static bool is_used(const struct node *n, const struct medium *m)
{
	FOR_DISKS(d)
		if (m == n->path[d] || m == n->open[d] || m == n->spare[d] ||
		    m == n->slot[d].medium)
			return true;
	return false;
}

struct medium *medium_new(struct node *n, const struct image *content)
{
	struct medium *m = n->media;

	while (is_used(n, m))
		m++;
	*m = (struct medium){ .node = n };
	m->id = n->kind == NAMELESS_DEVICE ? 0 : draw(UINT64_MAX) | 1;
	medium_put(m, content, false);
	return m;
}

static int medium_read(void *ctx, uint64_t at, void *buf, size_t bytes)
{
	struct medium *m = ctx;

	if (!lives(m->node))
		return -EIO;
	memset(buf, 0, bytes);
	for (size_t i = 0; i < bytes / SECTOR; i++)
		memcpy((uint8_t *)buf + i * SECTOR, &m->now.at[at / SECTOR + i], sizeof(uint32_t));
	return 0;
}

static void put(struct medium *m, uint64_t at, uint32_t value)
{
	m->now.at[at / SECTOR] = value;
	FOR_DISKS(d)
		if (m->node->slot[d].medium == m)
			m->node->slot[d].left.at[at / SECTOR] = value;
	if (m->node->kind == NETWORK_FILE)
		m->times_late = true;
	else
		touch(m);
}

static int medium_write(void *ctx, uint64_t at, const struct iovec *iov, int iovs)
{
	struct medium *m = ctx;
	uint32_t value;

	if (!lives(m->node))
		return -EIO;
	for (int i = 0; i < iovs; i++)
		for (size_t done = 0; done < iov[i].iov_len; done += SECTOR, at += SECTOR) {
			memcpy(&value, (const uint8_t *)iov[i].iov_base + done, sizeof(value));
			put(m, at, value);
		}
	return 0;
}

static int medium_zero(void *ctx, uint64_t at, uint64_t bytes, bool keep_room)
{
	struct medium *m = ctx;

	(void)keep_room;
	if (!lives(m->node))
		return -EIO;
	for (uint64_t done = 0; done < bytes; done += SECTOR)
		put(m, at + done, 0);
	return 0;
}

static int medium_sync(void *ctx)
{
	struct medium *m = ctx;

	if (!lives(m->node))
		return -EIO;
	if (m->times_late)
		touch(m);
	m->times_late = false;
	m->durable = m->now;
	return 0;
}

int medium_sync_times(struct medium *m)
{
	int rc = medium_sync(m);

	if (rc == 0 && world.broken != NO_TIMES_SYNC)
		m->durable_times = m->times;
	return rc;
}

const struct store_file_ops medium_ops = {
	.read = medium_read, .write = medium_write, .zero = medium_zero, .sync = medium_sync
};

static void medium_loses_power(struct medium *m)
{
	FOR_SECTORS(i) {
		if (m->now.at[i] == m->durable.at[i] || chance(50))
			continue;
		FOR_DISKS(d)
			if (m->node->slot[d].medium == m)
				m->node->slot[d].left.at[i] = m->durable.at[i];
		m->now.at[i] = m->durable.at[i];
	}
	if (chance(50))
		m->times = m->durable_times;
	m->durable = m->now;
	m->durable_times = m->times;
	m->times_late = false;
}

/* ---- state files ---- */

static int state_read(void *ctx, uint64_t at, void *buf, size_t bytes)
{
	struct state_file *f = ctx;

	if (!lives(f->node))
		return -EIO;
	memcpy(buf, f->now + at, bytes);
	return 0;
}

static uint8_t *dirty(struct state_file *f, uint64_t at, uint64_t bytes)
{
	if (at + bytes > f->bytes)
		violate("a write behind a file's end");
	f->dirty_from = min_u64(f->dirty_from, at / SECTOR * SECTOR);
	f->dirty_to = max_u64(f->dirty_to, at + bytes);
	return f->now + at;
}

static int state_write(void *ctx, uint64_t at, const struct iovec *iov, int iovs)
{
	struct state_file *f = ctx;

	if (!lives(f->node))
		return -EIO;
	if (world.broken == NO_STAMPS && f == &f->node->file[STAMPS])
		return 0;
	for (int i = 0; i < iovs; at += iov[i++].iov_len)
		memcpy(dirty(f, at, iov[i].iov_len), iov[i].iov_base, iov[i].iov_len);
	return 0;
}

static int state_zero(void *ctx, uint64_t at, uint64_t bytes, bool keep_room)
{
	struct state_file *f = ctx;

	(void)keep_room;
	if (!lives(f->node))
		return -EIO;
	memset(dirty(f, at, bytes), 0, bytes);
	return 0;
}

static void make_durable(struct state_file *f)
{
	if (f->dirty_from < f->dirty_to)
		memcpy(f->durable + f->dirty_from, f->now + f->dirty_from,
		       f->dirty_to - f->dirty_from);
	f->dirty_from = UINT64_MAX;
	f->dirty_to = 0;
}

static int state_sync(void *ctx)
{
	struct state_file *f = ctx;

	if (!lives(f->node))
		return -EIO;
	if ((world.broken != NO_RECORD_SYNC || f != &f->node->file[RECORD]) &&
	    (world.broken != NO_UNDO_SYNC || f != &f->node->file[UNDO]))
		make_durable(f);
	return 0;
}

const struct store_file_ops state_ops = {
	.read = state_read, .write = state_write, .zero = state_zero, .sync = state_sync
};

static uint64_t state_bytes(unsigned int file)
{
	const struct formers_config most = { .keep = NODES - 2,
					     .disks = DISKS,
					     .region_bytes = REGION,
					     .disk_bytes = { DISK_BYTES, DISK_BYTES } };

	switch (file) {
	case RECORD:
		return GUARD_RECORD_BYTES;
	case STAMPS:
		return GUARD_STAMPS_BYTES;
	case JOURNAL:
		return JOURNAL_BYTES_MIN;
	case NOTE:
		return PAIR_BYTES;
	case FORMERS:
		return formers_file_bytes(&most);
	case UNDO:
		return 6 * DISK_BYTES; /* some copies need more */
	default:
		return changes_file_bytes(DISK_BYTES, REGION);
	}
}

void state_remove(struct node *n)
{
	for (unsigned int i = 0; i < STATE_FILES; i++) {
		struct state_file *f = &n->file[i];
		uint64_t bytes = (state_bytes(i) + SECTOR - 1) / SECTOR * SECTOR;
		uint8_t *both = f->now != NULL ? f->now : malloc(2 * bytes);

		if (both == NULL)
			abort();
		memset(both, 0, 2 * bytes);
		*f = (struct state_file){ n, both, both + bytes, bytes, UINT64_MAX, 0 };
	}
	n->owed = n->claimed = n->owes_older = false;
	n->naming = 0;
	FOR_DISKS(d)
		n->slot[d] = (struct slot){ .node = n, .disk = d };
}

void files_lose_power(struct node *n)
{
	for (struct state_file *f = n->file; f < n->file + STATE_FILES; f++) {
		for (uint64_t at = f->dirty_from; at < f->dirty_to; at += SECTOR)
			if (chance(50))
				memcpy(f->now + at, f->durable + at, SECTOR);
		make_durable(f);
	}
	for (struct medium *m = n->media; m < n->media + MEDIA; m++)
		if (is_used(n, m))
			medium_loses_power(m);
}
