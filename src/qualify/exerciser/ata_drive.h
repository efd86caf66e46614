/* SPDX-License-Identifier: GPL-2.0-or-later */
/* ata_drive.h - the commands of QEMU's hw/ide/core.c, over IDE or AHCI. */
#ifndef REMUS_ATA_DRIVE_H
#define REMUS_ATA_DRIVE_H

#include "medium.h"

enum { ATA_ERROR = 1, ATA_WANTS_DATA = 8, ATA_BUSY = 0x80 };

struct ata_command {
	uint8_t opcode, feature, count;
	bool dma, writes;
	uint32_t sector, bytes;
	struct block *data;
	const uint8_t *packet; /* NULL: none */
};

struct ata_drive {
	/* False: the drive reports an error. */
	bool (*run)(struct ata_drive *d, const struct ata_command *c);
	bool is_ide;
};

void ata_disk_round(struct ata_drive *d, struct medium *m);
void ata_cd_round(struct ata_drive *d);

#endif
