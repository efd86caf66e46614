/* SPDX-License-Identifier: GPL-2.0-or-later */
/* test_conn_rest.c - an owner that takes frames more slowly than they come: after
 * conn_rest() the loop turns before the next one, after conn_wait() it is called for;
 * nothing is lost. */
#include "conn_priv.h"
#include "conn_world.h"

static struct owner server, client;
static uint64_t turns, rested_in; /* of the loop */
static unsigned int calls;
static bool turning;

static void count_turn(void *data)
{
	qb_loop_timer_handle h;

	(void)data;
	turns++;
	if (turning)
		qb_loop_timer_add(loop, QB_LOOP_HIGH, 0, NULL, count_turn, &h);
}

/* Each third call is not done with its frame. */
static void rest(struct owner *o, struct conn *c, unsigned int type)
{
	bool again = ++calls % 3 == 0;

	(void)type;
	assert_true(turns > rested_in);
	rested_in = turns;
	if (again)
		o->expect--;
	conn_rest(c, again);
}

static bool all_is_there(void *arg)
{
	(void)arg;
	return server.expect == client.to_send;
}

static bool is_down(void *arg)
{
	return ((struct owner *)arg)->downs > 0;
}

static void start(struct conn_listener **l, uint32_t timeout_ms)
{
	struct conn_params p = params_of(&server), q = params_of(&client);
	struct sockaddr_in address;

	memset(&server, 0, sizeof(server));
	memset(&client, 0, sizeof(client));
	calls = 0;
	turns = 1;
	rested_in = 0;
	turning = true;
	count_turn(NULL);
	server.on_frame = rest;
	client.to_send = 60;
	p.timeout_ms = q.timeout_ms = timeout_ms;
	p.heartbeat_ms = q.heartbeat_ms = timeout_ms / 2;
	*l = listen_at(&p, &address);
	connect_to(&q, &address);
}

static void the_loop_turns_before_the_next_frame(void **state)
{
	struct conn_listener *l;

	(void)state;
	start(&l, 400000);
	run_until(all_is_there, NULL);
	assert_int_equal(server.frames, calls);
	assert_true(calls > 60);
	turning = false;
	conn_close(client.c);
	conn_close(server.c);
	conn_listener_close(l);
	settle();
}

/* What came before the end is taken first. */
static void the_end_comes_behind_what_was_left(void **state)
{
	struct conn_listener *l;

	(void)state;
	start(&l, 400000);
	client.to_send = 12;
	while (client.sent < client.to_send || conn_unsent_bytes(client.c) > 0)
		settle(); /* conn_close() sends only what goes at once */
	conn_close(client.c);
	run_until(is_down, &server);
	assert_int_equal(server.expect, 12);
	turning = false;
	conn_listener_close(l);
	settle();
}

static struct conn *waiting;

static void go_on(void *data)
{
	struct conn *c = waiting;

	(void)data;
	waiting = NULL;
	conn_go_on(c);
}

/* Each frame waits once. */
static void wait_once(struct owner *o, struct conn *c, unsigned int type)
{
	qb_loop_timer_handle h;

	(void)type;
	assert_null(waiting); /* nothing comes meanwhile */
	if (++calls % 2 == 0)
		return;
	o->expect--;
	waiting = c;
	conn_wait(c);
	qb_loop_timer_add(loop, QB_LOOP_LOW, 1000000u, NULL, go_on, &h);
}

static void a_frame_waits_until_it_is_called_for(void **state)
{
	struct conn_listener *l;

	(void)state;
	start(&l, 400000);
	server.on_frame = wait_once;
	run_until(all_is_there, NULL);
	assert_int_equal(server.frames, calls);
	assert_int_equal(calls, 2 * client.to_send);
	turning = false;
	conn_close(client.c);
	conn_close(server.c);
	conn_listener_close(l);
	settle();
}

static void wait_for_good(struct owner *o, struct conn *c, unsigned int type)
{
	(void)type;
	o->expect--;
	o->on_frame = NULL;
	waiting = c;
	conn_wait(c);
}

static bool has_hung_up(void *arg)
{
	(void)arg;
	return server.downs > 0 || (waiting != NULL && waiting->hung_up_ns != 0);
}

/* The server's next heartbeat meets a closed socket, and brings the reset. */
static void hang_up_during_a_wait(struct conn_listener **l)
{
	start(l, 2000);
	waiting = NULL;
	server.on_frame = wait_for_good;
	client.to_send = 2;
	while (waiting == NULL || client.sent < client.to_send || conn_unsent_bytes(client.c) > 0)
		settle();
	conn_close(client.c);
	run_until(has_hung_up, NULL);
	assert_int_equal(server.downs, 0);
}

static void the_last_frames_outlast_a_hang_up_during_a_wait(void **state)
{
	struct conn_listener *l;

	(void)state;
	hang_up_during_a_wait(&l);
	go_on(NULL);
	run_until(is_down, &server);
	assert_int_equal(server.expect, 2);
	turning = false;
	conn_listener_close(l);
	settle();
}

static void a_wait_that_lasts_does_not_hide_a_hang_up(void **state)
{
	struct conn_listener *l;

	(void)state;
	hang_up_during_a_wait(&l);
	run_until(is_down, &server);
	assert_int_equal(server.expect, 0);
	waiting = NULL;
	turning = false;
	conn_listener_close(l);
	settle();
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(
			a_frame_waits_until_it_is_called_for, set_up, take_down),
		cmocka_unit_test_setup_teardown(
			the_loop_turns_before_the_next_frame, set_up, take_down),
		cmocka_unit_test_setup_teardown(
			the_end_comes_behind_what_was_left, set_up, take_down),
		cmocka_unit_test_setup_teardown(
			the_last_frames_outlast_a_hang_up_during_a_wait, set_up, take_down),
		cmocka_unit_test_setup_teardown(
			a_wait_that_lasts_does_not_hide_a_hang_up, set_up, take_down),
	};
	int failed;

	open_log();
	failed = run_twice(tests);
	qb_log_fini();
	return failed;
}
