/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "surgery.h"

#include <errno.h>
#include <string.h>
#include <sys/syscall.h>

#define RED_ZONE 128	  /* below the stack pointer, and in use (ABI, 3.2.2) */
#define PF_SIGNALED 0x400 /* include/linux/sched.h */
/* The flags that a program may set by sigreturn(2): FIX_EFLAGS in
 * arch/x86/include/asm/sighandling.h.  It can forge a parcel, and must not get IOPL by that. */
#define USER_FLAGS UINT64_C(0x50dd5)

struct parcel {
	uint64_t back; /* the return address */
	uint64_t mark;
	uint64_t page; /* to be filled; 0: none */
	uint64_t age;  /* of its copy, for a backup of version 0.3.0 */
	uint64_t ends;
	struct connections suspects;
	struct regs u;
};

#define MARK UINT64_C(0x736d7572706c6168)

static bool can_write(const struct fault *f, uint64_t va, size_t bytes)
{
	struct guest_page g;

	if (va + bytes < va)
		return false;
	for (uint64_t p = va & ~(GUEST_PAGE - 1); p < va + bytes; p += GUEST_PAGE)
		if (!guest_walk(&f->p.k->m, f->p.tables, p, &g) || !g.user || !g.writable)
			return false;
	return true;
}

/* The registers of the kernel's thread, so that it returns from where it stands. */
static void leave_kernel(struct gdb *g, const struct gdb_regs *r, const struct fault *f)
{
	const struct kernel *k = f->p.k;
	uint64_t sp = r->r[GDB_RSP], flags = f->task + k->member[TASK_FLAGS];
	uint32_t without = kernel_half(k, flags) & ~(uint32_t)PF_SIGNALED;

	gdb_set_reg(g, GDB_RAX, 0);
	if (!f->core) {
		gdb_set_reg(g, GDB_RSP, sp + 8);
		gdb_set_reg(g, GDB_RIP, kernel_word(k, sp));
		return;
	}
	gdb_write(g, flags, &without, sizeof(without));
	gdb_set_reg(g, GDB_RSP, sp + 8 + k->leave_frame);
	gdb_set_reg(g, GDB_RIP, k->leave);
}

static void set_regs(struct gdb *g, const struct fault *f, const struct regs *u)
{
	struct regs now = *u;

	now.r[R_ORIG_RAX] = REGS_NO_CALL; /* nothing is to be begun again */
	now.r[R_CS] = f->u.r[R_CS];
	now.r[R_SS] = f->u.r[R_SS];
	now.r[R_EFLAGS] = (u->r[R_EFLAGS] & USER_FLAGS) | (f->u.r[R_EFLAGS] & ~USER_FLAGS);
	gdb_write(g, f->saved, &now, sizeof(now));
}

/* The registers with which the program calls its kernel. */
static int call(struct gdb *g, struct fault *f, const struct cure *c, struct program_files *files,
		struct regs *u)
{
	struct parcel p = { .back = SURGERY_BACK, .mark = MARK, .ends = c->ends,
			    .suspects = c->suspects, .u = c->u };
	uint64_t at = program_syscall(files, &f->p);
	uint64_t sp = (f->u.r[R_RSP] - RED_ZONE - sizeof(p)) & ~UINT64_C(15);
	bool comes_back = c->call != SYS_exit && can_write(f, sp, sizeof(p));

	if (at == 0 || (!c->ends && !comes_back))
		return -EFAULT;
	*u = f->u;
	u->r[R_RIP] = at;
	u->r[R_RAX] = comes_back ? (uint64_t)c->call : SYS_exit;
	u->r[R_RDI] = c->arg[0];
	u->r[R_RSI] = c->arg[1];
	u->r[R_RDX] = c->arg[2];
	u->r[R_R10] = c->arg[3];
	u->r[R_R8] = c->arg[4];
	u->r[R_R9] = c->arg[5];
	if (!comes_back)
		return 0;
	u->r[R_RSP] = sp;
	p.page = c->page ? c->arg[0] : 0;
	p.age = (uint64_t)c->age;
	gdb_write(g, sp, &p, sizeof(p));
	return 0;
}

int surgery_apply(struct gdb *g, const struct gdb_regs *r, struct fault *f, const struct cure *c,
		  struct program_files *files)
{
	struct regs u = c->u;

	for (unsigned int i = 0; i < c->writes; i++)
		if (!can_write(f, c->write[i].va, c->write[i].bytes))
			return -EFAULT;
	if (c->call >= 0 && call(g, f, c, files, &u) < 0)
		return -EFAULT;
	for (unsigned int i = 0; i < c->writes; i++)
		gdb_write(g, c->write[i].va, &c->write[i].value, c->write[i].bytes);
	if (c->xmm >= 0)
		gdb_clear_xmm(g, (unsigned int)c->xmm);
	set_regs(g, f, &u);
	leave_kernel(g, r, f);
	return 0;
}

bool surgery_back(struct gdb *g, const struct gdb_regs *r, struct fault *f, struct past *past,
		  struct program_files *files)
{
	uint8_t page[GUEST_PAGE];
	struct parcel p;
	/* the return took the first word */
	uint64_t at = f->u.r[R_RSP] - sizeof(p.back);

	if (f->core || f->address != SURGERY_BACK || f->u.r[R_RIP] != SURGERY_BACK ||
	    !program_read(&f->p, at, &p, sizeof(p)) || p.mark != MARK)
		return false;
	if (p.ends != 0) {
		struct cure next;

		cure_ending(f, &p.suspects, &next);
		return surgery_apply(g, r, f, &next, files) == 0;
	}
	/* Where the kernel made no page, it fails again, and the ladder goes on. */
	if (p.page != 0 && f->u.r[R_RAX] == p.page && past_unpin(past, &f->p, p.page, page) &&
	    can_write(f, p.page, sizeof(page)))
		gdb_write(g, p.page, page, sizeof(page));
	set_regs(g, f, &p.u);
	leave_kernel(g, r, f);
	return true;
}

void surgery_none(struct gdb *g, const struct gdb_regs *r)
{
	gdb_set_reg(g, GDB_RIP, r->r[GDB_RIP] + HOOK_BYTES);
}
