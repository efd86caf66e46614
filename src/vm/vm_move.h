/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vm_move.h - the guest goes on at the other node, asked for on either; remus-protocol(7),
 * "MOVING".
 *
 *   from (the guest runs here)                        to (holds an epoch of it)
 *
 *   `remusctl move`  --HELLO-->  <--HELLO--
 *                    <---HANDOVER_ACK---              `remusctl move`: I am ready
 *   hands over, and ends the guest here
 *                    ------INPUT------->              frames for it, until switches have followed
 *                    -----HANDOVER----->              starts it, protects it
 *                    <---HANDOVER_ACK---              it runs
 *
 * That is a connection of its own, beside the one that the epochs take.  `to` starts
 * nothing before `from` says that the guest has ended there, of which epoch, under which
 * generation of the ticket.  So whatever is lost on the way, the guest runs on one node, or
 * waits at `to` for `remusctl activate`, and whoever asked is told which.
 */
#ifndef REMUS_VM_MOVE_H
#define REMUS_VM_MOVE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct conn;
struct ipc_request;
struct vm;

/* In HELLO's capabilities, of these connections alone. */
#define VM_MOVE_CAPABILITY 0x400u

/* The command; answered when the guest runs at the other node, or does not.  `req` may be NULL. */
void vm_move(struct vm *vm, struct ipc_request *req);

/* ---- told by role/ ---- */

/* A connection that the peer has made, and that is not the primary's, has brought this
 * frame; type 0: it is gone.  False: it is no business of ours.  A standby_events.aside. */
bool vm_move_heard(void *vm, struct conn *c, unsigned int type, const uint8_t *payload,
		   size_t len);
/* Of struct gate_watchers. */
bool vm_move_diverts(void *ctx);
void vm_move_divert(void *ctx, const uint8_t *nic, const void *frame, size_t len);
/* The phase has changed. */
void vm_move_phase(struct vm *vm);
/* The backup was lost before it had everything, or does not get the ticket. */
void vm_move_failed(struct vm *vm, const char *why);
void vm_move_free(struct vm *vm);

#endif
