/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vm_history.c - see vm_history.h. */
#include "vm_history.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "util.h"

/* Counters since the start of a primary. */
enum { EPOCHS = 0, RAW, SENT, COPIED, DROPPED, RESYNCS, COUNTERS };

struct minute {
	int64_t at;
	uint64_t grew[COUNTERS];
	uint64_t pause_p50_us, pause_p99_us, ack_p99_us, lag_ms;
	uint32_t seconds, safe_s, held_s; /* looked at; of them: another node could go on with
					   * the guest, its output was held */
	uint8_t role, state, link_up;
};

struct event {
	int64_t at;
	uint64_t generation;
	uint8_t role, state, link_up;
	char reason[HISTORY_REASON_MAX];
};

/* Written to a file as it is: numbers and text only. */
struct days {
	uint64_t minutes, events; /* ever; the last of them are in the rings */
	struct minute minute[HISTORY_MINUTES];
	struct event event[HISTORY_EVENTS];
};

struct history {
	struct days d;
	struct minute now;
	bool looked;
	uint64_t last[COUNTERS];
	uint64_t mismatches; /* at the last glance */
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

void history_minute(struct history *h, int64_t at)
{
	if (!h->looked)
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
	    last->link_up == s->link_up && last->generation == s->generation)
		return;
	memset(e, 0, sizeof(*e));
	e->at = at;
	e->generation = s->generation;
	e->role = (uint8_t)s->role;
	e->state = (uint8_t)s->state;
	e->link_up = s->link_up;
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
	count_second(&h->now, s);
	note_mismatch(h, at, s);
	note_change(h, at, s, false);
}

/* ---- telling ---- */

static json_t *number(uint64_t v)
{
	return json_integer(v > INT64_MAX ? INT64_MAX : (json_int_t)v);
}

static const char *const minute_columns[] = {
	"at", "role", "state", "link_up", "epochs", "pause_p50_us", "pause_p99_us",
	"ack_p99_us", "lag_ms", "seconds", "safe_s", "held_s", "bytes_raw", "bytes_sent",
	"sync_bytes_sent", "dropped", "resyncs",
};

static json_t *minute_json(const struct minute *m)
{
	return json_pack("[I, s, s, b, o, o, o, o, o, i, i, i, o, o, o, o, o]", (json_int_t)m->at,
			 vm_role_to_str(m->role), vm_state_to_str(m->state), m->link_up,
			 number(m->grew[EPOCHS]), number(m->pause_p50_us),
			 number(m->pause_p99_us), number(m->ack_p99_us), number(m->lag_ms),
			 (int)m->seconds, (int)m->safe_s, (int)m->held_s,
			 number(m->grew[RAW]), number(m->grew[SENT]),
			 number(m->grew[COPIED]), number(m->grew[DROPPED]),
			 number(m->grew[RESYNCS]));
}

static const char *const event_columns[] = {
	"at", "role", "state", "link_up", "generation", "reason",
};

static json_t *event_json(const struct event *e)
{
	json_t *reason = json_string(e->reason);

	return json_pack("[I, s, s, b, o, o]", (json_int_t)e->at, vm_role_to_str(e->role),
			 vm_state_to_str(e->state), e->link_up, number(e->generation),
			 reason == NULL ? json_string("?") : reason); /* no UTF-8 */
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
		json_array_append_new(rows, events ? event_json(&h->d.event[i % ring])
						   : minute_json(&h->d.minute[i % ring]));
	return json_pack("{s:o, s:o, s:o, s:b}", "columns",
			 events ? names(event_columns, ARRAY_LEN(event_columns))
				: names(minute_columns, ARRAY_LEN(minute_columns)),
			 events ? "events" : "minutes", rows, "next", number(i), "more", i < end);
}

/* ---- the file ---- */

struct file_head {
	char magic[8];
	uint32_t minute_bytes, event_bytes;
};

static const struct file_head head = {
	.magic = "remhist2",
	.minute_bytes = sizeof(struct minute),
	.event_bytes = sizeof(struct event),
};

static int file_name(char path[PATH_MAX], const char *run_dir, const char *vm, const char *end)
{
	return snprintf(path, PATH_MAX, "%s/%s.history%s", run_dir, vm, end) < PATH_MAX
		       ? 0
		       : -ENAMETOOLONG;
}

int history_store(const struct history *h, const char *run_dir, const char *vm)
{
	char path[PATH_MAX], new[PATH_MAX];
	int fd, rc = file_name(path, run_dir, vm, "");

	if (rc == 0)
		rc = file_name(new, run_dir, vm, ".new");
	if (rc < 0)
		return rc;
	fd = open(new, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, 0600);
	if (fd < 0)
		return -errno;
	if (write(fd, &head, sizeof(head)) != (ssize_t)sizeof(head) ||
	    write(fd, &h->d, sizeof(h->d)) != (ssize_t)sizeof(h->d))
		rc = -ENOSPC;
	close(fd);
	if (rc == 0 && rename(new, path) < 0)
		rc = -errno;
	if (rc < 0)
		unlink(new);
	return rc;
}

static bool is_sane(const struct days *d)
{
	for (int i = 0; i < HISTORY_MINUTES; i++)
		if (d->minute[i].role > ROLE_PRIMARY || d->minute[i].state > STATE_FAILED)
			return false;
	for (int i = 0; i < HISTORY_EVENTS; i++)
		if (d->event[i].role > ROLE_PRIMARY || d->event[i].state > STATE_FAILED ||
		    d->event[i].reason[HISTORY_REASON_MAX - 1] != '\0')
			return false;
	return true;
}

int history_load(struct history *h, const char *run_dir, const char *vm)
{
	struct days *d = malloc(sizeof(*d));
	struct file_head found;
	char path[PATH_MAX], more;
	int fd = -1, rc = d == NULL ? -ENOMEM : file_name(path, run_dir, vm, "");

	if (rc == 0) {
		fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
		rc = fd < 0 ? -errno : 0;
	}
	if (rc == 0 && (read(fd, &found, sizeof(found)) != (ssize_t)sizeof(found) ||
			memcmp(&found, &head, sizeof(head)) != 0 ||
			read(fd, d, sizeof(*d)) != (ssize_t)sizeof(*d) ||
			read(fd, &more, 1) != 0 || !is_sane(d)))
		rc = -EBADMSG;
	if (rc == 0)
		h->d = *d;
	if (fd >= 0)
		close(fd);
	free(d);
	return rc;
}
