/* SPDX-License-Identifier: GPL-2.0-or-later */
/* disks_follow.c - a running store follows the configuration's disks, one request at a time. */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "disk_job.h"
#include "disks_priv.h"
#include "new_disk.h"
#include "util.h"

_Static_assert(NEW_FDS <= STORE_ASK_FILES_MAX, "an offer");

uint32_t disks_configured(const struct vm_config *c)
{
	uint32_t numbers = 0;

	for (unsigned int i = 0; i < c->disks; i++)
		if (!c->disk[i].readonly)
			numbers |= UINT32_C(1) << c->disk[i].number;
	return numbers;
}

bool disks_differ(const struct disks *d)
{
	return d->follow.members != disks_configured(d->cfg);
}

bool disks_empty(const struct disks *d)
{
	return d->follow.members == 0;
}

bool disks_offered(const struct disks *d)
{
	const struct vm_disk *disk = vm_config_new_disk(d->cfg);

	return disk != NULL && d->follow.number == disk->number &&
	       strcmp(d->follow.offered, disk->path[d->cfg->self]) == 0;
}

static void on_answer(void *ctx, int rc, const char *text)
{
	struct disks *d = ctx;
	struct disks_follow *f = &d->follow;

	f->asked = false;
	if (rc < 0)
		snprintf(f->error, sizeof(f->error), "%s", text);
	if (f->changes != 0 && rc == 0) {
		f->members ^= f->changes;
		/* A reply that is under way may have the old disks. */
		f->old_looks = d->looks;
		path_watch_free(d->paths);
		d->paths = NULL;
	}
	/* The store has the new disk no more: it has joined, or the offer has failed. */
	if (f->changes == 0 ? rc < 0 : (f->members & f->changes) != 0 && rc == 0)
		f->offered[0] = '\0';
}

static void change_member(struct disks *d, const char *request, uint32_t numbers)
{
	int number = __builtin_ctz(numbers);

	d->follow.changes = UINT32_C(1) << number;
	d->follow.asked = true;
	store_ask_number(d->changes, request, (uint64_t)number, on_answer, d);
}

struct offer {
	struct new_disk disk;
	char path[PATH_MAX];
	uint32_t key;
};

static int open_offer(const struct vm_config *c, void *data, char *err, size_t err_bytes)
{
	struct offer *o = data;
	struct stat st;
	int rc = new_disk_open(c, &o->disk, err, err_bytes);

	snprintf(o->path, sizeof(o->path), "%s", c->new_disk.path[c->self]);
	if (rc == 0 && fstat(o->disk.fd[NEW_FD_DISK], &st) == 0)
		o->key = path_watch_key(&st);
	return rc;
}

static void send_offer(void *ctx, void *data, int rc, const char *err)
{
	struct disks *d = ctx;
	struct disks_follow *f = &d->follow;
	const struct offer *o = data;
	const struct new_disk *n = &o->disk;
	char line[NEW_PATH_BYTES + 80];
	size_t fds = 0;

	if (f->opens_too_early)
		return;
	if (rc != 0) {
		snprintf(f->error, sizeof(f->error), "%s", err);
		return;
	}
	while (fds < NEW_FDS && n->fd[fds] >= 0)
		fds++;
	snprintf(line, sizeof(line), "offer %x %" PRIx64 " %d %" PRIx64 " %d %s", n->number,
		 n->identity.id, n->identity.global, n->directory, n->stable_discard, n->path);
	memcpy(f->offered, o->path, sizeof(f->offered));
	f->key = o->key;
	f->number = (int)n->number;
	f->asked = true;
	store_ask_files(d->changes, line, n->fd, fds, on_answer, d);
}

static void close_offer(void *data)
{
	struct offer *o = data;

	new_disk_close(&o->disk);
}

static void offer(struct disks *d)
{
	static const struct disk_job_kind kind = { open_offer, send_offer, close_offer,
						   sizeof(struct offer) };

	d->follow.opens_too_early = false;
	disk_job_run(&d->follow.opening, &kind, d->cfg, &(struct offer){ 0 }, d);
}

static void on_cancelled(void *ctx, int rc, const char *text)
{
	struct disks *d = ctx;

	(void)rc;
	(void)text;
	store_ask(d->changes, "withdraw", on_answer, d);
}

/* A copy would keep it waiting. */
static void withdraw(struct disks *d)
{
	d->follow.offered[0] = '\0';
	d->follow.asked = true;
	store_ask(d->ask, "cancel", on_cancelled, d);
}

/* False: there is none left. */
static bool take_step(struct disks *d)
{
	uint32_t members = d->follow.members, wanted = disks_configured(d->cfg);

	d->follow.changes = 0;
	if ((wanted & ~members) != 0)
		change_member(d, "join", wanted & ~members);
	else if (d->follow.offered[0] != '\0' && !disks_offered(d))
		withdraw(d);
	else if ((members & ~wanted) != 0)
		change_member(d, "drop", members & ~wanted);
	else if (vm_config_new_disk(d->cfg) != NULL && !disks_offered(d))
		offer(d);
	else
		return false;
	return true;
}

int disks_follow(struct disks *d, char *err, size_t err_bytes)
{
	struct disks_follow *f = &d->follow;

	if (!d->ready || f->asked || f->opening != NULL)
		return -EAGAIN;
	if (f->error[0] == '\0')
		return take_step(d) ? -EAGAIN : 0;
	set_err(err, err_bytes, -EIO, "%s", f->error);
	f->error[0] = '\0';
	return -EIO;
}

void disks_follow_anew(struct disks *d, uint32_t key)
{
	struct disks_follow *f = &d->follow;

	f->opens_too_early = f->opening != NULL;
	f->error[0] = '\0';
	if (f->offered[0] != '\0' && key != f->key)
		f->number = -1;
}
