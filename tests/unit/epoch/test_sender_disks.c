/* SPDX-License-Identifier: GPL-2.0-or-later */
/* test_sender_disks.c - the sender beside a store that always has writes, on a link that is full. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after those four */
#include <cmocka.h>

#include "fake_conn.h"
#include "handshake.h"
#include "sender.h"

#define NPAGES 256

/* Of a static one, fake_pop() would call __memmove_chk(), which valgrind 3.19 takes for memcpy(). */
static struct conn *conn;
static struct sender *sender;
static struct capture capture;
static struct page_bitmap todo, sent;
static unsigned int passes, writes;

unsigned int __wrap_disk_link_peek(struct disk_link *l);
unsigned int __wrap_disk_link_peek(__attribute__((unused)) struct disk_link *l)
{
	return WIRE_DISK_DATA;
}

size_t __wrap_disk_link_next(struct disk_link *l, uint8_t *buf, uint64_t *epoch);
size_t __wrap_disk_link_next(__attribute__((unused)) struct disk_link *l, uint8_t *buf,
			     uint64_t *epoch)
{
	*epoch = 0;
	writes++;
	memset(buf, 0, STORE_FRAME_MAX);
	return wire_put_header(buf, WIRE_DISK_DATA, WIRE_DISK_MAX) + WIRE_DISK_MAX;
}

static void begin_pass(void)
{
	page_bitmap_set_all(&todo);
	sender_ahead(sender, &todo);
}

static void on_live_done(__attribute__((unused)) void *ctx)
{
	if (++passes < 4)
		begin_pass();
}

static void on_output(void *, uint64_t, struct segments *)
{
}

static void on_sent(__attribute__((unused)) void *ctx, __attribute__((unused)) uint64_t epoch,
		    __attribute__((unused)) uint64_t chain)
{
}

static void carry_frames(unsigned int frames)
{
	while (frames-- > 0) {
		fake_pop(conn);
		sender_room(sender);
		while (fake_turn())
			continue;
	}
}

static void connect_backup(void)
{
	conn->used = 0;
	conn->max = 1 << 20;
	conn->allowed = 32 << 10;
	passes = writes = 0;
	sender_set_conn(sender, conn, HANDSHAKE_CAPABILITIES);
	sender_set_disks(sender, (struct disk_link *)(void *)&writes);
}

static void send_first_epoch(void)
{
	capture.disks_idle = true;
	sender_begin(sender, 1, 1, true, 0, &sent);
	sender_capture(sender, &capture);
	carry_frames(10);
}

static void writes_stream_after_an_epoch(__attribute__((unused)) void **state)
{
	connect_backup();
	carry_frames(10);
	assert_int_equal(writes, 0);
	send_first_epoch();
	assert_true(writes > 0);
}

static void pages_and_writes_take_turns(__attribute__((unused)) void **state)
{
	connect_backup();
	send_first_epoch();
	sender_begin(sender, 1, 2, false, 0, &sent);
	begin_pass();
	for (unsigned int pass = 1; pass <= 4; pass++) {
		const unsigned int before = writes;

		for (unsigned int i = 0; i < NPAGES && passes < pass; i++)
			carry_frames(1);
		assert_int_equal(passes, pass);
		assert_true(writes > before);
	}
}

int main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(writes_stream_after_an_epoch),
		cmocka_unit_test(pages_and_writes_take_turns),
	};
	static const struct sender_events events = { .live_done = on_live_done,
						     .output = on_output,
						     .sent = on_sent };
	static uint8_t ram[NPAGES * REMUS_PAGE_SIZE];
	const struct sender_params p = { .ram = ram,
					 .npages = NPAGES,
					 .compression = COMPRESSION_OFF,
					 .threads = 1,
					 .events = &events };
	int failed;

	conn = calloc(1, sizeof(*conn));
	if (conn == NULL || sender_new(&sender, &p) != 0 ||
	    capture_init(&capture, ram, NPAGES, sizeof(ram)) != 0 ||
	    page_bitmap_init(&todo, NPAGES) != 0 || page_bitmap_init(&sent, NPAGES) != 0)
		return 1;
	failed = cmocka_run_group_tests(tests, NULL, NULL);
	sender_free(sender);
	capture_free(&capture);
	page_bitmap_free(&todo);
	page_bitmap_free(&sent);
	free(conn);
	return failed;
}
