/* SPDX-License-Identifier: GPL-2.0-or-later */
/* short_pause.c - see short_pause.h, and do_vm_stop() in system/cpus.c of QEMU 7.2, 10.0 and 11.1. */
#include "short_pause.h"

#include <string.h>

#include "device_state.h"
#include "drain.h"
#include "kvm_state.h"
#include "log_preload.h"
#include "rpc_preload.h"
#include "slow_preload.h"
#include "ticks_preload.h"
#include "vcpu_stop.h"
#include "virtio_devices.h"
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
	       qemu_shutdown_requested_get && drain_is_exported() && bdrv_get_format_name &&
	       blk_all_next && blk_bs && blk_flush;
}

/* An obstacle stays for this QEMU's life. */
static bool passes(enum rpc_obstacle o)
{
	if (o != RPC_NO_OBSTACLE)
		rpc_shared_page()->obstacle = o;
	return rpc_shared_page()->obstacle == RPC_NO_OBSTACLE;
}

/* This pause alone becomes a `stop`. */
static enum short_pause fall_back(const char *cause)
{
	struct rpc_page *page = rpc_shared_page();

	snprintf(page->fallback_cause, sizeof(page->fallback_cause), "%s", cause);
	page->fallbacks++;
	return SHORT_PAUSE_NO;
}

/* A reset resumes them. */
static bool only_vcpus_stand(void)
{
	return vcpu_all_stopped() && runstate_is_running() && qemu_reset_requested_get() == 0 &&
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
	if (!vcpu_all_stopped())
		pause_all_vcpus();
	return SHORT_PAUSE_NEXT_TURN;
}

static enum short_pause settle_devices(void)
{
	const char *busy;
	if (!only_vcpus_stand())
		return SHORT_PAUSE_NO;
	cpu_disable_ticks();
	ticks_follow(false);
	kvmclock_pause(true);
	if (!drain_begin() || !flush_formats())
		return fall_back("the disks");
	if (!only_vcpus_stand() || !passes(device_state_follow_hardware()))
		return SHORT_PAUSE_NO;
	busy = virtio_devices_busy();
	if (busy != NULL)
		return fall_back(busy);
	rpc_hold_main_loop(become_stop);
	return SHORT_PAUSE_BEGUN;
}

enum short_pause short_pause_begin(uint64_t asked_ns)
{
	began_ns = asked_ns;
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
	if (short_pause_lasts() && device_state_restarts_ide()) {
		fall_back("the IDE controller");
		become_stop();
	}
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
	drain_end();
	kvmclock_pause(false);
	cpu_enable_ticks();
	ticks_follow(true);
	resume_all_vcpus();
	*took_us = (clock_page_now_ns() - began_ns) / 1000 + 1;
	return true;
}
