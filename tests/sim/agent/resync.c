/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * resync.c - a primary's disks go to its backup, by the steps of store_link_send.c and
 * store_link_take.c.  The real code decides whether they may, and which regions are copied.
 */
#include "images.h"

static void add_marks(struct todo *todo, struct backing *b)
{
	uint64_t offset, bytes;

	for (uint64_t at = 0; changes_next(backing_changes(b, 0), at, &offset, &bytes);
	     at = offset + bytes)
		todo_mark(todo, offset, bytes);
}

static struct link_plan plan(struct instance *primary, struct instance *backup, bool through,
			     bool resumes)
{
	struct images *p = primary->images, *b = backup->images;
	struct plan_facts f = { .through = through,
				.first = 1,
				.committed = primary->d.copy.epoch,
				.newest = primary->d.copy.epoch,
				.memory = resumes ? backup->d.copy.epoch : 0,
				.its_epoch = backing_epoch(b->backing),
				.its_id = b->pair.id,
				.its_offered = b->pair.offered,
				.its_progress = images_summarize(b)->progress };

	if (!pair_matches(&p->pair, f.its_id, f.its_offered)) {
		f.first = 0;
		store_did(pairing_meet(p->backing, &p->pair, f.its_id, f.its_offered),
			  "meet a backup");
	}
	f.id = p->pair.id;
	f.offered = p->pair.offered;
	f.progress = pairing_progress(p->backing, &p->pair);
	return plan_link(&f);
}

/* As guard_share(), guard_shared() and guard_adopt(). */
static void share_lineage(struct images *p, struct images *b)
{
	struct lineage *l = &p->files.summary.lineage;

	l->claims = 0;
	l->flags = (l->flags | LINEAGE_PAIRED) & ~(uint64_t)LINEAGE_UNSHARED;
	b->files.summary.lineage = *l;
	b->files.summary.condition = DISKS_KNOWN;
	p->pair.line = b->pair.line = (struct disk_line){ l->family, l->count };
	images_changed(b);
}

/* As store_undo_begin(). */
static void keep_older(struct images *s)
{
	struct disk_files *f = &s->files;

	if (!s->pair.whole || f->summary.content == 0 || f->summary.condition != DISKS_KNOWN)
		return;
	f->older = *images_summarize(s);
	memcpy(f->older_region, f->region, sizeof(f->region));
	f->has_older = true;
}

static void offer(struct images *p, struct images *b, bool all)
{
	uint64_t id = draw(0, INT64_MAX) | 1, offset, bytes;
	int rc;

	p->todo = must(todo_new(DISK_BYTES, REGION_BYTES));
	add_marks(p->todo, b->backing);
	pairing_begin(p->backing, all, &p->todo);
	store_did(pairing_offer(&p->pair, b->pair.id, id), "offer a resync");
	for (uint64_t at = 0; todo_next(p->todo, at, &offset, &bytes); at = offset + bytes)
		changes_mark(backing_changes(b->backing, 0), offset, bytes);
	keep_older(b);
	share_lineage(p, b);
	store_did(pairing_adopt(b->backing, &b->pair, id), "accept a resync");
	b->files.summary.torn = !b->pair.whole;
	b->files.has_older &= !b->pair.whole;
	rc = pairing_handed(p->backing, &p->pair, id);
	store_did(rc, "hand its marks over");
	if (rc == 1)
		pairing_clear(p->backing);
}

/* As source_judge(). */
static bool may_overwrite(struct images *p, struct images *b)
{
	const struct disk_summary *theirs = images_summarize(b);
	const struct disk_progress *then = pairing_left_at(p->backing, theirs->progress.pair);
	struct disk_summary ours = *images_summarize(p);

	if (then != NULL)
		ours.progress = *then;
	return disks_may_overwrite(&ours, theirs) == OVERWRITE_YES;
}

enum resync resync_begin(struct instance *primary, bool through, bool resumes)
{
	struct instance *backup = primary->d.peer;
	struct images *p = primary->images, *b = backup->images;
	struct link_plan how;

	todo_free(p->todo);
	p->todo = NULL;
	if (!drives_work(primary->node) || !drives_work(backup->node))
		return RESYNC_REFUSED;
	images_settle(p);
	images_settle(b);
	if (through)
		images_depart(p);
	pairing_resume(b->backing, &b->pair);
	if (!may_overwrite(p, b))
		return RESYNC_CONFLICT;
	how = plan(primary, backup, through, resumes);
	if (!how.direct)
		return RESYNC_NEEDLESS;
	if (backup->has_foreign_data && images_are_usable(backup))
		violate("overwritten: %s had foreign data in the place of %s", backup->node->name,
			backup->vm->name);
	backup->has_foreign_data = false;
	offer(p, b, how.all);
	counts->resyncs++;
	counts->partial_resyncs += todo_bytes(p->todo) < DISK_BYTES;
	return RESYNC_BEGUN;
}

bool resync_step(struct instance *primary)
{
	struct images *p = primary->images;
	uint64_t offset, bytes;
	unsigned int region;

	if (p->todo == NULL || !todo_next(p->todo, 0, &offset, &bytes))
		return false;
	region = (unsigned int)(offset / REGION_BYTES);
	todo_take(p->todo, offset, REGION_BYTES);
	images_write_through(primary->d.peer->images, region, p->files.region[region]);
	return true;
}

static void hand_on_formers(struct formers *ours, struct formers *its)
{
	for (unsigned int from = 0; formers_keep(its) > 0 && from <= formers_keep(ours); from++) {
		const struct pair *ids = formers_ids(ours, from);
		int to;

		if (ids == NULL)
			continue;
		to = formers_begin(its);
		store_did(to, "take a former copy");
		changes_add(formers_map(its, (unsigned int)to, 0), formers_map(ours, from, 0));
		store_did(formers_end(its, (unsigned int)to, ids), "note a former copy");
	}
}

void resync_finish(struct instance *primary)
{
	struct images *p = primary->images, *b = primary->d.peer->images;
	uint64_t epoch;

	if (p->todo == NULL)
		return;
	while (resync_step(primary))
		continue;
	todo_free(p->todo);
	p->todo = NULL;
	p->departed = b->departed = false;
	epoch = ++primary->d.copy.epoch;
	store_did(backing_restart(p->backing, epoch), "begin its epochs");
	store_did(pairing_taken(b->backing, &b->pair, epoch), "end a resync");
	b->files.summary.torn = !b->pair.whole;
	b->files.has_older = false;
	store_did(pairing_acknowledged(p->backing, &p->pair), "note the end of a resync");
	hand_on_formers(backing_formers(p->backing), backing_formers(b->backing));
}
