/* SPDX-License-Identifier: GPL-2.0-or-later */
/* test_connections.c - a thread that ends takes its own connection along, and nobody else's. */
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

#include "connections.h"
#include "flat_kernel.h"

#define TASK 0x10000u
#define FILES 0x11000u
#define OF(fd) (0x20000u + 0x1000u * (fd))
#define LISTENS 3
#define OURS 4
#define OTHER 5

static struct regs u;
static struct connections suspects;

static void attend(unsigned int fd, bool waits)
{
	set(OF(fd), SOCKET_QUEUE, waits ? TASK : OF(fd) + k.member[SOCKET_QUEUE]);
}

static void open_socket(unsigned int fd, uint64_t state)
{
	ram[FILES / 8 + fd] = OF(fd);
	set(OF(fd), FILE_PRIVATE, OF(fd));
	set(OF(fd), SOCKET_FILE, OF(fd));
	set(OF(fd), SOCKET_SOCK, OF(fd));
	set(OF(fd), SOCK_PROTOCOL, IPPROTO_TCP);
	set(OF(fd), SOCK_PORT, 7000);
	set(OF(fd), SOCK_STATE, state);
	attend(fd, false);
}

/* Two connections between which nothing tells. */
static int setup(__attribute__((unused)) void **state)
{
	flat_kernel();
	set(TASK, TASK_FILES, TASK);
	set(TASK, FILES_TABLE, TASK);
	set(TASK, TABLE_SIZE, 64);
	set(TASK, TABLE_FILES, FILES);
	open_socket(LISTENS, TCP_LISTEN);
	open_socket(OURS, TCP_ESTABLISHED);
	open_socket(OTHER, TCP_ESTABLISHED);
	u = (struct regs){ .r = { [R_RAX] = LISTENS, [R_RBX] = OURS, [R_RCX] = OTHER } };
	return 0;
}

static int left(void)
{
	return connections_left(&k, TASK, &suspects);
}

static int suspected_and_left(void)
{
	struct program p = { .k = &k, .mm = TASK, .tables = k.tables };

	connections_suspect(&p, TASK, &u, &suspects);
	return left();
}

static void of_two_none_is_taken_until_one_is_served(void **state)
{
	for (int how = 0; how < 3; how++) {
		setup(state);
		assert_int_equal(suspected_and_left(), -1);
		if (how == 0)
			attend(OTHER, true);
		else
			set(OF(OTHER), how == 1 ? SOCK_READ : SOCK_WRITTEN, 9);
		assert_int_equal(left(), OURS);
	}
}

static void what_cannot_be_its_own_does_not_count(void **state)
{
	static const struct {
		enum kernel_member member;
		uint64_t value;
	} other[] = {
		{ SOCKET_QUEUE, TASK }, { SOCK_PORT, 40000 }, { SOCK_PROTOCOL, IPPROTO_UDP },
		{ SOCKET_FILE, 0 }, { SOCK_STATE, TCP_FIN_WAIT2 },
	};

	for (size_t i = 0; i < sizeof(other) / sizeof(*other); i++) {
		setup(state);
		set(OF(OTHER), other[i].member, other[i].value);
		assert_int_equal(suspected_and_left(), OURS);
		u.r[R_RBX] = 0;
		assert_int_equal(suspected_and_left(), -1);
	}
}

static void a_user_who_hung_up_costs_no_other_one(void **state)
{
	setup(state);
	set(OF(OURS), SOCK_STATE, TCP_CLOSE_WAIT);
	assert_int_equal(suspected_and_left(), -1);
}

static void numbers_of_the_guest_are_bounded(void **state)
{
	setup(state);
	set(TASK, TABLE_SIZE, UINT32_MAX);
	assert_int_equal(suspected_and_left(), -1);
	memset(&suspects, 0xff, sizeof(suspects));
	assert_int_equal(left(), -1);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(of_two_none_is_taken_until_one_is_served),
		cmocka_unit_test(what_cannot_be_its_own_does_not_count),
		cmocka_unit_test(a_user_who_hung_up_costs_no_other_one),
		cmocka_unit_test(numbers_of_the_guest_are_bounded),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
