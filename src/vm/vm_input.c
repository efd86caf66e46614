/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vm_input.c - see vm_input.h. */
#include "vm_input.h"

#include <string.h>

#include "frame_queue.h"
#include "vm_internal.h"

/* The messages of the move itself queue behind these frames. */
#define UNSENT_MAX (256u << 10)
#define QUEUE_BYTES (2u << 20)

void vm_input_send(struct conn *c, const uint8_t *nic, const void *frame, size_t len)
{
	size_t bytes = WIRE_HEADER_BYTES + MAC_BYTES + len, room;
	uint8_t *at;

	if (MAC_BYTES + len > WIRE_INPUT_MAX || conn_unsent_bytes(c) > UNSENT_MAX)
		return;
	at = conn_reserve(c, bytes, &room);
	if (at == NULL)
		return;
	at += wire_put_header(at, WIRE_INPUT, MAC_BYTES + len);
	memcpy(at, nic, MAC_BYTES);
	memcpy(at + MAC_BYTES, frame, len);
	conn_commit(c, bytes);
}

static void give(struct vm *vm, const uint8_t *payload, size_t len)
{
	vm->env.gops->give(vm->env.gate, payload, payload + MAC_BYTES, len - MAC_BYTES);
}

void vm_input_take(struct vm *vm, struct frame_queue **queue, const uint8_t *payload, size_t len)
{
	if (vm_is_primary(vm)) {
		give(vm, payload, len);
		return;
	}
	if (*queue == NULL)
		*queue = frame_queue_new(QUEUE_BYTES);
	if (*queue != NULL && len <= MAC_BYTES + FRAME_BYTES_MAX)
		frame_queue_push(*queue, payload, len, 0, 0);
}

void vm_input_deliver(struct vm *vm, struct frame_queue *queue)
{
	const struct frame *f;

	for (; queue != NULL && (f = frame_queue_peek(queue)) != NULL; frame_queue_pop(queue))
		give(vm, f->data, f->len);
}
