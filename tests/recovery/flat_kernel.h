/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * flat_kernel.h - a kernel for tests.  Addresses are physical ones, and each member has a word of
 * its own: so one block can be a task and its table, or a file and its socket.
 */
#ifndef REMUS_FLAT_KERNEL_H
#define REMUS_FLAT_KERNEL_H

#include <string.h>

#include "kernel.h"

static uint64_t ram[(2u << 20) / 8];
static struct kernel k;

static inline void set(uint64_t block, enum kernel_member m, uint64_t value)
{
	ram[(block + k.member[m]) / 8] = value;
}

static inline void flat_kernel(void)
{
	memset(ram, 0, sizeof(ram));
	ram[0x1000 / 8] = 0x2007;
	ram[0x2000 / 8] = 0x3007;
	ram[0x3000 / 8] = 0x87; /* one large page */
	k.m = (struct guest_memory){ (const uint8_t *)ram, sizeof(ram), sizeof(ram), false };
	k.tables = 0x1000;
	for (uint32_t m = 0; m < MEMBERS; m++)
		k.member[m] = m == QUEUE_HEAD ? 0 : 8 * m;
}

#endif
