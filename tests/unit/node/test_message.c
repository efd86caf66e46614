/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the boundary between nodes lets through, and how it names the rest. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <errno.h>
#include <string.h>

#include "node/node_session.h"
#include "util.h"

MESSAGE(part, (COUNT, size, NEEDED, 9));
MESSAGE(sample, (TEXT, name, NEEDED), (INT, port, NEEDED, 1, 65535), (PACKED, file, NULLABLE),
	(BOOL, flag, OPTIONAL), (MAYBE, known, OPTIONAL), (INT, bytes, OPTIONAL, -1, 100),
	(LINE, why, OPTIONAL), (WORD, step, OPTIONAL, "up down"), (BYTES, key, OPTIONAL),
	(RECORD, first, OPTIONAL, part), (LIST, parts, OPTIONAL, part),
	(MAP, named, OPTIONAL, part), (LINES, lines, OPTIONAL), (INTS, numbers, OPTIONAL));
NODE_DECLARE(echo, sample, sample);

#define LEAST "\"name\": \"web\", \"port\": 1, \"file\": null"

static char err[512];
static unsigned int served;

static int serve_echo(struct node_call *c, const struct sample *q, struct sample *r)
{
	served++;
	*r = *q;
	r->head = (struct message_head){};
	return q->flag ? NODE_FAIL(c, -EIO, "as \033asked") : 0;
}
NODE_DEFINE(echo, "echo", nullptr, 0);

static int unpack(const char *text, struct sample *s)
{
	json_t *j = json_loads(text, 0, nullptr);
	const int rc = message_unpack(&sample_type, j, MESSAGE_WHOLE, s, err, sizeof(err));

	assert_non_null(j);
	json_decref(j);
	return rc;
}

static void a_wrong_member_is_named(void **)
{
	static const char *const cases[][2] = {
		{ "{\"port\": 1, \"file\": null}", "'name' is missing" },
		{ "{\"name\": \"web\", \"port\": 1}", "'file' is missing" },
		{ "{\"name\": null, \"port\": 1, \"file\": null}", "'name' is wrong" },
		{ "{" LEAST ", \"port\": \"1\"}", "'port' is wrong" },
		{ "{" LEAST ", \"port\": 1.0}", "'port' is wrong" },
		{ "{" LEAST ", \"port\": 0}", "'port' is 0, and must be 1 to 65535" },
		{ "{" LEAST ", \"port\": 65536}", "'port' is 65536" },
		{ "{" LEAST ", \"flag\": 1}", "'flag' is wrong" },
		{ "{" LEAST ", \"step\": \"u\"}", "'step' must be one of: up down" },
		{ "{" LEAST ", \"file\": \"=\"}", "'file' is not base64" },
		{ "{" LEAST ", \"file\": \"YQBi\"}", "'file' is no text" },
		{ "{" LEAST ", \"first\": {}}", "in 'first', the member 'size' is missing" },
		{ "{" LEAST ", \"parts\": [null, {\"size\": -1}]}",
		  "in 'parts', the member 'size' is -1" },
		{ "{" LEAST ", \"parts\": {}}", "'parts' is wrong" },
		{ "{" LEAST ", \"named\": {\"a\": 1}}", "in 'named', an object is expected" },
		{ "{" LEAST ", \"lines\": [null]}", "'lines' is wrong" },
		{ "{" LEAST ", \"numbers\": [\"1\"]}", "'numbers' is wrong" },
	};
	MESSAGE_AUTO struct sample s = {};

	for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
		assert_int_equal(unpack(cases[i][0], &s), -EBADMSG);
		if (strstr(err, cases[i][1]) == nullptr)
			fail_msg("%s: %s", cases[i][0], err);
		assert_string_equal(s.name, "");
	}
}

static void what_is_absent_has_its_default_and_is_left_out(void **)
{
	MESSAGE_AUTO struct sample s = {};
	json_t *again;

	assert_int_equal(unpack("{" LEAST ", \"why\": null, \"newer\": [1]}", &s), 0);
	assert_int_equal(s.bytes, -1);
	assert_int_equal(s.known, MAYBE_UNKNOWN);
	assert_string_equal(s.why, "");
	assert_false(s.first.head.is_set);
	s.bytes = 0;
	s.known = MAYBE_NO;
	again = sample_json(&s);
	assert_int_equal(json_object_size(again), 5);
	assert_true(json_is_null(json_object_get(again, "file")));
	assert_true(json_is_false(json_object_get(again, "known")));
	json_decref(again);
}

static void lines_are_cleaned_and_bytes_are_not(void **)
{
	MESSAGE_AUTO struct sample s = {};

	assert_int_equal(unpack("{" LEAST
				", \"why\": \"\\u001b\", \"lines\": [\"\\n\"], \"key\": \"GwD/\"}",
				&s),
			 0);
	assert_string_equal(s.why, "\\x1b");
	assert_string_equal(json_string_value(json_array_get(s.lines, 0)), "\\x0a");
	assert_int_equal(s.key.bytes, 3);
	assert_memory_equal(s.key.data, "\033\0\377", 3);
}

static enum ctl_exit exchange(const struct sample *q, struct sample *r)
{
	struct node_session own = { .owner = true };
	enum ctl_exit x;

	node_files_init(&own.files, "/nonexistent", "web");
	assert_int_equal(node_exchange((struct node_route){ .own = &own }, op_echo(q, r), &x, err,
				       sizeof(err)),
			 0);
	node_session_end(&own);
	return x;
}

static void only_a_valid_request_reaches_its_operation(void **)
{
	MESSAGE_AUTO struct sample r = {};

	assert_int_equal(exchange(&(struct sample){ .name = "web", .port = 7, .file = "\377" }, &r),
			 CTL_DONE);
	assert_string_equal(r.file, "\377");
	assert_int_equal(exchange(&(struct sample){ .name = "web", .port = 7, .flag = true }, &r),
			 CTL_REFUSED);
	assert_string_equal(err, "as \\x1basked");
	assert_int_equal(r.port, 7);
	assert_int_equal(exchange(&(struct sample){ .name = "web" }, &r), CTL_REFUSED);
	assert_non_null(strstr(err, "the request echo is invalid: the member 'port'"));
	assert_int_equal(exchange(&(struct sample){ .name = "\377", .port = 7 }, &r), CTL_REFUSED);
	assert_non_null(strstr(err, "cannot send 'name'"));
	assert_int_equal(served, 2);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_wrong_member_is_named),
		cmocka_unit_test(what_is_absent_has_its_default_and_is_left_out),
		cmocka_unit_test(lines_are_cleaned_and_bytes_are_not),
		cmocka_unit_test(only_a_valid_request_reaches_its_operation),
	};

	return cmocka_run_group_tests(tests, nullptr, nullptr);
}
