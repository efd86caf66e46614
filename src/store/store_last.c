/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "store_last.h"

#include <errno.h>

#include "store_priv.h"

int store_seal_last(struct store *s, uint64_t epoch, struct held_epoch *out)
{
	int rc;

	pthread_rwlock_wrlock(&s->epochs.lock);
	rc = s->epochs.mode == STORE_HELD ? held_flush(s->epochs.held) : -EBUSY;
	pthread_rwlock_unlock(&s->epochs.lock);
	return rc == 0 ? store_seal(s, epoch, out) : rc;
}

int store_mark_last(struct store *s, uint64_t id)
{
	int rc;

	if (s->guard == NULL)
		return 0;
	pthread_rwlock_wrlock(&s->epochs.lock);
	if (!s->epochs.whole)
		rc = -EUCLEAN;
	else if (store_is_tainted(s))
		rc = -ESTALE;
	else
		rc = guard_advance_to(s->guard, id);
	s->marks.departed = false; /* the other node may have this id */
	pthread_rwlock_unlock(&s->epochs.lock);
	return rc;
}
