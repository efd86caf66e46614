/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * status.h - what `remusctl status` and `top` show, as one struct, and its
 * JSON (remus-status(7) lists the members).
 */
#ifndef REMUS_STATUS_H
#define REMUS_STATUS_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#include "compression.h"
#include "driver.h"
#include "gate.h"
#include "unfit_kind.h"
#include "verify_status.h"

enum vm_role { ROLE_BACKUP = 0, ROLE_PRIMARY };
const char *vm_role_to_str(enum vm_role r); /* "backup", "primary" */

enum vm_state {
	STATE_SYNCING = 0, /* primary: no whole epoch at the backup, or none now;
			      backup: holds nothing to take over from */
	STATE_PROTECTED,   /* primary: output waits for acknowledgements */
	STATE_ALONE,	   /* primary: holds the ticket alone, gate open */
	STATE_STANDBY,	   /* backup: holds one committed epoch */
	STATE_ACTIVE,	   /* took over, holds the ticket alone, gate open */
	STATE_FAILED,	   /* see `reason` */
};
const char *vm_state_to_str(enum vm_state s);

enum audit_state {
	AUDIT_OFF = 0,	   /* this node runs no guest with a backup that has an epoch */
	AUDIT_ON,
	AUDIT_PARTIAL,	   /* of the copy that the driver has, not of the guest's own memory */
	AUDIT_FAILING,	   /* the memory cannot be read */
};

/* What keeps checkpoints from a fixed interval: primary/cadence.h. */
enum interval_limit {
	INTERVAL_LIMIT_NONE = 0,
	INTERVAL_LIMIT_PAUSE, /* the guest's share of the time */
	INTERVAL_LIMIT_LINK,  /* the last epoch is still being sent */
	INTERVAL_LIMIT_ACK,   /* max_in_flight */
	INTERVAL_LIMIT_HOST,  /* remusd's timer is late */
};
#define INTERVAL_LIMITS (INTERVAL_LIMIT_HOST + 1)
const char *interval_limit_to_str(enum interval_limit l);

struct interval_status {
	uint64_t actual_us; /* the recent mean; 0: no checkpoints */
	enum interval_limit limit;
	bool limits_clients; /* it is kept, and they would ask more often */
};

/* What a guest is slowed for: primary/slowdown.h. */
enum throttle_limit {
	THROTTLE_LIMIT_NONE = 0,
	THROTTLE_LIMIT_CPU,    /* encoding */
	THROTTLE_LIMIT_LINK,   /* the connection has no room */
	THROTTLE_LIMIT_BACKUP, /* it has not taken in what was sent */
};
#define THROTTLE_LIMITS (THROTTLE_LIMIT_BACKUP + 1)

struct throttle_status {
	uint32_t ppm;	   /* of the recent time, the vCPUs were stopped */
	uint64_t total_us; /* the same since start */
	enum throttle_limit limit;
	bool refused; /* the driver could not slow the guest when that was last needed */
};

struct quantiles {
	uint64_t p50, p99, max;
};

/* The last HIST_SAMPLES values of a measure, and the largest ever. */
#define HIST_SAMPLES 1024
struct hist {
	uint64_t n;   /* values recorded ever */
	uint64_t max; /* ever */
	uint64_t ring[HIST_SAMPLES];
};
void hist_add(struct hist *h, uint64_t value);
/* All 0 when nothing was recorded.  p50, p99 of the ring, max ever. */
struct quantiles hist_quantiles(const struct hist *h);

struct vm_status {
	const char *vm;
	const char *node;
	enum vm_role role;
	enum vm_state state;
	const char *reason;	 /* "" or one line */
	const char *unfit;	 /* fitness.h: why "protected" is withheld; "" or NULL */
	const char *unfit_node;	 /* whose check that is */
	enum unfit_kind unfit_kind;
	/* Output is held although the guest runs: for so long (0: it is not),
	 * and why, and what ends it; "" */
	uint64_t output_held_ms;
	char output_held[512];
	uint64_t unprotected_ms; /* the guest has run without protection for so long */
	bool protection_off;	 /* by `remusctl protect --off` */
	uint64_t generation;
	const char *ticket;	 /* "none", "protected(a,b)", "alone(a)" */
	const char *witnesses;	 /* a majority: "reached" or "lost"; "none" */
	uint64_t epoch_committed;
	uint32_t interval_ms;
	bool interval_auto;
	struct interval_status interval;
	struct throttle_status throttle;
	struct quantiles pause_us, dirty_pages, track_us, ack_us;
	uint64_t bytes_raw, bytes_sent; /* of checkpoints: pages * 4096; wire
					   bytes, everything counted */
	uint64_t sync_bytes_raw, sync_bytes_sent; /* of live passes */
	uint64_t lag_ms;	 /* age of the oldest unacknowledged state */
	struct gate_stats gate;
	const char *gate_name;
	enum gate_state gate_state;
	const char *peer;	 /* node name */
	const char *peer_address;
	const char *peer_version; /* NULL or "": not connected */
	bool link_up;
	uint64_t rtt_us, silence_us; /* conn.h */
	uint64_t resyncs;	 /* syncs after the first, since start */
	uint64_t resyncs_full;	 /* those that had to look at everything */
	uint64_t sync_done_pages, sync_total_pages; /* while syncing */
	uint64_t epochs;	 /* checkpoints since start */
	uint64_t held_pauses;	 /* pauses that had to wait for the link */
	uint64_t put_off_pauses; /* that found too many pages, and made no checkpoint */
	uint64_t memory_bytes;
	enum audit_state memory_audit;
	uint64_t memory_audit_passes, memory_audit_age_ms, memory_mismatches;
	const char *memory_alarm; /* of the last mismatch; NULL or "": none */
	uint64_t rss_bytes;
	const char *disks;	 /* NULL: "none"; "good", "failing" or "torn" */
	const char *disks_shared; /* NULL: "no"; "proven" or "unproven" */
	uint64_t disks_differ_bytes; /* what the other node may lack of them */
	const char *disks_limit; /* NULL: "none"; "link", "backup", "disk" or "cpu" */
	struct verify_status verify;
	const char *recovery;	 /* NULL: "off" */
	uint64_t recoveries;	 /* faults that programs of the guest outlived */
	const char *driver, *tracker;
	const char *tracker_reason; /* NULL or "": it is the best one, and proven */
	struct driver_pauses pauses;
	struct driver_clock clock;
	enum compression compression, codec; /* asked for, in use */
	unsigned int encode_threads; /* in use; on a backup: asked for */
};

static inline bool status_is_unfit(const struct vm_status *s)
{
	return s->unfit != NULL && s->unfit[0] != '\0';
}

/* A new reference; ratio is bytes_raw / bytes_sent, 0 when nothing was sent. */
json_t *status_to_json(const struct vm_status *s);

#endif
