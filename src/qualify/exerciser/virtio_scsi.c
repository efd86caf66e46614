/* SPDX-License-Identifier: GPL-2.0-or-later */
/* virtio_scsi.c - the queues and the task management of QEMU's hw/scsi/virtio-scsi.c. */
#include "scsi_unit.h"
#include "virtio_ring.h"

#define TARGETS 4
#define FUNCTIONS 8
enum { CDB_AT = 19, STATUS_AT = 10, RESPONSE_AT = 11, TYPE_CD = 5 };

struct adapter {
	struct queue control, events, requests;
	uint8_t target, request[51], reply[108];
};

static void submit(struct scsi_unit *u, const uint8_t *cdb, uint32_t bytes, bool writes)
{
	struct adapter *a = u->transport;

	memcpy(a->request, (uint8_t[sizeof(a->request)]){ 1, a->target }, sizeof(a->request));
	memcpy(a->request + CDB_AT, cdb, CDB_BYTES);
	a->reply[RESPONSE_AT] = 0xff;
	QUEUE_ADD(&a->requests, { a->request, sizeof(a->request), false },
		  { &u->data, writes ? bytes : 0, false }, { a->reply, sizeof(a->reply), true },
		  { &u->data, writes ? 0 : bytes, true });
}

static bool run(struct scsi_unit *u, const uint8_t *cdb, uint32_t bytes, bool writes)
{
	struct adapter *a = u->transport;

	submit(u, cdb, bytes, writes);
	queue_await(&a->requests);
	return a->reply[STATUS_AT] == 0 && a->reply[RESPONSE_AT] == 0;
}

/* Each abort, reset and query meets a read. */
static void manage_tasks(struct scsi_unit *u)
{
	struct adapter *a = u->transport;

	for (uint8_t function = 0; function < FUNCTIONS; function++) {
		const uint8_t request[24] = { [4] = function, [8] = 1, a->target };
		uint8_t response = 0xff;

		task_command(0x100u | function);
		submit(u, (uint8_t[CDB_BYTES]){ 0x28, [8] = 1 }, BLOCK_BYTES, false);
		QUEUE_ADD(&a->control, { request, sizeof(request), false }, { &response, 1, true });
		AWAIT(queue_used(&a->requests) == a->requests.added);
		queue_await(&a->control);
		CHECK(response != 0xff && a->reply[RESPONSE_AT] != 0xff);
	}
}

void drive_virtio_scsi(uint32_t device)
{
	struct adapter a;
	struct scsi_unit u = { .run = run, .transport = &a };
	struct virtio v;
	uint8_t event[16] = { 0 };

	virtio_begin(&v, device, 6); /* both kinds of events */
	virtio_queue(&v, &a.control, 0);
	virtio_queue(&v, &a.events, 1);
	virtio_queue(&v, &a.requests, (uint16_t)(2 + random_below(AT(32, v.config))));
	virtio_start(&v);
	QUEUE_ADD(&a.events, { event, sizeof(event), true });
	for (a.target = 0; a.target < TARGETS; a.target++) {
		bool is_cd;

		if (!run(&u, (uint8_t[CDB_BYTES]){ 0x12, [4] = 36 }, 36, false))
			continue;
		is_cd = (uint8_t)u.data.word[0] == TYPE_CD;
		if (is_cd)
			scsi_cd_round(&u);
		else
			scsi_disk_round(&u, medium_of(device, a.target));
		manage_tasks(&u);
		round_done(is_cd ? "scsi-cd" : "scsi-hd");
	}
	virtio_reset(&v);
}
