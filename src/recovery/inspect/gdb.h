/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * gdb.h - the packets of QEMU's debugging stub that recovery needs (gdbstub/ in QEMU's source;
 * "Remote Serial Protocol" in GDB's manual).
 *
 * The stub is spoken to only while the guest stands still: any byte that reaches it otherwise
 * stops the guest.  Hence no `+` is sent; the start of the next packet acknowledges as well.
 * What the stub tells by itself (T05...) is passed over.
 *
 * QEMU 7.2 tells of every stop.  QEMU 10 tells only of the first one after our `c`, which may be
 * a checkpoint's (allow_stop_reply in gdbstub/system.c): of the others remusd tells (turn.h).
 *
 * Every call ends within GDB_ANSWER_MS: -ETIMEDOUT; -ECONNRESET: the emulator is gone;
 * -EPROTO: an answer of no known kind.
 */
#ifndef REMUS_GDB_H
#define REMUS_GDB_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define GDB_ANSWER_MS 2000
#define GDB_WAITS_MS 50
#define GDB_PACKET_MAX 16384
/* So much of memory goes into one packet: the stub's line holds 4096 characters. */
#define GDB_WRITE_MAX 1024

/* The numbers in the packets `P` of a 64-bit x86 (gdb-xml/i386-64bit.xml). */
enum gdb_reg {
	GDB_RAX = 0, GDB_RBX, GDB_RCX, GDB_RDX, GDB_RSI, GDB_RDI, GDB_RBP, GDB_RSP, GDB_R8,
	GDB_RIP = 16, GDB_XMM0 = 49,
};

struct gdb_regs {
	uint64_t r[17]; /* by enum gdb_reg */
	uint64_t gs_base, cr3;
};

struct gdb {
	int fd; /* a stream socket; not taken over */
	void (*waits)(void *ctx); /* called every GDB_WAITS_MS while there is no answer; or NULL */
	void *ctx;
	char in[GDB_PACKET_MAX];
	size_t in_bytes;
	char out[GDB_PACKET_MAX]; /* packets that go together */
	size_t out_bytes;
	unsigned int pending; /* answers to them that are to be "OK" */
	uint64_t went_us;     /* time of day at which the guest was last let go on */
	bool full;	      /* there was no room for one */
};

void gdb_init(struct gdb *g, int fd);
/* The text of one packet behind `out`, which has room for `room` bytes; its length, or 0. */
size_t gdb_packet(char *out, size_t room, const char *body);

/* First of all.  A guest that runs is stopped by it.  What was left of the last talk is passed
 * over. */
int gdb_read_regs(struct gdb *g, struct gdb_regs *out);
/* Once for each emulator: without it `P` is refused. */
int gdb_describe(struct gdb *g);

/* They wait for gdb_flush(), which sends all at once: 0 when each is answered by OK. */
void gdb_set_reg(struct gdb *g, enum gdb_reg reg, uint64_t value);
void gdb_clear_xmm(struct gdb *g, unsigned int n);
/* By the page tables that the processor has now, whatever the page's rights. */
void gdb_write(struct gdb *g, uint64_t va, const void *data, size_t bytes);
void gdb_break_at(struct gdb *g, uint64_t va, bool on);
/* The guest stops behind an instruction that reads there. */
void gdb_watch_at(struct gdb *g, uint64_t va, uint32_t bytes, bool on);
int gdb_flush(struct gdb *g);
/* Tried at `va`, with nothing left behind: 1 when the stub has such watchpoints, else 0.  QEMU has
 * them in emulation, and not with KVM (kvm_arch_insert_hw_breakpoint() in target/i386/kvm/kvm.c). */
int gdb_can_watch(struct gdb *g, uint64_t va);

/* The guest runs when it returns 0. */
int gdb_go_on(struct gdb *g);
/* The same for one of which nobody knows whether it runs already. */
int gdb_go_on_anyway(struct gdb *g);
/* The guest runs, without its breakpoints: the last of all. */
int gdb_leave(struct gdb *g);
/* What the stub has told by itself is read, and forgotten: 1 when a breakpoint was met since, else
 * 0; -ECONNRESET.  Does not wait.  Some of it may be here already: gdb_hears(). */
static inline bool gdb_hears(const struct gdb *g)
{
	return g->in_bytes > 0;
}
int gdb_hit(struct gdb *g);
/* QEMU stopped the guest at this time of day: was that before we last let it go on?  A clock that
 * was set errs towards false. */
bool gdb_is_past(const struct gdb *g, uint64_t stop_us);

#endif
