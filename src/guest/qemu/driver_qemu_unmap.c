/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * driver_qemu_unmap.c - driver_ops.unmap_ahead; QEMU's side is unmap_preload.c.
 *
 * Linux frees an exiting process's page tables, entry by entry, before it closes the files and
 * tells the parent (exit_mm() in do_exit(), kernel/exit.c).  A guest that is moved or kept stands
 * meanwhile.  The entries are therefore dropped beforehand, while the guest runs.  It maps again
 * what it touches, so passes follow each other for as long as they pay.
 *
 * Only the length of the guest's stop depends on this.  Whatever fails, the caller goes on.
 */
#include <inttypes.h>
#include <qb/qblog.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "driver_qemu_priv.h"
#include "resting_timer.h"
#include "unmap_slice.h"
#include "util.h"

/* Less than this delays an exit by about 10 ms.  Programs and libraries count too. */
#define WORTH_BYTES (UINT64_C(128) << 20)
/* A third of the time for which remusctl waits by default. */
#define LONGEST_NS UINT64_C(10000000000)

/* The third number of statm has the resident pages of files and of shared memory, but not those of
 * hugetlbfs, which are few (proc(5)).  0 if it cannot be read. */
static uint64_t mapped_by(pid_t pid)
{
	char path[32], line[160], *at = line;
	uint64_t pages = 0;
	FILE *f;

	snprintf(path, sizeof(path), "/proc/%ld/statm", (long)pid);
	f = fopen(path, "re");
	if (f == NULL)
		return 0;
	if (fgets(line, sizeof(line), f) != NULL)
		for (int i = 0; i < 3; i++)
			pages = strtoull(at, &at, 10);
	(void)fclose(f);
	return pages * REMUS_PAGE_SIZE;
}

static uint64_t mapped_bytes(const struct driver *d)
{
	return mapped_by(qemu_process_pid(d->process)) + (d->unmap.ours ? mapped_by(getpid()) : 0);
}

/* With this rule all passes together take at most twice as long as the first. */
static bool pass_pays(uint64_t bytes, uint64_t bytes_before_last)
{
	return bytes > WORTH_BYTES && bytes <= bytes_before_last / 2;
}

void qemu_unmap_cancel(struct driver *d)
{
	if (d->unmap.active)
		resting_timer_del(d->loop, d->unmap.timer);
	d->unmap.active = false;
}

static void finish(struct driver *d, int rc)
{
	qemu_unmap_cancel(d);
	if (rc < 0)
		qb_log(LOG_WARNING,
		       "%s: the guest will stand longer: cannot unmap its memory ahead: %s",
		       d->cfg->name, strerror(-rc));
	else
		qb_log(LOG_INFO, "%s: memory unmapped ahead, but for %" PRIu64 " MB", d->cfg->name,
		       mapped_bytes(d) >> 20);
	d->ev->unmapped(d->ctx);
}

static void on_late(void *data)
{
	struct driver *d = data;

	d->unmap.active = false;
	finish(d, -ETIMEDOUT);
}

static bool begin_pass(struct driver *d)
{
	struct qemu_unmap *u = &d->unmap;
	uint64_t bytes = mapped_bytes(d);

	if (!pass_pays(bytes, u->pass_bytes))
		return false;
	u->pass_bytes = bytes;
	u->qemu_at = 0;
	u->our_at = u->ours ? 0 : d->cfg->memory_bytes;
	return true;
}

/* Our slice is made while QEMU makes its own.  A QEMU that lies is bounded by the timer. */
static void on_reply(void *ctx, int rc, uint64_t value)
{
	struct driver *d = ctx;
	struct qemu_unmap *u = &d->unmap;
	uint64_t bytes = d->cfg->memory_bytes;

	if (!u->active || d->dying)
		return;
	u->qemu_at = value;
	if (rc == 0 && d->state != QEMU_RUNNING)
		return; /* each step of a pause would wait for a slice */
	if (rc < 0 || (u->qemu_at >= bytes && u->our_at >= bytes && !begin_pass(d))) {
		finish(d, rc);
		return;
	}
	rc = rpc_post(d->rpc, RPC_UNMAP, u->qemu_at);
	if (rc == 0)
		rc = unmap_slice(d->files.ram, bytes, &u->our_at);
	if (rc < 0)
		finish(d, rc);
}

/* If the call cannot be posted, QEMU is gone, or else the timer ends the wait. */
void qemu_unmap_resumed(struct driver *d)
{
	if (d->unmap.active && !rpc_outstanding(d->rpc, RPC_UNMAP))
		(void)rpc_post(d->rpc, RPC_UNMAP, d->unmap.qemu_at);
}

/* The trackers of page tables would lose the writes that the entries record. */
static bool tracker_allows(const struct driver *d)
{
	return d->tracker_ops == &tracker_ring_ops || d->tracker_ops == &tracker_log_ops;
}

bool qemu_unmap_under_way(const struct driver *d)
{
	return d->unmap.active || rpc_outstanding(d->rpc, RPC_UNMAP);
}

bool qemu_unmap_ahead(struct driver *d, bool ours)
{
	struct qemu_unmap *u = &d->unmap;

	if (u->active)
		return true;
	if (d->process == NULL || d->dying || !tracker_allows(d))
		return false;
	*u = (struct qemu_unmap){ .ours = ours, .pass_bytes = UINT64_MAX };
	rpc_listen(d->rpc, RPC_UNMAP, on_reply, d);
	u->active = begin_pass(d) && rpc_post(d->rpc, RPC_UNMAP, 0) == 0 &&
		    resting_timer_add(d->loop, QB_LOOP_MED, LONGEST_NS, d, on_late, &u->timer) == 0;
	return u->active;
}
