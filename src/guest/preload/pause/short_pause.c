/* SPDX-License-Identifier: GPL-2.0-or-later */
/* short_pause.c - see short_pause.h, and do_vm_stop() in system/cpus.c of QEMU 7.2, 10.0 and 11.1. */
#include "short_pause.h"

#include <string.h>

#include "device_state.h"
#include "kvm_state.h"
#include "log_preload.h"
#include "rpc_preload.h"
#include "slow_preload.h"
#include "ticks_preload.h"
#include "virtio_devices.h"

#define DRAINS_MAX 4
#define LONG_NS 500000000u /* `cont` tells the guest's lockup detectors of a longer one */

IMPORTED void qmp_stop(void **error);
IMPORTED bool runstate_is_running(void);
IMPORTED void pause_all_vcpus(void);
IMPORTED void resume_all_vcpus(void);
IMPORTED bool cpu_is_stopped(void *cpu);
IMPORTED void cpu_disable_ticks(void);
IMPORTED void cpu_enable_ticks(void);
IMPORTED int qemu_reset_requested_get(void);
IMPORTED int qemu_shutdown_requested_get(void);
IMPORTED void *qemu_get_aio_context(void);
IMPORTED bool aio_poll(void *context, bool blocks);
IMPORTED void bdrv_drain_all(void);
IMPORTED const char *bdrv_get_format_name(void *node);
IMPORTED void *blk_all_next(void *disk);
IMPORTED void *blk_bs(void *disk);
IMPORTED int blk_flush(void *disk);

static enum short_pause phase;
static uint64_t began_ns;

static bool is_exported(void)
{
	return pause_all_vcpus && resume_all_vcpus && qemu_get_cpu && cpu_is_stopped &&
	       cpu_disable_ticks && cpu_enable_ticks && qemu_reset_requested_get &&
	       qemu_shutdown_requested_get && qemu_get_aio_context && aio_poll && bdrv_drain_all &&
	       bdrv_get_format_name && blk_all_next && blk_bs && blk_flush;
}

/* An obstacle stays for this QEMU's life. */
static bool passes(enum rpc_obstacle o)
{
	if (o != RPC_NO_OBSTACLE)
		rpc_shared_page()->obstacle = o;
	return rpc_shared_page()->obstacle == RPC_NO_OBSTACLE;
}

/* A reset resumes them. */
static bool only_vcpus_stand(void)
{
	void *cpu;

	for (int i = 0; (cpu = qemu_get_cpu(i)) != NULL; i++)
		if (!cpu_is_stopped(cpu))
			return false;
	return runstate_is_running() && qemu_reset_requested_get() == 0 &&
	       qemu_shutdown_requested_get() == 0;
}

/* qcow2 has tables in QEMU's memory. */
static bool flush_formats(void)
{
	for (void *disk = blk_all_next(NULL); disk != NULL; disk = blk_all_next(disk)) {
		const char *format = blk_bs(disk) == NULL ? NULL :
							    bdrv_get_format_name(blk_bs(disk));

		if (format != NULL && strcmp(format, "qcow2") == 0 && blk_flush(disk) < 0)
			return false;
	}
	return true;
}

/* The end of one request may leave a bottom half that starts the next, as in AHCI. */
static bool drain(void)
{
	for (int i = 0; i < DRAINS_MAX; i++) {
		bdrv_drain_all();
		if (!aio_poll(qemu_get_aio_context(), false))
			return flush_formats();
	}
	return false;
}

static void become_stop(void)
{
	phase = SHORT_PAUSE_NO;
	rpc_hold_main_loop(NULL);
	qmp_stop(NULL);
}

static enum short_pause pause_vcpus(void)
{
	if (!is_exported()) {
		rpc_shared_page()->obstacle = RPC_UNKNOWN_QEMU;
		return SHORT_PAUSE_NO;
	}
	if (!passes(RPC_NO_OBSTACLE) || !runstate_is_running() || slow_is_on())
		return SHORT_PAUSE_NO;
	began_ns = clock_page_now_ns();
	if (!kvm_state_stop_vcpus())
		pause_all_vcpus();
	return SHORT_PAUSE_NEXT_TURN;
}

static enum short_pause settle_devices(void)
{
	if (!only_vcpus_stand())
		return SHORT_PAUSE_NO;
	cpu_disable_ticks();
	ticks_follow(false);
	kvmclock_pause(true);
	if (!drain() || !only_vcpus_stand() || !passes(device_state_follow_hardware()) ||
	    !virtio_devices_rest())
		return SHORT_PAUSE_NO;
	rpc_hold_main_loop(become_stop);
	return SHORT_PAUSE_BEGUN;
}

enum short_pause short_pause_begin(void)
{
	if (phase != SHORT_PAUSE_BEGUN)
		phase = phase == SHORT_PAUSE_NO ? pause_vcpus() : settle_devices();
	return phase;
}

bool short_pause_lasts(void)
{
	return phase == SHORT_PAUSE_BEGUN;
}

bool short_pause_save(int fd)
{
	if (short_pause_lasts() && !passes(device_state_save(fd)))
		become_stop();
	return short_pause_lasts();
}

bool short_pause_end(uint64_t *took_us)
{
	if (short_pause_lasts() && clock_page_now_ns() - began_ns > LONG_NS)
		become_stop();
	if (!short_pause_lasts())
		return false;
	phase = SHORT_PAUSE_NO;
	rpc_hold_main_loop(NULL);
	log_guest_runs();
	kvmclock_pause(false);
	cpu_enable_ticks();
	ticks_follow(true);
	resume_all_vcpus();
	*took_us = (clock_page_now_ns() - began_ns) / 1000 + 1;
	return true;
}
