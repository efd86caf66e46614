/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * exerciser_board.h - what the exerciser shows in its memory.  tests/qemu/exerciser.py reads it too.
 *
 * The exerciser is a firmware that keeps every device of its VM busy, and checks what it gets.  It
 * overwrites the first EXERCISER_DISK_BYTES of each disk.  In a read-only image of that size, each byte
 * must be the low byte of its offset / 2048.  The only input that it accepts is the key A and the left button.
 */
#ifndef REMUS_EXERCISER_BOARD_H
#define REMUS_EXERCISER_BOARD_H

#include <stdint.h>

#define EXERCISER_MEMORY "16M"
#define EXERCISER_DISK_BYTES (1 << 20)
#define EXERCISER_BOARD 0x1000
#define EXERCISER_REBOOT 0x3000 /* it reboots when this byte is set from outside */
#define EXERCISER_FLOOD 0x4000	/* with this one, it floods the guest agent's channel */
#define EXERCISER_TASKS 48
#define EXERCISER_KINDS 64
#define EXERCISER_NAME_BYTES 32

struct exerciser_board {
	uint32_t boots, tasks, kinds;
	/* One drives each device.  It takes no more steps after a failure, or if its device hangs. */
	struct exerciser_task {
		char name[EXERCISER_NAME_BYTES];
		char function[EXERCISER_NAME_BYTES]; /* where it waits, or has failed */
		uint32_t line, command, steps, failed;
	} task[EXERCISER_TASKS];
	/* In a round a device has had all of its commands.  The names are QEMU's. */
	struct exerciser_kind {
		char name[EXERCISER_NAME_BYTES];
		uint32_t rounds;
	} kind[EXERCISER_KINDS];
};

#endif
