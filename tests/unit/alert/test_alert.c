/* SPDX-License-Identifier: GPL-2.0-or-later */
/* test_alert.c - which alerts a sequence of sights gives, and the file of recipients. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include <cmocka.h>

#include "alert.h"
#include "recipients.h"
#include "util.h"

/* A letter is a sight that lasts 15 s, in the order of enum alert_sight.  `!` is a failover, and `.`
 * the primary's farewell. */
static void gives(const char *story, const char *wanted)
{
	static const char sights[] = "-pyuoscxe";
	struct alert_state s = { 0 };
	char told[200] = "";
	uint64_t now_ms = 1;

	for (const char *c = story; *c != '\0'; c++) {
		if (*c == '!')
			assert_true(alert_happens(&s, ALERT_FAILOVER, now_ms));
		else if (*c == '.')
			alert_primary_left(&s);
		for (int i = 0; i < 15 && strchr(sights, *c) != NULL; i++, now_ms += 1000) {
			enum alert a = alert_look(
				&s, (enum alert_sight)(strchr(sights, *c) - sights), now_ms);

			if (a != ALERT_NONE)
				snprintf(told + strlen(told), sizeof(told) - strlen(told), "%s ",
					 alert_to_str(a));
		}
	}
	if (strcmp(told, wanted) != 0)
		fail_msg("%s: '%s', not '%s'", story, told, wanted);
}

static void what_is_planned_or_short_is_not_told(void **state)
{
	(void)state;
	gives("eeeeuyyyyp", ""); /* a boot and its first sync */
	gives("pupyp", "");
	gives("poooyyyyp", "");
	gives("sxs.xxxyyyp", ""); /* a switchover */
	gives("s!yp", "");
	gives("sxeee", ""); /* the primary has gone on alone, and tells of that itself */
}

static void a_loss_and_its_end_are_told_once(void **state)
{
	(void)state;
	gives("puuuuyyyypp", "lost regained ");
	gives("puyp", "lost regained ");
	gives("uuuu", "lost "); /* the backup is down at the boot */
	gives("s!yyp", "lost regained ");
	gives("puuoouup", "lost regained ");
	gives("puu-eccs", "lost regained "); /* the VM has booted on the other node */
	gives("puupuup", "lost regained lost regained ");
}

static void a_backup_tells_of_a_silent_primary(void **state)
{
	(void)state;
	gives("sxxxxcs", "silent contact ");
	gives("ceee", "silent ");
	gives("sxx!uupcs", "silent lost regained ");
}

static void repeats_of_an_incident_are_held_back(void **state)
{
	struct alert_state s = { 0 };

	(void)state;
	assert_true(alert_happens(&s, ALERT_WATCHDOG, 0));
	assert_false(alert_happens(&s, ALERT_WATCHDOG, ALERT_REPEAT_MS - 1));
	assert_true(alert_happens(&s, ALERT_WATCHDOG, ALERT_REPEAT_MS));
	assert_true(alert_happens(&s, ALERT_PANIC, ALERT_REPEAT_MS));
	assert_false(alert_happens(&s, ALERT_FAILED, ALERT_REPEAT_MS + 1));
	assert_true(alert_happens(&s, ALERT_FAILED, ALERT_REPEAT_MS + ALERT_GRACE_MS));
	/* A panic that is not sent does not stand for the guest's end. */
	assert_false(alert_happens(&s, ALERT_PANIC, 2 * ALERT_REPEAT_MS - 2));
	assert_true(alert_happens(&s, ALERT_FAILED, 2 * ALERT_REPEAT_MS - 1));
}

static int read_text(struct recipients *r, const char *text, size_t bytes, char err[512])
{
	char dir[] = "/tmp/remus-test-XXXXXX", path[64];
	FILE *f;
	int rc;

	assert_non_null(mkdtemp(dir));
	snprintf(path, sizeof(path), "%s/alerts", dir);
	f = fopen(path, "we");
	assert_int_equal(fwrite(text, 1, bytes, f), bytes);
	assert_int_equal(fclose(f), 0);
	rc = recipients_read(r, dir, err, 512);
	assert_int_equal(unlink(path) + rmdir(dir), 0);
	return rc;
}

#define READ(text) read_text(&r, text, sizeof(text) - 1, err)

static void the_file_is_read_as_people_save_it(void **state)
{
	char err[512], name[RECIPIENT_BYTES];
	struct recipients r;

	(void)state;
	assert_int_equal(
		READ("\xef\xbb\xbf"
		     "a@example.com\r\n\r\n# none\r\n\thttps://u:p@example.com/x#y  # chat"),
		0);
	assert_int_equal(r.n, 2);
	assert_string_equal(r.to[0], "a@example.com");
	assert_string_equal(r.to[1], "https://u:p@example.com/x#y");
	assert_string_equal(recipient_name(r.to[1], name), "the webhook at example.com");

	assert_int_equal(READ("a@example.com b@example.com\nc@example.com\n"), -EINVAL);
	assert_non_null(strstr(err, "/alerts:1: "));
	assert_int_equal(r.n, 1);

	assert_int_equal(READ("# who\ra@example.com\r\rb@example.com # too\r"), 0);
	assert_int_equal(r.n, 2);
	assert_int_equal(READ("# who\ra@example.com\rnobody\r"), -EINVAL);
	assert_non_null(strstr(err, "/alerts:3: 'nobody' is no recipient"));

	assert_int_equal(READ("\xff\xfe#\0\r\0\n\0a\0@\0b\0\r\0\n\0"), 0);
	assert_int_equal(r.n, 1);
	assert_string_equal(r.to[0], "a@b");
	assert_int_equal(READ("a@b\n# f\xfcr\n"), 0);
	assert_int_equal(READ("a@b\nf\xfcr@b\n"), -EINVAL);
	assert_non_null(strstr(err, "/alerts:2: the line is not valid UTF-8"));
	assert_int_equal(r.n, 1);

	/* A power cut may leave zeros. */
	assert_int_equal(READ("a@example.com\n\0\0\0\0"), -EINVAL);
	assert_non_null(strstr(err, "/alerts:2: the line has a NUL"));
	assert_int_equal(r.n, 1);
}

static void the_host_or_the_fragment_chooses_the_format(void **state)
{
	(void)state;
	assert_int_equal(webhook_format("HTTPS://Hooks.Slack.com/services/x"), WEBHOOK_SLACK);
	assert_int_equal(webhook_format("https://u:p@ntfy.example.com:8443/x"), WEBHOOK_NTFY);
	assert_int_equal(webhook_format("https://ntfy.sh/x?a=1&tpl=1"), WEBHOOK_JSON);
	assert_int_equal(webhook_format("https://ntfy.sh/x#format=json"), WEBHOOK_JSON);
	assert_int_equal(webhook_format("https://example.com#format=Teams"), WEBHOOK_TEAMS);
	assert_int_equal(webhook_format("https://example.com/chat.googleapis.com"), WEBHOOK_JSON);
	assert_int_equal(webhook_format("https://chat.googleapis.com@example.com/"), WEBHOOK_JSON);
	assert_int_equal(webhook_format("https://chat.googleapis.com.example.com/"), WEBHOOK_JSON);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(what_is_planned_or_short_is_not_told),
		cmocka_unit_test(a_loss_and_its_end_are_told_once),
		cmocka_unit_test(a_backup_tells_of_a_silent_primary),
		cmocka_unit_test(repeats_of_an_incident_are_held_back),
		cmocka_unit_test(the_file_is_read_as_people_save_it),
		cmocka_unit_test(the_host_or_the_fragment_chooses_the_format),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
