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
#include <errno.h>
#include <inttypes.h>
#include <qb/qblog.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "driver_qemu_priv.h"
#include "read_file.h"
#include "unmap_slice.h"
#include "util.h"

/* Less than this delays an exit by about 10 ms.  Programs and libraries count too. */
#define WORTH_BYTES (UINT64_C(128) << 20)
/* A third of the time for which remusctl waits by default. */
#define LONGEST_NS UINT64_C(10000000000)

/* The third number of statm has the resident pages of files and of shared memory, but not those of
 * hugetlbfs, which are few (proc(5)).  Adds them to *bytes; 0 or -errno. */
static int add_mapped(pid_t pid, uint64_t *bytes)
{
	char line[160], *at = line, *end;
	ssize_t n = read_file_start(line, sizeof(line), "/proc/%ld/statm", (long)pid);
	uint64_t pages = 0;
	int rc = n < 0 ? (int)n : 0;

	for (int i = 0; i < 3 && rc == 0; i++, at = end) {
		pages = strtoull(at, &end, 10);
		rc = end == at ? -ENODATA : 0;
	}
	*bytes += pages * REMUS_PAGE_SIZE;
	return rc;
}

static int mapped_bytes(const struct driver *d, uint64_t *bytes)
{
	int rc;

	*bytes = 0;
	rc = add_mapped(qemu_process_pid(d->qemu.process), bytes);
	return rc == 0 && d->qemu.unmap.ours ? add_mapped(getpid(), bytes) : rc;
}

/* With this rule all passes together take at most twice as long as the first. */
static bool pass_pays(uint64_t bytes, uint64_t bytes_before_last)
{
	return bytes > WORTH_BYTES && bytes <= bytes_before_last / 2;
}

static void warn(const struct driver *d, const char *what, int rc)
{
	qb_log(LOG_WARNING, "%s: the guest will be paused longer: cannot %s: %s", d->cfg->name,
	       what, strerror(-rc));
}

static void finish(struct driver *d, int rc)
{
	uint64_t bytes;

	loop_timer_cancel(&d->qemu.unmap.limit);
	if (rc < 0)
		warn(d, "unmap its memory in advance", rc);
	else if (mapped_bytes(d, &bytes) == 0) /* begin_pass() has logged a failure */
		qb_log(LOG_INFO, "%s: memory unmapped in advance, except for %" PRIu64 " MB",
		       d->cfg->name, bytes >> 20);
	d->ev->unmapped(d->ctx);
}

static void on_late(void *data)
{
	finish(data, -ETIMEDOUT);
}

static bool begin_pass(struct driver *d)
{
	struct qemu_unmap *u = &d->qemu.unmap;
	uint64_t bytes;
	int rc = mapped_bytes(d, &bytes);

	if (rc < 0)
		warn(d, "read in /proc/PID/statm how much memory is to be unmapped", rc);
	if (rc < 0 || !pass_pays(bytes, u->pass_bytes))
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
	struct qemu_unmap *u = &d->qemu.unmap;
	uint64_t bytes = d->cfg->memory_bytes;

	if (!loop_timer_armed(&u->limit) || d->qemu.dying)
		return;
	u->qemu_at = value;
	if (rc == 0 && d->state != QEMU_RUNNING)
		return; /* each step of a pause would wait for a slice */
	if (rc < 0 || (u->qemu_at >= bytes && u->our_at >= bytes && !begin_pass(d))) {
		finish(d, rc);
		return;
	}
	rc = rpc_post(d->qemu.rpc, RPC_UNMAP, u->qemu_at);
	if (rc == 0)
		rc = unmap_slice(d->files.ram, bytes, &u->our_at);
	if (rc < 0)
		finish(d, rc);
}

/* If the call cannot be posted, QEMU is gone, or else the timer ends the wait. */
void qemu_unmap_resumed(struct driver *d)
{
	if (loop_timer_armed(&d->qemu.unmap.limit) && !rpc_outstanding(d->qemu.rpc, RPC_UNMAP))
		(void)rpc_post(d->qemu.rpc, RPC_UNMAP, d->qemu.unmap.qemu_at);
}

/* The trackers of page tables would lose the writes that the entries record. */
static bool tracker_allows(const struct driver *d)
{
	return d->qemu.tracker_ops == &tracker_ring_ops || d->qemu.tracker_ops == &tracker_log_ops;
}

bool qemu_unmap_under_way(const struct driver *d)
{
	return loop_timer_armed(&d->qemu.unmap.limit) || rpc_outstanding(d->qemu.rpc, RPC_UNMAP);
}

static bool begin(struct driver *d, bool ours)
{
	struct qemu_unmap *u = &d->qemu.unmap;
	int rc;

	if (loop_timer_armed(&u->limit))
		return true;
	if (d->qemu.process == NULL || d->qemu.dying || !tracker_allows(d))
		return false;
	*u = (struct qemu_unmap){ .ours = ours, .pass_bytes = UINT64_MAX };
	rpc_listen(d->qemu.rpc, RPC_UNMAP, on_reply, d);
	if (!begin_pass(d))
		return false;
	rc = rpc_post(d->qemu.rpc, RPC_UNMAP, 0);
	if (rc == 0)
		rc = loop_timer_set(&u->limit, d->loop, QB_LOOP_MED, LONGEST_NS, d, on_late);
	if (rc < 0)
		warn(d, "unmap its memory in advance", rc);
	return rc == 0;
}

static void on_images(struct driver *d, struct qemu_survey *s, __attribute__((unused)) int rc,
		      __attribute__((unused)) const char *err)
{
	bool is_awaited = d->qemu.unmap.awaits_survey;

	snprintf(d->qemu.keep_refusal, sizeof(d->qemu.keep_refusal), "%s", s->images.refusal);
	d->qemu.unmap.awaits_survey = false;
	if (is_awaited && !begin(d, true))
		d->ev->unmapped(d->ctx);
}

/* keep() must know whether the next QEMU would accept the images' headers. */
bool qemu_unmap_ahead(struct driver *d, bool ours)
{
	d->qemu.unmap.awaits_survey = false;
	if (ours)
		qemu_survey(d, SURVEY_IMAGES, QEMU_IMAGES_RUN, on_images);
	d->qemu.unmap.awaits_survey = ours && d->qemu.survey != NULL;
	return d->qemu.unmap.awaits_survey || begin(d, ours);
}
