/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * primary_memory.c - a primary's allocations.  The guest serves even if all of them fail.
 *
 * The buffers of replication exist all together or not at all; p->sender tells which.  Without them
 * a connection ends after the HELLOs, so the engine's link stays down.
 */
#include <qb/qblog.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "env_calls.h"
#include "primary_priv.h"

/* remusd has one primary at a time.  This one is in use while it has an env. */
static struct primary last_resort;

struct primary *primary_alloc(struct env *env)
{
	struct primary *p = calloc(1, sizeof(*p));

	if (p == NULL && last_resort.env == NULL)
		p = &last_resort;
	if (p != NULL)
		p->env = env;
	return p;
}

static void free_buffers(struct primary *p)
{
	sender_free(p->sender);
	p->sender = NULL;
	audit_free(&p->audit.state);
	capture_free(&p->capture);
	inflight_free(&p->inflight);
	page_bitmap_free(&p->todo);
	page_bitmap_free(&p->precopy.dirty);
	page_bitmap_free(&p->precopy.reported);
}

void primary_dealloc(struct primary *p)
{
	free_buffers(p);
	if (p == &last_resort)
		memset(p, 0, sizeof(*p));
	else
		free(p);
}

static int alloc_buffers(struct primary *p)
{
	const struct vm_config *cfg = p->env->cfg;
	uint64_t npages = driver_npages(p->env);
	const uint8_t *ram = driver_ram(p->env);
	struct sender_params sp = {
		.loop = p->env->loop,
		.ram = ram,
		.npages = npages,
		.cache_bytes = cfg->cache_bytes,
		.compression = cfg->compression,
		.threads = cfg->encode_threads,
		.events = &primary_sender_events,
		.ctx = p,
	};
	int rc;

	rc = page_bitmap_init(&p->todo, npages);
	if (rc == 0)
		rc = page_bitmap_init(&p->precopy.dirty, npages);
	if (rc == 0)
		rc = page_bitmap_init(&p->precopy.reported, npages);
	if (rc == 0)
		rc = inflight_init(&p->inflight, cfg->max_in_flight, npages);
	if (rc == 0)
		rc = capture_init(&p->capture, ram, npages,
				  cfg->capture_bytes != 0 ? cfg->capture_bytes :
							    CAPTURE_AUTO_BYTES);
	if (rc == 0)
		rc = audit_init(&p->audit.state, npages);
	if (rc == 0)
		rc = sender_new(&p->sender, &sp);
	return rc;
}

bool primary_ensure_buffers(struct primary *p)
{
	bool failed_before = p->buffers_why[0] != '\0';
	int rc;

	if (p->sender != NULL)
		return true;
	rc = alloc_buffers(p);
	if (rc == 0) {
		if (failed_before)
			qb_log(LOG_NOTICE, "%s: the buffers for replication are allocated now",
			       primary_vm_name(p));
		p->buffers_why[0] = '\0';
		primary_precopy_forget(p);
		return true;
	}
	free_buffers(p); /* serving needs some memory, too */
	snprintf(p->buffers_why, sizeof(p->buffers_why),
		 "cannot allocate the buffers for replication: %s; free memory on %s, and "
		 "protection follows",
		 strerror(-rc), env_self(p->env)->name);
	if (!failed_before)
		qb_log(LOG_ERR, "%s: not protected: %s", primary_vm_name(p), p->buffers_why);
	return false;
}
