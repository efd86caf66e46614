/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * lossy_tracker.c - preloaded into remusd: while the file $LOSSY_WHILE exists, PAGEMAP_SCAN
 * protects the written pages again and leaves every second region of them out of its answer.
 * While $LOSSY_WHILE.log exists, QEMU's log loses a part of its bits with each reply of the library.
 */
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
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

/* src/guest/rpc_wire.h and log_wire.h: a page each precedes the bitmap. */
#define BITS_OFFSET 8192

static void lose_bits(void)
{
	FILE *maps = fopen("/proc/self/maps", "re");
	char line[512], *rest;

	while (maps != NULL && fgets(line, sizeof(line), maps) != NULL) {
		uintptr_t at = strtoul(line, &rest, 16), end = strtoul(rest + 1, NULL, 16);

		if (strstr(line, "remus-rpc") == NULL)
			continue;
		for (at += BITS_OFFSET; at < end; at++)
			*(uint8_t *)at &= 0x55;
	}
	if (maps != NULL)
		(void)fclose(maps);
}

ssize_t recv(int fd, void *data, size_t bytes, int flags)
{
	ssize_t n = recvfrom(fd, data, bytes, flags, NULL, NULL);
	const char *flag = getenv("LOSSY_WHILE");
	char path[256];

	if (n <= 0 || flag == NULL || (flags & MSG_TRUNC) == 0)
		return n;
	snprintf(path, sizeof(path), "%s.log", flag);
	if (access(path, F_OK) == 0)
		lose_bits();
	return n;
}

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
