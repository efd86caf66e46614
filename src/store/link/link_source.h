/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * link_source.h - at the start of a link: may the primary's disks overwrite the backup's?
 *
 *	the primary				the backup
 *	source_heard()  ◀── SUMMARY, SAMPLES ──	source_tell()
 *	source_judge()  ◀── HAVE ... READY
 *	source_compare()
 *	source_offer()  ─── SUMMARY, SIZES ───▶	source_offered()
 *			─── marks, BASE ──────▶	source_adopt()
 *
 * Both decide by disks_may_overwrite(): the primary so that it can name the cause, the backup on
 * what it knows just before the first write.  With shared disks all of this does nothing.
 *
 * 0 or -errno, with the link's `why` where there is more to say.
 */
#ifndef REMUS_LINK_SOURCE_H
#define REMUS_LINK_SOURCE_H

#include "disk_samples.h"
#include "lineage.h"
#include "store_link.h"
#include "store_words.h"
#include "todo.h"

struct link_source {
	bool heard;
	struct disk_summary theirs;
	/* The backup's samples, where its disk has our size: SAMPLES_MAX for each disk. */
	uint64_t *samples;
};

void source_free(struct link_source *x);

/* ---- the primary ---- */
int source_heard(struct link *l, struct link_source *x, const struct word *w);
int source_judge(struct link *l, const struct link_source *x, const struct word *have);
/* The backup's, for the plan. */
struct disk_progress source_progress(const struct link_source *x, const struct word *have);
/* Whether the backup enlarges this disk by itself. */
bool source_grows(const struct link_source *x, unsigned int disk);
/* `todo` has all that the maps know.  Other samples that differ are disputed (verify.h). */
void source_compare(struct store *s, const struct link_source *x, struct todo *const *todo);
/* `frame`: STORE_FRAME_MAX bytes. */
int source_offer(struct link *l, uint8_t *frame);
/* Fails the link if the disks have been changed since: their copy must not become whole. */
int source_unchanged(struct link *l);

/* ---- the backup ---- */
int source_tell(struct link *l, uint8_t *frame);
/* After SIZES that enlarge a file, the process exits, and remusd starts another. */
int source_offered(struct link *l, struct link_source *x, const struct word *w);
/* With the new pair id, in the place of pairing_adopt().  `accepting` and `disks` are held. */
int source_adopt(struct link *l, const struct link_source *x, uint64_t id);

#endif
