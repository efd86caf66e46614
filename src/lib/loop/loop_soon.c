/* SPDX-License-Identifier: GPL-2.0-or-later */
/* loop_soon.c - see loop.h.  A file of its own, so that tests can link a stand-in. */
#include <string.h>

#include "loop.h"

void loop_soon_init(struct loop_soon *s, qb_loop_t *loop, void (*fn)(void *data), void *data)
{
	memset(s, 0, sizeof(*s));
	s->loop = loop;
	s->fn = fn;
	s->data = data;
}

int loop_soon(struct loop_soon *s)
{
	if (loop_timer_armed(&s->timer))
		return 0;
	return loop_timer_set(&s->timer, s->loop, QB_LOOP_HIGH, 0, s->data, s->fn);
}

void loop_soon_cancel(struct loop_soon *s)
{
	loop_timer_cancel(&s->timer);
}
