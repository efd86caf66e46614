/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * pause_preload.c - in libremus-track.so: the steps of a pause, without QMP.
 *
 * Unless the pause is short (short_pause.h), they are the functions behind QMP's commands of the same
 * names, so QEMU does all that it would do for those, events included.  Their parameters follow
 * from QMP's schema, and are the same in QEMU 7.2, 10.0 and 11.1 (monitor/qmp-cmds.c, migration/savevm.c).
 */
#include <errno.h>
#include <stdbool.h>
#include <stdio.h>

#include "clock_preload.h"
#include "log_preload.h"
#include "rpc_preload.h"
#include "short_pause.h"
#include "sleep_preload.h"
#include "slow_preload.h"
#include "vcpu_stop.h"

IMPORTED void qmp_stop(void **error);
IMPORTED void qmp_cont(void **error);
IMPORTED void qmp_xen_save_devices_state(const char *path, bool has_live, bool live, void **error);
IMPORTED bool runstate_is_running(void);
IMPORTED const char *error_get_pretty(const void *error);
IMPORTED void error_free(void *error);

static int outcome(const char *command, void *error)
{
	if (error == NULL)
		return 0;
	fprintf(stderr, "libremus-track: %s: %s\n", command, error_get_pretty(error));
	error_free(error);
	return -EIO;
}

static int serve_halt(__attribute__((unused)) uint64_t *value)
{
	return vcpu_stop_all() == VCPU_STOP_NEXT_TURN ? RPC_NEXT_TURN : 0;
}

static int serve_stop(uint64_t *value)
{
	static uint64_t asked_ns; /* 0: this is the call's first turn */
	enum short_pause brief;
	void *error = NULL;
	bool ran;

	if (asked_ns == 0)
		asked_ns = clock_page_now_ns();
	if (serve_halt(value) == RPC_NEXT_TURN)
		return RPC_NEXT_TURN;
	brief = *value == 1 ? short_pause_begin(asked_ns) : SHORT_PAUSE_NO;
	if (brief == SHORT_PAUSE_NEXT_TURN)
		return RPC_NEXT_TURN;
	asked_ns = 0;
	if (brief == SHORT_PAUSE_BEGUN) {
		log_guest_stopped();
		return 0;
	}
	ran = sleep_before_stop() || runstate_is_running();
	slow_rouse();
	qmp_stop(&error);
	if (error == NULL)
		log_guest_stopped();
	*value = ran && !runstate_is_running();
	return outcome("stop", error);
}

/* QEMU would stop a running guest for the save, and resume it.  That state would be no epoch's. */
static int serve_save(uint64_t *value)
{
	void *error = NULL;
	char path[32];

	if (short_pause_save((int)*value)) {
		*value = 0;
		return 0;
	}
	if (runstate_is_running())
		return -EBUSY;
	snprintf(path, sizeof(path), "/proc/self/fd/%d", (int)*value);
	qmp_xen_save_devices_state(path, true, false, &error);
	*value = sleep_is_paused_asleep();
	return outcome("xen-save-devices-state", error);
}

static int serve_cont(uint64_t *value)
{
	void *error = NULL;

	if (!short_pause_end(value))
		qmp_cont(&error);
	return outcome("cont", error);
}

__attribute__((constructor)) static void begin(void)
{
	if (!qmp_stop || !qmp_cont || !qmp_xen_save_devices_state || !runstate_is_running ||
	    !error_get_pretty || !error_free)
		return;
	rpc_serve(RPC_HALT, serve_halt);
	rpc_serve(RPC_STOP, serve_stop);
	rpc_serve(RPC_SAVE, serve_save);
	rpc_serve(RPC_CONT, serve_cont);
}
