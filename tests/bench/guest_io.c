/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * guest_io - the init of a guest that uses its disks, one request at a time, past its
 * own cache.  Linked statically; table_guest_disk.sh makes it, and takes the time from outside.
 *
 * Words of the kernel's command line: io=COUNT, requests for each line.  Lines are
 *	io DISK WHAT REQUESTS
 * before the requests, "ok" or "failed" after them, and "io end"; then the guest ends.
 */
#define _GNU_SOURCE
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/reboot.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <termios.h>
#include <unistd.h>

#define ROUNDS 5
#define LARGE (256 << 10)

static const struct {
	const char *name;
	int write, bytes;
} kinds[] = {
	{ "read-4k", 0, 4096 },	      { "write-4k", 1, 4096 },
	{ "read-in-order", 0, LARGE }, { "write-in-order", 1, LARGE },
};

static const char *measure(const char *disk, int fd, int kind, int count, char *buf)
{
	int bytes = kinds[kind].bytes;
	off_t blocks = lseek(fd, 0, SEEK_END) / bytes, at = 0;

	if (bytes == LARGE)
		count = count / 16 + 1;
	printf("io %s %s %d\n", disk, kinds[kind].name, count);
	tcdrain(STDOUT_FILENO);
	for (int i = 0; i < count; i++) {
		/* All over the disk, or in order. */
		at = bytes == LARGE ? i % blocks : (at + 7919) % blocks;
		if ((kinds[kind].write ? pwrite(fd, buf, (size_t)bytes, at * bytes) :
					 pread(fd, buf, (size_t)bytes, at * bytes)) != bytes)
			return "failed";
	}
	return "ok";
}

static int count_wanted(void)
{
	char line[2048] = "", *p;
	int fd = open("/proc/cmdline", O_RDONLY);

	if (fd >= 0 && read(fd, line, sizeof(line) - 1) > 0 &&
	    (p = strstr(line, "io=")) != NULL)
		return atoi(p + 3);
	return 100;
}

static void load_modules(void)
{
	static const char *const dirs[] = { "/modules/", "/io/" };
	char name[64], path[128];

	for (int i = 0; i < 2; i++) {
		FILE *order;

		snprintf(path, sizeof(path), "%sorder", dirs[i]);
		order = fopen(path, "r");
		while (order != NULL && fscanf(order, "%63s", name) == 1) {
			int fd;

			snprintf(path, sizeof(path), "%s%s.ko", dirs[i], name);
			fd = open(path, O_RDONLY);
			syscall(SYS_finit_module, fd, "", 0);
			close(fd);
		}
	}
}

int main(void)
{
	const char *const disks[] = { "/dev/vda", "/dev/vdb", "/dev/vdc" };
	int fd[3], count;
	char *buf;

	mkdir("/proc", 0755);
	mkdir("/dev", 0755);
	mount("proc", "/proc", "proc", 0, "");
	mount("dev", "/dev", "devtmpfs", 0, "");
	setlinebuf(stdout);
	load_modules();
	count = count_wanted();
	buf = aligned_alloc(4096, LARGE);
	for (int d = 0; d < 3; d++) {
		for (int i = 0; (fd[d] = open(disks[d], O_RDWR | O_DIRECT)) < 0 && i < 500;
		     i++)
			usleep(20000);
		if (fd[d] < 0)
			printf("io %s is not there\n", disks[d]);
	}
	memset(buf, 'x', LARGE);
	for (int r = 0; r < ROUNDS; r++)
		for (int k = 0; k < 4; k++)
			for (int d = 0; d < 3; d++)
				puts(measure(disks[d] + 5, fd[d], k, count, buf));
	printf("io end\n");
	fflush(stdout);
	reboot(RB_POWER_OFF);
	return 0;
}
