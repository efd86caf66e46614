/* SPDX-License-Identifier: GPL-2.0-or-later */
/* disk_job.c - see disk_job.h. */
#include "disk_job.h"

#include <errno.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include "job.h"

#define OTHER_STRINGS 8 /* in copy_config() */
#define ERR_BYTES (PATH_MAX + 400)

struct disk_job {
	struct job job;
	struct disk_job **slot;
	const struct disk_job_kind *kind;
	void *ctx;
	struct vm_config cfg;
	char *string[2 * (VM_DISKS_MAX + 1) + OTHER_STRINGS]; /* those of cfg */
	unsigned int strings;
	int rc;
	char err[ERR_BYTES];
	max_align_t data[];
};

static char *copy_string(struct disk_job *j, const char *text)
{
	char *copy = text == NULL ? NULL : strdup(text);

	if (text != NULL && copy == NULL)
		j->rc = -ENOMEM;
	j->string[j->strings++] = copy;
	return copy;
}

static void copy_disk(struct disk_job *j, struct vm_disk *to, const struct vm_disk *from)
{
	*to = *from;
	memset(to->path_on, 0, sizeof(to->path_on));
	for (int i = 0; i < 2; i++)
		to->path[i] = copy_string(j, from->path[i]);
}

static int copy_config(struct disk_job *j, const struct vm_config *c)
{
	memcpy(j->cfg.name, c->name, sizeof(c->name));
	j->cfg.self = c->self;
	j->cfg.shared = c->shared;
	j->cfg.state_dir = copy_string(j, c->state_dir);
	j->cfg.run_dir = copy_string(j, c->run_dir);
	j->cfg.unencrypted_state = copy_string(j, c->unencrypted_state);
	j->cfg.source = copy_string(j, c->source);
	j->cfg.qemu_binary = copy_string(j, c->qemu_binary);
	j->cfg.firmware = copy_string(j, c->firmware);
	j->cfg.kernel = copy_string(j, c->kernel);
	j->cfg.display = copy_string(j, c->display);
	j->cfg.display_virtio = c->display_virtio;
	j->cfg.memory_bytes = c->memory_bytes;
	j->cfg.spare_ports = c->spare_ports;
	memcpy(j->cfg.node, c->node, sizeof(c->node));
	j->cfg.stored = c->stored;
	j->cfg.disks = c->disks;
	for (unsigned int i = 0; i < c->disks; i++)
		copy_disk(j, &j->cfg.disk[i], &c->disk[i]);
	if (vm_config_new_disk(c) != NULL)
		copy_disk(j, &j->cfg.new_disk, &c->new_disk);
	return j->rc;
}

static void release(void *ctx)
{
	struct disk_job *j = ctx;

	if (j->kind != NULL && j->kind->release != NULL)
		j->kind->release(j->data);
	while (j->strings > 0)
		free(j->string[--j->strings]);
	free(j);
}

static void work(void *ctx)
{
	struct disk_job *j = ctx;

	j->rc = j->kind->work(&j->cfg, j->data, j->err, sizeof(j->err));
}

static void done(void *ctx)
{
	struct disk_job *j = ctx;

	*j->slot = NULL;
	j->kind->done(j->ctx, j->data, j->rc, j->err);
	job_leave(&j->job, 0, release, j);
}

static void run_here(const struct disk_job_kind *kind, const struct vm_config *c, void *data,
		     void *ctx)
{
	char err[ERR_BYTES] = "";

	kind->done(ctx, data, kind->work(c, data, err, sizeof(err)), err);
	if (kind->release != NULL)
		kind->release(data);
}

void disk_job_run(struct disk_job **slot, const struct disk_job_kind *kind,
		  const struct vm_config *c, void *data, void *ctx)
{
	struct disk_job *j = calloc(1, sizeof(*j) + kind->data_bytes);

	if (j == NULL || copy_config(j, c) < 0) {
		if (j != NULL)
			release(j);
		run_here(kind, c, data, ctx);
		return;
	}
	memcpy(j->data, data, kind->data_bytes);
	j->slot = slot;
	j->kind = kind;
	j->ctx = ctx;
	*slot = j;
	job_run(&j->job, work, done, j);
}

uint64_t disk_job_age_ms(const struct disk_job *j)
{
	return j == NULL ? 0 : job_age_ms(&j->job);
}

void disk_job_cancel(struct disk_job **slot)
{
	if (*slot != NULL)
		job_leave(&(*slot)->job, 0, release, *slot);
	*slot = NULL;
}
