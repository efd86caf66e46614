/* SPDX-License-Identifier: GPL-2.0-or-later */
/* test_conn_listen.c - a listener whose address comes later than it does, in a
 * network namespace of the test's own. */
#include "conn_world.h"

#include "../netns.h"

#define LATE "192.0.2.1"
#define LATE6 "2001:db8::1"

static struct owner server, client;

static bool both_up(void *arg)
{
	(void)arg;
	return server.ups > 0 && client.ups > 0;
}

static bool listens(void *arg)
{
	return conn_listener_waits(arg)[0] == '\0';
}

static int set_up_net(void **state)
{
	memset(&server, 0, sizeof(server));
	memset(&client, 0, sizeof(client));
	if (enter_new_netns() < 0 ||
	    system("ip link add v0 type veth peer name v1 && "
		   "ip link set v0 up && ip link set v1 up") != 0)
		return -1;
	return set_up(state);
}

static struct conn_listener *listen_on(const void *addr, socklen_t bytes)
{
	struct conn_params p = params_of(&server);
	struct conn_listener *l = NULL;
	char err[256] = "";

	if (conn_listen(&l, &p, addr, bytes, err, sizeof(err)) < 0)
		fail_msg("%s", err);
	return l;
}

static void expect_connection(const void *addr, socklen_t bytes)
{
	struct conn_params p = params_of(&client);
	struct conn *c;
	char err[256];

	assert_int_equal(conn_connect(&c, &p, addr, bytes, err, sizeof(err)),
			 0);
	run_until(both_up, NULL);
	conn_close(client.c);
	conn_close(server.c);
}

static void address_that_comes_late_is_listened_on(void **state)
{
	struct sockaddr_in a = loopback(7070);
	struct conn_listener *l;

	(void)state;
	assert_int_equal(inet_pton(AF_INET, LATE, &a.sin_addr), 1);
	l = listen_on(&a, sizeof(a));
	assert_string_equal(conn_listener_waits(l), "cannot listen on " LATE
			    ":7070 yet: this host does not have the address");
	assert_non_null(strstr(log_text, "cannot listen on " LATE));
	assert_int_equal(system("ip addr add " LATE "/24 dev v0"), 0);
	run_until(listens, l);
	expect_connection(&a, sizeof(a));
	conn_listener_close(l);
}

/* The kernel looks for duplicates for a second or two; until then the address
 * is there, but cannot be bound. */
static void tentative_address_is_waited_for(void **state)
{
	struct sockaddr_in6 a = { .sin6_family = AF_INET6,
				  .sin6_port = htons(7070) };
	struct conn_listener *l;

	(void)state;
	assert_int_equal(inet_pton(AF_INET6, LATE6, &a.sin6_addr), 1);
	if (system("ip addr add " LATE6 "/64 dev v0") != 0) {
		print_message("no IPv6 here\n");
		skip();
	}
	l = listen_on(&a, sizeof(a));
	run_until(listens, l);
	expect_connection(&a, sizeof(a));
	conn_listener_close(l);
}

static void close_while_it_waits(void **state)
{
	struct sockaddr_in a = loopback(7070);
	struct conn_listener *l;

	(void)state;
	assert_int_equal(inet_pton(AF_INET, LATE, &a.sin_addr), 1);
	l = listen_on(&a, sizeof(a));
	conn_listener_close(l);
	settle();
}

/* Nobody but an administrator can mend that; so it is said at once. */
static void port_in_use_fails_at_once(void **state)
{
	struct conn_params p = params_of(&server);
	struct sockaddr_in a = loopback(7070);
	struct conn_listener *first = listen_on(&a, sizeof(a)), *l;
	char err[256] = "";

	(void)state;
	assert_int_equal(conn_listen(&l, &p, (struct sockaddr *)&a, sizeof(a),
				     err, sizeof(err)), -EADDRINUSE);
	assert_null(l);
	assert_string_equal(err, "cannot listen on 127.0.0.1:7070: Address "
				 "already in use");
	conn_listener_close(first);
}

#define NET(f) cmocka_unit_test_setup_teardown(f, set_up_net, take_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		NET(address_that_comes_late_is_listened_on),
		NET(tentative_address_is_waited_for),
		NET(close_while_it_waits),
		NET(port_in_use_fails_at_once),
	};

	if (enter_new_netns() < 0) {
		puts("no network namespace of our own: skipped");
		return 77;
	}
	open_log();
	return run_twice(tests);
}
