/* SPDX-License-Identifier: GPL-2.0-or-later */
/* disks_follow.c - a running store follows the configuration's disks, one request at a time. */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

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

static void offer(struct disks *d)
{
	struct disks_follow *f = &d->follow;
	char line[NEW_PATH_BYTES + 80];
	struct new_disk n;
	size_t fds = 0;
	struct stat st;

	if (new_disk_open(d->cfg, &n, f->error, sizeof(f->error)) == 0) {
		while (fds < NEW_FDS && n.fd[fds] >= 0)
			fds++;
		snprintf(line, sizeof(line), "offer %x %" PRIx64 " %d %" PRIx64 " %d %s", n.number,
			 n.identity.id, n.identity.global, n.directory, n.stable_discard, n.path);
		snprintf(f->offered, sizeof(f->offered), "%s", d->cfg->new_disk.path[d->cfg->self]);
		f->key = fstat(n.fd[NEW_FD_DISK], &st) == 0 ? path_watch_key(&st) : 0;
		f->number = (int)n.number;
		f->asked = true;
		store_ask_files(d->changes, line, n.fd, fds, on_answer, d);
	}
	new_disk_close(&n);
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

	if (!d->ready || f->asked)
		return -EAGAIN;
	if (f->error[0] == '\0')
		return take_step(d) ? -EAGAIN : 0;
	set_err(err, err_bytes, -EIO, "%s", f->error);
	f->error[0] = '\0';
	return -EIO;
}

void disks_follow_anew(struct disks *d)
{
	struct disks_follow *f = &d->follow;
	struct stat st;

	f->error[0] = '\0';
	if (f->offered[0] != '\0' && (stat(f->offered, &st) != 0 || path_watch_key(&st) != f->key))
		f->number = -1;
}
