/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "store_formers.h"

#include "pairing.h"
#include "store_priv.h"

/* What is held may be at the backup already, and is in no map yet.  False: there is none. */
static bool collect(struct sending *x, unsigned int place, struct word *w, struct todo **marks)
{
	struct store *s = x->store;
	const struct pair *ids = NULL;

	pthread_mutex_lock(&s->disks.lock);
	pthread_rwlock_rdlock(&s->epochs.lock);
	if (s->epochs.link == x->link)
		ids = pairing_former(s->disks.backing, place, marks);
	if (ids != NULL) {
		w->id = ids->id;
		w->offered = ids->offered;
		w->progress = ids->progress;
		copy_mark_held(s, marks);
	}
	pthread_rwlock_unlock(&s->epochs.lock);
	pthread_mutex_unlock(&s->disks.lock);
	return ids != NULL;
}

static int send_former(struct sending *x, unsigned int place, struct todo **marks)
{
	const struct store *s = x->store;
	struct word w = { .what = WORD_FORMER };
	int rc = 0;

	if (!collect(x, place, &w, marks))
		return 0;
	for (unsigned int d = 0; rc == 0 && d < s->config.disks; d++) {
		rc = copy_send_marks(x, WORD_FORMER_MARKS, d, marks[d], &w.number);
		todo_take(marks[d], 0, s->disk[d].bytes);
	}
	return rc == 0 ? link_put(x->link, x->frame, word_put(x->frame, STORE_FRAME_DATA, &w)) :
			 rc;
}

/* Our maps say nothing of the end of a larger disk. */
static bool of_use_there(const struct sending *x)
{
	for (unsigned int d = 0; d < x->store->config.disks; d++)
		if (x->have.disk_bytes[d] != x->store->disk[d].bytes)
			return false;
	return x->keeps_formers;
}

int store_formers_send(struct sending *x)
{
	struct store *s = x->store;
	struct todo *marks[HELD_DISKS_MAX] = { 0 };
	int rc;

	if (!x->has_formers || !of_use_there(x))
		return 0;
	rc = copy_make_todo(s, marks);
	for (unsigned int i = 0; rc == 0 && i <= s->config.formers; i++)
		rc = send_former(x, i, marks);
	for (unsigned int d = 0; d < HELD_DISKS_MAX; d++)
		todo_free(marks[d]);
	return rc;
}

int store_formers_take(struct store *s, struct former_coming *c, const struct word *w)
{
	struct formers *f = backing_formers(s->disks.backing);
	const struct pair ids = { .id = w->id, .offered = w->offered, .progress = w->progress };
	int rc;

	if (formers_keep(f) == 0 || w->disk >= s->config.disks)
		return -EBADMSG;
	if (!c->begun) {
		rc = formers_begin(f);
		if (rc < 0)
			return rc;
		*c = (struct former_coming){ .begun = true, .place = (unsigned int)rc };
	}
	if (formers_map(f, c->place, w->disk) == NULL) /* formers_reset() came between */
		return -ECONNRESET;
	if (w->what == WORD_FORMER_MARKS) {
		c->digest = word_digest(w, c->digest);
		return word_mark(w, s->disk[w->disk].bytes, formers_map(f, c->place, w->disk));
	}
	c->begun = false;
	if (w->number != c->digest)
		return -EBADMSG;
	rc = formers_end(f, c->place, &ids);
	return rc == 0 ? formers_trim(f, formers_keep(f)) : rc;
}
