/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Differences between configurations, and the values that a peer sends of its own. */
#include "../config_lines.h"
#include "handshake.h"
#include "peer_config.h"
#include "vm_config_diff.h"

static char found[1024];

static void note(void *ctx, const char *name, const char *before, const char *after)
{
	size_t at = strlen(found);

	(void)ctx;
	snprintf(found + at, sizeof(found) - at, "%s:%s>%s;", name, before != NULL ? before : "-",
		 after != NULL ? after : "-");
}

static void meanings_are_compared_in_their_order(void **state)
{
	static const char *const cases[][3] = {
		{ "cpus = 1", "", "" },
		{ "interval = 1000", "Interval=1s # the same", "" },
		{ "", "cpus = 2\ninterval = 25", "cpus:1>2;interval:auto>25ms;" },
		{ "cpu = Haswell", "", "cpu:Haswell>-;" },
		{ "qemu_arg = -no-hpet -usb", "qemu_arg = -usb", "qemu_arg:-no-hpet>-;" },
		{ "qemu_arg = -no-hpet -usb", "qemu_arg = -usb -no-hpet",
		  "qemu_arg:-no-hpet>-usb;qemu_arg:-usb>-no-hpet;" },
	};

	(void)state;
	for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
		struct vm_config *a = accepted(cases[i][0]), *b = accepted(cases[i][1]);

		found[0] = '\0';
		assert_true(vm_config_diff(a, b, note, NULL) >= 0);
		assert_string_equal(found, cases[i][2]);
		vm_config_free(a);
		vm_config_free(b);
	}
}

static void keys_of_another_version_are_ignored(void **state)
{
	(void)state;
	assert_int_equal(config_diff("cpus = 1\ncpu = a\n", "cpus = 1\nnewer = 2\n", NULL, NULL),
			 0);
	assert_int_equal(config_diff("cpus = 1\ncpu = a\n", "cpus = 1\ncpu", NULL, NULL), 1);
}

static void a_peer_sends_only_printable_lines(void **state)
{
	struct peer_config p = { 0 };

	(void)state;
	peer_config_reset(&p, true);
	assert_int_equal(peer_config_receive(&p, (const uint8_t *)"cpu\033", 4), -EBADMSG);
	assert_int_equal(peer_config_receive(&p, (const uint8_t *)"cpu\0", 4), -EBADMSG);
	assert_int_equal(peer_config_receive(&p, (const uint8_t *)"cpu\n", 4), 0);
	assert_string_equal(p.peer, "cpu\n");
	peer_config_free(&p);
}

static void random_texts_differ_alike_in_both_directions(void **state)
{
	static const char *const parts[] = {
		"cpu", "cpus", " = ", " =", "\n", "\n", "a", "b", " "
	};
	unsigned int seed = 1;

	(void)state;
	for (int round = 0; round < 2000; round++) {
		char text[2][128] = { "", "" }, longer[130];

		for (int side = 0; side < 2; side++)
			for (int n = rand_r(&seed) % 24, at = 0; n > 0; n--)
				at += sprintf(text[side] + at, "%s",
					      parts[(size_t)rand_r(&seed) % ARRAY_LEN(parts)]);
		assert_int_equal(config_diff(text[0], text[0], NULL, NULL), 0);
		snprintf(longer, sizeof(longer), "%s\n", text[0]);
		assert_int_equal(config_diff(text[0], longer, NULL, NULL), 0);
		assert_int_equal(config_diff(text[0], text[1], NULL, NULL),
				 config_diff(text[1], text[0], NULL, NULL));
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(meanings_are_compared_in_their_order),
		cmocka_unit_test(keys_of_another_version_are_ignored),
		cmocka_unit_test(a_peer_sends_only_printable_lines),
		cmocka_unit_test(random_texts_differ_alike_in_both_directions),
	};

	return cmocka_run_group_tests(tests, make_dir, drop_dir);
}
