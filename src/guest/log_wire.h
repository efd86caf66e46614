/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * log_wire.h - the hypervisor's log of dirty pages, on its way from libremus-track.so
 * (log_preload.c) to remusd (tracker_log.c).  The channel's bulk area (rpc_wire.h) has a struct
 * log_share, and from LOG_BITS_OFFSET on a struct log_bits.
 *
 * The library sets a page's bit only when a further write to the page would be logged again.
 * remusd may thus take bits at any time, and read their pages at once.
 *
 *   RPC_LOG_SOME   Set the bits that are cheap to find, now or soon.
 *   RPC_LOG_ALL    Set the bits of all pages that were written before the call.
 *   RPC_LOG_END    Nobody reads the log any more.
 *
 * The log begins with the first of these calls, which reports every page.
 */
#ifndef REMUS_LOG_WIRE_H
#define REMUS_LOG_WIRE_H

#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>

/* With this in its environment, the library prints LOG_HELLO if the program exports QEMU's log.
 * If its value is "kvm", LOG_KVM_FAILS and a reason follow when KVM's log fails the proof. */
#define LOG_HELLO_ENV "REMUS_LOG_HELLO"
#define LOG_HELLO "libremus-track: log\n"
#define LOG_KVM_FAILS "libremus-track: kvm: "

#define LOG_PAGE_BYTES 4096
#define LOG_BITS_OFFSET 4096

/* How KVM tells the writes of the vCPUs.  Under TCG there are no rings. */
enum log_kind { LOG_NONE = 0, LOG_BITMAPS, LOG_RINGS };

/* The parts of the guest's RAM file, in their order there. */
enum log_part { LOG_MAIN = 0, LOG_SCREEN, LOG_FLASH, LOG_PARTS };

struct log_share {
	/* by remusd, before QEMU starts */
	uint64_t wanted; /* the best enum log_kind that may be used */
	uint64_t pages[LOG_PARTS];
	/* by the library, when QEMU's main loop begins */
	_Atomic uint64_t kind; /* that has proven itself */
	char why[160];	       /* that is LOG_NONE */
	/* set by the library, taken by remusd; not 0: */
	_Atomic uint64_t everything; /* every page counts as dirty */
	_Atomic uint64_t complete;   /* the guest is stopped, and RPC_LOG_ALL would add nothing */
};

/* A bitmap that several threads set and take.  Bit N of `summary` is set after word N is. */
struct log_bits {
	_Atomic uint64_t *summary, *words;
	size_t summary_words;
};

static inline size_t log_bits_summary_words(uint64_t npages)
{
	return (size_t)((npages + 4095) / 4096); /* 64 words of 64 pages */
}

static inline size_t log_bits_bytes(uint64_t npages)
{
	return log_bits_summary_words(npages) * (1 + 64) * sizeof(uint64_t);
}

static inline struct log_bits log_bits_at(void *memory, uint64_t npages)
{
	_Atomic uint64_t *summary = memory;
	size_t n = log_bits_summary_words(npages);

	return (struct log_bits){ summary, summary + n, n };
}

static inline void log_bits_set(const struct log_bits *b, size_t word, uint64_t bits)
{
	atomic_fetch_or(&b->words[word], bits);
	atomic_fetch_or(&b->summary[word / 64], UINT64_C(1) << word % 64);
}

/* Clears the bitmap, and gives `fn` the words that it had.  One pass, whatever a writer does. */
static inline void log_bits_take(const struct log_bits *b,
				 void (*fn)(void *ctx, size_t word, uint64_t bits), void *ctx)
{
	for (size_t s = 0; s < b->summary_words; s++) {
		if (atomic_load_explicit(&b->summary[s], memory_order_acquire) == 0)
			continue;
		for (uint64_t set = atomic_exchange(&b->summary[s], 0); set != 0; set &= set - 1) {
			size_t word = s * 64 + (size_t)__builtin_ctzll(set);

			fn(ctx, word, atomic_exchange(&b->words[word], 0));
		}
	}
}

#endif
