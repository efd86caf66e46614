/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "pairing.h"

int pairing_open(struct backing *b, struct pair *p)
{
	struct formers *f = backing_formers(b);
	int rc = formers_trim(f, p->formers ? formers_keep(f) : 0);

	if (rc == 0 && !p->hashes)
		rc = hashes_void(backing_hashes(b));
	return rc == 0 ? pair_note_marked(p, formers_keep(f) > 0, backing_hashes(b) != NULL) : rc;
}

struct disk_progress pairing_progress(struct backing *b, const struct pair *p)
{
	return p->id != 0 && p->progress.pair == p->id ? p->progress : backing_progress(b);
}

const struct disk_progress *pairing_left_at(struct backing *b, uint64_t pair)
{
	const struct formers *f = backing_formers(b);

	for (unsigned int i = 0; pair != 0 && i <= formers_keep(f); i++) {
		const struct pair *ids = formers_ids(f, i);

		if (ids != NULL && ids->progress.line.family != 0 && pair_matches(ids, pair, 0))
			return &ids->progress;
	}
	return NULL;
}

static int leave_behind(struct backing *b, struct pair *p)
{
	struct formers *f = backing_formers(b);
	const struct pair ids = { .id = p->id,
				  .offered = p->offered,
				  .progress = pairing_progress(b, p) };
	int place, rc;

	if (p->id == 0 && p->offered == 0)
		return 0;
	place = formers_begin(f);
	if (place < 0)
		return place;
	for (unsigned int i = 0; i < backing_disks(b); i++)
		changes_add(formers_map(f, (unsigned int)place, i), backing_changes(b, i));
	rc = formers_end(f, (unsigned int)place, &ids);
	return rc == 0 ? pair_note(p, 0, 0, p->whole) : rc;
}

/* The marks first, then the ids that they belong to. */
static int take_up_again(struct backing *b, struct pair *p, unsigned int place)
{
	struct formers *f = backing_formers(b);
	const struct pair *ids = formers_ids(f, place);
	int rc = 0;

	for (unsigned int i = 0; rc == 0 && i < backing_disks(b); i++) {
		changes_add(backing_changes(b, i), formers_map(f, place, i));
		rc = changes_store(backing_changes(b, i));
	}
	if (rc == 0)
		rc = pair_note_from(p, ids, p->whole);
	return rc == 0 ? formers_drop(f, place) : rc;
}

int pairing_meet(struct backing *b, struct pair *p, uint64_t its_id, uint64_t its_offered)
{
	struct formers *f = backing_formers(b);
	int rc;

	if (formers_keep(f) == 0)
		return 0;
	backing_apart(b);
	rc = leave_behind(b, p);
	for (unsigned int i = 0; rc == 0 && i <= formers_keep(f); i++) {
		const struct pair *ids = formers_ids(f, i);

		if (ids != NULL && pair_matches(ids, its_id, its_offered))
			return take_up_again(b, p, i);
	}
	return rc == 0 ? formers_trim(f, formers_keep(f)) : rc;
}

static void add_marks(struct todo *todo, const struct changes *c)
{
	uint64_t offset, bytes;

	for (uint64_t at = 0; changes_next(c, at, &offset, &bytes); at = offset + bytes)
		todo_mark(todo, offset, bytes);
}

const struct pair *pairing_former(struct backing *b, unsigned int place,
				  struct todo *const *marks)
{
	const struct formers *f = backing_formers(b);
	const struct pair *ids = formers_ids(f, place);

	for (unsigned int i = 0; ids != NULL && i < backing_disks(b); i++)
		add_marks(marks[i], formers_map(f, place, i));
	return ids;
}

void pairing_begin(struct backing *b, bool all, struct todo *const *todo)
{
	for (unsigned int i = 0; i < backing_disks(b); i++) {
		struct changes *c = backing_changes(b, i);

		if (all && backing_bytes(b, i) > 0)
			todo_mark(todo[i], 0, backing_bytes(b, i));
		else
			add_marks(todo[i], c);
		changes_recut(c, UINT64_MAX); /* until pairing_handed() */
	}
	backing_apart(b);
}

/* What was offered last is our id too, if the backup has noted it. */
int pairing_offer(struct pair *p, uint64_t its_id, uint64_t id)
{
	bool noted = p->offered != 0 && p->offered == its_id;

	return pair_note(p, noted ? its_id : p->id, id, p->whole);
}

/* The backup has our marks from before the copy, and what they stood for is durable here.
 * Not if the first epoch was acknowledged meanwhile: then the maps have other marks. */
int pairing_handed(struct backing *b, struct pair *p, uint64_t id)
{
	int rc;

	if (p->offered != id)
		return 0;
	rc = backing_flush(b);
	if (rc == 0)
		rc = pair_note(p, id, 0, p->whole);
	return rc == 0 ? 1 : rc;
}

void pairing_clear(struct backing *b)
{
	for (unsigned int i = 0; i < backing_disks(b); i++)
		changes_confirmed(backing_changes(b, i), UINT64_MAX);
}

uint64_t pairing_may_forget(struct backing *b, unsigned int disk, uint64_t offset, uint64_t bytes)
{
	return changes_before_recent(backing_changes(b, disk), offset, bytes);
}

/* The backup has the first epoch, whose number is at least 1. */
int pairing_acknowledged(struct backing *b, struct pair *p)
{
	int rc = 0;

	if (p->offered != 0)
		rc = pair_note(p, p->offered, 0, p->whole);
	if (rc == 0)
		rc = backing_paired(b, 0);
	if (rc != 0)
		return rc;
	backing_set_progress(b, &(struct disk_progress){ .pair = p->id,
							 .line = p->line,
							 .has = backing_released(b),
							 .heard = 1 });
	backing_follow(b);
	return 0;
}

void pairing_resume(struct backing *b, const struct pair *p)
{
	if (p->whole && p->id != 0 && backing_progress(b).pair == p->id)
		backing_follow(b);
}

/* The marks first, then the id that they belong to. */
int pairing_adopt(struct backing *b, struct pair *p, uint64_t id)
{
	/* The primary's will come. */
	int rc = formers_trim(backing_formers(b), 0);

	backing_apart(b);
	backing_drop_landmarks(b);
	for (unsigned int i = 0; rc == 0 && i < backing_disks(b); i++)
		rc = changes_store(backing_changes(b, i));
	return rc == 0 ? pair_note(p, id, 0, false) : rc;
}

void pairing_copied(struct backing *b, unsigned int disk, uint64_t offset,
		    uint64_t bytes)
{
	changes_forget(backing_changes(b, disk), offset, bytes);
}

/* The marks stay until the primary is known to have that epoch durably. */
int pairing_taken(struct backing *b, struct pair *p, uint64_t epoch)
{
	const struct disk_progress before = backing_progress(b);
	const struct disk_progress taken = { .pair = p->id, .line = p->line, .has = epoch };
	int rc;

	/* The restart stores it, after the disks are synced. */
	backing_set_progress(b, &taken);
	rc = backing_restart(b, epoch);
	if (rc == 0)
		rc = backing_paired(b, epoch);
	if (rc == 0)
		rc = pair_note(p, p->id, 0, true);
	if (rc == 0)
		backing_follow(b);
	else
		backing_set_progress(b, &before);
	return rc;
}
