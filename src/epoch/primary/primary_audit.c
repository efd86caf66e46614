/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * primary_audit.c - the memory audit (audit.h) with a clock, a connection and the guest's
 * memory; and what follows when it finds a difference.
 *
 * It runs from the first ACK of a connection to its end, by a timer of its own: the interval
 * of the checkpoints does not change its pace.  It reads nothing during a pause.
 */
#include <inttypes.h>
#include <qb/qblog.h>
#include <stdio.h>
#include <string.h>

#include "env_calls.h"
#include "primary_priv.h"
#include "record_frame.h"
#include "resting_timer.h"
#include "util.h"

/* Between two slices at least, and until a slice that had to wait is tried again. */
#define GAP_NS NS_PER_MS
/* So much lost time is made up for. */
#define BACKLOG_NS (20000 * NS_PER_MS)
/* A resync may hold the guest's output.  Where one difference follows the other, the audit rests
 * so many times as long as the resync took, or the guest would hardly be heard. */
#define REST_SHARE 9
#define REST_MAX_NS (600000 * NS_PER_MS)

static void on_due(void *data);

/* Without a timer, the next ACK tries again. */
static void arm(struct primary *p)
{
	struct primary_audit *a = &p->audit;
	uint64_t now = now_mono_ns();

	if (a->due_ns + BACKLOG_NS < now)
		a->due_ns = now - BACKLOG_NS;
	(void)loop_timer_set(&a->timer, p->env->loop, QB_LOOP_MED,
			     max_u64(a->due_ns, now + GAP_NS) - now, p,
			     on_due); /* it logs a failure */
}

static void note_read(struct primary *p, int rc, gfn_t first)
{
	if (rc < 0 && !p->audit.unreadable)
		qb_log(LOG_ERR,
		       "%s: memory audit: cannot read the guest's memory at page %#" PRIx64
		       ": %s; see the kernel's log",
		       primary_vm_name(p), first, strerror(-rc));
	p->audit.unreadable = rc < 0;
}

/* False: not now. */
static bool send_slice(struct primary *p)
{
	struct conn *c = uplink_conn(&p->uplink);
	struct primary_audit *a = &p->audit;
	struct wire_audit m;
	uint8_t *frame;
	size_t room;
	int rc;

	if (c == NULL || p->engine.guest != GUEST_RUNNING || !audit_next(&a->state, &m.slice))
		return false;
	frame = conn_reserve(c, WIRE_AUDIT_MAX + RECORD_FRAME_SPARE, &room);
	if (frame == NULL)
		return false;
	rc = page_view_digests(&a->view, m.slice.first, m.slice.pages, m.digests);
	conn_commit(c, rc < 0 ? 0 : wire_put_audit(frame, &m));
	note_read(p, rc, m.slice.first);
	if (rc == 0)
		audit_asked(&a->state, p->engine.open);
	return true;
}

static void on_due(void *data)
{
	struct primary *p = data;
	struct wire_audit_slice next;

	if (!audit_next(&p->audit.state, &next))
		return; /* until the backup answers */
	if (send_slice(p))
		p->audit.due_ns += audit_step_ns(p->todo.npages);
	arm(p);
}

static void begin(struct primary *p)
{
	struct primary_audit *a = &p->audit;
	uint64_t now = now_mono_ns();

	page_view_open(&a->view, driver_ram(p->env));
	a->due_ns = a->began_ns = now;
	if (a->resending && a->repeats)
		a->due_ns += min_u64(REST_SHARE * (now - a->alarm_ns), REST_MAX_NS);
	if (a->passed_ns == 0)
		a->passed_ns = now;
}

static void go_on(struct primary *p)
{
	struct primary_audit *a = &p->audit;

	if (loop_timer_armed(&a->timer))
		return;
	if (a->view.ram == NULL)
		begin(p);
	arm(p);
}

void primary_audit_stop(struct primary *p)
{
	struct primary_audit *a = &p->audit;

	loop_timer_cancel(&a->timer);
	page_view_close(&a->view);
	audit_rewind(&a->state);
}

void primary_audit_free(struct primary *p)
{
	primary_audit_stop(p);
	/* Both were about this guest's tracker. */
	fitness_set(p->env, FITNESS_TRACKER, "");
	fitness_set(p->env, FITNESS_MEMORY, "");
}

void primary_got_audit_ack(struct primary *p, const uint8_t *payload, size_t len)
{
	struct wire_audit_ack m;

	if (wire_get_audit_ack(payload, len, &m) < 0 || audit_answered(&p->audit.state, &m) < 0)
		primary_drop_link(p, "AUDIT_ACK does not match an AUDIT in flight");
	else
		go_on(p);
}

/* ---- a difference ---- */

/* A backup that cannot audit would never end the doubt. */
static bool is_in_doubt(const struct primary *p)
{
	return p->audit.state.settled < p->audit.doubt_until;
}

/* Nothing reads the guest's memory now: there is no connection. */
static void replace_tracker(struct primary *p, char *outcome, size_t bytes)
{
	struct primary_audit *a = &p->audit;
	char why[200];

	if (driver_next_tracker(p->env, why, sizeof(why)) < 0) {
		/* Only a whole pass tells whether it keeps losing writes. */
		a->doubt_until = a->state.settled + a->state.slices;
		snprintf(outcome, bytes, "it stays in use: %s", why);
		return;
	}
	a->doubt_until = 0;
	p->capture.ram = driver_ram(p->env);
	sender_set_ram(p->sender, p->capture.ram);
	snprintf(outcome, bytes, "replaced by %s", p->env->dops->tracker_name(p->env->driver));
}

/* The backup's epoch is no state that the guest ever had (S2): REFUSE DIGEST voids it. */
static void raise_alarm(struct primary *p, const struct audit_missed *missed)
{
	struct wire_refuse refuse = { .code = WIRE_REFUSE_DIGEST,
				      .generation = primary_generation(p),
				      .text = "the memory audit found a difference" };
	const char *tracker = p->env->dops->tracker_name(p->env->driver);
	struct primary_audit *a = &p->audit;
	char outcome[256];

	a->mismatches++;
	a->alarm_ns = now_mono_ns();
	a->repeats = is_in_doubt(p);
	a->resending = p->link_full = true;
	primary_give_up_link(p, &refuse, refuse.text);
	replace_tracker(p, outcome, sizeof(outcome));
	snprintf(a->alarm, sizeof(a->alarm),
		 "memory differed on %s (%" PRIu64 " page%s, first %#" PRIx64
		 "), unreported by tracker %s; %s",
		 env_peer(p->env)->name, missed->pages, missed->pages == 1 ? "" : "s",
		 missed->first, tracker, outcome);
	qb_log(LOG_CRIT, "%s: %s; a full resync follows; see MEMORY AUDIT in remusctl(8)",
	       primary_vm_name(p), a->alarm);
	fitness_set(p->env, FITNESS_MEMORY,
		    is_in_doubt(p) ? "memory differed on the backup: waiting for a complete audit "
				     "without a difference" :
				     "memory differed on the backup: a full resync is under way");
	p->events->unprotected(p->ctx);
}

bool primary_audit_acked(struct primary *p, const struct inflight_slot *s)
{
	struct primary_audit *a = &p->audit;
	uint64_t passes = a->state.settled / a->state.slices;
	struct audit_missed missed = audit_acked(&a->state, s->epoch, &s->pages);

	if (missed.pages > 0) {
		raise_alarm(p, &missed);
		return false;
	}
	if (a->state.settled / a->state.slices > passes)
		a->passed_ns = now_mono_ns();
	go_on(p);
	a->resending = false;
	if (a->mismatches > 0 && !is_in_doubt(p))
		fitness_set(p->env, FITNESS_MEMORY, "");
	return true;
}

/* ---- status ---- */

uint64_t primary_audit_age_ms(const struct primary *p)
{
	const struct primary_audit *a = &p->audit;
	uint64_t parts = (p->env->cfg->memory_bytes + AUDIT_PACED_BYTES - 1) / AUDIT_PACED_BYTES;

	if (a->view.ram == NULL)
		return 0;
	return (now_mono_ns() - max_u64(a->passed_ns, a->began_ns)) / NS_PER_MS / parts;
}

void primary_audit_view(const struct primary *p, struct vm_status *out)
{
	out->memory_mismatches = p->audit.mismatches;
	out->memory_alarm = p->audit.alarm;
}

void primary_audit_status(const struct primary *p, struct vm_status *out)
{
	const struct primary_audit *a = &p->audit;

	if (a->state.slices > 0)
		out->memory_audit_passes = a->state.settled / a->state.slices;
	if (a->view.ram == NULL)
		return;
	out->memory_audit = a->unreadable	     ? AUDIT_FAILING :
			    p->env->dops->copies_ram ? AUDIT_PARTIAL :
						       AUDIT_ON;
	out->memory_audit_age_ms = (now_mono_ns() - a->passed_ns) / NS_PER_MS;
}
