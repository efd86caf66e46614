/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vm_history.h - the last day of a machine on this node: a row for each minute, and what
 * changed.  Bounded, without allocation after history_new(), and cheap.
 *
 * It survives remusd and the host in a file (history_file.h).  The next remusd fills the gap.
 */
#ifndef REMUS_VM_HISTORY_H
#define REMUS_VM_HISTORY_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#include "status.h"

#define HISTORY_MINUTES 1440
#define HISTORY_EVENTS 256
#define HISTORY_REASON_MAX 160
/* Of one reply; IPC_REPLY_MAX holds them whatever is in them. */
#define HISTORY_MINUTES_A_REPLY 200
#define HISTORY_EVENTS_A_REPLY 64

/* How a stretch of time counts.  A row has one kind, so it may be shorter than a minute.  Only the
 * first two count for the share of protected time.  The numbers are stored. */
enum history_kind {
	HISTORY_WATCHED = 0,
	HISTORY_NO_REMUSD,	/* unprotected */
	HISTORY_SHUT_DOWN,	/* the guest has powered off here, or was told to end */
	HISTORY_PROTECTION_OFF,
	HISTORY_PEER_LEFT,	/* the primary has ended the connection on purpose */
	HISTORY_UNKNOWN,	/* no remusd, and other nodes may have protected the guest */
	HISTORY_KINDS
};

/* The numbers are stored. */
enum history_what {
	HISTORY_STATE = 0,
	HISTORY_TAKEOVER,
	HISTORY_SWITCHOVER,
	HISTORY_EXIT,
	HISTORY_CRASH,
	HISTORY_HOST_DOWN,
	HISTORY_STALL,
	HISTORY_PANIC,
	HISTORY_WATCHDOG,
	HISTORY_REPAIRED,
	HISTORY_PEER_REPAIRED,
	HISTORY_WHATS
};

struct history;
struct history_file;

struct history *history_new(void); /* NULL: out of memory */
void history_free(struct history *h); /* NULL: nothing */

/* One of several looks of a minute; of what swings the highest counts. */
void history_look(struct history *h, const struct vm_status *s);
/* The minute is over at `at`, in seconds since 1970.  Without a look or a glance, no row. */
void history_minute(struct history *h, int64_t at);
/* Once a second, what a glance shows: a minute counts how many of them were good, and role,
 * state, connection or generation that are other ones than before are an event. */
void history_glance(struct history *h, int64_t at, const struct vm_status *s);

/* What came after the rows that a former reply ended with, of "minutes" or "events":
 *
 *   { "columns": ["at", ...], "minutes": [[..], ..], "next": N, "more": false }
 *
 * `next` is `after` of the next question, 0 that of the first.  A new reference, or NULL. */
json_t *history_json(const struct history *h, const char *what, uint64_t after);

/* The kind of the time from the next glance on.  HISTORY_SHUT_DOWN and HISTORY_PEER_LEFT last
 * over restarts of remusd, until HISTORY_WATCHED is set. */
void history_set_kind(struct history *h, enum history_kind kind);
/* The guest has resumed here: HISTORY_TAKEOVER or HISTORY_SWITCHOVER. */
void history_resumed(struct history *h, int64_t at, enum history_what what);
/* HISTORY_PANIC, or one after it. */
void history_incident(struct history *h, int64_t at, enum history_what what);
/* remusd exits.  `replaceable`: another node may take this one's place in the pair. */
void history_exit(struct history *h, int64_t at, bool replaceable);
/* There was no glance for so long, until `at`. */
void history_stalled(struct history *h, int64_t at, int64_t seconds);

/* Into a new history, at `now`, on a host that has been up for `up_s`.  Adds how the last remusd
 * ended, and the time since.  The number of damaged rows that were dropped, or -errno: the history
 * is empty; -ENOENT: there was none. */
int history_load(struct history *h, const char *state_dir, const char *run_dir, const char *vm,
		 int64_t now, int64_t up_s);
/* Has an event come since the last history_save()? */
bool history_has_news(const struct history *h);
/* As history_file_save(), with the unfinished minute as a row that ends at `at`. */
int history_save(struct history *h, struct history_file *f, int64_t at, bool sync);

#endif
