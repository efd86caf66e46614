/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * drain.c - see drain.h.  tests/qemu/test_many_ranges.sh tries it on QEMU 7.2 and 10.0.
 *
 * A TRIM, an UNMAP and a WRITE SAME submit their next range when the previous one has ended.  QEMU's
 * own drain parks that request (blk_wait_while_drained() in block/block-backend.c).  7.2 then waits for
 * ever for the TRIM (ide_issue_trim() in hw/ide/core.c), and saves half an UNMAP, which no QEMU
 * resumes.  With the vCPUs stopped no new command can come, so the devices' requests are not parked.
 */
#include "drain.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <unistd.h>

#include "rpc_preload.h"
#include "write_cache.h"

#define ROUNDS_MAX 64 /* AHCI has 32 slots */

IMPORTED void *qemu_get_aio_context(void);
IMPORTED bool aio_poll(void *context, bool blocks);
IMPORTED void bdrv_drain_all(void);
IMPORTED void bdrv_drain_all_begin(void);
IMPORTED void bdrv_drain_all_end(void);
IMPORTED void *blk_all_next(void *disk);
IMPORTED void *blk_get_attached_dev(void *disk);
IMPORTED void blk_set_disable_request_queuing(void *disk, bool disabled);
IMPORTED void qemu_flush_coalesced_mmio_buffer(void);
IMPORTED void *qemu_add_vm_change_state_handler_prio(void (*fn)(void *, bool, int), void *opaque,
						     int priority);

bool drain_is_exported(void)
{
	return qemu_get_aio_context && aio_poll && bdrv_drain_all && bdrv_drain_all_begin &&
	       bdrv_drain_all_end && blk_all_next && blk_get_attached_dev &&
	       blk_set_disable_request_queuing && qemu_flush_coalesced_mmio_buffer &&
	       qemu_add_vm_change_state_handler_prio;
}

static void let_commands_end(bool stopped)
{
	for (void *disk = blk_all_next(NULL); disk != NULL; disk = blk_all_next(disk))
		if (blk_get_attached_dev(disk) != NULL)
			blk_set_disable_request_queuing(disk, stopped);
}

/* The end of one request may leave a bottom half that starts the next, as in AHCI. */
static bool finds_no_work(void)
{
	bdrv_drain_all();
	return !aio_poll(qemu_get_aio_context(), false);
}

/* In QEMU 10.0 the end of each drain signals the ioeventfds of virtio disks
 * (virtio_queue_aio_attach_host_notifier() in hw/virtio/virtio.c), and for virtio-scsi that looks like
 * work.  So the first round takes what is in the queues, and the others run inside one drain. */
static bool drain(void)
{
	bool drained = false;

	/* KVM buffers writes to some registers, such as the RTC's index, until the next read. */
	qemu_flush_coalesced_mmio_buffer();
	let_commands_end(true);
	if (finds_no_work())
		return true;
	bdrv_drain_all_begin();
	for (int i = 0; i < ROUNDS_MAX && !drained; i++)
		drained = finds_no_work();
	bdrv_drain_all_end();
	return drained;
}

bool drain_begin(void)
{
	bool drained = drain();

	if (rpc_shared_page() != NULL) {
		rpc_shared_page()->undrained = !drained;
		rpc_shared_page()->uncached = write_caches_off();
	}
	return drained;
}

void drain_end(void)
{
	let_commands_end(false);
}

/* It comes between the stop of the vCPUs and QEMU's drain (do_vm_stop() in system/cpus.c).  Handlers of
 * the highest priority are the first to hear of a stop; a virtio device drains in its own. */
static void on_state(__attribute__((unused)) void *data, bool running,
		     __attribute__((unused)) int state)
{
	if (running)
		drain_end();
	else
		(void)drain_begin(); /* remusd reads the result */
}

static int serve_drain(uint64_t *value)
{
	bool drained = rpc_shared_page()->undrained == 0 || drain_begin();

	*value = rpc_shared_page()->uncached;
	return drained ? 0 : -EBUSY;
}

__attribute__((constructor)) static void begin(void)
{
	if (!drain_is_exported())
		return;
	if (getenv(DRAIN_HELLO_ENV) != NULL)
		dprintf(STDOUT_FILENO, DRAIN_HELLO);
	qemu_add_vm_change_state_handler_prio(on_state, NULL, INT_MAX);
	rpc_serve(RPC_DRAIN, serve_drain);
}
