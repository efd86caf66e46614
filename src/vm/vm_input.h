/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vm_input.h - frames that reach the old host during a move follow the guest, as WIRE_INPUT.
 * A frame that does not fit is dropped, as the network may.
 */
#ifndef REMUS_VM_INPUT_H
#define REMUS_VM_INPUT_H

#include <stddef.h>
#include <stdint.h>

struct conn;
struct frame_queue;
struct vm;

void vm_input_send(struct conn *c, const uint8_t *nic, const void *frame, size_t len);
/* It waits in *queue, which begins as NULL and is the caller's to free, until the guest runs. */
void vm_input_take(struct vm *vm, struct frame_queue **queue, const uint8_t *payload, size_t len);
/* The guest runs. */
void vm_input_deliver(struct vm *vm, struct frame_queue *queue);

#endif
