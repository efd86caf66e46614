/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What Prometheus reads; test_prometheus.sh has the real one read it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after those four */
#include <cmocka.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "metrics_text.h"
#include "status.h"

static char *text;

static void write_one(json_t *status, const char *vm, enum metrics_format format)
{
	char name[64], node[] = "alpha";
	struct metrics_vm m = { .vm = name, .node = node, .status = status };
	size_t bytes;
	FILE *f;

	snprintf(name, sizeof(name), "%s", vm);
	free(text);
	f = open_memstream(&text, &bytes);
	assert_non_null(f);
	metrics_write(f, &m, 1, format);
	assert_int_equal(fclose(f), 0);
	json_decref(status);
}

static void has(const char *part)
{
	if (strstr(text, part) == NULL)
		fail_msg("'%s' is not in:\n%s", part, text);
}

static void has_not(const char *part)
{
	if (strstr(text, part) != NULL)
		fail_msg("'%s' is in:\n%s", part, text);
}

static json_t *status(enum vm_role role, enum vm_state state)
{
	struct vm_status s = {
		.vm = "web", .node = "alpha", .role = role, .state = state, .reason = "",
		.ticket = "", .witnesses = "none", .peer = "", .peer_address = "", .driver = "",
		.tracker = "", .gate_name = "", .epochs = 12, .lag_ms = 1500,
		.pause_us = { 4000, 9000, 31000 }, .dirty_pages = { 2, 3, 4 },
		.sync_done_pages = 1, .sync_total_pages = 4, .bytes_sent = 5000000000,
		.link_up = state == STATE_PROTECTED,
		.gate = { .held_bytes = 1514, .dropped = 3 }, .disks = "failing",
	};

	return status_to_json(&s);
}

static void figures_are_in_base_units(void **state)
{
	(void)state;
	write_one(status(ROLE_PRIMARY, STATE_PROTECTED), "web", METRICS_OPENMETRICS);
	has("\nremus_up{vm=\"web\",node=\"alpha\"} 1\n");
	has("\nremus_protected{vm=\"web\",node=\"alpha\"} 1\n");
	has("\n# TYPE remus_lag_seconds gauge\n# UNIT remus_lag_seconds seconds\n"
	    "remus_lag_seconds{vm=\"web\",node=\"alpha\"} 1.5\n");
	has("\n# TYPE remus_checkpoints counter\n"
	    "remus_checkpoints_total{vm=\"web\",node=\"alpha\"} 12\n");
	has("remus_checkpoint_pause_seconds{vm=\"web\",node=\"alpha\",quantile=\"0.99\"} 0.009\n");
	has("remus_checkpoint_pause_max_seconds{vm=\"web\",node=\"alpha\"} 0.031\n");
	has("remus_checkpoint_dirty_bytes{vm=\"web\",node=\"alpha\",quantile=\"0.5\"} 8192\n");
	has("remus_checkpoint_sent_bytes_total{vm=\"web\",node=\"alpha\"} 5000000000\n");
	has("remus_held_bytes{vm=\"web\",node=\"alpha\"} 1514\n");
	has("remus_copy_done_ratio{vm=\"web\",node=\"alpha\"} 0.25\n");
	has("remus_disks{vm=\"web\",node=\"alpha\",remus_disks=\"failing\"} 1\n");
	has("remus_disks{vm=\"web\",node=\"alpha\",remus_disks=\"good\"} 0\n");
	assert_string_equal(text + strlen(text) - 6, "# EOF\n");
}

static void a_backup_has_no_pauses(void **state)
{
	(void)state;
	write_one(status(ROLE_BACKUP, STATE_STANDBY), "web", METRICS_OPENMETRICS);
	has("remus_protected{vm=\"web\",node=\"alpha\"} 0\n");
	has("remus_state{vm=\"web\",node=\"alpha\",remus_state=\"standby\"} 1\n");
	has_not("pause");
	has_not("checkpoints_total");
}

static void silence_is_told_and_nothing_else(void **state)
{
	(void)state;
	write_one(NULL, "web", METRICS_OPENMETRICS);
	has("remus_up{vm=\"web\",node=\"alpha\"} 0\n");
	has_not("remus_protected");
	has_not("remus_state");
}

static void labels_are_escaped(void **state)
{
	(void)state;
	write_one(NULL, "a\"b\\c\nd", METRICS_OPENMETRICS);
	has("remus_up{vm=\"a\\\"b\\\\c\\nd\",node=\"alpha\"} 0\n");
}

static void an_older_remusd_tells_less(void **state)
{
	(void)state;
	write_one(json_pack("{s:s, s:s}", "role", "primary", "state", "alone"), "web",
		  METRICS_OPENMETRICS);
	has("remus_protected{vm=\"web\",node=\"alpha\"} 0\n");
	has_not("\nremus_lag_seconds");
	has_not("nan");
}

static void the_older_format_has_other_names_for_types(void **state)
{
	(void)state;
	write_one(status(ROLE_PRIMARY, STATE_PROTECTED), "web", METRICS_PROMETHEUS);
	has("\n# TYPE remus_checkpoints_total counter\nremus_checkpoints_total{");
	has("\n# TYPE remus_state gauge\n");
	has("# TYPE remus_build_info gauge\nremus_build_info{");
	has_not("# UNIT");
	has_not("# EOF");
}

static int forget(void **state)
{
	(void)state;
	free(text);
	text = NULL;
	return 0;
}

int main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(figures_are_in_base_units),
		cmocka_unit_test(a_backup_has_no_pauses),
		cmocka_unit_test(silence_is_told_and_nothing_else),
		cmocka_unit_test(labels_are_escaped),
		cmocka_unit_test(an_older_remusd_tells_less),
		cmocka_unit_test(the_older_format_has_other_names_for_types),
	};

	return cmocka_run_group_tests(tests, NULL, forget);
}
