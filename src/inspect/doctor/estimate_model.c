/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "estimate_model.h"

/* Pause, ACK and first copy are rounded from the table `large` of tests/bench/RESULTS; the processor
 * times are estimates.  remus-sizing(7) names own_*. */
static const struct {
	double pause_us, pause_page_us; /* the floor, and more for each page of an epoch */
	double ack_us;			/* from the pause to the ACK of an empty epoch */
	double epoch_bytes, page_bytes; /* device state; a page record's header */
	double wire_factor;		/* TLS, TCP and Ethernet */
	double primary_epoch_us, primary_page_us, backup_epoch_us, backup_page_us;
	double byte_us;		     /* encryption and the kernel, on each node */
	double own_bytes, own_share; /* memory: fixed, and of the guest's */
	double copy_bytes_us;	     /* the first copy, where the link is no limit */
} model = {
	.pause_us = 800,
	.pause_page_us = 0.4,
	.ack_us = 1000,
	.epoch_bytes = 1000,
	.page_bytes = 12,
	.wire_factor = 1.06,
	.primary_epoch_us = 1000,
	.primary_page_us = 4,
	.backup_epoch_us = 500,
	.backup_page_us = 3,
	.byte_us = 0.001,
	.own_bytes = 200e6,
	.own_share = 0.05,
	.copy_bytes_us = 500,
};

static double least(double a, double b)
{
	return a < b ? a : b;
}

struct estimate_cost estimate_cost(const struct estimate_load *load, uint32_t link_mbit)
{
	double interval_us = load->interval_ms * 1e3, pages = load->pages;
	double link_bytes_us = link_mbit / 8.0 / model.wire_factor;
	double bytes = model.epoch_bytes + pages * model.page_bytes + load->packed_bytes;
	double bytes_us = bytes * model.byte_us, send_us = bytes / link_bytes_us;
	struct estimate_cost c = {
		.mbit = bytes * model.wire_factor * 8 / interval_us,
		.primary_cpus =
			(model.primary_epoch_us + pages * model.primary_page_us + bytes_us) /
			interval_us,
		.backup_cpus = (model.backup_epoch_us + pages * model.backup_page_us + bytes_us) /
			       interval_us,
		.own_bytes = model.own_bytes + load->memory_bytes * model.own_share,
		.link_share = least(1, interval_us / send_us),
		.first_copy_us = load->used_bytes / least(model.copy_bytes_us, link_bytes_us),
	};

	/* A guest that is slowed has fewer pages in an epoch.  The backup applies an epoch's pages
	 * before it acknowledges them. */
	pages *= c.link_share;
	c.pause_us = model.pause_us + pages * model.pause_page_us;
	c.latency_max_us = interval_us + c.pause_us + model.ack_us + send_us * c.link_share +
			   pages * model.backup_page_us;
	c.latency_us = c.latency_max_us - interval_us / 2;
	return c;
}
