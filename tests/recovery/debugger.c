/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * debugger.c - a server that uses the CPU's debug registers and its single steps.  Its commands take
 * the place of the bugs of server.h.  Each answers with the number of traps, or with -errno.
 */
#include <errno.h>
#include <linux/hw_breakpoint.h>
#include <linux/perf_event.h>
#include <sys/syscall.h>

#include "server.h"

#define WRITES 10

static volatile long watched;
static volatile sig_atomic_t steps;
static int event = -1;

static long write_watched(void)
{
	long before, after;

	if (read(event, &before, sizeof(before)) < 0)
		return -errno;
	for (int i = 0; i < WRITES; i++)
		watched = i;
	return read(event, &after, sizeof(after)) < 0 ? -errno : after - before;
}

static long watch(pid_t pid, int cpu)
{
	struct perf_event_attr attr = {
		.type = PERF_TYPE_BREAKPOINT,
		.size = sizeof(attr),
		.bp_type = HW_BREAKPOINT_W,
		.bp_addr = (unsigned long)&watched,
		.bp_len = sizeof(watched),
	};

	event = (int)syscall(SYS_perf_event_open, &attr, pid, cpu, -1, 0);
	return event < 0 ? -errno : write_watched();
}

static long watch_task(void)
{
	return watch(0, -1);
}

static long watch_cpu(void)
{
	unsigned long second = 1 << 1;

	return syscall(SYS_sched_setaffinity, 0, sizeof(second), &second) < 0 ? -errno :
										watch(-1, 1);
}

static long unwatch(void)
{
	return close(event) < 0 ? -errno : 0;
}

static void on_trap(__attribute__((unused)) int number)
{
	steps++;
}

/* Ten instructions begin with the trap flag set. */
static long step(void)
{
	steps = 0;
	if (signal(SIGTRAP, on_trap) == SIG_ERR)
		return -errno;
	__asm__ volatile("pushf; pushf; orl $0x100, (%rsp); popf; .rept 9; nop; .endr; popf");
	return steps;
}

static const struct bug commands[] = {
	{ "watch-task", watch_task }, { "watch-cpu", watch_cpu }, { "write", write_watched },
	{ "unwatch", unwatch },	      { "step", step },		  { NULL, NULL },
};

static void lock(__attribute__((unused)) int on)
{
}

/* One line for each connection. */
int main(int argc, char **argv)
{
	int at = listen_at(argc > 1 ? (int)strtol(argv[1], NULL, 10) : 7000);

	for (;;) {
		char line[256] = "", out[256];
		int fd = accept(at, NULL, NULL);

		if (fd < 0)
			return 1;
		if (read(fd, line, sizeof(line) - 1) > 0) {
			answer(line, out, sizeof(out), commands, lock);
			dprintf(fd, "%s", out);
		}
		close(fd);
	}
}
