/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tracker.h"

#include <errno.h>
#include <inttypes.h>
#include <qb/qbdefs.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "read_file.h"
#include "tracker_log.h"
#include "tracker_maps.h"
#include "tracker_proof.h"
#include "util.h"

/* Well below what any server compares in a millisecond. */
#define COMPARE_BYTES_A_MS ((uint64_t)2 << 20)

static const struct tracker_ops *const trackers[] = {
	&tracker_ring_ops,	&tracker_log_ops,     &tracker_pagemap_ops,
	&tracker_softdirty_ops, &tracker_compare_ops,
};

bool tracker_wants_populated(const char *want)
{
	if (want == NULL || strcmp(want, "auto") == 0)
		return !tracker_pagemap_in_kernel();
	return strcmp(want, tracker_softdirty_ops.name) == 0;
}

static bool is_log(const struct tracker_ops *ops)
{
	return ops == &tracker_ring_ops || ops == &tracker_log_ops;
}

/* False where a reason would say nothing, or the same as that of log. */
static bool is_worth_trying(const struct tracker_ops *ops, const struct tracker_target *t)
{
	if (ops == &tracker_ring_ops)
		return t->kvm && tracker_log_kind(t->rpc) != LOG_NONE;
	return ops != &tracker_log_ops || t->qemu;
}

static void add_reason(char *text, size_t bytes, const char *name, const char *verdict,
		       const char *why)
{
	size_t at = strlen(text);

	snprintf(text + at, bytes - at, "%stracker %s %s: %s", at > 0 ? "; " : "", name, verdict,
		 why);
}

static bool attach_proven(struct tracker **out, const struct tracker_ops *ops,
			  const struct tracker_target *t, bool *untested, char *reasons,
			  size_t bytes)
{
	enum tracker_proof proof = TRACKER_PROVEN;
	char why[256] = "";

	if (ops->attach(out, t, why, sizeof(why)) < 0) {
		add_reason(reasons, bytes, ops->name, "cannot be used", why);
		return false;
	}
	/* compare reads the memory itself, and a log was tested inside QEMU. */
	if (ops != &tracker_compare_ops && !is_log(ops))
		proof = tracker_prove(ops, *out, t, why, sizeof(why));
	if (proof == TRACKER_UNTESTED)
		add_reason(reasons, bytes, ops->name, "got no test writes", why);
	if (untested != NULL)
		*untested = proof == TRACKER_UNTESTED;
	if (proof != TRACKER_BLIND)
		return true;
	add_reason(reasons, bytes, ops->name, "cannot be used", why);
	ops->detach(*out);
	*out = NULL;
	return false;
}

const struct tracker_ops *tracker_attach(struct tracker **out, const char *want,
					 const struct tracker_target *t, bool *untested, char *err,
					 size_t err_bytes)
{
	bool any = want == NULL || strcmp(want, "auto") == 0;

	*out = NULL;
	err[0] = '\0';
	for (size_t i = 0; i < ARRAY_LEN(trackers); i++)
		if ((any ? is_worth_trying(trackers[i], t) :
			   strcmp(want, trackers[i]->name) == 0) &&
		    attach_proven(out, trackers[i], t, untested, err, err_bytes))
			return trackers[i];
	if (!any && err[0] == '\0')
		set_err(err, err_bytes, 0, "no tracker is called '%s'", want);
	return NULL;
}

/* proc_meminfo(5); 0: not known. */
static uint64_t available_bytes(void)
{
	static const char key[] = "MemAvailable:";
	char text[1024]; /* it is the third line */
	const char *at;

	(void)read_file_start(text, sizeof(text), "/proc/meminfo"); /* empty after an error */
	at = strstr(text, key);
	return at == NULL ? 0 : strtoull(at + strlen(key), NULL, 10) << 10;
}

static int may_compare(uint64_t bytes, uint32_t stall_ms, char *err, size_t err_bytes)
{
	if (bytes > stall_ms * COMPARE_BYTES_A_MS)
		return set_err(err, err_bytes, -E2BIG,
			       "compare is too slow for %" PRIu64 " MiB "
			       "with link_timeout = %" PRIu32 "ms",
			       bytes >> 20, stall_ms);
	if (2 * bytes > available_bytes())
		return set_err(err, err_bytes, -ENOMEM,
			       "compare needs %" PRIu64 " MiB of free "
			       "memory",
			       2 * bytes >> 20);
	return 0;
}

int tracker_has_room(const struct tracker_ops *ops, uint64_t npages, char *err, size_t err_bytes)
{
	uint64_t bytes = npages * REMUS_PAGE_SIZE, available;

	if (ops != &tracker_compare_ops)
		return 0;
	available = available_bytes();
	if (available == 0 || bytes <= available)
		return 0;
	return set_err(err, err_bytes, -ENOMEM,
		       "tracker compare needs %" PRIu64 " MiB of free memory: free some, or see "
		       "tracker in remus.conf(5)",
		       bytes >> 20);
}

/* Attached and proven; NULL: none is. */
static const struct tracker_ops *by_page_tables(struct tracker **out,
						const struct tracker_target *t)
{
	const struct tracker_ops *ops = tracker_wants_populated(NULL) ? &tracker_softdirty_ops :
									&tracker_pagemap_ops;
	char reasons[256] = "";
	bool untested;

	if (!attach_proven(out, ops, t, &untested, reasons, sizeof(reasons)))
		return NULL;
	if (untested)
		ops->detach(*out);
	return untested ? NULL : ops;
}

int tracker_replace(struct tracker **t, const struct tracker_ops **ops, const char *want,
		    const struct tracker_target *target, uint32_t stall_ms, char *err,
		    size_t err_bytes)
{
	const struct tracker_ops *next;
	struct tracker *fresh = NULL;
	int rc;

	if (want != NULL && strcmp(want, "auto") != 0)
		return set_err(err, err_bytes, -EPERM, "the configuration has tracker = %s", want);
	if (*ops == &tracker_compare_ops)
		return set_err(err, err_bytes, -ENOENT, "no other tracker is left");
	next = is_log(*ops) ? by_page_tables(&fresh, target) : NULL;
	if (next == NULL) {
		next = &tracker_compare_ops;
		rc = may_compare(target->npages * REMUS_PAGE_SIZE, stall_ms, err, err_bytes);
		if (rc == 0)
			rc = next->attach(&fresh, target, err, err_bytes);
		if (rc != 0)
			return rc;
	}
	rc = next->start(fresh);
	if (rc < 0) {
		next->detach(fresh);
		return set_err(err, err_bytes, rc, "tracker %s: %s", next->name, strerror(-rc));
	}
	(*ops)->detach(*t);
	*t = fresh;
	*ops = next;
	return 0;
}
