/* SPDX-License-Identifier: GPL-2.0-or-later */
/* tpm_tis.c - each extension of a PCR moves the TPM's update counter by exactly one. */
#include "bare.h"

#define TIS 0xfed40000

enum { ACCESS = 0, STATUS = 0x18, FIFO = 0x24, VENDOR = 0xf00 };
enum { HAS_DATA = 0x10, GO = 0x20, READY = 0x40 };

/* Returns the first word after the reply's header. */
static uint32_t transact(const uint8_t *command)
{
	uint8_t reply[14];

	task_command(get_big(command + 6, 4));
	AT(8, TIS + STATUS) = READY;
	AWAIT(AT(8, TIS + STATUS) & READY);
	for (uint32_t i = 0; i < command[5]; i++) {
		AT(8, TIS + FIFO) = command[i];
		rest(i == 8);
	}
	AT(8, TIS + STATUS) = GO;
	AWAIT(AT(8, TIS + STATUS) & HAS_DATA);
	for (uint32_t i = 0; i < sizeof(reply); i++) {
		reply[i] = AT(8, TIS + FIFO);
		rest(i == 8);
	}
	CHECK(get_big(reply + 6, 4) == 0);
	return get_big(reply + 10, 4);
}

static void drive_tpm(__attribute__((unused)) uint32_t device)
{
	static const uint8_t startup[12] = { 0x80, 1, [5] = 12, [8] = 1, 0x44 };
	static const uint8_t extend[65] = { 0x80,     2,    [5] = 65, [8] = 1,	0x82, [13] = 15,
					    [17] = 9, 0x40, [21] = 9, [30] = 1, 0,    11 };
	static const uint8_t read_pcr[20] = { 0x80, 1,	[5] = 20, [8] = 1, 0x7e, [13] = 1,
					      0,    11, 3,	  0,	   0x80 };
	static uint32_t counter;

	AT(8, TIS + ACCESS) = 2; /* it takes locality 0 */
	if (counter == 0) {
		transact(startup);
		counter = transact(read_pcr);
	}
	transact(extend);
	CHECK(transact(read_pcr) == ++counter);
	AT(8, TIS + ACCESS) = 0x20;
}

void tpm_add_task(void)
{
	if (AT(16, TIS + VENDOR) == 0x1014)
		task_add("tpm-tis", drive_tpm, 0);
}
