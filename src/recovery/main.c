/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * main.c - remus-recovery, which remusd starts beside a guest whose definition has the key
 * `recover` (remus-recovery(7)).
 *
 * usage: remus-recovery RAM MEMORY q35|pc GDB TURN OUT PROGRAM...
 *
 * RAM is the file with the guest's memory, of which MEMORY bytes are the main memory; GDB the
 * emulator's socket; TURN a file with one struct turn, or - for none; OUT is told what happens, one
 * line of JSON each.  PROGRAM is a word of the key.
 *
 * A guest has made what is read here: once all is open, this process has no rights (jail.h).
 */
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "jail.h"
#include "monitor.h"
#include "signals.h"
#include "unix_connect.h"
#include "util.h"

#define FIRST_PROGRAM 7

static volatile int stop;

static void on_signal(int n)
{
	if (n != TURN_SIGNAL) /* which only ends a wait */
		stop = 1;
}

static void *map(const char *path, size_t *bytes, int flags, char *err, size_t err_bytes)
{
	int fd = open(path, flags | O_CLOEXEC);
	void *p = MAP_FAILED;
	struct stat st;

	if (fd >= 0 && fstat(fd, &st) == 0) {
		*bytes = (size_t)st.st_size;
		p = mmap(NULL, *bytes, flags == O_RDWR ? PROT_READ | PROT_WRITE : PROT_READ,
			 MAP_SHARED, fd, 0);
	}
	if (p == MAP_FAILED)
		set_err(err, err_bytes, -errno, "%s: %s", path, strerror(errno));
	if (fd >= 0)
		close(fd);
	return p == MAP_FAILED ? NULL : p;
}

static int configure(struct monitor_config *c, char **argv, char *err, size_t err_bytes)
{
	static struct turn own = { .runs = 1, .minds_sleep = 1 };
	size_t bytes;
	int rc = 0;

	c->memory.bytes = strtoull(argv[2], NULL, 10);
	c->memory.below_4g = guest_below_4g(c->memory.bytes, strcmp(argv[3], "q35") == 0);
	c->memory.ram = map(argv[1], &bytes, O_RDONLY, err, err_bytes);
	if (c->memory.ram == NULL)
		return -EINVAL;
	if (c->memory.bytes == 0 || c->memory.bytes > bytes)
		return set_err(err, err_bytes, -EINVAL, "%s: invalid memory size %s for this file",
			       argv[1],
			       argv[2]);
	c->turn = &own;
	if (strcmp(argv[5], "-") != 0)
		c->turn = map(argv[5], &bytes, O_RDWR, err, err_bytes);
	if (c->turn == NULL || (c->turn != &own && bytes < TURN_BYTES_MIN))
		return -EINVAL;
	c->out = open(argv[6], O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
	if (c->out < 0)
		return set_err(err, err_bytes, -errno, "%s: %s", argv[6], strerror(errno));
	for (argv += FIRST_PROGRAM; *argv != NULL && rc == 0; argv++) {
		if (c->programs == MONITOR_PROGRAMS_MAX)
			return set_err(err, err_bytes, -E2BIG, "more than %d programs",
				       MONITOR_PROGRAMS_MAX);
		rc = recover_policy_read(&c->program[c->programs++], *argv, err, err_bytes);
	}
	return rc;
}

static int begin(struct monitor_config *c, const char *gdb, char *err, size_t err_bytes)
{
	int rc;

	c->gdb = unix_connect(gdb, SOCK_STREAM);
	if (c->gdb < 0)
		return set_err(err, err_bytes, c->gdb, "%s: %s", gdb, strerror(-c->gdb));
	fcntl(c->gdb, F_SETFL, 0); /* whoever hangs is seen to by remusd */
	rc = monitor_begin(c->gdb, c->turn);
	if (rc < 0)
		return set_err(err, err_bytes, rc, "%s: %s", gdb, strerror(-rc));
	return jail_confine(err, err_bytes);
}

int main(int argc, char **argv)
{
	struct monitor_config c = { .out = -1 };
	char err[300] = "";
	int rc;

	if (argc <= FIRST_PROGRAM) {
		fprintf(stderr, "usage: remus-recovery RAM MEMORY q35|pc GDB TURN OUT PROGRAM...\n"
			"remusd starts it: see remus-recovery(7)\n");
		return 2;
	}
	signal(SIGTERM, on_signal);
	signal(SIGINT, on_signal);
	signal(TURN_SIGNAL, on_signal);
	signals_block_stray();
	rc = configure(&c, argv, err, sizeof(err));
	if (rc == 0)
		rc = begin(&c, argv[4], err, sizeof(err));
	if (rc == 0)
		rc = monitor_run(&c, &stop, err, sizeof(err));
	if (rc < 0)
		fprintf(stderr, "%s\n", err);
	return rc < 0;
}
