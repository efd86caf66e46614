/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * lossy_tracker.c - preloaded into remusd: while the file $LOSSY_WHILE exists, PAGEMAP_SCAN
 * protects the written pages again and leaves every second region of them out of its answer.
 */
#include <stdarg.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/syscall.h>
#include <unistd.h>

/* include/uapi/linux/fs.h of Linux 6.7 */
struct region {
	uint64_t start, end, categories;
};
struct scan {
	uint64_t size, flags, start, end, walk_end, vec, rest[6];
};
#define SCAN _IOWR('f', 16, struct scan)
#define WP_MATCHING 1

int ioctl(int fd, unsigned long request, ...)
{
	const char *flag = getenv("LOSSY_WHILE");
	struct region *regions;
	struct scan *arg;
	va_list ap;
	int n;

	va_start(ap, request);
	arg = va_arg(ap, void *);
	va_end(ap);
	n = (int)syscall(SYS_ioctl, fd, request, arg);
	if (request != SCAN || n <= 0 || (arg->flags & WP_MATCHING) == 0 || flag == NULL ||
	    access(flag, F_OK) < 0)
		return n;
	regions = (struct region *)(uintptr_t)arg->vec;
	for (int i = 0; i < n / 2; i++)
		regions[i] = regions[2 * i + 1];
	return n / 2;
}
