/* SPDX-License-Identifier: GPL-2.0-or-later */
/* qemu_trailer.h - what remusd adds to each device state that QEMU has saved (qemu_stream.h).  Pure. */
#ifndef REMUS_QEMU_TRAILER_H
#define REMUS_QEMU_TRAILER_H

#include "qemu_extras.h"
#include "qemu_stream.h"

struct qemu_trailer {
	const struct qemu_devices *devices;
	const struct qemu_cpu *cpu;
	const uint8_t *firmware; /* packed */
	size_t firmware_bytes;	 /* 0: it is unknown */
	struct qemu_tail *tail;	 /* gets `extras`; without a machine it is left out */
};

static inline size_t qemu_trailer_room(const struct qemu_trailer *t)
{
	return QEMU_TAIL_MAX + QEMU_DEVICES_ROOM + QEMU_CPU_ROOM + QEMU_FIRMWARE_ROOM +
	       t->firmware_bytes;
}

/* The state has `bytes`, of which those from `extras_at` on are its extras.  Returns its new length. */
static inline size_t qemu_trailer_put(uint8_t *state, size_t extras_at, size_t bytes,
				      const struct qemu_trailer *t)
{
	size_t n = qemu_cpu_put(state, qemu_devices_put(state, bytes, t->devices), t->cpu);

	if (t->firmware_bytes != 0)
		n = qemu_firmware_put(state, n, t->firmware, t->firmware_bytes);
	t->tail->extras = extras_at == bytes ? 0 : (uint32_t)(n - extras_at);
	return t->tail->machine[0] == '\0' ? n : n + qemu_tail_put(state + n, t->tail);
}

#endif
