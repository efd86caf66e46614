/* SPDX-License-Identifier: GPL-2.0-or-later */
/* cure_leave.c - a function is left for its caller, as if it had failed. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "cure.h"

#define FRAMES_MAX 400000 /* 8 MiB of stack hold no more */
#define DEEP 64		  /* frames: a recursion, or nothing is */
#define SMASHED_BYTES 16384
#define PROLOGUE_BYTES 96
#define FAILED UINT64_MAX

/* Functions that call each other without end: those of the first frames. */
struct circle {
	uint64_t start[DEEP];
	unsigned int n;
};

static bool is_in(const struct circle *c, uint64_t start)
{
	for (unsigned int i = 0; i < c->n; i++)
		if (c->start[i] == start)
			return true;
	return false;
}

static void say(struct cure *out, struct frames *file, uint64_t start, unsigned int frames,
		int64_t value)
{
	char name[FRAMES_NAME_MAX];
	uint64_t at;

	if (!frames_name(file, start, name, &at))
		snprintf(name, sizeof(name), "the function at +0x%" PRIx64,
			 start - frames_base(file));
	snprintf(out->text, sizeof(out->text), "%s returns %" PRId64 "%s", name, value,
		 frames > 1 ? ", with all that it called" : "");
}

/* The whole recursion at once: whoever is in the middle of it would only fail again. */
static bool leave_circle(struct fault *f, const struct cure_sources *s, struct cure *out)
{
	struct regs u = f->u, before = f->u;
	struct circle c = { .n = 0 };
	struct frames *file;
	uint64_t start;

	for (unsigned int i = 0; i < FRAMES_MAX; i++) {
		if (program_up(s->files, &f->p, &u, i == 0, &start, &file) != 0)
			return false;
		if (i < DEEP)
			c.start[c.n++] = start;
		else if (!is_in(&c, start))
			break;
		before = u;
	}
	out->u = before;
	out->u.r[R_RAX] = 0;
	snprintf(out->text, sizeof(out->text), "a recursion returns 0");
	return true;
}

bool cure_leave(struct fault *f, const struct cure_sources *s, struct cure *out)
{
	struct frames *file;
	uint64_t start;

	if (f->kind == LADDER_STACK && leave_circle(f, s, out))
		return true;
	out->u = f->u;
	if (program_up(s->files, &f->p, &out->u, true, &start, &file) != 0 ||
	    program_file(s->files, &f->p, out->u.r[R_RIP] - 1) == NULL)
		return false;
	out->u.r[R_RAX] = 0;
	say(out, file, start, 1, 0);
	return true;
}

/* ---- a smashed stack ---- */

/* Can one climb from here to the thread's first function? */
static bool is_whole(struct fault *f, const struct cure_sources *s, struct regs u)
{
	struct frames *file;
	uint64_t start;
	int rc = 0;

	for (int i = 0; rc == 0 && i < 256; i++)
		rc = program_up(s->files, &f->p, &u, false, &start, &file);
	return rc == 1;
}

/* The frame of the function at `start`, when it is so large; with all that it has saved by
 * then. */
static bool frame_of(struct fault *f, const struct cure_sources *s, uint64_t start, int64_t bytes,
		     struct frame_rule *out)
{
	struct frames *file = program_file(s->files, &f->p, start);
	struct frame_rule r;
	bool found = false;

	out->saved = 0;
	for (uint64_t n = 0; file != NULL && n < PROLOGUE_BYTES; n++) {
		if (frames_rule(file, start + n, program_read, &f->p, &r) != 0 || r.start != start)
			break;
		found = found || (r.cfa == R_RSP && r.cfa_offset == bytes);
		if (__builtin_popcount(r.saved) > __builtin_popcount(out->saved))
			*out = r;
	}
	return found;
}

/* `u`: where the function stands whose frame is smashed; its return address is lost.  So its
 * caller is left as well: the first return address above it that belongs to a call of a function
 * with a frame of just this size, and from which the stack is whole up to the thread's start. */
static bool leave_smashed(struct fault *f, const struct cure_sources *s, const struct regs *u,
			  struct cure *out)
{
	struct frames *file = program_file(s->files, &f->p, u->r[R_RIP] - 1);
	struct frame_rule r;
	uint64_t sp, back;

	if (file == NULL || frames_rule(file, u->r[R_RIP] - 1, program_read, &f->p, &r) != 0)
		return false;
	sp = u->r[r.cfa] + (uint64_t)r.cfa_offset;
	for (uint64_t at = 0; at < SMASHED_BYTES; at += 8) {
		uint8_t call[5];
		int32_t to;

		if (!program_read(&f->p, sp + at, &back, sizeof(back)))
			return false;
		if (program_file(s->files, &f->p, back - 1) == NULL ||
		    !program_read(&f->p, back - 5, call, sizeof(call)) || call[0] != 0xe8)
			continue;
		memcpy(&to, call + 1, sizeof(to));
		if (!frame_of(f, s, back + (uint64_t)(int64_t)to, (int64_t)at + 8, &r))
			continue;
		out->u = *u;
		r.cfa = R_RSP;
		out->u.r[R_RSP] = sp;
		r.cfa_offset = (int64_t)at + 8;
		if (frame_up(&r, program_read, &f->p, &out->u) != 0 || !is_whole(f, s, out->u))
			continue;
		out->u.r[R_RAX] = FAILED;
		snprintf(out->text, sizeof(out->text),
			 "the stack was smashed: the function and its caller return -1");
		return true;
	}
	return false;
}

/* ---- the program, or the C library for it, gave up ---- */

/* Behind a call of a function that never returns there may be anything.  So it is the caller
 * that fails; unless it never returns, either. */
static bool leave_caller(struct fault *f, const struct cure_sources *s, struct cure *out)
{
	struct frames *file, *next;
	struct frame_rule a, b;
	uint64_t start, pc;

	out->u = f->behind;
	for (int i = 0; i < DEEP; i++) {
		if (program_up(s->files, &f->p, &out->u, false, &start, &file) != 0)
			return false;
		pc = out->u.r[R_RIP];
		next = program_file(s->files, &f->p, pc - 1);
		if (next == NULL || frames_rule(next, pc - 1, program_read, &f->p, &a) != 0)
			return false;
		if (frames_rule(next, pc, program_read, &f->p, &b) != 0 || a.start != b.start)
			continue;
		out->u.r[R_RAX] = FAILED;
		say(out, file, start, 1, -1);
		return true;
	}
	return false;
}

bool cure_leave_abort(struct fault *f, const struct cure_sources *s, struct cure *out)
{
	if (f->kind == LADDER_ASSERT)
		return leave_caller(f, s, out);
	if (strcmp(f->entry, "__stack_chk_fail") == 0)
		return leave_smashed(f, s, &f->behind, out);
	return cure_heap(f, s, out);
}
