/* SPDX-License-Identifier: GPL-2.0-or-later */
/* test_store_ask.c - remusd's two sockets to its store, against a store that answers in
 * pieces, late, wrongly, or ends. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <errno.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "disk_link.h"
#include "store_ask.h"
#include "util.h"

static qb_loop_t *loop;
static char dir[] = "/tmp/test_store_ask.XXXXXX", path[64];
static int listener, store; /* the store's ends */
static char heard[1000];
static bool (*until)(void);
static uint64_t began_ns;

static void hear(const char *fmt, ...) __attribute__((format(printf, 1, 2)));
static void hear(const char *fmt, ...)
{
	size_t n = strlen(heard);
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(heard + n, sizeof(heard) - n, fmt, ap);
	va_end(ap);
}

/* ---- the loop, turned until a condition holds ---- */

static void turn(void *data)
{
	qb_loop_timer_handle h;

	(void)data;
	if (until() || now_mono_ns() - began_ns > UINT64_C(600000000000))
		qb_loop_stop(loop);
	else
		qb_loop_timer_add(loop, QB_LOOP_LOW, 100000, NULL, turn, &h);
}

static void run_until(bool (*holds)(void))
{
	until = holds;
	began_ns = now_mono_ns();
	turn(NULL);
	if (!holds())
		qb_loop_run(loop);
	assert_true(holds());
}

static const char *wanted;
static bool is_heard(void)
{
	return strcmp(heard, wanted) == 0;
}

static void expect(const char *text)
{
	wanted = text;
	run_until(is_heard);
	heard[0] = '\0';
}

static void store_listens(int type)
{
	struct sockaddr_un a = { .sun_family = AF_UNIX };

	snprintf(path, sizeof(path), "%s/socket", dir);
	strcpy(a.sun_path, path);
	unlink(path);
	listener = socket(AF_UNIX, type, 0);
	assert_int_equal(bind(listener, (struct sockaddr *)&a, sizeof(a)), 0);
	assert_int_equal(listen(listener, 1), 0);
}

static void store_accepts(void)
{
	store = accept(listener, NULL, NULL);
	assert_true(store >= 0);
	close(listener);
}

static int set_up(void **state)
{
	(void)state;
	loop = qb_loop_create();
	heard[0] = '\0';
	return 0;
}

static int take_down(void **state)
{
	(void)state;
	close(store);
	qb_loop_destroy(loop);
	return 0;
}

/* ---- questions ---- */

static struct store_ask *ask;

static void on_answer(void *ctx, int rc, const char *text)
{
	hear("%s %d '%s'; ", (const char *)ctx, rc, text);
	if (strcmp(ctx, "last") == 0) {
		store_ask_close(ask);
		ask = NULL;
	}
}

static void on_lost(void *ctx, const char *why)
{
	(void)ctx;
	hear("lost: %s", why);
	store_ask_close(ask);
	ask = NULL;
}

static void open_ask(void)
{
	store_listens(SOCK_STREAM);
	assert_int_equal(store_ask_open(&ask, loop, path, on_lost, NULL), 0);
	store_accepts();
}

static void store_reads(const char *text)
{
	char buf[200];
	ssize_t n = recv(store, buf, sizeof(buf) - 1, 0);

	assert_true(n > 0);
	buf[n] = '\0';
	assert_string_equal(buf, text);
}

static void store_says(const char *text)
{
	assert_int_equal(write(store, text, strlen(text)), strlen(text));
}

static void answers_come_in_order_in_any_pieces(void **state)
{
	(void)state;
	open_ask();
	assert_true(store_ask_waits_ns(ask) == 0);
	store_ask_number(ask, "seal", 18446744073709551615u, on_answer, "a");
	store_ask(ask, "valve open", NULL, NULL);
	store_ask(ask, "status", on_answer, "b");
	store_ask(ask, "through", on_answer, "last");
	store_ask(ask, "status", on_answer, "never");
	assert_true(store_ask_waits_ns(ask) > 0);
	store_reads("seal 18446744073709551615\nvalve open\nstatus\nthrough\nstatus\n");
	store_says("ok extents=3 byt");
	store_says("es=4\nok\nerror no ");
	expect("a 0 'extents=3 bytes=4'; ");
	/* Closed from inside an answer: the one behind it does not come. */
	store_says("room\nok\nok mode=held\n");
	expect("b -5 'no room'; last 0 ''; ");
	assert_null(ask);
}

static void nonsense_and_an_end_are_told_once(void **state)
{
	(void)state;
	open_ask();
	store_says("ok\n"); /* to no question */
	expect("lost: the disk store sent an unexpected message");
	close(store);
	open_ask();
	store_ask(ask, "status", on_answer, "a");
	close(store);
	expect("lost: the store has closed its control socket");
	open_ask();
	store_ask(ask, "status", on_answer, "a");
	store_says("hello\n");
	expect("lost: the disk store sent an unexpected message");
}

static void a_store_that_reads_nothing_is_lost(void **state)
{
	(void)state;
	open_ask();
	for (int i = 0; i < 1000; i++)
		store_ask(ask, "status", NULL, NULL);
	expect("lost: the store does not read its control socket");
}

/* ---- frames ---- */

static struct disk_link *link_;
static unsigned int rooms;

static void on_frames(void *ctx)
{
	(void)ctx;
	hear("frames; ");
}

static void on_room(void *ctx)
{
	(void)ctx;
	rooms++;
}

static void on_said(void *ctx, unsigned int type, uint64_t number, const char *text)
{
	(void)ctx;
	hear("%u %llu '%s'; ", type, (unsigned long long)number, text);
}

static void on_down(void *ctx)
{
	(void)ctx;
	hear("down");
	disk_link_close(link_);
	link_ = NULL;
}

static const struct disk_link_events events = {
	.frames = on_frames, .room = on_room, .said = on_said, .down = on_down,
};

static void open_link(void)
{
	uint8_t buf[STORE_FRAME_SMALL_MAX];
	struct store_frame f;
	ssize_t n;

	store_listens(SOCK_SEQPACKET);
	assert_int_equal(disk_link_open(&link_, loop, path, STORE_FRAME_SEND, 7, &events,
					NULL), 0);
	store_accepts();
	n = recv(store, buf, sizeof(buf), 0);
	assert_int_equal(store_frame_get(buf, (size_t)n, &f), 0);
	assert_int_equal(f.type, STORE_FRAME_SEND);
	assert_int_equal(f.number, 7);
}

static void store_sends(unsigned int type, size_t payload)
{
	uint8_t *frame = calloc(1, STORE_FRAME_HEADER_BYTES + payload);

	store_frame_put_header(frame, type, payload);
	frame[STORE_FRAME_HEADER_BYTES] = 9;
	assert_int_equal(send(store, frame, STORE_FRAME_HEADER_BYTES + payload, 0),
			 STORE_FRAME_HEADER_BYTES + payload);
	free(frame);
}

/* What is for the other node waits until it is fetched; what the store says itself comes
 * by itself, but never past a frame. */
static void frames_wait_and_words_come(void **state)
{
	static uint8_t buf[STORE_FRAME_MAX];
	uint8_t small[STORE_FRAME_SMALL_MAX];
	uint64_t epoch;

	(void)state;
	open_link();
	send(store, small, store_frame_put(small, STORE_FRAME_PLAN, 1), 0);
	store_sends(STORE_FRAME_DATA, STORE_FRAME_MAX - STORE_FRAME_HEADER_BYTES);
	store_sends(STORE_FRAME_END, 24);
	send(store, small, store_frame_put(small, STORE_FRAME_COPIED, 5), 0);
	expect("202 1 ''; frames; ");
	assert_int_equal(disk_link_peek(link_), STORE_FRAME_DATA);
	assert_int_equal(disk_link_next(link_, buf, &epoch), STORE_FRAME_MAX);
	assert_int_equal(epoch, 0);
	assert_int_equal(disk_link_peek(link_), STORE_FRAME_END);
	assert_int_equal(disk_link_next(link_, buf, &epoch), 32);
	assert_int_equal(epoch, 9);
	assert_int_equal(disk_link_peek(link_), 0);
	expect("204 5 ''; ");
	store_sends(STORE_FRAME_STATE, 1);
	expect("frames; ");
	close(store);
	assert_int_equal(disk_link_next(link_, buf, &epoch), 9);
	assert_int_equal(disk_link_peek(link_), 0);
	expect("down");
}

/* ... also where it had not read all that it was sent. */
static void the_reason_of_an_end_comes_before_it(void **state)
{
	uint8_t frame[STORE_FRAME_HEADER_BYTES + 4] = { 0 };
	char want[40];

	(void)state;
	open_link();
	assert_int_equal(disk_link_put(link_, STORE_FRAME_STATE, frame, 1), 0);
	store_frame_put_header(frame, STORE_FRAME_FAILED, 4);
	memcpy(frame + STORE_FRAME_HEADER_BYTES, "full", 4);
	assert_int_equal(send(store, frame, sizeof(frame), 0), sizeof(frame));
	close(store);
	snprintf(want, sizeof(want), "%u 0 'full'; down", STORE_FRAME_FAILED);
	expect(want);
}

static bool has_room(void)
{
	return rooms > 0;
}

static void a_full_socket_is_told(void **state)
{
	static uint8_t payload[STORE_FRAME_MAX - STORE_FRAME_HEADER_BYTES],
		buf[STORE_FRAME_MAX];
	unsigned int put = 0;

	(void)state;
	open_link();
	while (disk_link_put(link_, STORE_FRAME_DATA, payload, sizeof(payload)) == 0)
		assert_true(++put < 1000);
	assert_true(put > 0);
	for (; put > 0; put--)
		assert_int_equal(recv(store, buf, sizeof(buf), 0), sizeof(buf));
	run_until(has_room);
	assert_int_equal(rooms, 1);
	assert_int_equal(disk_link_put(link_, STORE_FRAME_DATA, payload, 1), 0);
	disk_link_close(link_);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
#define TEST(f) cmocka_unit_test_setup_teardown(f, set_up, take_down)
		TEST(answers_come_in_order_in_any_pieces),
		TEST(nonsense_and_an_end_are_told_once),
		TEST(a_store_that_reads_nothing_is_lost),
		TEST(frames_wait_and_words_come),
		TEST(the_reason_of_an_end_comes_before_it),
		TEST(a_full_socket_is_told),
	};
	int failed;

	if (mkdtemp(dir) == NULL)
		return 1;
	failed = cmocka_run_group_tests(tests, NULL, NULL);
	unlink(path);
	rmdir(dir);
	return failed;
}
