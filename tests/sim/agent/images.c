/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * images.c - a node's disk for a VM, under the real journal, dirty bitmaps and lineage.  The guard
 * (src/store/guard) and the undo log are models: no other program writes to an image here, and no
 * file loses what was not synced.  admin_sim and store_sim have those faults.
 */
#include "images.h"

#include <stdlib.h>
#include <string.h>

#define UNSETTLED_MAX 12 /* so many epochs fit into the journal */

void store_did(int rc, const char *what)
{
	if (rc < 0)
		die("the store cannot %s: %s", what, strerror(-rc));
}

/* ---- files ---- */

static uint8_t *bytes_at(const struct memory_file *f, uint64_t at, size_t bytes)
{
	if (at + bytes > f->size)
		die("a file of the store is too small");
	return f->bytes + at;
}

static int memory_read(void *file, uint64_t at, void *buf, size_t bytes)
{
	memcpy(buf, bytes_at(file, at, bytes), bytes);
	return 0;
}

static int memory_write(void *file, uint64_t at, const struct iovec *iov, int iovs)
{
	for (int k = 0; k < iovs; at += iov[k++].iov_len)
		memcpy(bytes_at(file, at, iov[k].iov_len), iov[k].iov_base, iov[k].iov_len);
	return 0;
}

static int memory_zero(void *file, uint64_t at, uint64_t bytes, bool keep_room)
{
	(void)keep_room;
	memset(bytes_at(file, at, bytes), 0, bytes);
	return 0;
}

static int memory_sync(void *file)
{
	(void)file;
	return 0;
}

static struct store_file in_memory(struct memory_file *f, uint8_t *bytes, size_t size)
{
	static const struct store_file_ops ops = { memory_read, memory_write, memory_zero,
						   memory_sync };

	f->bytes = bytes;
	f->size = size;
	return (struct store_file){ &ops, f };
}

/* Each write is one number, at the start of a region. */
static int image_write(void *files, uint64_t at, const struct iovec *iov, int iovs)
{
	uint64_t *region = &((struct disk_files *)files)->region[at / REGION_BYTES];
	struct memory_file f = { (uint8_t *)region, sizeof(*region) };

	return memory_write(&f, at % REGION_BYTES, iov, iovs);
}

static uint64_t region_of(const struct disk_files *f, unsigned int region)
{
	if (f->has_older)
		return f->older_region[region];
	return f->journalled[region] != 0 ? f->journalled[region] : f->region[region];
}

/* ---- the guard ---- */

static uint64_t date_ms(void)
{
	return DATE_S * SECOND + world.now_ms;
}

void images_changed(struct images *s)
{
	s->files.summary.content = 1;
	s->files.summary.changed_ms = s->files.summary.written_ms = date_ms();
}

/* The guard has no record of these disks. */
static void survey(struct disk_files *f, uint64_t written_ms)
{
	f->summary = (struct disk_summary){ .condition = DISKS_NEW,
					    .files = 1,
					    .digest = 1,
					    .bytes = DISK_BYTES,
					    .changed_ms = date_ms(),
					    .written_ms = written_ms };
	for (unsigned int k = 0; k < REGIONS; k++) {
		f->summary.content |= f->region[k] != 0;
		f->summary.digest = (f->summary.digest * 1000003 + 2 * f->region[k]) | 1;
	}
}

static void advance(struct disk_summary *s, bool claims)
{
	if (s->condition == DISKS_NEW)
		lineage_found(&s->lineage, s->digest, claims ? s->content : 0, draw(0, INT64_MAX));
	else
		lineage_advance(&s->lineage, draw(0, INT64_MAX));
	s->condition = DISKS_KNOWN;
	s->changed_ms = date_ms();
}

void images_depart(struct images *s)
{
	if (!s->departed)
		advance(&s->files.summary, false);
	s->departed = true;
}

/* As store_undo_restore(). */
static void bring_back(struct images *s)
{
	struct disk_files *f = &s->files;

	if (!f->has_older)
		return;
	for (unsigned int k = 0; k < REGIONS; k++)
		if (f->region[k] != f->older_region[k])
			images_write_through(s, k, f->older_region[k]);
	f->summary = f->older;
	f->has_older = s->departed = false;
	backing_drop_landmarks(s->backing);
	backing_set_progress(s->backing, &f->older.progress);
	store_did(backing_store_progress(s->backing), "store its older progress");
	store_did(pair_note(&s->pair, s->pair.id, 0, true), "note its older disks");
	counts->undone++;
}

void images_accept(struct instance *i)
{
	bring_back(i->images);
	if (i->images->files.summary.condition == DISKS_NEW)
		advance(&i->images->files.summary, false);
}

void images_name_source(struct instance *i)
{
	struct disk_summary *s = &i->images->files.summary;

	bring_back(i->images);
	EACH_INSTANCE(each, i->vm)
		each->has_foreign_data = false;
	advance(s, true);
	s->lineage.named_ms = s->changed_ms = date_ms() + 1;
}

const struct disk_summary *images_summarize(struct images *s)
{
	if (s->files.has_older)
		return &s->files.older;
	s->files.summary.has_progress = true;
	s->files.summary.progress = backing_progress(s->backing);
	return &s->files.summary;
}

const struct disk_summary *images_summary(const struct instance *i)
{
	return i->images->backing != NULL ? images_summarize(i->images) : NULL;
}

/* ---- the store ---- */

void images_settle(struct images *s)
{
	store_did(backing_settle(s->backing, BACKING_ALL), "settle");
	memset(s->files.journalled, 0, sizeof(s->files.journalled));
	s->unsettled = 0;
}

/* The journal's landmarks: the bytes of one write. */
static int image_read(void *ctx, uint64_t at, void *buf, size_t bytes)
{
	const struct disk_files *f = ctx;

	if (bytes != sizeof(f->region[0]))
		return -EINVAL;
	memcpy(buf, &f->region[at / REGION_BYTES], bytes);
	return 0;
}

bool images_open(struct instance *i)
{
	/* Nothing trims or zeroes an image. */
	static const struct store_file_ops image_ops = { .read = image_read,
							 .write = image_write,
							 .sync = memory_sync };
	struct images *s = i->images;
	struct disk_files *f = &s->files;
	const struct store_file note = in_memory(&s->note, f->note, sizeof(f->note));
	struct backing_config c = {
		.disks = 1,
		.disk = { { .file = { &image_ops, f },
			    .map = in_memory(&s->map, f->map, sizeof(f->map)),
			    .bytes = DISK_BYTES } },
		.region_bytes = REGION_BYTES,
		.journal = in_memory(&s->journal, f->journal, sizeof(f->journal)),
		.journal_bytes = sizeof(f->journal),
		.formers = { .file = in_memory(&s->formers, f->formers, sizeof(f->formers)),
			     .keep = (unsigned int)world.nodes - 2,
			     .disks = 1,
			     .disk_bytes = { DISK_BYTES },
			     .region_bytes = REGION_BYTES },
	};

	if (!drives_work(i->node))
		return false;
	c.seed = draw(0, INT64_MAX);
	store_did(pair_open(&s->pair, &note), "read its pair");
	store_did(backing_open(&s->backing, &c), "start");
	store_did(pair_note_disks(&s->pair, 1), "note its disks");
	store_did(pairing_open(s->backing, &s->pair), "read its former copies");
	images_settle(s);
	return true;
}

void images_close(struct instance *i)
{
	struct images *s = i->images;

	backing_close(s->backing);
	todo_free(s->todo);
	s->backing = NULL;
	s->todo = NULL;
	s->departed = false;
}

/* ---- writes ---- */

static struct run run_of(unsigned int region, struct iovec *value)
{
	return (struct run){ .kind = EXTENT_DATA,
			     .offset = region * REGION_BYTES,
			     .bytes = value->iov_len,
			     .iov = value,
			     .iovs = 1 };
}

void images_write_through(struct images *s, unsigned int region, uint64_t value)
{
	struct iovec iov = { &value, sizeof(value) };
	const struct run r = run_of(region, &iov);

	store_did(backing_through(s->backing, &r), "write");
	images_changed(s);
}

static void journal(struct instance *i, unsigned int region, uint64_t value)
{
	struct images *s = i->images;
	struct iovec iov = { &value, sizeof(value) };
	const struct run r = run_of(region, &iov);

	store_did(backing_begin(s->backing, ++i->d.copy.epoch, true), "begin an epoch");
	store_did(backing_add(s->backing, &r), "journal a write");
	store_did(backing_end(s->backing), "end an epoch");
	s->files.journalled[region] = value;
	s->unsettled++;
	s->departed = false;
	images_changed(s);
}

bool images_journal_works(const struct instance *i)
{
	return state_dir_works(i->node) && i->images->unsettled < UNSETTLED_MAX;
}

void images_write(struct instance *i, struct instance *backup, unsigned int region, uint64_t value)
{
	struct images *s = i->images;

	if (backup != NULL) {
		journal(backup, region, value);
		journal(i, region, value);
		return;
	}
	images_settle(s);
	images_depart(s);
	images_write_through(s, region, value);
	if (s->todo != NULL)
		todo_mark(s->todo, region * REGION_BYTES, REGION_BYTES);
}

static void hear(struct images *s, struct images *from)
{
	backing_confirmed(s->backing, backing_progress(from->backing).has);
	store_did(backing_tidy(s->backing), "tidy its bitmap");
}

void images_tend(struct instance *i)
{
	struct images *s = i->images;

	if (s->backing == NULL || s->unsettled == 0 || !drives_work(i->node))
		return;
	images_settle(s);
	if (!link_works(i))
		return;
	hear(s, i->d.peer->images);
	if (drives_work(i->d.peer->node))
		hear(i->d.peer->images, s);
}

/* ---- for the oracle ---- */

void images_read(const struct instance *i, uint64_t region[REGIONS])
{
	for (unsigned int k = 0; k < REGIONS; k++)
		region[k] = region_of(&i->images->files, k);
}

bool images_are_usable(const struct instance *i)
{
	const struct disk_files *f = &i->images->files;

	return f->has_older || (f->summary.content != 0 && !f->summary.torn);
}

/* ---- the drive's life ---- */

void images_create(struct instance *i, const uint64_t region[REGIONS])
{
	i->images = must(calloc(1, sizeof(*i->images)));
	if (region != NULL)
		memcpy(i->images->files.region, region, sizeof(i->images->files.region));
	survey(&i->images->files, region != NULL ? date_ms() : 0);
}

void images_destroy(struct instance *i)
{
	free(i->images);
}

void images_lose_state(struct instance *i, enum new_images image)
{
	struct disk_files *f = &i->images->files;
	uint64_t region[REGIONS] = { 0 }, written_ms = f->summary.written_ms;

	if (image == IMAGES_KEPT) {
		memcpy(region, f->region, sizeof(region));
	} else if (image == IMAGES_FOREIGN) {
		region[REGIONS - 1] = 1; /* the guest's first write, at another place */
		written_ms = DATE_S * SECOND - 1;
	}
	memset(f, 0, sizeof(*f));
	memcpy(f->region, region, sizeof(region));
	survey(f, image != IMAGES_BLANK ? written_ms : 0);
}

struct disk_files *images_save(const struct instance *i)
{
	return memcpy(must(malloc(sizeof(struct disk_files))), &i->images->files,
		      sizeof(struct disk_files));
}

void images_restore(struct instance *i, const struct disk_files *saved)
{
	i->images->files = *saved;
}
