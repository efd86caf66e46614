/* SPDX-License-Identifier: GPL-2.0-or-later */
/* estimate_model.h - what protecting a guest would cost, from how it writes to its memory.  Pure. */
#ifndef REMUS_ESTIMATE_MODEL_H
#define REMUS_ESTIMATE_MODEL_H

#include <stdint.h>

struct estimate_load {
	uint32_t interval_ms;
	double memory_bytes;
	double used_bytes;   /* of pages that are not zero */
	double pages;	     /* distinct ones that change within an interval */
	double packed_bytes; /* their changed parts, compressed */
};

struct estimate_cost {
	double mbit;			  /* on the link, if the guest is not slowed */
	double primary_cpus, backup_cpus; /* remusd's, in addition to the vCPUs */
	double own_bytes;		  /* remusd's memory on each node */
	double pause_us;
	double latency_us, latency_max_us; /* added to a reply: on average, at most */
	double link_share;		   /* of its pace that the link allows the guest; up to 1 */
	double first_copy_us;
};

/* `interval_ms` and `link_mbit` are not 0. */
struct estimate_cost estimate_cost(const struct estimate_load *load, uint32_t link_mbit);

#endif
