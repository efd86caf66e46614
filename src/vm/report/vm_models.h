/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vm_models.h - which CPU models can another node run?  For remusctl check --cpu-models.
 *
 *	remusctl --cpu-models--> remusd --HELLO--> that node's remusd, which runs qemu_models()
 *					<--MODELS--
 *
 * The request has a connection of its own, and gets its reply at once.  While the list is being
 * made the reply says so, and remusctl asks again.  An older remusd refuses the HELLO without any
 * effect (peer_ask.h).
 */
#ifndef REMUS_VM_MODELS_H
#define REMUS_VM_MODELS_H

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define VM_MODELS_CAPABILITY 0x10000u

struct conn;
struct ipc_request;
struct vm;

/* All zero: no node is being asked. */
struct vm_models {
	struct conn *conn;
	struct ipc_request *req;
};

/* The command, with "node".  The reply has "models", names that each end with a space; or
 * "again". */
void vm_models_ask(struct vm *vm, struct ipc_request *req, const json_t *args);
/* As standby_events.aside. */
bool vm_models_heard(struct vm *vm, struct conn *c, unsigned int type, const uint8_t *payload,
		     size_t len);
/* ipc_server_stop() answers a request that waits. */
void vm_models_free(struct vm *vm);

#endif
