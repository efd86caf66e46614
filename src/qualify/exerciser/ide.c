/* SPDX-License-Identifier: GPL-2.0-or-later */
/* ide.c - a task for each channel of the machine type pc that has a first drive. */
#include "ata_drive.h"
#include "exerciser_board.h"

#define PIECE_BYTES 512

enum { DATA, FEATURE, SECTORS, LOW, MIDDLE, HIGH, DRIVE, COMMAND, CONTROL = 0x206 };
enum { DMA_COMMAND = 0, DMA_STATUS = 2, DMA_TABLE = 4, DMA_INTERRUPT = 4 };
enum { DEVICE_RESET = 8, DIAGNOSE = 0x90 };

struct channel {
	struct ata_drive drive;
	uint32_t at, dma;
};

static uint32_t channel_at(uint32_t n)
{
	return n == 0 ? 0x1f0 : 0x170;
}

static uint8_t await_status(const struct channel *ch)
{
	uint8_t status;

	AWAIT(((status = IN(8, ch->at + COMMAND)) & ATA_BUSY) == 0);
	return status;
}

static void issue(const struct channel *ch, const struct ata_command *c)
{
	const uint32_t value[] = { c->feature, c->count, c->sector, c->sector >> 8,
				   c->sector >> 16 };

	OUT(8, ch->at + DRIVE, 0xe0);
	for (uint32_t i = 0; i < COUNT(value); i++) {
		OUT(8, ch->at + FEATURE + i, 0);
		OUT(8, ch->at + FEATURE + i, value[i]);
	}
	OUT(8, ch->at + COMMAND, c->opcode);
	if (c->packet == NULL)
		return;
	CHECK(await_status(ch) & ATA_WANTS_DATA);
	for (int i = 0; i < 12; i += 2)
		OUT(16, ch->at + DATA, c->packet[i] | c->packet[i + 1] << 8);
}

static void by_ports(const struct channel *ch, const struct ata_command *c)
{
	uint16_t *word = (uint16_t *)c->data;

	for (uint32_t done = 0; done < c->bytes; done += 2, word++) {
		if (done % PIECE_BYTES == 0 && (await_status(ch) & ATA_WANTS_DATA) == 0)
			return;
		if (c->writes)
			OUT(16, ch->at + DATA, *word);
		else
			*word = IN(16, ch->at + DATA);
	}
}

static void by_dma(const struct channel *ch, const struct ata_command *c)
{
	const uint32_t table[2] = { address_of(c->data), 1u << 31 | c->bytes };

	OUT(32, ch->dma + DMA_TABLE, address_of(table));
	rest(random_below(2));
	if (c->packet != NULL && AT(8, EXERCISER_REBOOT) != 0) {
		reboot_blockers--; /* the reboot finds a command that waits for its DMA */
		AWAIT(false);
	}
	OUT(8, ch->dma + DMA_COMMAND, c->writes ? 1 : 9);
	AWAIT(IN(8, ch->dma + DMA_STATUS) & DMA_INTERRUPT);
	OUT(8, ch->dma + DMA_COMMAND, 0);
}

static bool run(struct ata_drive *d, const struct ata_command *c)
{
	const struct channel *ch = (struct channel *)d;

	OUT(8, ch->dma + DMA_STATUS, 6);
	issue(ch, c);
	(c->dma ? by_dma : by_ports)(ch, c);
	return (await_status(ch) & (ATA_ERROR | ATA_WANTS_DATA)) == 0;
}

static void drive_channel(uint32_t which)
{
	struct channel ch = { { run, true },
			      channel_at(which & 1),
			      pci_bar(which >> 8, 4) + 8 * (which & 1) };

	OUT(8, ch.at + CONTROL, 4); /* the reset */
	rest(1);
	OUT(8, ch.at + CONTROL, 0);
	await_status(&ch);
	CHECK(run(&ch.drive, &(struct ata_command){ .opcode = DIAGNOSE }));
	if (IN(8, ch.at + HIGH) == 0xeb) {
		CHECK(run(&ch.drive, &(struct ata_command){ .opcode = DEVICE_RESET }));
		reboot_blockers++;
		ata_cd_round(&ch.drive);
		reboot_blockers--;
	} else {
		ata_disk_round(&ch.drive, medium_of(which >> 8, which & 1));
	}
}

void ide_add_tasks(uint32_t device)
{
	for (uint32_t n = 0; n < 2; n++)
		if (IN(8, channel_at(n) + COMMAND) != 0)
			task_add("piix3-ide", drive_channel, device << 8 | n);
}
