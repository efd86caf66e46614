/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "pair.h"

#include <endian.h>
#include <errno.h>
#include <string.h>
#include <xxhash.h>

#include "slot_label.h"

#define MAGIC UINT64_C(0x3172696170736d72) /* "rmspair1" */
#define BLOCK 4096u
#define TORN UINT64_C(1)
#define FORMERS UINT64_C(2)
#define HASHES UINT64_C(4)

struct slot {
	uint64_t magic, count, id, offered, flags, disks, sum;
};

static int note(struct pair *p, const struct pair *as)
{
	const struct slot_place place = { &p->file, p->count + 1, sizeof(struct slot) };
	struct slot s = {
		.magic = htole64(MAGIC),
		.count = htole64(p->count + 1),
		.id = htole64(as->id),
		.offered = htole64(as->offered),
		.flags = htole64((as->whole ? 0 : TORN) | (as->formers ? FORMERS : 0) |
				 (as->hashes ? HASHES : 0)),
		.disks = htole64(as->disks),
	};
	int rc;

	s.sum = htole64(XXH3_64bits(&s, offsetof(struct slot, sum)));
	rc = slot_label_write(&place, &s, &as->progress, sizeof(as->progress));
	if (rc == 0)
		rc = store_file_sync(&p->file);
	if (rc != 0)
		return rc;
	*p = *as;
	p->count++;
	return 0;
}

int pair_note(struct pair *p, uint64_t id, uint64_t offered, bool whole)
{
	struct pair as = *p;

	if (p->id == id && p->offered == offered && p->whole == whole)
		return 0;
	as.id = id;
	as.offered = offered;
	as.whole = whole;
	return note(p, &as);
}

/* The progress first, so that it is in both slots. */
int pair_note_from(struct pair *p, const struct pair *from, bool whole)
{
	struct pair as = *p;
	int rc = 0;

	as.progress = from->progress;
	if (memcmp(&as.progress, &p->progress, sizeof(as.progress)) != 0)
		rc = note(p, &as);
	return rc == 0 ? pair_note(p, from->id, from->offered, whole) : rc;
}

int pair_note_disks(struct pair *p, uint64_t disks)
{
	struct pair as = *p;

	if (p->disks == disks)
		return 0;
	if (p->disks != 0)
		return pair_forget(p, disks);
	as.disks = disks;
	return note(p, &as);
}

int pair_keep_ids(struct pair *p, uint64_t disks)
{
	struct pair as = *p;

	as.disks = disks;
	return p->disks == disks ? 0 : note(p, &as);
}

int pair_forget(struct pair *p, uint64_t disks)
{
	struct pair as = *p;

	as.id = as.offered = 0;
	as.formers = as.hashes = false;
	as.progress = (struct disk_progress){ 0 };
	as.disks = disks;
	return note(p, &as);
}

int pair_note_marked(struct pair *p, bool formers, bool hashes)
{
	struct pair as = *p;

	as.formers = formers;
	as.hashes = hashes;
	return p->formers == formers && p->hashes == hashes ? 0 : note(p, &as);
}

int pair_open(struct pair *p, const struct store_file *f)
{
	static const struct slot none;
	unsigned int empty = 0;
	bool found = false;
	int rc = store_file_sync(f);

	*p = (struct pair){ .file = *f, .whole = true };
	for (unsigned int i = 0; i < 2; i++) {
		struct slot s;

		if (rc == 0)
			rc = store_file_read(f, (uint64_t)i * BLOCK, &s, sizeof(s));
		if (rc != 0)
			return rc;
		empty += memcmp(&s, &none, sizeof(s)) == 0;
		if (s.magic != htole64(MAGIC) ||
		    s.sum != htole64(XXH3_64bits(&s, offsetof(struct slot, sum))) ||
		    (found && le64toh(s.count) < p->count))
			continue;
		found = true;
		p->count = le64toh(s.count);
		p->id = le64toh(s.id);
		p->offered = le64toh(s.offered);
		p->whole = (le64toh(s.flags) & TORN) == 0;
		p->formers = (le64toh(s.flags) & FORMERS) != 0;
		p->hashes = (le64toh(s.flags) & HASHES) != 0;
		p->disks = le64toh(s.disks);
	}
	/* A first note that was torn by a loss of power leaves the other slot empty:
	 * nothing was copied before it was durable. */
	if (!found)
		p->whole = empty > 0;
	else
		rc = slot_label_read(&(struct slot_place){ f, p->count, sizeof(struct slot) },
				     &p->progress, sizeof(p->progress));
	return rc < 0 ? rc : 0;
}

static bool match(uint64_t a, uint64_t b)
{
	return a == b && a != 0;
}

bool pair_matches(const struct pair *p, uint64_t its_id, uint64_t its_offered)
{
	return match(p->id, its_id) || match(p->offered, its_id) || match(p->id, its_offered);
}

struct disk_progress plan_progress_of_epoch(uint64_t its_id, uint64_t its_epoch, bool torn)
{
	if (torn)
		return (struct disk_progress){ 0 };
	return (struct disk_progress){ .pair = its_id,
				       .has = its_epoch != 0 ? its_epoch : UINT64_MAX };
}

/* A node's maps count from what it has heard under its id.  A peer that has noted its offer was
 * checked then, and has all marks since. */
static bool trusts(uint64_t id, uint64_t offered, const struct disk_progress *ours, uint64_t its_id,
		   const struct disk_progress *theirs)
{
	return ours->pair != id || match(offered, its_id) || progress_proves(theirs, ours);
}

struct plan plan_link(const struct plan_facts *f)
{
	const struct pair ours = { .id = f->id, .offered = f->offered };
	bool matches = pair_matches(&ours, f->its_id, f->its_offered);
	bool same = matches &&
		    trusts(f->id, f->offered, &f->progress, f->its_id, &f->its_progress) &&
		    trusts(f->its_id, f->its_offered, &f->its_progress, f->id, &f->progress);
	bool goes_on = same && !f->through && f->first != 0 && f->memory >= f->first &&
		       f->memory >= f->committed && f->memory <= f->newest &&
		       f->its_epoch == f->memory;

	return (struct plan){ .direct = !goes_on, .all = !same, .rolled_back = matches && !same };
}
