/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * driver_xen_keep.c - what outlives remusd, and is there for the next one:
 *
 *   a guest at rest     its domain, suspended, and a file without content that says so
 *   a standby's epoch   the image, in such a file
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "driver_xen_priv.h"
#include "util.h"
#include "xen_orphan.h"

/* A backup cannot take over while its checkpoint is being preserved, so that is given up. */
#define STALLED_MS 10000

void xen_note(const struct driver *d)
{
	const bool runs = !d->leaving && d->claim == XEN_CLAIM_GUEST;
	const bool rests = !d->leaving && (d->state == XEN_STANDBY || d->state == XEN_ACTIVATING);
	struct xen_note *note = keeper_note(NOTE_XEN);

	if (note == NULL)
		return;
	if (rests)
		keeper_share(KEEPER_RAM, d->image->fd);
	note->domid = d->domid;
	note->arrives = d->arrives;
	note->image_bytes = d->npages * REMUS_PAGE_SIZE;
	note->memory = runs ? MEMORY_RUNS : rests ? MEMORY_RESTS : MEMORY_VOID;
	if (!rests)
		keeper_share(KEEPER_RAM, -1);
}

/* A checkpoint's file: 0, -EINPROGRESS or -errno. */
static int copy_image(struct driver *d, char *path)
{
	int rc = 0;

	if (d->copy == NULL)
		rc = xen_copy_out(&d->copy, d->cfg, d->image->fd, d->npages * REMUS_PAGE_SIZE);
	if (rc == 0)
		rc = xen_copy_result(d->copy, path);
	if (rc == -EINPROGRESS && xen_copy_stalled_ms(d->copy) > STALLED_MS)
		rc = -ETIMEDOUT;
	if (rc != -EINPROGRESS)
		xen_copy_leave(&d->copy);
	return rc;
}

int xen_keep(struct driver *d, char *path, char *err, size_t err_bytes)
{
	int rc;

	if (path == NULL) {
		d->stays = false;
		xen_copy_leave(&d->copy);
		return xen_use(d, NULL);
	}
	if ((d->state != XEN_SUSPENDED && d->state != XEN_STANDBY) || d->leaving)
		return set_err(err, err_bytes, -EINVAL,
			       "there is no paused guest or replica to preserve");
	rc = d->state == XEN_STANDBY ? copy_image(d, path) :
				       xen_kept_file(d->cfg, -1, d->npages * REMUS_PAGE_SIZE, path);
	if (rc == -EINPROGRESS)
		return rc;
	if (rc == 0 && (d->kept = strdup(path)) == NULL) {
		unlink(path);
		rc = -ENOMEM;
	}
	if (rc < 0)
		return set_err(err, err_bytes, rc, "cannot preserve the guest in ram_dir or state_dir: %s",
			       strerror(-rc));
	d->stays = true;
	return 0;
}

void xen_forget_kept(struct driver *d)
{
	if (d->kept != NULL)
		xen_copy_remove(d->kept);
	d->kept = NULL;
	d->domain_kept = false;
}

/* A kept domain that is not known as one would count as a leftover, so an error changes nothing. */
int xen_use(struct driver *d, const char *path)
{
	struct stat st;
	char *copy;

	if (path == NULL) {
		d->domain_doomed |= d->domain_kept && d->state < XEN_ACTIVATING;
		xen_forget_kept(d);
		return 0;
	}
	if (stat(path, &st) < 0)
		return -errno;
	copy = strdup(path);
	if (copy == NULL)
		return -ENOMEM;
	free(d->kept);
	d->kept = copy;
	d->domain_kept = st.st_blocks == 0; /* no epoch's memory is empty */
	return 0;
}

static void on_copied(void *ctx)
{
	xen_next_soon(ctx);
}

int xen_take_kept(struct driver *d)
{
	int rc = 0;

	if (d->kept == NULL || d->domain_kept)
		return 0;
	if (d->copy == NULL)
		rc = xen_copy_in(&d->copy, d->kept, d->image->fd, d->npages * REMUS_PAGE_SIZE,
				 on_copied, d);
	if (rc == 0)
		rc = xen_copy_result(d->copy, NULL);
	if (rc != -EINPROGRESS)
		xen_copy_leave(&d->copy);
	return rc;
}
