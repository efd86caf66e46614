/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * connections.h - which TCP connection did a thread serve that has to end?
 *
 * No kernel keeps that, and closing another user's connection is worse than leaving this one
 * open.  So it is the only one of which all this holds, or none:
 *
 *   - its number is in the thread's registers or on its stack;
 *   - the program has accepted it: it listens at the same port;
 *   - no thread waits for it, and no epoll(7) set has it;
 *   - that is still so after CONNECTIONS_WAIT_MS, and nothing was read or written meanwhile.
 */
#ifndef REMUS_CONNECTIONS_H
#define REMUS_CONNECTIONS_H

#include "program.h"

#define CONNECTIONS_WAIT_MS 500
#define CONNECTIONS_MAX 16

struct connections {
	uint32_t n;
	struct connection {
		uint32_t fd;
		uint32_t passed; /* changes with each byte that is read or written */
	} one[CONNECTIONS_MAX];
};

/* Those that may be of the thread `task`, which stands at `u`; none when there are too many. */
void connections_suspect(struct program *p, uint64_t task, const struct regs *u,
			 struct connections *out);
/* After the wait: the descriptor, or -1.  `before` may have been changed by the guest. */
int connections_left(const struct kernel *k, uint64_t task, const struct connections *before);

#endif
