/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * clients.h - what a guest's TCP clients wait for: the guest, or the next checkpoint.  It only times
 * checkpoints (when.h), so a wrong count costs speed and nothing else.  Pure; takes any bytes (S8).
 *
 * Data for the guest is taken for a request, and data from it for the reply.
 */
#ifndef REMUS_CLIENTS_H
#define REMUS_CLIENTS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define CLIENTS_SLOTS 1024 /* connections with the same hash count as one */
#define CLIENTS_PERIOD_NS UINT64_C(200000000)
#define CLIENTS_EAGER_NS UINT64_C(3000000) /* from a reply to the next request */

struct clients_count {
	unsigned int asking;   /* requests of this period and the last without a reply */
	unsigned int answered; /* replies that wait for this epoch's end */
	unsigned int eager;    /* of these: the request had followed the previous reply at once */
	uint64_t answered_ns;  /* the newest reply */
};

/* All zero at first. */
struct clients {
	struct clients_count count;
	unsigned int asking_now;		    /* those of count.asking from this period */
	uint64_t period, period_ns;		    /* its number and start */
	uint64_t closed, released, released_before; /* epochs */
	uint64_t released_ns;
	struct client {
		uint64_t epoch;	 /* of its last reply */
		uint64_t period; /* of its last request */
		bool asks, eager;
	} slot[CLIENTS_SLOTS];
};

void clients_received(struct clients *c, const void *packet, size_t len, uint64_t now_ns);
void clients_sent(struct clients *c, const void *packet, size_t len, uint64_t now_ns);
void clients_epoch_closed(struct clients *c, uint64_t epoch, uint64_t now_ns);
void clients_released(struct clients *c, uint64_t epoch, uint64_t now_ns);

#endif
