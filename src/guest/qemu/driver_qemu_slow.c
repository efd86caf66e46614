/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * driver_qemu_slow.c - driver_ops.slow; QEMU's side is slow_preload.c.
 *
 * The share is in the page of the channel, where slowed vCPUs read it.  A call is needed only when
 * they may be running at full speed.
 */
#include <errno.h>
#include <qb/qblog.h>
#include <string.h>

#include "driver_qemu_priv.h"
#include "util.h"

static void call_if_due(struct driver *d);

static void on_reply(void *ctx, int rc, __attribute__((unused)) uint64_t value)
{
	struct driver *d = ctx;

	d->slow.rc = rc;
	if (rc == 0)
		call_if_due(d);
	else if (rc != -EPIPE)
		qb_log(LOG_WARNING, "%s: QEMU cannot throttle the vCPUs: %s", d->cfg->name,
		       strerror(-rc));
}

/* An outstanding call may have been served before the share was written. */
static void call_if_due(struct driver *d)
{
	if (!d->slow.call_due || rpc_outstanding(d->rpc, RPC_SLOW))
		return;
	d->slow.call_due = false;
	rpc_listen(d->rpc, RPC_SLOW, on_reply, d);
	d->slow.rc = rpc_post(d->rpc, RPC_SLOW, 0);
}

int qemu_slow(struct driver *d, uint32_t run_ppm)
{
	uint64_t was_until = d->slow.until_ns;

	if (!rpc_serves(d->rpc, RPC_SLOW) || d->slow.rc < 0)
		return -EOPNOTSUPP;
	d->slow.until_ns = run_ppm < DRIVER_FULL_SPEED ? now_mono_ns() + DRIVER_SLOW_LAPSE_NS : 0;
	rpc_page(d->rpc)->run_ppm = run_ppm;
	rpc_page(d->rpc)->slow_until_ns = d->slow.until_ns;
	if (d->slow.until_ns != 0 && now_mono_ns() >= was_until)
		d->slow.call_due = true;
	call_if_due(d);
	return d->slow.rc < 0 ? -EOPNOTSUPP : 0;
}
