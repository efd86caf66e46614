/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * sleep_preload.c - see sleep_preload.h.  Read in runstate.c and cpus.c of QEMU 7.2 and 10.0.
 *
 * QEMU has one run state for both, so in a pause the guest is "paused", and this file remembers that it
 * sleeps.  When it is to run, it is put to sleep again, before the big lock lets a vCPU in.
 *
 *   QEMU before 9.0 does not stop a guest that sleeps, and would save a wrong clock.
 *   It aborts if the guest's wish to sleep is carried out in a pause; later ones let it be woken there.
 *   Every QEMU drops an alarm of the RTC that comes in a pause.  So the RTC's timers wait.
 *   None migrates what may wake the guest, and after a reset the RTC may not (acpi_pm1_evt_reset()).
 */
#include "sleep_preload.h"

#include <stddef.h>

#include "rpc_preload.h"
#include "run_state.h"

#define CLOCK_OF_HOST 2	     /* QEMU_CLOCK_HOST */
#define WAKEUP_BY_RTC 1	     /* QEMU_WAKEUP_REASON_RTC */
#define HIGH_PRIORITY (-100) /* GLib's: before any command */

struct notifier {
	void (*notify)(struct notifier *self, void *data);
	void *links[2];
};

IMPORTED int rtc_clock;
IMPORTED void vm_set_suspended(bool suspended); /* since 9.0 */
IMPORTED void qemu_clock_enable(int clock, bool enabled);
IMPORTED void qemu_system_suspend_request(void);
IMPORTED void qemu_system_wakeup_enable(int reason, bool enabled);
IMPORTED void qemu_register_suspend_notifier(struct notifier *notifier);
IMPORTED void *qemu_add_vm_change_state_handler(void (*fn)(void *, bool, int), void *opaque);
IMPORTED unsigned int g_timeout_add_full(int priority, unsigned int ms, int (*fn)(void *),
					 void *data, void (*destroy)(void *));

static int running, paused, suspended; /* QEMU's numbers */
static bool usable, paused_asleep;

static void hold_alarms(bool hold)
{
	if (rtc_clock == CLOCK_OF_HOST)
		qemu_clock_enable(CLOCK_OF_HOST, !hold);
}

static void remember(void)
{
	paused_asleep = true;
	hold_alarms(true);
}

bool sleep_before_stop(void)
{
	if (!usable || !runstate_check(suspended))
		return false;
	remember();
	if (!vm_set_suspended)
		runstate_set(running);
	return true;
}

bool sleep_is_paused_asleep(void)
{
	return paused_asleep;
}

static int back_to_pause(__attribute__((unused)) void *data)
{
	if (runstate_check(suspended))
		runstate_set(running);
	runstate_set(paused);
	return false;
}

/* QEMU sets the state "suspended" next. */
static void on_suspend(__attribute__((unused)) struct notifier *self,
		       __attribute__((unused)) void *data)
{
	if (!runstate_check(paused)) {
		hold_alarms(false);
		return;
	}
	remember();
	runstate_set(running);
	g_timeout_add_full(HIGH_PRIORITY, 0, back_to_pause, NULL, NULL);
}

static void on_state(__attribute__((unused)) void *data, bool goes_on, int state)
{
	if (!goes_on || !paused_asleep)
		return;
	paused_asleep = false;
	if (state == suspended)
		hold_alarms(false);
	else
		qemu_system_suspend_request();
}

/* The RTC asks only if the guest has enabled its alarm. */
static int serve_sleep(__attribute__((unused)) uint64_t *value)
{
	qemu_system_wakeup_enable(WAKEUP_BY_RTC, true);
	remember();
	return 0;
}

static int on_main_loop(__attribute__((unused)) void *data)
{
	static struct notifier notifier = { .notify = on_suspend };

	qemu_register_suspend_notifier(&notifier);
	qemu_add_vm_change_state_handler(on_state, NULL);
	return false;
}

__attribute__((constructor)) static void begin(void)
{
	if (!&rtc_clock || !qemu_clock_enable || !qemu_system_suspend_request ||
	    !qemu_register_suspend_notifier || !qemu_add_vm_change_state_handler ||
	    !qemu_system_wakeup_enable || !g_timeout_add_full)
		return;
	running = run_state_named("running");
	paused = run_state_named("paused");
	suspended = run_state_named("suspended");
	usable = running >= 0 && paused >= 0 && suspended >= 0;
	if (!usable)
		return;
	g_timeout_add_full(HIGH_PRIORITY, 0, on_main_loop, NULL, NULL);
	rpc_serve(RPC_SLEEP, serve_sleep);
}
