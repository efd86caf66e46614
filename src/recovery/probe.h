/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * probe.h - do breakpoints fire in this guest?  Pure.
 *
 * QEMU accepts a breakpoint that the host may never report, as under KVM on an emulated CPU.  So a
 * third one is set on update_wall_time(), until any of the three fires.  KVM has four
 * (kvm_arch_insert_hw_breakpoint() in QEMU's target/i386/kvm/kvm.c).
 *
 * The kernel calls that function after each change of jiffies_64 (tick_periodic() and
 * tick_do_update_jiffies64() in kernel/time).  Changes are counted instead of time, so an idle,
 * paused or slow guest only delays the verdict.
 *
 *	UNSET --> SET --a hit--> PROVEN
 *		   |		   ^
 *		   '--> MISSED ----'	the breakpoints stay, and a late hit still counts
 */
#ifndef REMUS_PROBE_H
#define REMUS_PROBE_H

#include <stdbool.h>
#include <stdint.h>

/* More than one: the breakpoint follows the change, and the news of a hit takes time. */
#define PROBE_CHANGES 4

enum probe_state { PROBE_UNSET = 0, PROBE_SET, PROBE_MISSED, PROBE_PROVEN };

struct probe {
	enum probe_state state;
	uint64_t jiffies; /* as last seen */
	unsigned int changes;
};

static inline bool probe_has_breakpoint(const struct probe *p)
{
	return p->state == PROBE_SET || p->state == PROBE_MISSED;
}

/* No hit is waiting, and jiffies_64 has this value.  True: the state has become PROBE_MISSED. */
static inline bool probe_misses(struct probe *p, uint64_t jiffies)
{
	if (p->state != PROBE_SET || jiffies == p->jiffies)
		return false;
	p->jiffies = jiffies;
	if (++p->changes == PROBE_CHANGES)
		p->state = PROBE_MISSED;
	return p->state == PROBE_MISSED;
}

#endif
