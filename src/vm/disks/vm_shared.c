/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vm_shared.c - can this backup still read the shared disks?  Its store does not touch them before
 * a takeover, so a path that has failed would not show.  A thread reads, for a disk may hang.
 */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "thread.h"
#include "util.h"
#include "vm_internal.h"

#define EVERY_MS 5000
#define EXIT_MS 100
#define BLOCK_BYTES 4096

struct vm_shared {
	struct worker reader;
	uint64_t began_ms; /* 0: there is no thread */
	uint64_t read_ms;  /* of the last verdict */
	char why[WIRE_TEXT_MAX];
	/* the thread's */
	char path[VM_DISKS_MAX][PATH_MAX];
	unsigned int paths;
	char verdict[WIRE_TEXT_MAX];
};

/* A file system without O_DIRECT has no device behind it that the page cache could hide. */
static int read_block(const char *path)
{
	_Alignas(BLOCK_BYTES) char block[BLOCK_BYTES];
	int fd = open(path, O_RDONLY | O_CLOEXEC | O_DIRECT), rc;
	ssize_t n;

	if (fd < 0 && errno == EINVAL)
		fd = open(path, O_RDONLY | O_CLOEXEC);
	if (fd < 0)
		return -errno;
	n = pread(fd, block, sizeof(block), 0);
	rc = n < 0 ? -errno : n == 0 ? -ENODATA : 0;
	close(fd);
	return rc;
}

static void read_all(void *ctx)
{
	struct vm_shared *s = ctx;

	s->verdict[0] = '\0';
	for (unsigned int i = 0; i < s->paths && s->verdict[0] == '\0'; i++) {
		int rc = read_block(s->path[i]);

		if (rc < 0)
			snprintf(s->verdict, sizeof(s->verdict),
				 "shared: cannot read %.120s: %s: repair this node's path to it",
				 s->path[i], strerror(-rc));
	}
}

/* Without a thread the check becomes overdue. */
static void begin_reading(struct vm_shared *s, const struct vm_config *c)
{
	s->paths = 0;
	for (const struct vm_disk *d = c->disk; d < c->disk + c->disks; d++)
		if (d->shared && !d->readonly)
			snprintf(s->path[s->paths++], PATH_MAX, "%s", d->path[c->self]);
	if (worker_start(&s->reader, read_all, s) == 0)
		s->began_ms = now_boot_ms();
}

void vm_shared_check(struct vm *vm)
{
	bool applies = vm_is_backup(vm) && vm->env.cfg->shared;
	struct vm_shared *s;
	uint64_t now = now_boot_ms();

	if (applies && vm->shared == NULL)
		vm->shared = calloc(1, sizeof(*vm->shared));
	s = vm->shared;
	if (s == NULL) {
		fitness_set(&vm->env, FITNESS_SHARED, applies ? "shared: out of memory" : "");
		return;
	}
	if (s->began_ms != 0 && !worker_runs(&s->reader)) {
		memcpy(s->why, s->verdict, sizeof(s->why));
		s->began_ms = 0;
		s->read_ms = now;
	}
	if (!applies) {
		s->why[0] = '\0';
		s->read_ms = 0;
		fitness_set(&vm->env, FITNESS_SHARED, "");
		return;
	}
	if (s->began_ms == 0 &&
	    (s->read_ms == 0 || s->why[0] != '\0' || now - s->read_ms >= EVERY_MS))
		begin_reading(s, vm->env.cfg);
	if (s->read_ms == 0)
		s->read_ms = now;
	fitness_set_aged(&vm->env, FITNESS_SHARED, s->why, now - s->read_ms);
}

void vm_shared_free(struct vm *vm)
{
	struct vm_shared *s = vm->shared;

	vm->shared = NULL;
	if (s != NULL && worker_stop(&s->reader, EXIT_MS)) /* else the thread keeps `s` */
		free(s);
}
