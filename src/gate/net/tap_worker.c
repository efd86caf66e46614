/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tap_worker.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "util.h"
#include "vm_config_hotplug.h"

static void close_all(struct tap_worker *w)
{
	while (w->taps > 0)
		tap_close(&w->tap[--w->taps]);
}

static void work(void *ctx)
{
	struct tap_worker *w = ctx;

	close_all(w);
	for (w->rc = 0; w->rc == 0 && w->taps < w->nics; w->taps++)
		w->rc = tap_open(&w->tap[w->taps], &w->nic[w->taps], &w->ips, w->err,
				 sizeof(w->err));
	if (w->rc < 0)
		close_all(w);
}

static void start(struct tap_worker *w, bool blocks)
{
	if (blocks || worker_start(&w->job, work, w) < 0)
		work(w);
}

static bool is_last_job(const struct tap_worker *w, const struct vm_nic *nic, unsigned int nics)
{
	for (unsigned int i = 0; i < nics && i < w->nics; i++)
		if (!vm_nic_same(&nic[i], &w->nic[i]))
			return false;
	return nics == w->nics;
}

int tap_worker_open(struct tap_worker *w, const struct vm_nic *nic, unsigned int nics, bool blocks,
		    char *err, size_t err_bytes)
{
	if (!worker_runs(&w->job) && !is_last_job(w, nic, nics)) {
		memcpy(w->nic, nic, nics * sizeof(*nic));
		w->nics = nics;
		start(w, blocks);
	}
	if (w->job.started)
		return -EINPROGRESS;
	if (w->rc == 0 || nics == 0)
		return 0;
	w->nics = 0; /* the next call tries again */
	return set_err(err, err_bytes, w->rc, "%s", w->err);
}

void tap_worker_exchange(struct tap_worker *w, const struct tap *gone, unsigned int n)
{
	w->nics = 0;
	for (w->taps = 0; w->taps < n; w->taps++) {
		w->tap[w->taps] = gone[w->taps];
		close(gone[w->taps].fd); /* the name is free when the command returns */
		w->tap[w->taps].fd = -1;
	}
	start(w, n == 0);
}

void tap_worker_fini(struct tap_worker *w)
{
	worker_stop(&w->job, WORKER_FOREVER);
	close_all(w);
}
