/* SPDX-License-Identifier: GPL-2.0-or-later */
/* compression.c - see compression.h. */
#include "compression.h"

#include <errno.h>
#include <string.h>

#define DOUBLED_MAX 4
#define AGE_MAX 32
/* So little is as good as nothing: heartbeats, and what has just been sent. */
#define UNSENT_FEW 4096u

static const char *const names[] = {
	[COMPRESSION_OFF] = "off",
	[COMPRESSION_FAST] = "fast",
	[COMPRESSION_TIGHT] = "tight",
	[COMPRESSION_AUTO] = "auto",
};

const char *compression_to_str(enum compression c)
{
	return (unsigned int)c < sizeof(names) / sizeof(names[0]) ? names[c]
								  : "?";
}

int compression_from_str(const char *name, enum compression *out)
{
	if (strcmp(name, "on") == 0) {
		*out = COMPRESSION_AUTO;
		return 0;
	}
	for (unsigned int i = 0; i < sizeof(names) / sizeof(names[0]); i++)
		if (strcmp(name, names[i]) == 0) {
			*out = (enum compression)i;
			return 0;
		}
	return -EINVAL;
}

enum compression compression_now(const struct compression_auto *a)
{
	return a->tight ? COMPRESSION_TIGHT : COMPRESSION_FAST;
}

static unsigned int patience(const struct compression_auto *a)
{
	return COMPRESSION_CALM << a->doubled;
}

static void change(struct compression_auto *a, bool tight)
{
	a->tight = tight;
	a->trying = false;
	a->behind = a->calm = a->lasted = a->acks = a->windows = a->futile = 0;
	a->fast_rate = 0;
}

static void in_vain(struct compression_auto *a)
{
	if (a->doubled < DOUBLED_MAX)
		a->doubled++;
}

static void link_is_behind(struct compression_auto *a)
{
	if (a->trying || a->lasted < COMPRESSION_CALM)
		in_vain(a);
	else
		a->doubled = 0;
	change(a, true);
}

/* Bytes a second, while there was always something to send. */
static void measure_rate(struct compression_auto *a,
			 const struct compression_sample *s, uint64_t dt)
{
	uint64_t given = s->sent_bytes - a->last_sent + a->last_unsent;
	uint64_t drained = given > s->unsent_bytes ? given - s->unsent_bytes
						   : 0;
	uint64_t rate;

	if (dt == 0 || a->last_unsent <= UNSENT_FEW ||
	    s->unsent_bytes <= UNSENT_FEW)
		return;
	rate = (uint64_t)((double)drained * 1e9 / (double)dt);
	/* One that has aged is no part of an average. */
	a->rate = a->rate == 0 || a->age > 0 ? rate
					     : a->rate - a->rate / 4 + rate / 4;
	a->age = 0;
}

/* Would the bytes of the last checkpoint, had they been sent by fast, have left
 * the link idle for half of the time? */
static bool fast_would_do(const struct compression_auto *a,
			  const struct compression_sample *s, uint64_t dt)
{
	double bytes = (double)(s->sent_bytes - a->last_sent);
	double rate = (double)a->rate * (double)(1ull << a->age);

	return a->rate == 0 ||
	       bytes * COMPRESSION_GAIN * 1e9 <= rate * (double)dt / 2;
}

static uint64_t median_ack(const struct compression_auto *a)
{
	uint64_t v[COMPRESSION_TRIAL];

	for (unsigned int i = 0; i < COMPRESSION_TRIAL; i++) {
		unsigned int k = i;

		for (; k > 0 && v[k - 1] > a->ack_ns[i]; k--)
			v[k] = v[k - 1];
		v[k] = a->ack_ns[i];
	}
	return v[COMPRESSION_TRIAL / 2];
}

static bool worth(uint64_t saved_ns, uint64_t of_ns)
{
	return saved_ns >= COMPRESSION_WORTH_NS && saved_ns >= of_ns / 4;
}

static bool can_gain(const struct compression_auto *a,
		     const struct compression_sample *s, uint64_t dt)
{
	uint64_t ack = median_ack(a);

	if (a->tight)
		return s->encode_ns + s->ahead_ns > dt / 2 || fast_would_do(a, s, dt);
	return s->ahead_ns < dt / 4 && ack > s->encode_ns &&
	       worth(ack - s->encode_ns, ack);
}

/* Both have been seen: go back, or stay. */
static void end_trial(struct compression_auto *a)
{
	uint64_t ack = median_ack(a);
	uint64_t fast = a->tight ? a->other_ns : ack;
	uint64_t tight = a->tight ? ack : a->other_ns;
	bool was_tight = !a->tight;

	change(a, fast > tight && worth(fast - tight, fast));
	if (a->tight == was_tight)
		in_vain(a);
	else
		a->doubled = 0;
}

static void judge(struct compression_auto *a,
		  const struct compression_sample *s, uint64_t dt)
{
	if (s->unsent_bytes > UNSENT_FEW) {
		a->behind++;
		a->calm = 0;
	} else {
		a->calm++;
		a->behind = 0;
		if (a->calm % COMPRESSION_CALM == 0 && a->age < AGE_MAX)
			a->age++;
	}
	if (s->ack_ns != 0)
		a->ack_ns[a->acks++ % COMPRESSION_TRIAL] = s->ack_ns;
	if (a->saturated || (!a->tight && s->now_ns < a->held_ns))
		return;
	if (!a->tight && a->behind >= COMPRESSION_BEHIND) {
		link_is_behind(a);
	} else if (a->acks < COMPRESSION_TRIAL) {
		return;
	} else if (a->trying) {
		end_trial(a);
	} else if (a->calm >= COMPRESSION_CALM && a->lasted >= patience(a) &&
		   can_gain(a, s, dt)) {
		uint64_t ack = median_ack(a);

		change(a, !a->tight);
		a->trying = true;
		a->other_ns = ack;
	}
}

enum compression compression_next(struct compression_auto *a,
				  const struct compression_sample *s)
{
	/* Of the first one, and the first of a connection, nothing follows. */
	if (a->last_ns != 0 && s->sent_bytes >= a->last_sent &&
	    s->now_ns > a->last_ns) {
		uint64_t dt = s->now_ns - a->last_ns;

		a->lasted++;
		measure_rate(a, s, dt);
		judge(a, s, dt);
	}
	a->last_ns = s->now_ns;
	a->last_sent = s->sent_bytes;
	a->last_unsent = s->unsent_bytes;
	return compression_now(a);
}

/* ---- a sender that has no rest ---- */

bool compression_wants_flow(const struct compression_auto *a, uint64_t now_ns)
{
	return now_ns - a->window.now_ns >= COMPRESSION_WINDOW_NS;
}

/* Plain bytes a nanosecond.  What has only gone into the queue does not count. */
static double flow_rate(const struct compression_flow *from,
			const struct compression_flow *to)
{
	double sent = (double)(to->sent_bytes - from->sent_bytes);
	double drained = sent + (double)from->unsent_bytes - (double)to->unsent_bytes;

	return drained * (double)(to->plain_bytes - from->plain_bytes) / sent /
	       (double)(to->now_ns - from->now_ns);
}

static void hold_fast(struct compression_auto *a, uint64_t now_ns)
{
	change(a, false);
	a->held_ns = now_ns + ((uint64_t)COMPRESSION_HOLD_NS << a->holds);
	a->holds += a->holds < DOUBLED_MAX;
}

/* Other frames count as sent but not as plain, and could hide a gain. */
static void look_at_gain(struct compression_auto *a, const struct compression_flow *f)
{
	const double little = 1.0 / 32;
	double gain = (double)(f->plain_bytes - a->window.plain_bytes) /
			      (double)(f->sent_bytes - a->window.sent_bytes) - 1;

	if (!a->tight)
		a->fast_others = -gain;
	else if (gain > -little && gain < little && a->fast_others < 4 * little)
		a->futile++;
	else
		a->futile = 0;
}

static void judge_flow(struct compression_auto *a, const struct compression_flow *f)
{
	uint64_t dt = f->now_ns - a->window.now_ns;
	uint64_t busy = f->busy_ns - a->window.busy_ns;
	uint64_t wait = f->wait_ns - a->window.wait_ns;
	double rate = flow_rate(&a->window, f);

	a->saturated = busy + wait > dt / 2;
	look_at_gain(a, f);
	if (a->futile >= COMPRESSION_FUTILE) {
		hold_fast(a, f->now_ns);
		return;
	}
	if (!a->saturated)
		return;
	a->windows++;
	if (!a->tight) {
		if (wait < dt / 3 || f->now_ns < a->held_ns)
			return;
		change(a, true);
		a->fast_rate = rate;
	} else if (busy >= dt / 4 && rate < a->fast_rate * 9 / 8) {
		hold_fast(a, f->now_ns);
	} else if (a->windows >= COMPRESSION_CALM || a->fast_rate <= 0) {
		if (a->futile == 0)
			a->holds = 0;
		if (wait < dt / 8)
			change(a, false);
	}
}

enum compression compression_flows(struct compression_auto *a,
				   const struct compression_flow *f)
{
	/* Of the first one, and the first of a connection, nothing follows. */
	if (a->window.now_ns != 0 && f->sent_bytes > a->window.sent_bytes)
		judge_flow(a, f);
	a->window = *f;
	return compression_now(a);
}
