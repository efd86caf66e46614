/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cure.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/syscall.h>

#define LOWEST UINT64_C(65536) /* vm.mmap_min_addr: nothing is below */
#define STACK_BYTES (UINT64_C(1) << 20)
#define LOOK_BYTES 256

void cure_write(struct cure *c, uint64_t va, uint64_t value, size_t bytes)
{
	c->write[c->writes].va = va;
	c->write[c->writes].value = value;
	c->write[c->writes++].bytes = bytes;
}

static bool is_mapped(const struct fault *f, uint64_t va, bool writable)
{
	struct guest_page g;

	return guest_walk(&f->p.k->m, f->p.tables, va, &g) && g.user && (g.writable || !writable);
}

/* ---- restoration ---- */

static bool restore_page(struct fault *f, const struct cure_sources *s, struct cure *out)
{
	const int flags = MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED_NOREPLACE | MAP_POPULATE;
	uint64_t page = f->address & ~(GUEST_PAGE - 1);
	uint8_t one;

	if (f->address == FAULT_NOWHERE || page < LOWEST || is_mapped(f, page, false))
		return false;
	for (out->age = 0; !past_read(s->past, &f->p, (unsigned int)out->age, page, &one, 1);)
		if (++out->age == PAST_KEPT)
			return false;
	out->call = SYS_mmap;
	out->arg[0] = page;
	out->arg[1] = GUEST_PAGE;
	out->arg[2] = PROT_READ | PROT_WRITE;
	out->arg[3] = (uint64_t)flags;
	out->arg[4] = UINT64_MAX;
	out->page = true;
	snprintf(out->text, sizeof(out->text), "page 0x%" PRIx64, page);
	return true;
}

/* A stale one would be somebody else's: only what can never have been a pointer. */
static bool is_no_pointer(const struct fault *f, uint64_t v)
{
	int bits = f->p.k->m.five_levels ? 56 : 47;

	return v >> bits != 0 && v >> bits != UINT64_MAX >> bits;
}

/* The bad value still lies in memory near a register.  What was there when it was whole? */
static bool restore_at(struct fault *f, const struct cure_sources *s, uint64_t at, struct cure *out)
{
	uint64_t bad = f->u.r[f->insn.base], now, then;

	if (!program_read(&f->p, at, &now, sizeof(now)) || now != bad || !is_mapped(f, at, true))
		return false;
	for (out->age = 0; out->age < PAST_KEPT; out->age++) {
		if (!past_read(s->past, &f->p, (unsigned int)out->age, at, &then, sizeof(then)) ||
		    then == bad || !is_mapped(f, then, false))
			continue;
		cure_write(out, at, then, sizeof(then));
		out->u.r[f->insn.base] = then;
		snprintf(out->text, sizeof(out->text), "pointer at 0x%" PRIx64 ": 0x%" PRIx64
			 " instead of 0x%" PRIx64, at, then, bad);
		return true;
	}
	return false;
}

/* The distance alone does not tell: a thread's stack may end where a heap begins.  Nor does the
 * mapping alone: a coroutine's stack may lie within a heap. */
static bool is_on_stack(const struct fault *f, uint64_t at)
{
	uint64_t sp = f->u.r[R_RSP];
	struct area stack;

	return at + STACK_BYTES > sp && at < sp + STACK_BYTES &&
	       (!program_area(&f->p, sp, &stack) || (at >= stack.start && at < stack.end));
}

static bool restore_pointer(struct fault *f, const struct cure_sources *s, struct cure *out)
{
	if (f->code_bytes == 0 || f->insn.base < 0 || !is_no_pointer(f, f->u.r[f->insn.base]))
		return false;
	for (int r = 0; r < R_GENERAL; r++) {
		uint64_t at = f->u.r[r];

		if (r == f->insn.base || at < LOWEST || (at & 7) != 0 || is_on_stack(f, at))
			continue; /* a stack's words are soon others */
		for (uint64_t n = 0; n < LOOK_BYTES; n += 8)
			if (restore_at(f, s, at + n, out))
				return true;
	}
	return false;
}

/* ---- suppression ---- */

static bool skip(struct fault *f, const struct cure_sources *s, struct cure *out)
{
	uint64_t value = ladder_value(s->here);

	if (f->code_bytes == 0 || !insn_skip(f->code, f->code_bytes, value, &out->u))
		return false;
	out->xmm = f->insn.xmm;
	if (f->insn.writes)
		snprintf(out->text, sizeof(out->text), "a write is dropped");
	else
		snprintf(out->text, sizeof(out->text), "a read returns %" PRIu64, value);
	return true;
}

/* The call itself failed, or what was called is no code. */
static bool give_back(struct fault *f, const struct cure_sources *s, struct cure *out)
{
	uint64_t back;

	if (f->address != f->u.r[R_RIP] && f->code_bytes > 0 && f->insn.calls) {
		out->u.r[R_RIP] += f->insn.bytes;
	} else {
		if (!program_read(&f->p, f->u.r[R_RSP], &back, sizeof(back)) ||
		    program_file(s->files, &f->p, back - 1) == NULL)
			return false;
		out->u.r[R_RIP] = back;
		out->u.r[R_RSP] += sizeof(back);
	}
	out->u.r[R_RAX] = 0;
	snprintf(out->text, sizeof(out->text), "a call to an invalid address returns 0");
	return true;
}

static bool end_thread(struct fault *f, struct cure *out)
{
	connections_suspect(&f->p, f->task, &f->u, &out->suspects);
	out->call = out->suspects.n > 0 ? SYS_poll : SYS_exit;
	out->arg[2] = CONNECTIONS_WAIT_MS;
	out->ends = true;
	snprintf(out->text, sizeof(out->text), "the other threads keep running");
	return true;
}

/* Not close(2): the program may still have the number, which would soon be another user's. */
void cure_ending(const struct fault *f, const struct connections *suspects, struct cure *out)
{
	bool waited = f->u.r[R_RAX] == 0; /* no signal came */
	int fd = waited ? connections_left(f->p.k, f->task, suspects) : -1;

	*out = (struct cure){ .u = f->u, .xmm = -1, .call = SYS_exit, .age = -1, .ends = true };
	if (fd < 0)
		return;
	out->call = SYS_shutdown;
	out->arg[0] = (uint64_t)fd;
	out->arg[1] = SHUT_RDWR;
}

bool cure_find(enum ladder_action a, struct fault *f, const struct cure_sources *s,
	       struct cure *out)
{
	*out = (struct cure){ .u = f->u, .xmm = -1, .call = -1, .age = -1 };
	switch (a) {
	case LADDER_RESTORE_PAGE: return restore_page(f, s, out);
	case LADDER_RESTORE_POINTER: return restore_pointer(f, s, out);
	case LADDER_SKIP: return skip(f, s, out);
	case LADDER_RETURN: return give_back(f, s, out);
	case LADDER_LEAVE: return cure_leave(f, s, out);
	case LADDER_LEAVE_ABORT: return cure_leave_abort(f, s, out);
	case LADDER_END_THREAD: return end_thread(f, out);
	default: return false;
	}
}
