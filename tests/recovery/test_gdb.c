/* SPDX-License-Identifier: GPL-2.0-or-later */
/* test_gdb.c - the client of QEMU's stub against a scripted one at the other end of a pair. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include <errno.h>
#include <pthread.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <unistd.h>

#include "gdb.h"
#include "util.h"

struct stub {
	int fd, client;
	const char *answers[8]; /* one for each packet; NULL: none */
	int times;		/* the first one so often, before the others */
	char heard[65536];
	pthread_t thread;
};

/* Reads packets until the other end closes. */
static void *run(void *data)
{
	struct stub *s = data;
	size_t n = 0, at = 0;
	int packets = 0;
	ssize_t r;

	while ((r = read(s->fd, s->heard + n, sizeof(s->heard) - 1 - n)) > 0) {
		n += (size_t)r;
		for (char *end; (end = memchr(s->heard + at, '#', n - at)) != NULL &&
		     end + 3 <= s->heard + n; at = (size_t)(end + 3 - s->heard)) {
			int i = packets < s->times ? 0 : packets - s->times + 1;
			const char *a = i < (int)ARRAY_LEN(s->answers) ? s->answers[i] : NULL;

			packets++;
			if (a != NULL && write(s->fd, a, strlen(a)) < 0)
				return NULL;
		}
	}
	return NULL;
}

static void start(struct stub *s, struct gdb *g)
{
	int pair[2];

	assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, pair), 0);
	s->fd = pair[1];
	s->client = pair[0];
	assert_int_equal(pthread_create(&s->thread, NULL, run, s), 0);
	gdb_init(g, pair[0]);
}

static void end(struct stub *s)
{
	shutdown(s->client, SHUT_WR);
	pthread_join(s->thread, NULL);
	close(s->client);
	close(s->fd);
}

static void packets_have_their_sum(void **state)
{
	char out[32];

	(void)state;
	assert_int_equal(gdb_packet(out, sizeof(out), "c"), 5);
	assert_string_equal(out, "$c#63");
	assert_int_equal(gdb_packet(out, 5, "c"), 0);
}

/* What was left of the last talk comes first: an acknowledgement, a stop, an answer. */
static void registers_are_read(void **state)
{
	struct stub s = { .fd = -1, .times = 1 };
	struct gdb_regs r;
	struct gdb g;
	char *text = malloc(2048);

	(void)state;
	strcpy(text, "+$OK#9a$T02thread:01;#04$");
	for (int i = 0; i < 240; i++)
		sprintf(text + strlen(text), "%02x", i == 16 * 8 + 1 ? 0x40 : i == 172 ? 5 : 0);
	strcat(text, "#00");
	s.answers[0] = text;
	start(&s, &g);
	assert_int_equal(gdb_read_regs(&g, &r), 0);
	assert_int_equal(r.r[GDB_RIP], 0x4000);
	assert_int_equal(r.gs_base, 5);
	end(&s);
	assert_string_equal(s.heard, "$qC#b4$g#67");
	free(text);
}

static void changes_go_together(void **state)
{
	struct stub s = { .answers = { "+$OK#9a", "+$T05thread:01;#07" }, .times = 3 };
	static const uint8_t data[3] = { 1, 2, 0xff };
	struct gdb g;

	(void)state;
	start(&s, &g);
	gdb_set_reg(&g, GDB_RIP, 0x1234);
	gdb_write(&g, 0x1000, data, sizeof(data));
	gdb_break_at(&g, 0xffffffff81000000, true);
	assert_int_equal(gdb_flush(&g), 0);
	assert_int_equal(gdb_go_on(&g), 0);
	/* what came together with the acknowledgement is not lost */
	assert_int_equal(gdb_hit(&g), 1);
	assert_int_equal(gdb_hit(&g), 0);
	end(&s);
	assert_string_equal(s.heard, "$P10=3412000000000000#f8$M1000,3:0102ff#36"
			    "$Z1,ffffffff81000000,1#cd$c#63");
}

static void a_refusal_is_told(void **state)
{
	struct stub s = { .answers = { "$OK#9a", "$E22#a9" }, .times = 1 };
	struct gdb g;

	(void)state;
	start(&s, &g);
	gdb_set_reg(&g, GDB_RIP, 1);
	gdb_set_reg(&g, GDB_RSP, 1);
	assert_int_equal(gdb_flush(&g), -EPROTO);
	end(&s);
}

/* With KVM the answer is an empty packet. */
static void watchpoints_are_tried(void **state)
{
	struct stub with = { .answers = { "+$OK#9a" }, .times = 2 };
	struct stub without = { .answers = { "+$#00" }, .times = 1 };
	struct gdb g;

	(void)state;
	start(&with, &g);
	assert_int_equal(gdb_can_watch(&g, 0x1000), 1);
	end(&with);
	assert_string_equal(with.heard, "$Z3,1000,1#d7$z3,1000,1#f7");
	start(&without, &g);
	assert_int_equal(gdb_can_watch(&g, 0x1000), 0);
	end(&without);
	assert_string_equal(without.heard, "$Z3,1000,1#d7");
}

static uint64_t time_of_day_us(void)
{
	struct timeval t;

	gettimeofday(&t, NULL);
	return (uint64_t)t.tv_sec * 1000000 + (uint64_t)t.tv_usec;
}

static void a_stop_is_news_unless_we_went_on_since(void **state)
{
	struct stub s = { .answers = { "+" }, .times = 1 };
	unsigned int tries = 0;
	struct gdb g;

	(void)state;
	start(&s, &g);
	assert_false(gdb_is_past(&g, 1));
	assert_int_equal(gdb_go_on(&g), 0);
	end(&s);
	assert_false(gdb_is_past(&g, g.went_us + 1));
	do { /* again, if this process has had to wait */
		assert_in_range(tries++, 0, 1000);
		g.went_us = time_of_day_us();
	} while (!gdb_is_past(&g, g.went_us - 1));
	g.went_us += UINT64_C(3600000000); /* the clock was set back by an hour */
	assert_false(gdb_is_past(&g, g.went_us - 1));
}

static void silence_ends(void **state)
{
	struct stub s = { .answers = { NULL } };
	struct gdb_regs r;
	struct gdb g;

	(void)state;
	start(&s, &g);
	assert_int_equal(gdb_read_regs(&g, &r), -ETIMEDOUT);
	shutdown(s.fd, SHUT_RDWR);
	assert_int_equal(gdb_read_regs(&g, &r), -ECONNRESET);
	end(&s);
}

static void *chatter(void *data)
{
	static const char text[] = "$T02#b6$OK#9a";

	while (send(*(int *)data, text, sizeof(text) - 1, MSG_NOSIGNAL) > 0)
		;
	return NULL;
}

static void chatter_ends(void **state)
{
	struct gdb_regs r;
	pthread_t thread;
	struct gdb g;
	int pair[2];

	(void)state;
	assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, pair), 0);
	assert_int_equal(pthread_create(&thread, NULL, chatter, &pair[1]), 0);
	gdb_init(&g, pair[0]);
	alarm(60);
	assert_int_equal(gdb_read_regs(&g, &r), -ETIMEDOUT);
	assert_int_equal(gdb_hit(&g), 0);
	alarm(0);
	close(pair[0]);
	pthread_join(thread, NULL);
	close(pair[1]);
}

static void a_guest_runs_only_when_the_stub_says_so(void **state)
{
	struct stub s = { .answers = { NULL } };
	struct gdb g;

	(void)state;
	start(&s, &g);
	assert_int_equal(gdb_go_on(&g), -ETIMEDOUT);
	end(&s);
}

static void too_much_at_once_is_refused(void **state)
{
	struct stub s = { .answers = { "$OK#9a" }, .times = 100 };
	static const uint8_t data[GDB_PACKET_MAX];
	struct gdb g;

	(void)state;
	start(&s, &g);
	gdb_write(&g, 0x1000, data, sizeof(data));
	assert_int_equal(gdb_flush(&g), -EMSGSIZE);
	end(&s);
	assert_string_equal(s.heard, "");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(packets_have_their_sum),
		cmocka_unit_test(registers_are_read),
		cmocka_unit_test(changes_go_together),
		cmocka_unit_test(a_refusal_is_told),
		cmocka_unit_test(watchpoints_are_tried),
		cmocka_unit_test(a_stop_is_news_unless_we_went_on_since),
		cmocka_unit_test(silence_ends),
		cmocka_unit_test(chatter_ends),
		cmocka_unit_test(a_guest_runs_only_when_the_stub_says_so),
		cmocka_unit_test(too_much_at_once_is_refused),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
