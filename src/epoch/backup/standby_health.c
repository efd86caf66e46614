/* SPDX-License-Identifier: GPL-2.0-or-later */
/* standby_health.c - the backup tells what slows it down (patience.h). */
#include <stdlib.h>

#include "env_calls.h"
#include "read_file.h"
#include "standby_priv.h"
#include "util.h"

/* The second field is the time on a run queue (Documentation/scheduler/sched-stats.rst).  Both
 * counters read as 0 on a kernel without them. */
static uint64_t cpu_wait_ns(void)
{
	char text[128];

	if (read_file_start(text, sizeof(text), "/proc/self/schedstat") < 0)
		return 0;
	return strtoull(text + strcspn(text, " "), NULL, 10);
}

static uint64_t swapped_pages(void)
{
	static const char key[] = "\npswpin ";
	char text[4096];
	const char *at;

	if (read_file_start(text, sizeof(text), "/proc/vmstat") < 0)
		return 0;
	at = strstr(text, key);
	return at == NULL ? 0 : strtoull(at + strlen(key), NULL, 10);
}

/* With a full queue, the next second tells it. */
static void tell(struct standby *s)
{
	struct wire_health *m = &s->health.message;
	uint8_t frame[WIRE_SMALL_MAX];

	m->disk_ms = (uint32_t)min_u64(disks_slow_ms(s->env->disks), UINT32_MAX);
	if (s->conn != NULL && conn_send(s->conn, frame, wire_put_health(frame, m)) == 0)
		m->answers = false;
}

void standby_tell_health(struct standby *s)
{
	uint64_t now = now_mono_ns(), waited = cpu_wait_ns(), swapped = swapped_pages();
	struct standby_health *h = &s->health;

	if (h->looked_ns != 0 && now > h->looked_ns && waited >= h->waited_ns &&
	    swapped >= h->swapped) {
		h->message.cpu_percent =
			(uint32_t)(100 * (waited - h->waited_ns) / (now - h->looked_ns));
		h->message.swapped_pages = (uint32_t)(1000 * NS_PER_MS * (swapped - h->swapped) /
						      (now - h->looked_ns));
	}
	h->looked_ns = now;
	h->waited_ns = waited;
	h->swapped = swapped;
	tell(s);
}

/* A failure is latched in the store, and ends the copy that it concerns. */
static void on_synced(void *ctx, int rc, uint64_t epoch, const char *why)
{
	struct standby *s = ctx;

	(void)rc;
	(void)epoch;
	(void)why;
	s->health.message.answers = true;
	tell(s);
}

void standby_got_probe(struct standby *s)
{
	/* The primary thinks of a rescue.  With nothing to write, a sync returns from a drive that
	 * hangs. */
	if (!s->env->cfg->shared && arbiter_ticket(s->env)->state == TICKET_PROTECTED)
		disks_exercise(s->env->disks);
	if (s->env->cfg->shared || !disks_sync(s->env->disks, on_synced, s))
		on_synced(s, 0, 0, "");
}
