/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "status.h"

#include <stdlib.h>
#include <string.h>

#include "verify_json.h"
#include "version.h"

const char *vm_role_to_str(enum vm_role r)
{
	return r == ROLE_PRIMARY ? "primary" : "backup";
}

const char *vm_state_to_str(enum vm_state s)
{
	switch (s) {
	case STATE_SYNCING:
		return "syncing";
	case STATE_PROTECTED:
		return "protected";
	case STATE_ALONE:
		return "alone";
	case STATE_STANDBY:
		return "standby";
	case STATE_ACTIVE:
		return "active";
	case STATE_FAILED:
		return "failed";
	}
	return "?";
}

const char *interval_limit_to_str(enum interval_limit l)
{
	static const char *const names[INTERVAL_LIMITS] = {
		[INTERVAL_LIMIT_NONE] = "none", [INTERVAL_LIMIT_PAUSE] = "pause",
		[INTERVAL_LIMIT_LINK] = "link", [INTERVAL_LIMIT_ACK] = "ack",
		[INTERVAL_LIMIT_HOST] = "host",
	};

	return names[l];
}

static const char *const throttle_limits[THROTTLE_LIMITS] = {
	[THROTTLE_LIMIT_NONE] = "none", [THROTTLE_LIMIT_CPU] = "cpu",
	[THROTTLE_LIMIT_LINK] = "link", [THROTTLE_LIMIT_BACKUP] = "backup",
};

void hist_add(struct hist *h, uint64_t value)
{
	h->ring[h->n % HIST_SAMPLES] = value;
	h->n++;
	if (value > h->max)
		h->max = value;
}

static int by_value(const void *a, const void *b)
{
	uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;

	return x < y ? -1 : x > y;
}

/* The smallest value that at least `percent` of n sorted ones do not exceed. */
static uint64_t nearest_rank(const uint64_t *sorted, size_t n, size_t percent)
{
	return sorted[(n * percent + 99) / 100 - 1];
}

struct quantiles hist_quantiles(const struct hist *h)
{
	size_t n = h->n < HIST_SAMPLES ? (size_t)h->n : HIST_SAMPLES;
	struct quantiles q = { 0, 0, 0 };
	uint64_t sorted[HIST_SAMPLES];

	if (n == 0)
		return q;
	memcpy(sorted, h->ring, n * sizeof(*sorted));
	qsort(sorted, n, sizeof(*sorted), by_value);
	q.p50 = nearest_rank(sorted, n, 50);
	q.p99 = nearest_rank(sorted, n, 99);
	q.max = h->max;
	return q;
}

/* JSON integers are signed here; a number beyond that is shown as the largest
 * and not as a negative one. */
static json_t *number(uint64_t v)
{
	return json_integer(v > INT64_MAX ? INT64_MAX : (json_int_t)v);
}

static json_t *text(const char *s)
{
	json_t *j = json_string(s == NULL ? "" : s);

	/* A name that is not UTF-8 must not take the whole status with it. */
	return j == NULL ? json_string("?") : j;
}

static json_t *quantiles_json(const struct quantiles *q)
{
	return json_pack("{s:o, s:o, s:o}", "p50", number(q->p50), "p99",
			 number(q->p99), "max", number(q->max));
}

static json_t *gate_json(const struct vm_status *s)
{
	return json_pack("{s:o, s:s, s:o, s:o, s:o, s:o, s:o}", "name",
			 text(s->gate_name), "state",
			 gate_state_to_str(s->gate_state), "held",
			 number(s->gate.held), "held_bytes",
			 number(s->gate.held_bytes), "released",
			 number(s->gate.released), "dropped",
			 number(s->gate.dropped), "inbound",
			 number(s->gate.inbound));
}

static void put(json_t *o, const char *key, json_t *value)
{
	json_object_set_new(o, key, value);
}

/* What it is and what it does now. */
static void put_base(json_t *o, const struct vm_status *s)
{
	put(o, "vm", text(s->vm));
	put(o, "node", text(s->node));
	put(o, "version", text(remus_version));
	put(o, "role", text(vm_role_to_str(s->role)));
	put(o, "state", text(vm_state_to_str(s->state)));
	put(o, "reason", text(s->reason));
	put(o, "unfit", text(s->unfit));
	put(o, "unfit_node", text(s->unfit_node));
	put(o, "unfit_kind", text(unfit_kind_to_str(s->unfit_kind)));
	put(o, "output_held_ms", number(s->output_held_ms));
	put(o, "output_held", text(s->output_held));
	put(o, "unprotected_ms", number(s->unprotected_ms));
	put(o, "protection_off", json_boolean(s->protection_off));
	put(o, "generation", number(s->generation));
	put(o, "ticket", text(s->ticket));
	put(o, "witnesses", text(s->witnesses));
	put(o, "epoch_committed", number(s->epoch_committed));
	put(o, "peer", text(s->peer));
	put(o, "peer_address", text(s->peer_address));
	put(o, "peer_version", text(s->peer_version));
	put(o, "link_up", json_boolean(s->link_up));
	put(o, "recovery", text(s->recovery == NULL ? "off" : s->recovery));
	put(o, "recoveries", number(s->recoveries));
	put(o, "driver", text(s->driver));
	put(o, "tracker", text(s->tracker));
	put(o, "tracker_reason", text(s->tracker_reason));
	put(o, "pause_by", text(s->pauses.by == NULL ? "unknown" : s->pauses.by));
	put(o, "pause_by_reason", text(s->pauses.reason));
	put(o, "pause_fallbacks", json_integer((json_int_t)s->pauses.fallbacks));
	put(o, "pause_fallback_cause", text(s->pauses.fallback_cause));
	put(o, "clock", text(s->clock.state == NULL ? "unknown" : s->clock.state));
	put(o, "clock_reason", text(s->clock.reason));
	put(o, "clock_loss_ppm", number(s->clock.loss_ppm));
	put(o, "interval_ms", number(s->interval_ms));
	put(o, "interval_auto", json_boolean(s->interval_auto));
	put(o, "compression",
	    json_boolean(s->compression != COMPRESSION_OFF));
	put(o, "compression_mode", text(compression_to_str(s->compression)));
	put(o, "codec", text(compression_to_str(s->codec)));
	put(o, "encode_threads", number(s->encode_threads));
	put(o, "memory_bytes", number(s->memory_bytes));
	put(o, "disks", text(s->disks == NULL ? "none" : s->disks));
	put(o, "disks_shared", text(s->disks_shared == NULL ? "no" : s->disks_shared));
	put(o, "disks_differ_bytes", number(s->disks_differ_bytes));
	put(o, "disks_limit", text(s->disks_limit == NULL ? "none" : s->disks_limit));
	put(o, "verify", verify_to_json(&s->verify));
}

/* How well it does it. */
static void put_measures(json_t *o, const struct vm_status *s)
{
	double ratio = s->bytes_sent == 0
			       ? 0.0
			       : (double)s->bytes_raw / (double)s->bytes_sent;

	put(o, "epochs", number(s->epochs));
	put(o, "interval_actual_us", number(s->interval.actual_us));
	put(o, "interval_limit", text(interval_limit_to_str(s->interval.limit)));
	put(o, "interval_limits_clients", json_boolean(s->interval.limits_clients));
	put(o, "throttle_ppm", number(s->throttle.ppm));
	put(o, "throttle_us", number(s->throttle.total_us));
	put(o, "throttle_limit", text(throttle_limits[s->throttle.limit]));
	put(o, "throttle_refused", json_boolean(s->throttle.refused));
	put(o, "put_off_pauses", number(s->put_off_pauses));
	put(o, "pause_us", quantiles_json(&s->pause_us));
	put(o, "dirty_pages", quantiles_json(&s->dirty_pages));
	put(o, "track_us", quantiles_json(&s->track_us));
	put(o, "ack_us", quantiles_json(&s->ack_us));
	put(o, "bytes_raw", number(s->bytes_raw));
	put(o, "bytes_sent", number(s->bytes_sent));
	put(o, "ratio", json_real(ratio));
	put(o, "sync_bytes_raw", number(s->sync_bytes_raw));
	put(o, "sync_bytes_sent", number(s->sync_bytes_sent));
	put(o, "lag_ms", number(s->lag_ms));
	put(o, "gate", gate_json(s));
	put(o, "rtt_us", number(s->rtt_us));
	put(o, "silence_us", number(s->silence_us));
	put(o, "resyncs", number(s->resyncs));
	put(o, "resyncs_full", number(s->resyncs_full));
	put(o, "sync_done_pages", number(s->sync_done_pages));
	put(o, "sync_total_pages", number(s->sync_total_pages));
	put(o, "held_pauses", number(s->held_pauses));
	put(o, "rss_bytes", number(s->rss_bytes));
}

static void put_audit(json_t *o, const struct vm_status *s)
{
	static const char *const states[] = {
		[AUDIT_OFF] = "off", [AUDIT_ON] = "on", [AUDIT_PARTIAL] = "partial",
		[AUDIT_FAILING] = "failing"
	};

	put(o, "memory_audit", text(states[s->memory_audit]));
	put(o, "memory_audit_passes", number(s->memory_audit_passes));
	put(o, "memory_audit_age_ms", number(s->memory_audit_age_ms));
	put(o, "memory_mismatches", number(s->memory_mismatches));
	put(o, "memory_alarm", text(s->memory_alarm));
}

json_t *status_to_json(const struct vm_status *s)
{
	json_t *o = json_object();

	if (o == NULL)
		return NULL;
	put_base(o, s);
	put_measures(o, s);
	put_audit(o, s);
	return o;
}
