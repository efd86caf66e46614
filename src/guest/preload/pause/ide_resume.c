/* SPDX-License-Identifier: GPL-2.0-or-later */
/* ide_resume.c - what the IDE controller of the machine type pc needs just before the vCPUs run. */
#include <limits.h>
#include <stdbool.h>
#include <stdint.h>

#include "rpc_preload.h"

enum { REASON = 2, BYTES_HIGH = 5, COMMAND = 7, STATUS = 0x206 };
enum { HAS_DATA = 8, BUSY = 0x80, TO_GUEST = 2 };
enum { NOP = 0, DEVICE_RESET = 8 };
#define CD_SECTOR_BYTES 2048
#define BUS_HEAD_WORDS_MAX 64

IMPORTED void *qemu_get_aio_context(void);
IMPORTED bool aio_poll(void *context, bool blocks);
IMPORTED uint8_t cpu_inb(uint32_t port);
IMPORTED void cpu_outb(uint32_t port, uint8_t value);
IMPORTED void *object_resolve_path_type(const char *path, const char *type, bool *ambiguous);
IMPORTED int object_child_foreach(void *object, int (*fn)(void *, void *), void *data);
IMPORTED void *object_dynamic_cast(void *object, const char *type);
IMPORTED void ide_set_inactive(void *drive, bool more);
IMPORTED void qemu_register_reset(void (*fn)(void *), void *opaque);
IMPORTED void *qemu_add_vm_change_state_handler_prio(void (*fn)(void *, bool, int), void *opaque,
						     int priority);

/* A saved state lacks the position and the sector size of a CD's read without DMA (vmstate_ide_drive in
 * hw/ide/core.c).  QEMU 11.1 dies of SIGFPE if the guest reads on.  So the read ends with an error, which
 * is what NOP makes.  A disk in a transfer ignores both commands (ide_bus_exec_cmd()). */
static void abort_cd_read(uint32_t channel)
{
	if ((cpu_inb(channel + STATUS) & (BUSY | HAS_DATA)) != HAS_DATA ||
	    (cpu_inb(channel + REASON) & 3) != TO_GUEST ||
	    cpu_inb(channel + BYTES_HIGH) < CD_SECTOR_BYTES >> 8)
		return;
	cpu_outb(channel + COMMAND, DEVICE_RESET);
	cpu_outb(channel + COMMAND, NOP);
}

/* An IDEBus contains its drives, and each begins with a pointer to the bus (include/hw/ide). */
static int forget_dma(void *object, __attribute__((unused)) void *data)
{
	void **bus = object_dynamic_cast(object, "IDE");

	for (int i = 0; bus != NULL && i < BUS_HEAD_WORDS_MAX; i++)
		if (bus[i] == bus) {
			ide_set_inactive(&bus[i], false);
			break;
		}
	return 0;
}

/* A reset leaves a command that waits for its DMA (bmdma_cancel() in hw/ide/pci.c).  The next save would
 * mark it for a retry, and for a CD drive QEMU then aborts (ide_restart_bh()).  This handler is
 * registered later than the devices' reset, and so runs after it. */
static void on_reset(void *controller)
{
	object_child_foreach(controller, forget_dma, NULL);
}

/* Handlers of the highest priority are the last to hear of `cont`. */
static void on_state(__attribute__((unused)) void *data, bool running,
		     __attribute__((unused)) int state)
{
	static void *controller;
	static bool has_run;

	if (!running)
		return;
	if (!has_run)
		controller = object_resolve_path_type("", "pci-ide", NULL);
	if (!has_run && controller != NULL) {
		qemu_register_reset(on_reset, controller);
		abort_cd_read(0x1f0);
		abort_cd_read(0x170);
	}
	has_run = true;
	/* A bottom half repeats a command that was saved before its DMA (ide_restart_cb()).  A vCPU that
	 * came first would start the transfer, and the command would run twice. */
	if (controller != NULL)
		aio_poll(qemu_get_aio_context(), false);
}

__attribute__((constructor)) static void begin(void)
{
	if (qemu_get_aio_context && aio_poll && cpu_inb && cpu_outb && object_resolve_path_type &&
	    object_child_foreach && object_dynamic_cast && ide_set_inactive &&
	    qemu_register_reset && qemu_add_vm_change_state_handler_prio)
		qemu_add_vm_change_state_handler_prio(on_state, NULL, INT_MAX);
}
