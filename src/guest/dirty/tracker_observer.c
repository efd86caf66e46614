/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tracker_observer.h"

#include "digest.h"

void tracker_observer_begin(struct tracker_observer *o, const struct tracker_target *t)
{
	o->proof = TRACKER_UNTESTED;
	o->ram = t->ram;
}

void tracker_observer_end(struct tracker_observer *o)
{
	page_bitmap_free(&o->reported);
	*o = (struct tracker_observer){ 0 };
}

int tracker_observer_start(struct tracker_observer *o, const struct tracker_ops *ops,
			   struct tracker *t)
{
	o->n = 0; /* start() forgets the writes to them */
	return ops->start(t);
}

static uint32_t digest_now(const struct tracker_observer *o, gfn_t gfn)
{
	return digest_of_page(o->ram + gfn * REMUS_PAGE_SIZE);
}

static enum tracker_proof judge(const struct tracker_observer *o)
{
	enum tracker_proof proof = TRACKER_UNTESTED;

	for (unsigned int i = 0; i < o->n; i++) {
		if (!o->page[i].changed)
			continue;
		if (!page_bitmap_test(&o->reported, o->page[i].gfn))
			return TRACKER_BLIND;
		proof = TRACKER_PROVEN;
	}
	return proof;
}

/* Evenly spread, and others each time: most pages may be written only once. */
static void choose_pages(struct tracker_observer *o)
{
	const struct page_bitmap *b = &o->reported;
	uint64_t stride = page_bitmap_count(b) / TRACKER_OBSERVED_PAGES + 1, i = o->collections++;

	for (gfn_t g = page_bitmap_next(b, 0); g < b->npages; g = page_bitmap_next(b, g + 1))
		if (i++ % stride == 0 && o->n < TRACKER_OBSERVED_PAGES)
			o->page[o->n++] = (struct observed_page){ g, digest_now(o, g), false };
}

int tracker_observer_collect(struct tracker_observer *o, const struct tracker_ops *ops,
			     struct tracker *t, struct page_bitmap *dirty)
{
	int rc;

	/* Without memory for the bitmap the doubt stays, and the next collection tries again. */
	if (o->proof != TRACKER_UNTESTED ||
	    (o->reported.words == NULL && page_bitmap_init(&o->reported, dirty->npages) < 0))
		return ops->collect(t, dirty);
	for (unsigned int i = 0; i < o->n; i++)
		o->page[i].changed = digest_now(o, o->page[i].gfn) != o->page[i].digest;
	page_bitmap_clear_all(&o->reported);
	rc = ops->collect(t, &o->reported);
	page_bitmap_or(dirty, &o->reported);
	if (rc == 0)
		o->proof = judge(o);
	o->n = 0;
	if (rc == 0 && o->proof == TRACKER_UNTESTED)
		choose_pages(o);
	return rc;
}

const char *tracker_observer_doubt(const struct tracker_observer *o)
{
	if (o->proof == TRACKER_BLIND)
		return "the tracker has missed a write of the guest: see tracker in remus.conf(5)";
	if (o->proof == TRACKER_UNTESTED)
		return "the tracker is untested until it has reported writes of the guest: if that "
		       "lasts, see tracker in remus.conf(5)";
	return "";
}
