/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * qemu_stream.h - the device state, which is a migration stream of QEMU's; what
 * xen-save-devices-state leaves out of it, and a QEMU that goes on from it needs.
 *
 *   header        magic and version, 8 bytes
 *   sections      one a device, as QEMU saved them, and an end mark
 *   the extras    qemu_extras.h; most guests have none
 *   the devices   the removable ones and the empty CD drives (qemu_devices.h), if
 *                 there are any
 *   the CPU       the guest's features (qemu_cpu.h); not every remusd sends them
 *   the firmware  packed, and the ROMs of qemu_roms.h, with their length and a mark
 *                 behind them; not every remusd sends one
 *   the tail      what machine that is, and when it was stopped
 *
 * The last five are remusd's own: QEMU reads no further than the end mark, whatever
 * its version.
 *
 * The state of a short pause lacks long runs of zeroes, and begins with a list of them: "QEVZ"; for
 * each its offset in what follows the list, and its length; a 0.  Each number has 4 bytes.
 *
 * Beside the main memory, and those of qemu_blocks.h, a machine of ours has these blocks,
 * and with any other one it is not protected (qemu_ram_list.h):
 *
 *   pc.bios                the firmware.  A QEMU that was started with -incoming
 *                          leaves it empty (rom_reset() in hw/core/loader.c), so
 *                          that the first reset would be the guest's last
 *   a PCI card's ROM       likewise: see qemu_roms.h
 *   pc.rom, system.flash0, isa-bios
 *                          never written to, and there from the start
 *   /rom@etc/acpi/tables, /rom@etc/acpi/rsdp, /rom@etc/table-loader
 *                          made anew when the firmware asks for them first after
 *                          a reset (acpi_build_update() in hw/i386/acpi-build.c)
 *
 * So the guest's firmware is put into the stream as QEMU's own migration does it,
 * and the tables are marked as not made yet.
 *
 * Pure; takes any bytes (S8).
 */
#ifndef REMUS_QEMU_STREAM_H
#define REMUS_QEMU_STREAM_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "guest_time.h"
#include "qemu_cpu.h"
#include "qemu_devices.h"

#define QEMU_TAIL_MAX 220

struct qemu_tail {
	char machine[48];  /* "pc-q35-7.2" */
	char emulator[48]; /* "7.2.22": who saved it, for people */
	bool self_contained; /* qemu_images.h; false also: it does not say */
	struct time_stamp stamp; /* qemu_clock.h */
	uint16_t resizes; /* qemu_resize.h */
	uint32_t extras; /* they begin so many bytes before the tail; 0: there are none */
};

/* Writes the tail and returns its bytes. */
size_t qemu_tail_put(uint8_t out[QEMU_TAIL_MAX], const struct qemu_tail *t);
/* False: there is none, not every remusd sends one. */
bool qemu_tail_get(const void *state, size_t bytes, struct qemu_tail *out);

/* Where the extras begin, with the bytes from there to the tail.  NULL: there are none. */
const uint8_t *qemu_tail_extras(const void *state, size_t bytes, size_t *room);

/* A section with whole RAM blocks of one page each, which QEMU loads by their names.  It takes the
 * place of the end mark after `bytes` of a device state.  The caller fills page[i] with block
 * name[i].  Returns the new length; `state` has room for QEMU_PAGES_ROOM(n) more. */
#define QEMU_BLOCK_NAME_BYTES 32
#define QEMU_PAGES_ROOM(n) (64 + (size_t)(n) * (4096 + 9 + QEMU_BLOCK_NAME_BYTES))
size_t qemu_stream_add_pages(uint8_t *state, size_t bytes, const char (*name)[QEMU_BLOCK_NAME_BYTES],
			     unsigned int n, uint8_t **page);

/* QEMU's virtual clock in a state.  False: not found. */
bool qemu_stream_clock(const void *state, size_t bytes, uint64_t *ns);
/* The machine has a watchdog device, or the guest has started the chipset's. */
bool qemu_stream_watchdog(const void *state, size_t bytes);

/* Puts a device list after `bytes` of a device state, unless it is all zero, and returns the bytes
 * of both.  `state` has room for QEMU_DEVICES_ROOM more.  qemu_cpu_put() must follow. */
#define QEMU_DEVICES_ROOM 8192
size_t qemu_devices_put(uint8_t *state, size_t bytes, const struct qemu_devices *list);
/* The same from a state with its tail. */
void qemu_devices_get(const void *state, size_t bytes, struct qemu_devices *out);

/* Puts the CPU features behind `bytes` of a device state, and returns the bytes of both, which are
 * whole pages.  `state` has room for QEMU_CPU_ROOM more. */
#define QEMU_CPU_ROOM 8192
size_t qemu_cpu_put(uint8_t *state, size_t bytes, const struct qemu_cpu *cpu);
/* The same from a state with its tail.  `out` is empty if there are none. */
void qemu_cpu_get(const void *state, size_t bytes, struct qemu_cpu *out);

/* Puts a firmware, packed by qemu_firmware_pack(), behind `bytes` of a device
 * state, before its tail; returns the bytes of both.  `state` has room for
 * QEMU_FIRMWARE_ROOM more than the firmware has.  It begins with a page, so that
 * it costs next to nothing on the link when the last state had it too. */
#define QEMU_FIRMWARE_ROOM 8192
size_t qemu_firmware_put(uint8_t *state, size_t bytes, const uint8_t *packed,
			 size_t packed_bytes);
/* The same from a state with its tail; it stays where it is.  False: none. */
bool qemu_firmware_get(const void *state, size_t bytes, const uint8_t **packed,
		       size_t *packed_bytes);

/* The size of a state with the zeroes that a short pause has left out. */
size_t qemu_stream_whole_bytes(const uint8_t *state, size_t bytes);

/* What QEMU is to load, to be given to free(): the state with a firmware in it.
 * That is the state's own; where it has none, or one that does not fit QEMU's
 * block, it is `firmware`, whole pages, which this host's QEMU begins with.  0,
 * -EBADMSG (that is no stream) or -ENOMEM. */
int qemu_stream_make(uint8_t **out, size_t *out_bytes, const void *state,
		     size_t bytes, const uint8_t *firmware,
		     size_t firmware_bytes);

/* Removes the sections of the virtio devices from such a stream, and returns its new length.
 * Machine types before 2.4 do not mark where a section ends: their streams stay as they are. */
size_t qemu_stream_drop_virtio(uint8_t *stream, size_t bytes);

#endif
