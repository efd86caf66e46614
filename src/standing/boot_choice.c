/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "boot_choice.h"

const char *boot_choice_to_str(enum boot_choice c)
{
	static const char *const names[] = {
		[BOOT_YES] = "yes",	      [BOOT_ONLY_HERE] = "only-here",
		[BOOT_IF_ALONE] = "if-alone", [BOOT_WAIT] = "wait",
		[BOOT_THERE] = "no",	      [BOOT_CONFLICT] = "no",
		[BOOT_NEVER] = "no",
	};

	return names[c];
}

/* Could `s` overwrite `other` once the guest has booted from it?  A disk that was changed in
 * place may have been repaired or damaged, so it needs an order that names the loss. */
static enum overwrite wins(struct disk_summary s, bool accepts_loss,
			   const struct disk_summary *other)
{
	bool undigested = s.condition == DISKS_NEW && s.content != 0 && s.digest == 0;
	enum overwrite verdict;

	if (s.condition == DISKS_NEW) {
		lineage_found(&s.lineage, s.digest, 0, 0);
		s.condition = DISKS_KNOWN;
	} else if (s.condition == DISKS_CHANGED && accepts_loss && !s.unrecovered &&
		   disks_blanked(&s) == 0) {
		s.condition = DISKS_KNOWN;
	}
	verdict = disks_may_overwrite(&s, other);
	if (verdict == OVERWRITE_NO && undigested && other->condition == DISKS_NEW)
		return OVERWRITE_UNDECIDED;
	return verdict;
}

static enum boot_choice without_peer(const struct boot_facts *f)
{
	static const struct disk_summary blank = { .condition = DISKS_NEW };

	if (f->peer == PEER_DISKS_STARTING)
		return BOOT_WAIT;
	if (wins(f->here, f->accepts_loss, &blank) != OVERWRITE_YES)
		return BOOT_CONFLICT;
	if (disks_lost_writes(&f->here) && !f->accepts_loss)
		return BOOT_CONFLICT;
	if (f->here.condition != DISKS_NEW)
		return f->older ? BOOT_THERE : BOOT_YES;
	if (f->source == SOURCE_PEER || f->source == SOURCE_ELSEWHERE)
		return BOOT_THERE;
	return f->attended ? BOOT_YES : BOOT_IF_ALONE;
}

/* The peer's summary may be some seconds old, and its progress with it.  So the progress keeps a
 * node from booting, but never overrules the ticket in favour of another. */
static bool is_only_choice(const struct boot_facts *f)
{
	struct disk_summary there = f->there;

	there.has_progress = false;
	there.progress.lost = 0;
	return wins(there, false, &f->here) == OVERWRITE_NO;
}

/* ---- the peer's disks are not as the guest has left them ---- */

/* A backup that has adopted the lineage has spent the order, whatever a new host's clock says. */
static bool loss_is_ordered(const struct boot_facts *f)
{
	const struct lineage *l = &f->here.lineage;

	return f->accepts_loss ||
	       (l->named_ms > f->there.changed_ms &&
		((l->flags & LINEAGE_UNSHARED) != 0 || f->there.lineage.family != 0));
}

/* The peer's store remembers the lineage of the disks that it has lost. */
static bool has_all_that_peer_had(const struct boot_facts *f)
{
	return lineage_includes(&f->here.lineage, &f->there.lineage) &&
	       !disks_went_back(&f->here, &f->there);
}

static bool is_known_as_older(const struct boot_facts *f)
{
	if (f->older || disks_lost_writes(&f->here))
		return true;
	if (has_all_that_peer_had(f))
		return false;
	if (f->here.condition == DISKS_NEW && f->there.lineage.family != 0)
		return true;
	return lineage_includes(&f->there.lineage, &f->here.lineage) ||
	       f->peer_part == PEER_RAN_LAST;
}

bool boot_may_lose_writes(const struct boot_facts *f)
{
	if (f->peer != PEER_DISKS_HEARD || f->there.condition == DISKS_KNOWN || loss_is_ordered(f))
		return false;
	if (is_known_as_older(f))
		return true;
	return f->peer_part == PEER_WAS_PARTNER && !has_all_that_peer_had(f) &&
	       !disks_ended_in_pair(&f->here);
}

bool boot_has_lost_newest(const struct boot_facts *f)
{
	const struct boot_facts peers_view = { .here = f->there,
					       .there = f->here,
					       .peer = f->peer };

	return f->here.condition == DISKS_LOST && f->there.condition == DISKS_KNOWN &&
	       boot_may_lose_writes(&peers_view);
}

/* If the ticket names such a peer, its host was rolled back, and may have had later writes. */
static bool peer_predates_last_resync(const struct boot_facts *f)
{
	return f->there.condition == DISKS_KNOWN && f->here.has_progress &&
	       f->here.progress.line.family == f->there.lineage.family &&
	       f->here.progress.line.count > f->there.lineage.count;
}

/* These disks may overwrite the peer's.  That the peer's are blank says nothing about these, so
 * only their lineage or an order overrules the ticket. */
static enum boot_choice as_winner(const struct boot_facts *f)
{
	if (boot_may_lose_writes(f))
		return BOOT_CONFLICT;
	if (f->there.condition != DISKS_KNOWN && f->here.condition != DISKS_NEW &&
	    !loss_is_ordered(f) && !has_all_that_peer_had(f))
		return BOOT_YES;
	if (peer_predates_last_resync(f) && !loss_is_ordered(f))
		return BOOT_YES;
	return is_only_choice(f) ? BOOT_ONLY_HERE : BOOT_YES;
}

/* ---- the peer's disks stay as they are, and the guest runs unprotected ---- */

static bool both_are_new(const struct boot_facts *f)
{
	return f->here.condition == DISKS_NEW && f->there.condition == DISKS_NEW;
}

uint32_t boot_peers_content(const struct boot_facts *f)
{
	return f->peer == PEER_DISKS_HEARD && both_are_new(f) ? f->there.content : 0;
}

static bool is_first_source(const struct boot_facts *f)
{
	return both_are_new(f) && f->here.content != 0 &&
	       (f->source == SOURCE_HERE || (f->attended && f->source == SOURCE_UNNAMED));
}

static bool peer_is_first_source(const struct boot_facts *f)
{
	return both_are_new(f) && f->there.content != 0 && f->source == SOURCE_PEER;
}

/* A boot ends the reading of these disks, and without their digest no copy of them is recognised. */
static bool is_worth_reading(const struct boot_facts *f)
{
	return f->here.digest == 0 && f->here.content == f->there.content &&
	       f->here.bytes == f->there.bytes;
}

static bool may_run_unprotected(const struct boot_facts *f)
{
	if (f->here.condition != DISKS_KNOWN || f->there.condition == DISKS_KNOWN)
		return false;
	if (f->attended)
		return f->there.condition != DISKS_LOST &&
		       (loss_is_ordered(f) || !is_known_as_older(f));
	/* A peer that has ever had the guest may have lost its record, and kept the newest disks. */
	return f->there.condition == DISKS_NEW && f->peer_part == PEER_HAD_NO_PART &&
	       !boot_may_lose_writes(f);
}

/* Their digest is not worth waiting for. */
struct disk_summary boot_as_foreign(const struct disk_summary *s)
{
	return (struct disk_summary){ .condition = DISKS_NEW,
				      .content = s->content,
				      .files = s->files,
				      .digest = UINT64_MAX,
				      .bytes = s->bytes,
				      .changed_ms = s->changed_ms,
				      .written_ms = s->written_ms };
}

enum boot_choice boot_choose(const struct boot_facts *f)
{
	enum overwrite ours, theirs;

	if (f->here.torn)
		return BOOT_NEVER;
	if (f->superseded || f->is_leftover)
		return BOOT_THERE;
	if (f->peer != PEER_DISKS_HEARD)
		return without_peer(f);
	if (f->here.condition == DISKS_NEW &&
	    (f->source == SOURCE_ELSEWHERE || (f->source == SOURCE_PEER && f->here.content == 0)))
		return BOOT_THERE;
	ours = wins(f->here, f->accepts_loss, &f->there);
	theirs = wins(f->there, false, &f->here);
	/* The peer's report of its disks may be a second old. */
	if (f->older && ours == OVERWRITE_YES &&
	    (theirs == OVERWRITE_YES || f->there.condition == DISKS_KNOWN))
		return BOOT_THERE;
	if (ours == OVERWRITE_YES)
		return as_winner(f);
	if (is_first_source(f) && !boot_may_lose_writes(f))
		return is_worth_reading(f) ? BOOT_WAIT : BOOT_YES;
	if (theirs == OVERWRITE_YES || peer_is_first_source(f))
		return boot_has_lost_newest(f) ? BOOT_CONFLICT : BOOT_THERE;
	if (may_run_unprotected(f))
		return BOOT_YES;
	if (ours == OVERWRITE_UNDECIDED || theirs == OVERWRITE_UNDECIDED)
		return BOOT_WAIT;
	return BOOT_CONFLICT;
}
