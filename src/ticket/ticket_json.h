/* SPDX-License-Identifier: GPL-2.0-or-later */
/* ticket_json.h - a node's ticket in state_dir/NAME.ticket. */
#ifndef REMUS_TICKET_JSON_H
#define REMUS_TICKET_JSON_H

#include "ticket.h"

/* The file is JSON, one object.  A missing file is a TICKET_NONE of generation
 * 0 and returns 0.  A file that is there and cannot be understood is an error
 * (-EBADMSG, with a line): better no VM than a guess.  ticket_store() refuses
 * what ticket_load() would not take (-ERANGE: the generation). */
int ticket_load(struct ticket *t, const char *path, char *err, size_t err_bytes);
int ticket_store(const struct ticket *t, const char *path, char *err, size_t err_bytes);

/* The next VM of this name gets that ID: ticket_load() finds it beside `path`. */
[[nodiscard]] int ticket_mark_removed(uint64_t next_vm_id, const char *path, char *err,
				      size_t err_bytes);

#endif
