/* SPDX-License-Identifier: GPL-2.0-or-later */
/* disks_limits.c - the store learns the limits of the configuration's disks. */
#include <inttypes.h>
#include <qb/qblog.h>
#include <stdio.h>
#include <string.h>

#include "disks_priv.h"

static void on_limited(void *ctx, int rc, const char *why)
{
	struct disks *d = ctx;

	d->limits.asked = false;
	if (rc < 0)
		qb_log(LOG_ERR, "%s: a limit of a disk is not in force: %s", d->cfg->name, why);
	disks_tell_limits(d);
}

/* One at a time: all of them would overflow the connection's queue. */
void disks_tell_limits(struct disks *d)
{
	for (int n = 0; n < VM_DISKS_MAX && !d->limits.asked; n++) {
		const struct vm_disk *disk = vm_config_stored(d->cfg, n);

		for (int k = 0; disk != NULL && k < DISK_LIMITS && !d->limits.asked; k++) {
			const struct rate_limit *l = &disk->limit[k];
			char line[64];

			if (memcmp(l, &d->limits.told[n][k], sizeof(*l)) == 0)
				continue;
			d->limits.told[n][k] = *l;
			d->limits.asked = true;
			snprintf(line, sizeof(line), "limit %d %d %" PRIu64 " %" PRIu64, n, k,
				 l->per_s, l->burst);
			store_ask(d->ask, line, on_limited, d);
		}
	}
}
