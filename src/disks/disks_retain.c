/* SPDX-License-Identifier: GPL-2.0-or-later */
/* disks_retain.c - remusd's copy of the writes that a backup's store holds for shared disks. */
#include <errno.h>
#include <inttypes.h>
#include <qb/qblog.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "disks_priv.h"

static void on_retained(void *ctx, int rc, uint64_t epoch, const char *why)
{
	struct disks *d = ctx;
	struct disks_retain *r = &d->retain;
	struct stat st;

	(void)epoch;
	r->asked = false;
	if (rc < 0)
		qb_log(LOG_WARNING, "%s: only the disk store has the guest's newest writes: %s",
		       d->cfg->name, why);
	/* The store writes nothing if it could not take over from that epoch itself. */
	r->whole = rc == 0 && r->fd >= 0 && fstat(r->fd, &st) == 0 && st.st_size > 0;
}

bool disks_retain(struct disks *d, uint64_t epoch)
{
	struct disks_retain *r;
	char line[32];

	if (d == NULL || !d->cfg->shared)
		return true;
	r = &d->retain;
	if (r->asked || !d->ready)
		return false;
	if (r->epoch == disks_epoch(d, epoch))
		return true;
	disks_retain_drop(d);
	r->epoch = disks_epoch(d, epoch);
	r->fd = memfd_create("retained", MFD_CLOEXEC);
	if (r->fd < 0) {
		on_retained(d, -errno, epoch, strerror(errno));
		return true;
	}
	r->asked = true;
	snprintf(line, sizeof(line), "retain %" PRIu64, r->epoch);
	disks_request_file(d, line, r->fd, on_retained, d);
	return false;
}

void disks_retain_drop(struct disks *d)
{
	if (d->retain.fd >= 0)
		close(d->retain.fd);
	d->retain = (struct disks_retain){ .fd = -1, .asked = d->retain.asked };
}

void disks_retain_hang_up(struct disks *d)
{
	d->retain.asked = false;
	if (!d->retain.whole)
		disks_retain_drop(d);
}

const int *disks_retain_file(const struct disks *d, uint64_t epoch)
{
	return d->retain.whole && d->retain.epoch == epoch ? &d->retain.fd : NULL;
}
