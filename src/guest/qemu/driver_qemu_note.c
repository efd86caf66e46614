/* SPDX-License-Identifier: GPL-2.0-or-later */
/* driver_qemu_note.c - the driver tells the keeper what it needs after a crash (qemu_orphan.h). */
#include <string.h>

#include "driver_qemu_priv.h"
#include "qemu_orphan.h"

_Static_assert(KEEPER_MONITORS == 1 + QEMU_PAUSE_MONITORS, "the keeper lacks a monitor");

static void note_memory(enum kept_memory memory)
{
	struct qemu_note *note = keeper_note(NOTE_QEMU);

	if (note != NULL)
		note->memory = memory;
}

void qemu_note_files(struct driver *d)
{
	struct qemu_note *note = keeper_note(NOTE_QEMU);

	note_memory(MEMORY_VOID);
	keeper_share(KEEPER_RAM, d->files.ram_fd);
	keeper_share(KEEPER_RAM_DIR, d->files.dir_fd > 0 ? d->files.dir_fd : -1);
	keeper_share(KEEPER_STATE, d->files.state_fd);
	if (note != NULL && d->files.ram_fd >= 0)
		note->machine = qemu_machine(d);
}

void qemu_note_channels(struct driver *d, const int *monitor)
{
	keeper_share(KEEPER_RPC, monitor != NULL ? rpc_socket(d->qemu.rpc) : -1);
	for (int i = 0; i < KEEPER_MONITORS; i++)
		keeper_share(KEEPER_MONITOR + i, monitor != NULL ? monitor[i] : -1);
}

void qemu_note_standby(void)
{
	note_memory(MEMORY_RESTS);
}

void qemu_note_end(void)
{
	note_memory(MEMORY_VOID);
}

void qemu_note_devices(const struct driver *d)
{
	struct qemu_note *note = keeper_note(NOTE_QEMU);

	if (note == NULL)
		return;
	note->devices = d->qemu.hotplug.open;
	note->devices.empty = d->qemu.hotplug.has.empty;
	note->tail.self_contained = d->guest.tail.self_contained;
}

/* The keeper takes over at any instruction, and must find no half of a firmware. */
void qemu_note_firmware(const struct driver *d)
{
	struct qemu_note *note = keeper_note(NOTE_QEMU);
	size_t bytes = d->guest.firmware_bytes;

	if (note == NULL)
		return;
	note->firmware_bytes = 0;
	if (d->guest.firmware == NULL || bytes > NOTE_QEMU_BYTES - sizeof(*note))
		return;
	atomic_signal_fence(memory_order_seq_cst);
	memcpy(note->firmware, d->guest.firmware, bytes);
	atomic_signal_fence(memory_order_seq_cst);
	note->firmware_bytes = bytes;
}

void qemu_note_guest(struct driver *d)
{
	struct qemu_note *note = keeper_note(NOTE_QEMU);

	if (note == NULL)
		return;
	note->pid = qemu_process_pid(d->qemu.process);
	note->arrives = d->standby.arrives;
	note->has_library = rpc_serves(d->qemu.rpc, RPC_STOP);
	note->synic_cpus = qemu_synic_cpus(d->qemu.synic);
	note->extras = (struct qemu_extras){ .genid = d->guest.genid,
					     .uefi_digest = d->guest.uefi.digest };
	note->cpu = d->guest.cpu.here;
	note->tail = d->guest.tail;
	note->tail.stamp = (struct time_stamp){ 0 };
	qemu_note_firmware(d);
	qemu_note_devices(d);
	note->memory = MEMORY_RUNS;
}

void qemu_note_arrived(void)
{
	struct qemu_note *note = keeper_note(NOTE_QEMU);

	if (note != NULL)
		note->arrives = false;
}
