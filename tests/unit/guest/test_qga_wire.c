/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The bytes of the guest agent's channel: left over, cut anywhere, damaged, or without an end. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after those four */
#include <cmocka.h>

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#include "qga_wire.h"
#include "util.h"

#define SYNC "\xff{\"return\": 77}\n"
#define INTERFACES                                                                              \
	"{\"return\": [{\"ip-addresses\": [{\"ip-address\": \"127.0.0.1\"}, "                   \
	"{\"ip-address\": \"::1\"}]}, {\"name\": \"down\"}, 5, {\"ip-addresses\": ["            \
	"{\"ip-address\": \"192.0.2.5\"}, {\"ip-address\": \"fe80::1\"}, {\"ip-address\": 7}, " \
	"{\"ip-address\": \"fe80::2%12\"}, {\"ip-address\": \"169.254.0.1\"}, "                 \
	"{\"ip-address\": \"2001:DB8:0::1\"}, {\"ip-address\": \"192.0.2.5\"}]}]}\r\n"

static struct qga_wire wire;

static void begin(void)
{
	char request[QGA_REQUEST_BYTES];

	assert_true(qga_wire_begin(&wire, 77, request) < sizeof(request));
	assert_int_equal((uint8_t)request[0], 0xff);
}

static enum qga_step take(const char *text, size_t bytes)
{
	return qga_wire_take(&wire, (const uint8_t *)text, bytes);
}

static void only_our_own_sync_counts(__attribute__((unused)) void **state)
{
	static const char old[] = "turn\": 1}\n{\"return\": 77}\n\xff{\"return\": 7}\n"
				  "\xff{\"return\": 770}\n\xff{\"return\": 77}x\n\xff{\"ret" SYNC;

	for (size_t cut = 0; cut < strlen(old); cut++) {
		begin();
		assert_int_equal(take(old, cut), QGA_MORE);
		assert_int_equal(take(old + cut, strlen(old) - cut), QGA_SYNCED);
	}
}

static void addresses_are_formatted_here(__attribute__((unused)) void **state)
{
	char why[QGA_ERROR_BYTES];
	struct qga_addresses a;
	json_t *value;

	begin();
	take(SYNC, strlen(SYNC));
	assert_int_equal(take(INTERFACES, 9), QGA_MORE);
	assert_int_equal(take(&INTERFACES[9], strlen(INTERFACES) - 9), QGA_REPLIED);
	assert_int_equal(qga_wire_reply(&wire, &value, why), 0);
	qga_wire_addresses(value, &a);
	assert_int_equal(a.n, 2);
	assert_string_equal(a.of[0], "192.0.2.5");
	assert_string_equal(a.of[1], "2001:db8::1");
	for (int i = 0; i < 2 * QGA_ADDRESSES_MAX; i++)
		json_array_append_new(value, json_pack("{s:[{s:o}]}", "ip-addresses", "ip-address",
						       json_sprintf("198.51.100.%d", i)));
	qga_wire_addresses(value, &a);
	assert_int_equal(a.n, QGA_ADDRESSES_MAX);
	json_decref(value);
}

static void a_flood_ends_the_exchange(__attribute__((unused)) void **state)
{
	static char flood[QGA_REPLY_MAX];
	char why[QGA_ERROR_BYTES];
	json_t *value;

	memset(flood, '[', sizeof(flood));
	begin();
	for (size_t n = 0; n < QGA_EXCHANGE_MAX; n += sizeof(flood))
		assert_int_equal(take(flood, sizeof(flood)), QGA_MORE);
	assert_int_equal(take(flood, 1), QGA_TOO_MUCH);
	begin();
	take(SYNC, strlen(SYNC));
	assert_int_equal(take(flood, sizeof(flood)), QGA_MORE);
	assert_int_equal(qga_wire_reply(&wire, &value, why), -EBADMSG);
	assert_int_equal(take(flood, 1), QGA_TOO_MUCH);
}

static void damaged_replies_give_only_plain_text(__attribute__((unused)) void **state)
{
	static const char *const replies[] = {
		INTERFACES, "{\"error\": {\"desc\": \"\\u001b[2J \\n \\u202e \xc3\xa4\"}}\n"
	};
	char text[sizeof(INTERFACES)], why[QGA_ERROR_BYTES];
	unsigned int seed = 1;
	struct qga_addresses a;
	json_t *value;

	for (int round = 0; round < 3000; round++) {
		size_t bytes = (size_t)snprintf(text, sizeof(text), "%s", replies[round % 2]);

		for (int n = rand_r(&seed) % 3; n > 0; n--)
			text[(size_t)rand_r(&seed) % bytes] = (char)rand_r(&seed);
		begin();
		take(SYNC, strlen(SYNC));
		if (take(text, bytes) != QGA_REPLIED)
			continue;
		assert_true((qga_wire_reply(&wire, &value, why) == 0) == (value != NULL));
		for (const char *c = why; *c != '\0'; c++)
			assert_in_range(*c, ' ', '~');
		qga_wire_addresses(value, &a);
		for (unsigned int i = 0; i < a.n; i++)
			assert_int_equal(strspn(a.of[i], "0123456789abcdef.:"), strlen(a.of[i]));
		json_decref(value);
	}
}

int main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_our_own_sync_counts),
		cmocka_unit_test(addresses_are_formatted_here),
		cmocka_unit_test(a_flood_ends_the_exchange),
		cmocka_unit_test(damaged_replies_give_only_plain_text),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
