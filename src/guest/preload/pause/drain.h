/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * drain.h - no checkpoint holds half a request.
 *
 * Each `stop` of QEMU drains this way, also one by QMP.  A short pause calls the functions itself.
 */
#ifndef REMUS_DRAIN_H
#define REMUS_DRAIN_H

#include <stdbool.h>

/* With this variable in its environment, the library prints the line if it can drain this QEMU. */
#define DRAIN_HELLO_ENV "REMUS_DRAIN_HELLO"
#define DRAIN_HELLO "libremus-track drains\n"

bool drain_is_exported(void);
/* The vCPUs have stopped.  False: the devices still find new work.  rpc_page.undrained says so too,
 * and remusd discards a state that is saved meanwhile. */
bool drain_begin(void);
/* Before they run again. */
void drain_end(void);

#endif
