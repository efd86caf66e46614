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
#include "guest_fate.h"
#include "recipients.h"
#include "util.h"

/* A letter is a sight that lasts 15 s, in the order of enum alert_sight.  `!` is a failover, and `.`
 * the primary's farewell.  From `(` to `)` an inquiry finds an excuse, and after that none. */
static void gives(const char *story, const char *wanted)
{
	static const char sights[] = "-pyuoscxe";
	struct alert_state s = { 0 };
	char told[200] = "";
	uint64_t now_ms = 1;
	bool is_planned = false;

	for (const char *c = story; *c != '\0'; c++) {
		if (*c == '!')
			assert_true(alert_happens(&s, ALERT_FAILOVER, now_ms));
		else if (*c == '.')
			alert_primary_left(&s);
		else if (*c == '(' || *c == ')')
			is_planned = *c == '(';
		s.may_have_excuse |= is_planned;
		for (int i = 0; i < 15 && strchr(sights, *c) != NULL; i++, now_ms += 1000) {
			enum alert a = alert_look(
				&s, (enum alert_sight)(strchr(sights, *c) - sights), now_ms);

			if (alert_inquiry_due(&s, now_ms) != ALERT_NONE)
				alert_inquired(&s, s.began_ms, is_planned, now_ms);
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

static void an_excuse_lasts_as_long_as_its_cause(void **state)
{
	(void)state;
	gives("p(uuuuuuuuu)uyyyyyyyp", "");
	gives("p(u)yyyyyyyp", ""); /* a short drain, and a long sync */
	gives("s(xxxxxxxx)cs", "");
	gives("p(uu)uuuuu", "lost "); /* the backup has not come back */
	gives("p(u)ypuu", "lost ");
	gives("()puu", "lost ");
	gives("()sxx", "silent ");
	gives("(s!uu", "lost "); /* a failover is not planned */
}

static void an_alert_waits_for_its_own_inquiry(void **state)
{
	constexpr uint64_t late_ms = ALERT_GRACE_MS + 10'000;
	struct alert_state s = { .may_have_excuse = true };

	(void)state;
	assert_int_equal(alert_look(&s, SIGHT_UNPROTECTED, 1), ALERT_NONE);
	assert_int_equal(alert_look(&s, SIGHT_UNPROTECTED, late_ms), ALERT_NONE);
	alert_inquired(&s, 0, true, late_ms); /* into an earlier fault */
	while (alert_inquiry_due(&s, late_ms) == ALERT_LOST)
		alert_inquired(&s, 1, false, late_ms);
	assert_int_equal(alert_look(&s, SIGHT_UNPROTECTED, late_ms), ALERT_LOST);
}

#define OUTAGE(...) alert_outage(&(struct outage_facts){ .outage = __VA_ARGS__ })

static void one_node_tells_of_an_outage_and_of_its_end(void **state)
{
	constexpr uint64_t grace = OUTAGE_GRACE_MS;
	constexpr uint64_t day = 86'400'000;

	(void)state;
	assert_int_equal(OUTAGE(OUTAGE_FAULT, .lasted_ms = grace - 1), ALERT_NONE);
	assert_int_equal(OUTAGE(OUTAGE_FAULT, .lasted_ms = grace), ALERT_DOWN);
	assert_int_equal(OUTAGE(OUTAGE_STARTS, .lasted_ms = grace), ALERT_NONE);
	assert_int_equal(OUTAGE(OUTAGE_STARTS, .lasted_ms = OUTAGE_START_MS), ALERT_DOWN);
	assert_int_equal(OUTAGE(OUTAGE_PLANNED, .lasted_ms = day), ALERT_NONE);
	assert_int_equal(OUTAGE(OUTAGE_FAULT, .lasted_ms = day, .told_here = true), ALERT_NONE);
	assert_int_equal(OUTAGE(OUTAGE_FAULT, .lasted_ms = day, .told_elsewhere = true),
			 ALERT_NONE);
	assert_int_equal(OUTAGE(OUTAGE_FAULT, .lasted_ms = grace, .other_is_first = true),
			 ALERT_NONE);
	assert_int_equal(OUTAGE(OUTAGE_FAULT, .lasted_ms = day, .other_is_first = true),
			 ALERT_DOWN);
	assert_int_equal(OUTAGE(OUTAGE_NONE, .told_here = true), ALERT_UP);
	assert_int_equal(OUTAGE(OUTAGE_NONE, .told_elsewhere = true), ALERT_NONE);
	assert_int_equal(OUTAGE(OUTAGE_PLANNED, .told_here = true), ALERT_NONE);
}

/* The letters are in the order of enum fate_event. */
static enum guest_fate fate_after(const char *story)
{
	static const char events[] = "gpntfhsx";
	enum guest_fate fate = FATE_ENDED;

	for (; *story != '\0'; story++)
		fate = guest_fate_after(fate, (enum fate_event)(strchr(events, *story) - events));
	return fate;
}

static void only_a_shutdown_or_a_planned_exit_ends_a_guest(void **state)
{
	(void)state;
	assert_int_equal(fate_after("ntfn"), FATE_ENDED); /* a first boot fails */
	assert_int_equal(fate_after("gsfnx"), FATE_ENDED);
	assert_int_equal(fate_after("psn"), FATE_ENDED);
	assert_int_equal(fate_after("px"), FATE_ENDED);	  /* the backup is drained */
	assert_int_equal(fate_after("gnx"), FATE_ENDED);  /* the primary is */
	assert_int_equal(fate_after("pntx"), FATE_ENDED); /* the cable was pulled */
	assert_int_equal(fate_after("gfnx"), FATE_LOST);  /* Pacemaker restarts the instance */
	assert_int_equal(fate_after("pnx"), FATE_LOST);
	assert_int_equal(fate_after("phfx"), FATE_LOST);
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
		cmocka_unit_test(an_excuse_lasts_as_long_as_its_cause),
		cmocka_unit_test(an_alert_waits_for_its_own_inquiry),
		cmocka_unit_test(one_node_tells_of_an_outage_and_of_its_end),
		cmocka_unit_test(only_a_shutdown_or_a_planned_exit_ends_a_guest),
		cmocka_unit_test(repeats_of_an_incident_are_held_back),
		cmocka_unit_test(the_file_is_read_as_people_save_it),
		cmocka_unit_test(the_host_or_the_fragment_chooses_the_format),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
