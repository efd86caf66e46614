/* SPDX-License-Identifier: GPL-2.0-or-later */
/* qualify_faults.c - preloaded into QEMU by test_qualify.sh: its clock runs a tenth too fast, and
 * the guest's memory changes where no tracker sees it. */
#include <pthread.h>
#include <stdint.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#define NS_PER_S 1000000000
#define QEMU_FD_RAM 4 /* qemu_cmdline.h */
#define UNUSED_ADDRESS 0x90000

int clock_gettime(clockid_t clock, struct timespec *t)
{
	int rc = (int)syscall(SYS_clock_gettime, clock, t);
	int64_t ns = t->tv_sec * NS_PER_S + t->tv_nsec;

	if (rc == 0 && clock == CLOCK_MONOTONIC) {
		ns += ns / 10;
		*t = (struct timespec){ ns / NS_PER_S, ns % NS_PER_S };
	}
	return rc;
}

static void *scribble(void *fd)
{
	const struct timespec rest = { .tv_nsec = 5000000 };
	uint32_t n = 0;

	while (pwrite(*(int *)fd, &n, sizeof(n), UNUSED_ADDRESS) == sizeof(n)) {
		nanosleep(&rest, NULL);
		n++;
	}
	return NULL;
}

__attribute__((constructor)) static void begin(void)
{
	static int ram;
	pthread_t thread;

	ram = dup(QEMU_FD_RAM);
	if (pthread_create(&thread, NULL, scribble, &ram) != 0)
		_exit(1);
}
