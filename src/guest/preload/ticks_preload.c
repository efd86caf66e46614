/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * ticks_preload.c - in libremus-track.so: QEMU's virtual clock makes up for pauses.
 *
 * The HPET, ACPI's timer and watchdog devices count by that clock, and under TCG all other timers
 * too.  It stands while the guest is stopped, and so do the "ticks" that are TCG's TSC
 * (cpu_disable_ticks() in system/cpu-timers.c).  QEMU sets the two only when it loads the section
 * "timer" of a migration stream.  So whenever the guest resumes, QEMU's loader is given a stream
 * of that one section, with later values.  What one step may not cover (catch_up.h) follows from a
 * timer in QEMU's main loop.
 *
 * Only exported functions and the format of the stream are used, as they are in QEMU 7.2, 10.0 and
 * 11.1.  Each step is read back.  A first one is tried when QEMU starts, so that a takeover is not
 * the first to try.  After a failure the clock is left alone, which remusd sees in the page.
 * QEMU holds its big lock in all callbacks of this file.
 */
#include "ticks_preload.h"

#ifdef __x86_64__

#include <endian.h>
#include <stdio.h>
#include <sys/mman.h>
#include <unistd.h>
#include <x86intrin.h>

#include "catch_up.h"
#include "rpc_preload.h"

#define STEP_MS 50
#define CLOSE_ENOUGH_NS 1000000
#define RATE_SPAN_NS 1000000000

IMPORTED void cpu_disable_ticks(void);
IMPORTED void cpu_enable_ticks(void);
IMPORTED int64_t cpu_get_clock(void);
IMPORTED int64_t cpu_get_ticks(void);
IMPORTED bool runstate_is_running(void);
IMPORTED void *qemu_add_vm_change_state_handler(void (*fn)(void *, bool, int), void *opaque);
IMPORTED void qemu_register_reset(void (*fn)(void *), void *opaque);
IMPORTED void *qio_channel_file_new_fd(int fd);
IMPORTED void *qemu_file_new_input(void *channel);
IMPORTED void *migration_incoming_get_current(void);
/* QEMU 7.2 and 10.0 have no third parameter, and ignore its register. */
IMPORTED int qemu_loadvm_state_main(void *file, void *incoming, void **error);
IMPORTED unsigned int g_timeout_add(unsigned int ms, int (*fn)(void *), void *data); /* GLib's */

static volatile struct clock_page *page;
static int stream_fd;
static void *stream; /* a QEMUFile that reads stream_fd */
static bool tried, started, timer_set;
static int64_t offset_ns;  /* of the right virtual clock from host_ns() */
static int64_t stepped_ns; /* the virtual clock after the last step */
static int64_t spent_ns;   /* catch_up.h */

/* ---- the host's clocks ---- */

/* The clock from which QEMU's is made (get_clock() in include/qemu/timer.h). */
static int64_t host_ns(void)
{
	struct timespec t;

	clock_gettime(CLOCK_MONOTONIC, &t);
	return (int64_t)t.tv_sec * 1000000000 + t.tv_nsec;
}

/* The ticks are the host's TSC (cpu_get_host_ticks()), whose rate is measured from one call to a
 * later one.  0 after the first call.  A reading that was interrupted is not used. */
static double ticks_per_ns(void)
{
	static int64_t then_ns, then_tsc;
	static double rate;

	for (int i = 0; i < 10; i++) {
		int64_t ns = host_ns(), tsc = (int64_t)__rdtsc();

		if (rate != 0 && ns - then_ns < RATE_SPAN_NS)
			break;
		if (host_ns() - ns > 10000)
			continue;
		if (then_ns != 0 && ns > then_ns && tsc > then_tsc)
			rate = (double)(tsc - then_tsc) / (double)(ns - then_ns);
		then_ns = ns;
		then_tsc = tsc;
		break;
	}
	return rate;
}

/* ---- setting QEMU's ---- */

/* The stream is a file, not a pipe: a QEMU that wanted more would fail, and not hang. */
static bool load(int64_t ticks, int64_t clock_ns)
{
	const struct __attribute__((packed)) {
		uint8_t full_section;
		uint32_t id;
		uint8_t name_bytes, name[5];
		uint32_t instance, version;
		uint64_t ticks, unused, clock_ns;
		uint8_t footer;
		uint32_t id_again;
		uint8_t end_of_stream;
	} s = {
		.full_section = 4,
		.name_bytes = 5,
		.name = { 't', 'i', 'm', 'e', 'r' },
		.version = htobe32(2),
		.ticks = htobe64((uint64_t)ticks),
		.clock_ns = htobe64((uint64_t)clock_ns),
		.footer = 0x7e,
	};
	void *error = NULL;

	return pwrite(stream_fd, &s, sizeof(s), 0) == sizeof(s) &&
	       lseek(stream_fd, 0, SEEK_SET) == 0 &&
	       qemu_loadvm_state_main(stream, migration_incoming_get_current(), &error) == 0 &&
	       cpu_get_clock() == clock_ns && cpu_get_ticks() == ticks;
}

static void give_up(const char *why)
{
	page->proved_ns = 0;
	fprintf(stderr, "libremus-track: QEMU's virtual clock will stop during pauses: %s\n", why);
}

/* `ticking`: the guest is not stopped.  The section has its meaning only while the clock stands. */
static void advance(int64_t ns, bool ticking)
{
	int64_t ticks = (int64_t)((double)ns * ticks_per_ns());

	if (ticking)
		cpu_disable_ticks();
	if (!load(cpu_get_ticks() + ticks, cpu_get_clock() + ns))
		give_up("QEMU does not load it");
	if (ticking)
		cpu_enable_ticks();
}

/* ---- catching up ---- */

static int64_t behind_ns(void)
{
	int64_t right = host_ns() + offset_ns, behind = right - cpu_get_clock();

	if (behind > CATCH_UP_MAX_NS) {
		offset_ns -= behind - CATCH_UP_MAX_NS;
		behind = CATCH_UP_MAX_NS;
	}
	return behind > 0 ? behind : 0;
}

static void take_as_right(void)
{
	stepped_ns = cpu_get_clock();
	offset_ns = stepped_ns - host_ns();
}

/* True if another step is needed, also because the host has interrupted this one. */
static bool step(void)
{
	int64_t behind = behind_ns(), now = cpu_get_clock();
	int64_t ns = catch_up_step(&spent_ns, now - stepped_ns, behind, page->no_watchdog == 0);

	if (ns > 0)
		advance(ns, true);
	stepped_ns = now + ns;
	behind = behind_ns();
	page->behind_ns = (uint64_t)behind;
	return behind > CLOSE_ENOUGH_NS;
}

static int on_timer(__attribute__((unused)) void *data)
{
	timer_set = page->proved_ns != 0 && runstate_is_running() && step();
	return timer_set;
}

/* A guest that boots reads the time from the RTC, which is not behind. */
static void on_reset(__attribute__((unused)) void *data)
{
	take_as_right();
}

static void prove(bool ticking)
{
	if (tried)
		return;
	tried = true;
	stream_fd = memfd_create("remus-timer", MFD_CLOEXEC);
	if (stream_fd < 0) {
		give_up("cannot create a file in memory");
		return;
	}
	stream = qemu_file_new_input(qio_channel_file_new_fd(stream_fd));
	qemu_register_reset(on_reset, NULL);
	page->proved_ns = clock_page_now_ns();
	advance(1000, ticking);
}

static int on_main_loop(__attribute__((unused)) void *data)
{
	prove(runstate_is_running());
	return false;
}

/* The vCPUs stand.  The clock ticks if `running` (vm_prepare_start() and do_vm_stop() in
 * system/cpus.c). */
static void on_state(__attribute__((unused)) void *data, bool running,
		     __attribute__((unused)) int state)
{
	prove(running);
	if (page->proved_ns == 0)
		return;
	if (!running) {
		page->behind_ns = started ? (uint64_t)behind_ns() : 0;
		page->stopped_ns = clock_page_now_ns();
		return;
	}
	if (!started) {
		started = true;
		take_as_right();
		if (page->loads != 0)
			offset_ns += (int64_t)(clock_page_now_ns() - page->left_ns);
	}
	if (step() && !timer_set)
		timer_set = g_timeout_add(STEP_MS, on_timer, NULL) != 0;
}

void ticks_follow(bool ticking)
{
	if (page != NULL)
		on_state(NULL, ticking, 0);
}

void ticks_begin(volatile struct clock_page *shared)
{
	if (!cpu_disable_ticks || !cpu_enable_ticks || !cpu_get_clock || !cpu_get_ticks ||
	    !runstate_is_running || !qemu_add_vm_change_state_handler || !qemu_register_reset ||
	    !qio_channel_file_new_fd || !qemu_file_new_input || !migration_incoming_get_current ||
	    !qemu_loadvm_state_main || !g_timeout_add)
		return;
	page = shared;
	ticks_per_ns();
	qemu_add_vm_change_state_handler(on_state, NULL);
	g_timeout_add(0, on_main_loop, NULL);
}

#else

void ticks_follow(__attribute__((unused)) bool ticking)
{
}

#endif
