/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * history_rows.h - the rows of a history, shared by vm_history.c and history_file.c.
 *
 * They are stored as they are, so their layout is a file format.  `kind` and `what` lie where the
 * rows of version 0.1.0 have padding of zeroes.
 */
#ifndef REMUS_HISTORY_ROWS_H
#define REMUS_HISTORY_ROWS_H

#include "vm_history.h"

/* Counters since the start of a primary. */
enum { EPOCHS = 0, RAW, SENT, COPIED, DROPPED, RESYNCS, COUNTERS };

struct minute {
	int64_t at; /* its end; 0: the row was lost */
	uint64_t grew[COUNTERS];
	uint64_t pause_p50_us, pause_p99_us, ack_p99_us, lag_ms;
	uint32_t seconds, safe_s, held_s; /* looked at; of them: another node could go on with
					   * the guest, its output was held */
	uint8_t role, state, link_up;
	uint8_t kind;
};

struct event {
	int64_t at; /* 0: the row was lost */
	uint64_t generation;
	uint8_t role, state, link_up;
	char reason[HISTORY_REASON_MAX];
	uint8_t kind; /* of the time that follows */
	uint8_t what;
};

struct days {
	uint64_t minutes, events; /* ever; the last of them are in the rings */
	struct minute minute[HISTORY_MINUTES];
	struct event event[HISTORY_EVENTS];
};

#endif
