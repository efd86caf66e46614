/* SPDX-License-Identifier: GPL-2.0-or-later */
/* test_recoveries.c - what remusd keeps and logs of what recovery tells. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include "vm_recoveries.h"

static json_t *fault(const char *action)
{
	return json_pack("{s:s, s:s, s:i, s:s, s:s, s:s, s:s}", "event", "fault", "program",
			 "server", "pid", 7, "signal", "SIGSEGV", "at", "0x10", "action", action,
			 "detail", "a read returns 0");
}

static void faults_are_counted_and_kept(void **state)
{
	struct recoveries r = { .records = NULL };
	unsigned int logged = 0;
	char line[300];
	json_t *f, *o;

	(void)state;
	f = json_pack("{s:s, s:s}", "event", "armed", "text", "Linux 6.1");
	assert_true(recoveries_add(&r, f, 1, line, sizeof(line)));
	assert_string_equal(line, "recovery armed: Linux 6.1");
	json_decref(f);
	f = fault("instruction skipped");
	assert_true(recoveries_add(&r, f, 1, line, sizeof(line)));
	assert_string_equal(line,
			    "recovery: server[7]: SIGSEGV at 0x10: instruction skipped: a read "
			    "returns 0");
	for (int i = 0; i < 300; i++)
		logged += recoveries_add(&r, f, 2, line, sizeof(line));
	assert_int_equal(logged, RECOVERIES_LOGGED - 1);
	json_decref(f);
	f = fault("let through");
	recoveries_add(&r, f, 3, line, sizeof(line));
	json_decref(f);
	assert_int_equal(r.count, 301); /* a crash is none that was outlived */
	assert_int_equal(json_array_size(r.records), RECOVERIES_KEPT);
	o = recoveries_to_json(&r, 1000);
	assert_in_range(json_array_size(json_object_get(o, "records")), 3, 10);
	assert_int_equal(json_integer_value(json_object_get(o, "recoveries")), 301);
	json_decref(o);
	recoveries_clear(&r);
}

/* Any process may write to a pipe. */
static void nonsense_does_no_harm(void **state)
{
	static const char *const texts[] = {
		"{}", "{\"event\": 3}", "{\"event\": \"fault\"}",
		"{\"event\": \"fault\", \"pid\": \"x\", \"trace\": 7}",
	};
	struct recoveries r = { .records = NULL };
	char line[300];

	(void)state;
	for (size_t i = 0; i < sizeof(texts) / sizeof(*texts); i++) {
		json_t *f = json_loads(texts[i], 0, NULL);

		assert_non_null(f);
		recoveries_add(&r, f, 1, line, sizeof(line));
		json_decref(f);
	}
	recoveries_clear(&r);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(faults_are_counted_and_kept),
		cmocka_unit_test(nonsense_does_no_harm),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
