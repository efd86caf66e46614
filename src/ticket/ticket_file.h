/* SPDX-License-Identifier: GPL-2.0-or-later */
/* ticket_file.h - an arbiter's copy of the ticket, state_dir/NAME.ticket, beside the loop. */
#ifndef REMUS_TICKET_FILE_H
#define REMUS_TICKET_FILE_H

#include "ticket.h"

struct ticket_file;

typedef void ticket_stored_fn(void *ctx, int rc, const char *why);

/* *known is what the file holds, from now until ticket_file_close().  If `stored` does not tell that,
 * the file is read, which blocks.  0, or -errno with a line. */
int ticket_file_open(struct ticket_file **out, struct ticket *known, const struct ticket *stored,
		     const struct vm_config *cfg, char *err, size_t err_bytes);

/* One at a time.  *known changes after the sync, just before stored() gets 0.  stored() may be
 * called from in here (job.h). */
void ticket_file_store(struct ticket_file *f, const struct ticket *t, ticket_stored_fn *stored,
		       void *ctx);
bool ticket_file_is_storing(const struct ticket_file *f);
/* No file of this process is being stored: only then may a second arbiter open the same one. */
bool ticket_files_rest(void);

/* As arbiter_ops.unfit, by the last check.  It starts the next one. */
const char *ticket_file_unfit(struct ticket_file *f);
/* As arbiter_ops.is_checked_since. */
bool ticket_file_is_checked_since(struct ticket_file *f, uint64_t ns);

/* stored() will not come.  NULL is allowed. */
void ticket_file_close(struct ticket_file *f);

#endif
