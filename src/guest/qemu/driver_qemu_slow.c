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

	d->qemu.slow.rc = rc;
	if (rc == 0)
		call_if_due(d);
	else if (rc != -EPIPE)
		qb_log(LOG_WARNING, "%s: QEMU cannot throttle the vCPUs: %s", d->cfg->name,
		       strerror(-rc));
}

/* An outstanding call may have been served before the share was written. */
static void call_if_due(struct driver *d)
{
	if (!d->qemu.slow.call_due || rpc_outstanding(d->qemu.rpc, RPC_SLOW))
		return;
	d->qemu.slow.call_due = false;
	rpc_listen(d->qemu.rpc, RPC_SLOW, on_reply, d);
	d->qemu.slow.rc = rpc_post(d->qemu.rpc, RPC_SLOW, 0);
}

int qemu_slow(struct driver *d, uint32_t run_ppm)
{
	uint64_t was_until = d->qemu.slow.until_ns;

	if (!rpc_serves(d->qemu.rpc, RPC_SLOW) || d->qemu.slow.rc < 0)
		return -EOPNOTSUPP;
	d->qemu.slow.until_ns = run_ppm < DRIVER_FULL_SPEED ? now_mono_ns() + DRIVER_SLOW_LAPSE_NS :
							      0;
	rpc_page(d->qemu.rpc)->run_ppm = run_ppm;
	rpc_page(d->qemu.rpc)->slow_until_ns = d->qemu.slow.until_ns;
	if (d->qemu.slow.until_ns != 0 && now_mono_ns() >= was_until)
		d->qemu.slow.call_due = true;
	call_if_due(d);
	return d->qemu.slow.rc < 0 ? -EOPNOTSUPP : 0;
}
