/* SPDX-License-Identifier: GPL-2.0-or-later */
/* remusd's end of the log, with the test in the place of a QEMU that is late, hangs or lies. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cmocka.h>

#include "tracker_log.h"

#define PAGES 5000

static const struct tracker_ops *const ops = &tracker_log_ops;
static qb_loop_t *loop;
static struct tracker_target target = { .npages = PAGES, .qemu = true };
static struct tracker *t;
static struct log_share *share;
static struct log_bits bits;
static struct page_bitmap dirty;
static int qemu[RPC_FDS];
static char err[256];

static int attach(__attribute__((unused)) void **state)
{
	loop = qb_loop_create();
	assert_int_equal(rpc_open(&target.rpc, loop, tracker_log_bulk_bytes(PAGES), qemu), 0);
	rpc_page(target.rpc)->served = UINT64_MAX;
	share = rpc_bulk(target.rpc);
	share->kind = LOG_BITMAPS;
	bits = log_bits_at((uint8_t *)share + LOG_BITS_OFFSET, PAGES);
	assert_int_equal(page_bitmap_init(&dirty, PAGES), 0);
	return ops->attach(&t, &target, err, sizeof(err));
}

static int detach(__attribute__((unused)) void **state)
{
	ops->detach(t);
	rpc_close(target.rpc);
	close(qemu[RPC_FD_SOCKET]);
	close(qemu[RPC_FD_FILE]);
	page_bitmap_free(&dirty);
	qb_loop_destroy(loop);
	return 0;
}

/* Answers the calls that are there, and returns their number. */
static int answer(void)
{
	struct rpc_packet p;
	int n = 0;

	for (; recv(qemu[RPC_FD_SOCKET], &p, sizeof(p), MSG_DONTWAIT) == sizeof(p); n++)
		assert_int_equal(send(qemu[RPC_FD_SOCKET], &p, sizeof(p), 0), sizeof(p));
	return n;
}

static void a_hung_qemu_is_asked_once_while_the_guest_runs(__attribute__((unused)) void **state)
{
	for (int i = 0; i < 1000; i++)
		assert_int_equal(ops->collect_live(t, &dirty), 0);
	log_bits_set(&bits, 70, 4);
	assert_int_equal(answer(), 1);
	assert_int_equal(ops->collect_live(t, &dirty), 0);
	assert_int_equal(page_bitmap_count(&dirty), 1);
	assert_true(page_bitmap_test(&dirty, 70 * 64 + 2));
	assert_int_equal(answer(), 1);
}

static void a_late_reply_does_not_complete_a_pause(__attribute__((unused)) void **state)
{
	assert_int_equal(ops->collect_live(t, &dirty), 0);
	assert_int_equal(answer(), 1);
	assert_int_equal(ops->collect(t, &dirty), -ETIMEDOUT);
}

static void a_complete_log_needs_no_call_once(__attribute__((unused)) void **state)
{
	share->complete = share->everything = 1;
	assert_int_equal(ops->collect(t, &dirty), 0);
	assert_int_equal(page_bitmap_count(&dirty), PAGES);
	assert_int_equal(answer(), 0);
	shutdown(qemu[RPC_FD_SOCKET], SHUT_RDWR);
	assert_true(ops->collect(t, &dirty) < 0);
}

static void any_bytes_are_harmless(__attribute__((unused)) void **state)
{
	struct tracker *other;

	memset(share, 0xff, tracker_log_bulk_bytes(PAGES));
	share->everything = 0;
	assert_int_equal(ops->collect(t, &dirty), 0);
	assert_int_equal(page_bitmap_count(&dirty), PAGES);
	assert_int_equal(ops->attach(&other, &target, err, sizeof(err)), -EOPNOTSUPP);
	assert_int_equal(strspn(err, "?"), sizeof(share->why) - 1);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, attach, detach)
	const struct CMUnitTest tests[] = {
		TEST(a_hung_qemu_is_asked_once_while_the_guest_runs),
		TEST(a_late_reply_does_not_complete_a_pause),
		TEST(a_complete_log_needs_no_call_once),
		TEST(any_bytes_are_harmless),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
