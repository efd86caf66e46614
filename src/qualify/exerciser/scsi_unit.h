/* SPDX-License-Identifier: GPL-2.0-or-later */
/* scsi_unit.h - the commands of QEMU's hw/scsi/scsi-disk.c and hw/ide/atapi.c, over any transport. */
#ifndef REMUS_SCSI_UNIT_H
#define REMUS_SCSI_UNIT_H

#include "medium.h"

#define CDB_BYTES 16

struct scsi_unit {
	/* With so many bytes of `data`.  True: the status is GOOD. */
	bool (*run)(struct scsi_unit *u, const uint8_t *cdb, uint32_t bytes, bool writes);
	void *transport;
	bool is_atapi;
	uint32_t sectors; /* of a block */
	struct block data;
};

void scsi_disk_round(struct scsi_unit *u, struct medium *m);
void scsi_cd_round(struct scsi_unit *u);

#endif
