/* SPDX-License-Identifier: GPL-2.0-or-later */
/* remusd's end of the channel, with the test in the place of QEMU. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cmocka.h>

#include "rpc.h"
#include "util.h"

#define LONG_US 60000000

static qb_loop_t *loop;
static struct rpc *c;
static int theirs[RPC_FDS], heard, heard_rc;
static uint64_t heard_value;

static void on_reply(void *closes, int rc, uint64_t value)
{
	heard++;
	heard_rc = rc;
	heard_value = value;
	qb_loop_stop(loop);
	if (closes != NULL) {
		rpc_close(c);
		c = NULL;
	}
}

static int begin(__attribute__((unused)) void **state)
{
	loop = qb_loop_create();
	heard = 0;
	assert_int_equal(rpc_open(&c, loop, 8192, theirs), 0);
	rpc_page(c)->served = UINT64_MAX;
	return 0;
}

static int end(__attribute__((unused)) void **state)
{
	rpc_close(c);
	close(theirs[RPC_FD_SOCKET]);
	close(theirs[RPC_FD_FILE]);
	qb_loop_destroy(loop);
	return 0;
}

static void reply_bytes(struct rpc_packet p, size_t bytes)
{
	char room[2 * sizeof(p)] = "";

	memcpy(room, &p, sizeof(p));
	assert_int_equal(send(theirs[RPC_FD_SOCKET], room, bytes, 0), bytes);
}

static void reply(enum rpc_call call, int rc, uint64_t value)
{
	reply_bytes((struct rpc_packet){ call, rc, value }, sizeof(struct rpc_packet));
}

static void test_a_call_has_one_reply(__attribute__((unused)) void **state)
{
	struct rpc_packet p;
	uint64_t value;

	assert_int_equal(rpc_await(c, RPC_ECHO, 0, NULL), -EINVAL);
	assert_int_equal(rpc_post(c, RPC_ECHO, 7), 0);
	assert_int_equal(rpc_post(c, RPC_ECHO, 8), -EBUSY);
	assert_int_equal(recv(theirs[RPC_FD_SOCKET], &p, sizeof(p), 0), sizeof(p));
	assert_int_equal(p.value, 7);
	assert_int_equal(rpc_await(c, RPC_ECHO, 100, &value), -ETIMEDOUT);
	reply(RPC_ECHO, -ENOSPC, 9); /* late */
	assert_int_equal(rpc_await(c, RPC_ECHO, 0, &value), -ENOSPC);
	assert_int_equal(value, 9);
	assert_false(rpc_outstanding(c, RPC_ECHO));
}

static void test_nothing_is_served_without_the_library(__attribute__((unused)) void **state)
{
	rpc_page(c)->served = 0;
	assert_int_equal(rpc_post(c, RPC_ECHO, 0), -EOPNOTSUPP);
	assert_int_equal(rpc_post(NULL, RPC_ECHO, 0), -EOPNOTSUPP);
}

static void test_await_leaves_other_replies_to_the_loop(__attribute__((unused)) void **state)
{
	rpc_listen(c, RPC_SAVE, on_reply, &c);
	assert_int_equal(rpc_post(c, RPC_SAVE, 0), 0);
	assert_int_equal(rpc_post(c, RPC_ECHO, 0), 0);
	reply(RPC_SAVE, 0, 5);
	reply(RPC_ECHO, 0, 0);
	assert_int_equal(rpc_await(c, RPC_ECHO, LONG_US, NULL), 0);
	assert_int_equal(heard, 0);
	qb_loop_run(loop);
	assert_int_equal(heard, 1);
	assert_int_equal(heard_value, 5);
}

static void test_an_invalid_packet_breaks_it(void **state)
{
	const size_t whole = sizeof(struct rpc_packet);
	const struct {
		struct rpc_packet p;
		size_t bytes;
	} bad[] = {
		{ { RPC_ECHO, 0, 0 }, 0 },
		{ { RPC_ECHO, 0, 0 }, whole - 1 },
		{ { RPC_ECHO, 0, 0 }, whole + 1 },
		{ { RPC_CALLS, 0, 0 }, whole },
		{ { RPC_SAVE, 0, 0 }, whole },
		{ { RPC_ECHO, 1, 0 }, whole },
		{ { RPC_ECHO, INT32_MIN, 0 }, whole },
	};

	for (size_t i = 0; i < ARRAY_LEN(bad); i++) {
		assert_int_equal(rpc_post(c, RPC_ECHO, 0), 0);
		reply_bytes(bad[i].p, bad[i].bytes);
		assert_int_equal(rpc_await(c, RPC_ECHO, LONG_US, NULL), -EPIPE);
		assert_false(rpc_serves(c, RPC_ECHO));
		assert_int_equal(end(state), 0);
		assert_int_equal(begin(state), 0);
	}
}

static void test_the_exit_of_qemu_ends_the_calls(__attribute__((unused)) void **state)
{
	rpc_listen(c, RPC_STOP, on_reply, NULL);
	assert_int_equal(rpc_post(c, RPC_STOP, 0), 0);
	shutdown(theirs[RPC_FD_SOCKET], SHUT_RDWR);
	qb_loop_run(loop);
	assert_int_equal(heard_rc, -EPIPE);
}

static void test_qemu_cannot_shorten_the_file(__attribute__((unused)) void **state)
{
	assert_int_equal(ftruncate(theirs[RPC_FD_FILE], 0), -1);
	assert_int_equal(pwrite(theirs[RPC_FD_FILE], "x", 1, RPC_BULK_OFFSET + 8191), 1);
	assert_int_equal(((char *)rpc_bulk(c))[8191], 'x');
}

#define TEST(fn) cmocka_unit_test_setup_teardown(fn, begin, end)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_a_call_has_one_reply),
		TEST(test_nothing_is_served_without_the_library),
		TEST(test_await_leaves_other_replies_to_the_loop),
		TEST(test_an_invalid_packet_breaks_it),
		TEST(test_the_exit_of_qemu_ends_the_calls),
		TEST(test_qemu_cannot_shorten_the_file),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
