/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * todo.h - the regions of a disk that the other node is still to be sent, while the guest
 * goes on writing:
 *
 *	the guest: write to the disk ─▶ todo_mark()
 *	the copy:  todo_take() ─▶ read the disk ─▶ send
 *
 * A write that the copy's read did not see is marked after it was taken, and so is sent
 * again: nothing is missed.
 *
 * Any number of threads may mark, and one may take.
 */
#ifndef REMUS_TODO_H
#define REMUS_TODO_H

#include <stdbool.h>
#include <stdint.h>

struct todo;

/* Nothing is marked.  region_bytes: a power of two.  NULL: no memory. */
struct todo *todo_new(uint64_t disk_bytes, uint64_t region_bytes);
void todo_free(struct todo *t); /* NULL is allowed */

/* The regions that these bytes, all within the disk, touch. */
void todo_mark(struct todo *t, uint64_t offset, uint64_t bytes);

/* Whether the region of this byte is marked. */
[[nodiscard]] bool todo_has(const struct todo *t, uint64_t offset);
/* The first marked regions in a row at or above `from`, in bytes.  False: none. */
bool todo_next(const struct todo *t, uint64_t from, uint64_t *offset, uint64_t *bytes);
/* Whole regions, or up to the disk's end. */
void todo_take(struct todo *t, uint64_t offset, uint64_t bytes);

uint64_t todo_bytes(const struct todo *t); /* of all marked regions, about */

#endif
