/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * past.h - the store: what programs had in their memory a moment ago, outside of the guest.
 *
 * The last PAST_KEPT copies of each page that a program may write to; one that did not change
 * is kept once.  All of them together take at most PAST_BYTES_MAX: pages beyond that are not
 * copied.  A copy is made while the program runs; a word of 8 bytes in it is whole.
 */
#ifndef REMUS_PAST_H
#define REMUS_PAST_H

#include "program.h"

#define PAST_KEPT 3
#define PAST_BYTES_MAX (UINT64_C(256) << 20)
#define PAST_PROGRAMS_MAX 32

struct past;

struct past *past_new(void); /* NULL: out of memory */
void past_free(struct past *p);
/* A copy of this program as it is now.  The one that was copied longest ago gives way when
 * there are too many.  This may take a while: `between` is called every PAST_AT_ONCE pages, and may
 * read what was copied before. */
#define PAST_AT_ONCE 64
void past_take(struct past *p, const struct program *of, uint64_t now_ns,
	       void (*between)(void *ctx), void *ctx);
/* Programs that were last copied before then have exited, and give their room back. */
void past_forget_before(struct past *p, uint64_t ns);
/* `bytes` at `va` as they were `age` copies ago, 0 to PAST_KEPT - 1; false: unknown. */
bool past_read(const struct past *p, const struct program *of, unsigned int age, uint64_t va,
	       void *to, size_t bytes);
/* Ages shift with each past_take().  A page that is to be restored later is therefore pinned, until
 * past_unpin() or PAST_PINS_MAX further pins. */
#define PAST_PINS_MAX 64
void past_pin(struct past *p, const struct program *of, unsigned int age, uint64_t page);
/* The pinned content.  Without a pin, as after a takeover, the newest copy.  False: there is none. */
bool past_unpin(struct past *p, const struct program *of, uint64_t page, void *to);
/* How long ago was that copy made? */
uint64_t past_age_ns(const struct past *p, const struct program *of, unsigned int age,
		     uint64_t now_ns);
uint64_t past_bytes(const struct past *p);

#endif
