/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * rpc_preload.h - the library's end of the channel to remusd (rpc_wire.h).
 *
 * A file that serves a call declares what it needs of QEMU as IMPORTED, checks in a constructor that
 * none of it is NULL, and calls rpc_serve() there.  Without remusd's descriptors, and in a
 * program that is not QEMU, no function is ever called.
 */
#ifndef REMUS_RPC_PRELOAD_H
#define REMUS_RPC_PRELOAD_H

#include <stdbool.h>
#include <stdint.h>

#include "rpc_wire.h"

/* QEMU exports its functions for its modules.  Such a one is NULL if this program lacks it. */
#define IMPORTED extern __attribute__((weak))

/* Runs in QEMU's main thread, under its big lock, and not inside a command of QMP.  `*value` is the
 * call's, and then the reply's.  0, -errno, or RPC_NEXT_TURN: call it again after a turn of the
 * main loop. */
#define RPC_NEXT_TURN 1
typedef int (*rpc_serve_fn)(uint64_t *value);
/* Lets the vCPUs have the big lock for a moment, and returns RPC_NEXT_TURN.  Only so may a call wait for
 * a vCPU that is not stopped: that may be waiting for the main loop, and run_on_cpu() would never return
 * (virtio_gpu_reset() in hw/display/virtio-gpu.c of QEMU 10.0). */
int rpc_await_vcpus(void);

void rpc_serve(enum rpc_call call, rpc_serve_fn fn);
/* From a call: the main loop does nothing but serve calls, until this is called with NULL.  If none
 * comes soon, `let_go` has to do that. */
void rpc_hold_main_loop(void (*let_go)(void));

IMPORTED void *qemu_get_cpu(int index);

/* A machine has at least one. */
static inline int count_vcpus(void)
{
	int n = 1;

	while (qemu_get_cpu(n) != NULL)
		n++;
	return n;
}

/* QEMU's big lock. */
bool big_lock_is_exported(void);
void big_lock(void);
void big_unlock(void);
/* Starts a thread for the rest of QEMU's life.  0 or -errno. */
int preload_thread(const char *name, void *(*fn)(void *));

/* Valid from the first call on, in any thread.  The bulk area has the page's bulk_bytes. */
struct rpc_page *rpc_shared_page(void);
void *rpc_shared_bulk(void);

#endif
