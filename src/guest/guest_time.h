/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * guest_time.h - how old a committed state is, and how much time a guest's clock loses.
 *
 * Pure.  No wall clock is used, and the clocks of two hosts need not agree.
 */
#ifndef REMUS_GUEST_TIME_H
#define REMUS_GUEST_TIME_H

#include <stdbool.h>
#include <stdint.h>

/* Both estimates below look back for one to two windows. */
#define GUEST_TIME_WINDOW_NS UINT64_C(10000000000)

/* When a guest was stopped, by the clock of the host that ran it. */
struct time_stamp {
	uint64_t clock; /* names that clock; 0: the state has no stamp */
	uint64_t ns;
};

/*
 * The age of the last committed state.  A stamp of this host's clock gives it exactly.  With
 * another clock, the recent state that arrived fastest is taken to have needed no time, so the
 * age is too small by that state's time in transit.  A state without a stamp counts from its
 * arrival.  Begins as all zero.
 */
struct state_age {
	bool known;
	struct time_stamp stamp;
	uint64_t arrived_ns, window_ns;
	uint64_t transit_ns[2]; /* of that state: by both windows, and by the current one */
};

/* A state has arrived.  The same stamp again is the same state.  `now` is this host's clock. */
void state_age_arrived(struct state_age *a, struct time_stamp stamp, struct time_stamp now);
/* That state was at least `ns` old when it arrived. */
void state_age_at_least(struct state_age *a, uint64_t ns);
/* 0 if no state has arrived. */
uint64_t state_age_ns(const struct state_age *a, uint64_t now_ns);

/* A guest's clock against the host's, read at each checkpoint.  Begins as all zero. */
struct time_loss {
	bool known;
	struct time_loss_mark {
		uint64_t host_ns, behind_ns; /* host less guest, modulo 2^64 */
	} older, newer, last;
};

void time_loss_add(struct time_loss *l, uint64_t host_ns, uint64_t guest_ns);
/* Parts per million of the recent time.  0 when no checkpoint is recent: only pauses lose time. */
uint32_t time_loss_ppm(const struct time_loss *l, uint64_t now_ns);

#endif
