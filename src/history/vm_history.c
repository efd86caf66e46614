/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vm_history.c - see vm_history.h. */
#include "vm_history.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "history_file.h"
#include "util.h"

struct history {
	struct days d;
	struct minute now;
	bool looked;
	uint64_t last[COUNTERS];
	uint64_t mismatches; /* at the last glance */
	enum history_kind kind;
	uint64_t events_saved;
};

struct history *history_new(void)
{
	return calloc(1, sizeof(struct history));
}

void history_free(struct history *h)
{
	free(h);
}

/* ---- filling ---- */

static uint64_t larger(uint64_t a, uint64_t b)
{
	return a > b ? a : b;
}

void history_look(struct history *h, const struct vm_status *s)
{
	const uint64_t counters[COUNTERS] = {
		[EPOCHS] = s->epochs,	     [RAW] = s->bytes_raw,
		[SENT] = s->bytes_sent,	     [COPIED] = s->sync_bytes_sent,
		[DROPPED] = s->gate.dropped, [RESYNCS] = s->resyncs,
	};
	struct minute *m = &h->now;

	for (int i = 0; i < COUNTERS; i++) {
		/* A new primary counts from zero. */
		m->grew[i] += counters[i] < h->last[i] ? counters[i] : counters[i] - h->last[i];
		h->last[i] = counters[i];
	}
	m->pause_p50_us = s->pause_us.p50;
	m->pause_p99_us = larger(m->pause_p99_us, s->pause_us.p99);
	m->ack_p99_us = larger(m->ack_p99_us, s->ack_us.p99);
	if (s->state == STATE_PROTECTED && s->link_up) /* else it is the time since the loss */
		m->lag_ms = larger(m->lag_ms, s->lag_ms);
	m->role = (uint8_t)s->role;
	m->state = (uint8_t)s->state;
	m->link_up = s->link_up;
	h->looked = true;
}

static bool has_begun(const struct history *h)
{
	return h->looked || h->now.seconds > 0;
}

void history_minute(struct history *h, int64_t at)
{
	if (!has_begun(h))
		return;
	h->now.at = at;
	h->d.minute[h->d.minutes++ % HISTORY_MINUTES] = h->now;
	memset(&h->now, 0, sizeof(h->now));
	h->looked = false;
}

/* One line of text that JSON can hold. */
static void copy_reason(char out[HISTORY_REASON_MAX], const char *reason)
{
	size_t n = 0;

	for (; *reason != '\0' && n < HISTORY_REASON_MAX - 1; reason++)
		out[n++] = (unsigned char)*reason < 0x20 || *reason == 0x7f ? ' ' : *reason;
	if (*reason != '\0') { /* cut: not within a character */
		while (n > 0 && ((unsigned char)out[n - 1] & 0xc0) == 0x80)
			n--;
		if (n > 0 && ((unsigned char)out[n - 1] & 0x80) != 0)
			n--;
	}
	out[n] = '\0';
}

static void count_second(struct minute *m, const struct vm_status *s)
{
	m->role = (uint8_t)s->role;
	m->state = (uint8_t)s->state;
	m->link_up = s->link_up;
	m->seconds++;
	m->safe_s += (s->state == STATE_STANDBY && !status_is_unfit(s)) ||
		     (s->state == STATE_PROTECTED && s->link_up);
	/* It would be alone if it might go on. */
	m->held_s += s->role == ROLE_PRIMARY && s->state == STATE_SYNCING && !s->link_up;
}

static void note_change(struct history *h, int64_t at, const struct vm_status *s, bool anyway)
{
	const struct event *last = &h->d.event[(h->d.events - 1) % HISTORY_EVENTS];
	struct event *e = &h->d.event[h->d.events % HISTORY_EVENTS];

	if (!anyway && h->d.events > 0 && last->role == s->role && last->state == s->state &&
	    last->link_up == s->link_up && last->generation == s->generation &&
	    last->kind == h->now.kind && last->what == HISTORY_STATE)
		return;
	memset(e, 0, sizeof(*e));
	e->at = at;
	e->generation = s->generation;
	e->role = (uint8_t)s->role;
	e->state = (uint8_t)s->state;
	e->link_up = s->link_up;
	e->kind = h->now.kind;
	copy_reason(e->reason, s->reason == NULL ? "" : s->reason);
	h->d.events++;
}

/* An event of its own: a small guest is protected again before the next glance. */
static void note_mismatch(struct history *h, int64_t at, const struct vm_status *s)
{
	struct vm_status then = *s;

	then.state = STATE_SYNCING;
	then.reason = s->memory_alarm;
	if (s->memory_mismatches > h->mismatches)
		note_change(h, at, &then, true);
	h->mismatches = s->memory_mismatches;
}

void history_glance(struct history *h, int64_t at, const struct vm_status *s)
{
	enum history_kind kind = s->protection_off ? HISTORY_PROTECTION_OFF : h->kind;

	if (kind != h->now.kind && h->now.seconds > 0)
		history_minute(h, at - 1);
	h->now.kind = (uint8_t)kind;
	count_second(&h->now, s);
	note_mismatch(h, at, s);
	note_change(h, at, s, false);
}

/* ---- incidents ---- */

void history_set_kind(struct history *h, enum history_kind kind)
{
	h->kind = kind;
}

static struct event *newest_event(struct days *d)
{
	return &d->event[(d->events - 1) % HISTORY_EVENTS];
}

/* With the role and state of the event before it. */
static void add_event(struct days *d, int64_t at, enum history_what what, enum history_kind kind)
{
	struct event before = *newest_event(d), *e = &d->event[d->events++ % HISTORY_EVENTS];

	memset(e, 0, sizeof(*e));
	e->at = at;
	e->generation = before.generation;
	e->role = before.role;
	e->state = before.state;
	e->what = (uint8_t)what;
	e->kind = (uint8_t)kind;
}

static void add_gap(struct days *d, int64_t from, int64_t to, enum history_kind kind)
{
	const int64_t day = (int64_t)HISTORY_MINUTES * 60;

	for (int64_t at = from < to - day ? to - day : from; at < to; at += 60) {
		int64_t end = at + 60 < to ? at + 60 : to;

		d->minute[d->minutes++ % HISTORY_MINUTES] = (struct minute){
			.at = end, .seconds = (uint32_t)(end - at), .kind = (uint8_t)kind,
		};
	}
}

static bool is_idle(enum history_kind kind)
{
	return kind == HISTORY_SHUT_DOWN || kind == HISTORY_PEER_LEFT;
}

/* A missing remusd costs nothing while there is no guest to protect. */
static enum history_kind kind_of_gap(const struct history *h)
{
	return is_idle(h->kind) ? h->kind : HISTORY_NO_REMUSD;
}

void history_resumed(struct history *h, int64_t at, enum history_what what)
{
	h->kind = HISTORY_WATCHED;
	add_event(&h->d, at, what, HISTORY_WATCHED);
	newest_event(&h->d)->role = ROLE_PRIMARY;
	newest_event(&h->d)->state = STATE_ACTIVE;
}

void history_incident(struct history *h, int64_t at, enum history_what what)
{
	add_event(&h->d, at, what, h->now.kind);
}

void history_exit(struct history *h, int64_t at, bool replaceable)
{
	history_minute(h, at);
	add_event(&h->d, at, HISTORY_EXIT,
		  replaceable && !is_idle(h->kind) ? HISTORY_UNKNOWN : kind_of_gap(h));
}

void history_stalled(struct history *h, int64_t at, int64_t seconds)
{
	history_minute(h, at - seconds);
	add_event(&h->d, at - seconds, HISTORY_STALL, kind_of_gap(h));
	add_gap(&h->d, at - seconds, at, kind_of_gap(h));
}

/* ---- telling ---- */

static json_t *number(uint64_t v)
{
	return json_integer(v > INT64_MAX ? INT64_MAX : (json_int_t)v);
}

static const char *const kinds[HISTORY_KINDS] = {
	"", "no-remusd", "shut-down", "protection-off", "peer-left", "unknown",
};
static const char *const whats[HISTORY_WHATS] = {
	"", "takeover", "switchover", "exit", "crash", "host-down", "stall", "panic", "watchdog",
	"repaired", "peer-repaired",
};

static const char *const minute_columns[] = {
	"at", "role", "state", "link_up", "epochs", "pause_p50_us", "pause_p99_us",
	"ack_p99_us", "lag_ms", "seconds", "safe_s", "held_s", "bytes_raw", "bytes_sent",
	"sync_bytes_sent", "dropped", "resyncs", "kind",
};

static json_t *minute_json(const struct minute *m)
{
	return json_pack("[I, s, s, b, o, o, o, o, o, i, i, i, o, o, o, o, o, s]",
			 (json_int_t)m->at,
			 vm_role_to_str(m->role), vm_state_to_str(m->state), m->link_up,
			 number(m->grew[EPOCHS]), number(m->pause_p50_us),
			 number(m->pause_p99_us), number(m->ack_p99_us), number(m->lag_ms),
			 (int)m->seconds, (int)m->safe_s, (int)m->held_s,
			 number(m->grew[RAW]), number(m->grew[SENT]),
			 number(m->grew[COPIED]), number(m->grew[DROPPED]),
			 number(m->grew[RESYNCS]), kinds[m->kind]);
}

static const char *const event_columns[] = {
	"at", "role", "state", "link_up", "generation", "reason", "kind", "what",
};

static json_t *event_json(const struct event *e)
{
	json_t *reason = json_string(e->reason);

	return json_pack("[I, s, s, b, o, o, s, s]", (json_int_t)e->at, vm_role_to_str(e->role),
			 vm_state_to_str(e->state), e->link_up, number(e->generation),
			 reason == NULL ? json_string("?") : reason, /* no UTF-8 */
			 kinds[e->kind], whats[e->what]);
}

static json_t *names(const char *const *name, size_t n)
{
	json_t *a = json_array();

	for (size_t i = 0; i < n; i++)
		json_array_append_new(a, json_string(name[i]));
	return a;
}

json_t *history_json(const struct history *h, const char *what, uint64_t after)
{
	bool events = strcmp(what, "events") == 0;
	uint64_t end = events ? h->d.events : h->d.minutes;
	uint64_t ring = events ? HISTORY_EVENTS : HISTORY_MINUTES;
	uint64_t most = events ? HISTORY_EVENTS_A_REPLY : HISTORY_MINUTES_A_REPLY;
	uint64_t i = end > ring ? end - ring : 0;
	json_t *rows = json_array();

	/* `after` is of a former remusd, which has forgotten, when it lies ahead. */
	if (after > i && after <= end)
		i = after;
	for (; i < end && most > 0; i++, most--)
		if ((events ? h->d.event[i % ring].at : h->d.minute[i % ring].at) != 0)
			json_array_append_new(rows, events ? event_json(&h->d.event[i % ring])
							   : minute_json(&h->d.minute[i % ring]));
	return json_pack("{s:o, s:o, s:o, s:b}", "columns",
			 events ? names(event_columns, ARRAY_LEN(event_columns))
				: names(minute_columns, ARRAY_LEN(minute_columns)),
			 events ? "events" : "minutes", rows, "next", number(i), "more", i < end);
}

/* ---- the file ---- */

static int64_t last_seen(struct days *d)
{
	int64_t minute = d->minute[(d->minutes - 1) % HISTORY_MINUTES].at;

	return minute > newest_event(d)->at ? minute : newest_event(d)->at;
}

/* After an upgrade.  That file does not say whether a guest was left to protect. */
static bool take_run_dir_file(struct days *d, const char *run_dir, const char *vm)
{
	struct days *found = malloc(sizeof(*found));
	int64_t exited = 0;
	bool newer = found != NULL && history_file_read_run_dir(found, &exited, run_dir, vm) == 0 &&
		     (d->events == 0 || exited > last_seen(d));

	if (newer) {
		*d = *found;
		add_event(d, exited, HISTORY_EXIT, HISTORY_UNKNOWN);
	}
	free(found);
	return newer;
}

int history_load(struct history *h, const char *state_dir, const char *run_dir, const char *vm,
		 int64_t now, int64_t up_s)
{
	int rc = history_file_read(&h->d, state_dir, vm);
	int64_t end;

	if (take_run_dir_file(&h->d, run_dir, vm))
		rc = 0;
	end = last_seen(&h->d);
	if (end <= 0)
		return rc;
	if (is_idle(newest_event(&h->d)->kind))
		h->kind = newest_event(&h->d)->kind;
	if (newest_event(&h->d)->what != HISTORY_EXIT)
		add_event(&h->d, end, end < now - up_s ? HISTORY_HOST_DOWN : HISTORY_CRASH,
			  kind_of_gap(h));
	add_gap(&h->d, end, now, newest_event(&h->d)->kind);
	return rc;
}

bool history_has_news(const struct history *h)
{
	return h->d.events != h->events_saved;
}

int history_save(struct history *h, struct history_file *f, int64_t at, bool sync)
{
	struct minute *next = &h->d.minute[h->d.minutes % HISTORY_MINUTES], oldest = *next;
	uint64_t minutes = h->d.minutes;
	int rc;

	if (has_begun(h)) {
		*next = h->now;
		next->at = at;
		h->d.minutes++;
	}
	rc = history_file_save(f, &h->d, sync);
	*next = oldest;
	h->d.minutes = minutes;
	h->events_saved = h->d.events;
	return rc;
}
