/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * xen_copy.h - the image of a checkpoint goes to a file that outlives remusd, or comes back from it.
 *
 * The file may be on storage that stalls, and is as large as the guest, so a thread copies it (job.h).
 * The thread has a descriptor of the image, and may outlive the driver.
 */
#ifndef REMUS_XEN_COPY_H
#define REMUS_XEN_COPY_H

#include <limits.h>

#include "job.h"
#include "vm_config.h"

struct xen_copy;

/* For the keeper, which may block.  Writes the file of driver_ops.keep(), and names it in `path`: a
 * copy of `image`; with -1, a file without content.  0 or -errno. */
int xen_kept_file(const struct vm_config *c, int image, uint64_t bytes, char path[PATH_MAX]);

/* These return 0 or -errno.  The image must not change until the copy has ended or is left. */
int xen_copy_out(struct xen_copy **out, const struct vm_config *c, int image, uint64_t bytes);
/* Into a blank image.  done(ctx) comes from the loop, or from in here as job_run() says. */
int xen_copy_in(struct xen_copy **out, const char *path, int image, uint64_t bytes, job_fn *done,
		void *ctx);

/* -EINPROGRESS, -errno, or 0.  After xen_copy_out() the file is then the caller's, and named in
 * `path`; for xen_copy_in() that is NULL. */
int xen_copy_result(struct xen_copy *c, char *path);
/* So long nothing has been copied. */
uint64_t xen_copy_stalled_ms(const struct xen_copy *c);
/* Stops it, and removes a file that nobody has taken.  *c may be NULL, and is so afterwards. */
void xen_copy_leave(struct xen_copy **c);

/* Removes a file in a thread, and takes `path`.  One that stays is removed by kept_clean(). */
void xen_copy_remove(char *path);

#endif
