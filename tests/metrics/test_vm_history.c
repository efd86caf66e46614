/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A machine's last day in remusd, and the file that keeps it for the next one. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after those four */
#include <cmocka.h>

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "history_file.h"

static char dir[] = "/tmp/test_history.XXXXXX";

static struct vm_status protected_by(uint64_t epochs, uint64_t pause_us)
{
	return (struct vm_status){
		.role = ROLE_PRIMARY, .state = STATE_PROTECTED, .link_up = true, .reason = "",
		.epochs = epochs, .pause_us = { pause_us / 2, pause_us, pause_us },
		.generation = 2,
	};
}

static json_int_t figure(const json_t *reply, const char *what, size_t row, const char *column)
{
	const json_t *names = json_object_get(reply, "columns");

	for (size_t i = 0; i < json_array_size(names); i++)
		if (strcmp(json_string_value(json_array_get(names, i)), column) == 0)
			return json_integer_value(json_array_get(
				json_array_get(json_object_get(reply, what), row), i));
	fail_msg("no column %s", column);
	return -1;
}

static void a_minute_has_what_grew_and_the_worst(void **state)
{
	struct history *h = history_new();
	struct vm_status s = protected_by(100, 500);
	json_t *j;

	(void)state;
	history_look(h, &s);
	history_minute(h, 60);
	s = protected_by(150, 9000);
	history_look(h, &s);
	history_glance(h, 61, &s);
	s.link_up = false;
	s.state = STATE_SYNCING;
	history_glance(h, 62, &s);
	history_glance(h, 63, &s);
	s = protected_by(180, 700);
	history_look(h, &s);
	history_minute(h, 120);
	s = protected_by(5, 700); /* a new primary */
	s.lag_ms = 40;
	history_look(h, &s);
	s.lag_ms = 70000;
	s.state = STATE_SYNCING;
	history_look(h, &s);
	history_minute(h, 180);
	history_minute(h, 240); /* nobody looked */
	j = history_json(h, "minutes", 0);
	assert_int_equal(json_array_size(json_object_get(j, "minutes")), 3);
	assert_int_equal(figure(j, "minutes", 1, "at"), 120);
	assert_int_equal(figure(j, "minutes", 1, "epochs"), 80);
	assert_int_equal(figure(j, "minutes", 1, "pause_p99_us"), 9000);
	assert_int_equal(figure(j, "minutes", 1, "seconds"), 3);
	assert_int_equal(figure(j, "minutes", 1, "safe_s"), 1);
	assert_int_equal(figure(j, "minutes", 1, "held_s"), 2);
	assert_int_equal(figure(j, "minutes", 2, "seconds"), 0);
	assert_int_equal(figure(j, "minutes", 2, "epochs"), 5);
	assert_int_equal(figure(j, "minutes", 2, "pause_p99_us"), 700);
	assert_int_equal(figure(j, "minutes", 2, "lag_ms"), 40);
	json_decref(j);
	history_free(h);
}

static void only_changes_are_events(void **state)
{
	struct history *h = history_new();
	struct vm_status s = protected_by(1, 1);
	json_t *j;

	(void)state;
	history_glance(h, 1, &s);
	s.epochs = 2;
	history_glance(h, 2, &s);
	s.link_up = false;
	s.reason = "a\tb\n\"c\"";
	history_glance(h, 3, &s);
	j = history_json(h, "events", 0);
	assert_int_equal(json_array_size(json_object_get(j, "events")), 2);
	assert_int_equal(figure(j, "events", 1, "at"), 3);
	assert_string_equal(json_string_value(json_array_get(
		json_array_get(json_object_get(j, "events"), 1), 5)), "a b \"c\"");
	json_decref(j);
	history_free(h);
}

static void a_reason_is_not_cut_within_a_letter(void **state)
{
	struct history *h = history_new();
	struct vm_status s = protected_by(1, 1);
	char reason[2 * HISTORY_REASON_MAX + 2] = "x";
	const char *kept;
	json_t *j;

	(void)state;
	for (size_t i = 1; i + 2 < sizeof(reason); i += 2)
		memcpy(reason + i, "\xc3\xa4", 3);
	for (int shift = 0; shift < 2; shift++) {
		s.reason = reason + shift;
		s.generation++;
		history_glance(h, 1, &s);
	}
	j = history_json(h, "events", 0);
	for (size_t i = 0; i < 2; i++) {
		kept = json_string_value(json_array_get(
			json_array_get(json_object_get(j, "events"), i), 5));
		assert_true(strlen(kept) > HISTORY_REASON_MAX - 5); /* and no "?" */
	}
	json_decref(j);
	history_free(h);
}

/* As remusctl asks: until there is no more. */
static size_t read_all(const struct history *h, const char *what, json_int_t *first)
{
	json_int_t after = 0;
	size_t n = 0;
	bool more = true;

	while (more) {
		json_t *j = history_json(h, what, (uint64_t)after);
		char *text = json_dumps(j, 0);

		assert_true(strlen(text) < 60000); /* IPC_REPLY_MAX, with a margin */
		free(text);
		if (n == 0)
			*first = figure(j, what, 0, "at");
		n += json_array_size(json_object_get(j, what));
		more = json_is_true(json_object_get(j, "more"));
		assert_true(json_integer_value(json_object_get(j, "next")) > after);
		after = json_integer_value(json_object_get(j, "next"));
		json_decref(j);
	}
	return n;
}

static void it_is_a_day_and_no_more(void **state)
{
	struct history *h = history_new();
	struct vm_status s = protected_by(UINT64_MAX, UINT64_MAX);
	char reason[HISTORY_REASON_MAX];
	json_int_t first;

	(void)state;
	memset(reason, '"', sizeof(reason) - 1);
	reason[sizeof(reason) - 1] = '\0';
	s.reason = reason;
	s.bytes_raw = s.bytes_sent = s.sync_bytes_sent = s.lag_ms = UINT64_MAX;
	for (int i = 0; i < HISTORY_MINUTES + 7; i++) {
		history_look(h, &s);
		history_minute(h, i);
		s.generation++;
		history_glance(h, i, &s);
	}
	assert_int_equal(read_all(h, "minutes", &first), HISTORY_MINUTES);
	assert_int_equal(first, 7);
	assert_int_equal(read_all(h, "events", &first), HISTORY_EVENTS);
	history_free(h);
}

static void who_asks_on_after_a_restart_gets_all(void **state)
{
	struct history *h = history_new();
	struct vm_status s = protected_by(1, 1);
	json_t *j;

	(void)state;
	history_look(h, &s);
	history_minute(h, 1);
	j = history_json(h, "minutes", 99);
	assert_int_equal(json_array_size(json_object_get(j, "minutes")), 1);
	json_decref(j);
	history_free(h);
}

#define T0 1700000000
#define LONG_UP 9999999

static char path[64];

/* A protected primary's remusd, after so many seconds. */
static struct history *protected_for(int seconds)
{
	struct history *h = history_new();
	struct vm_status s = protected_by(1, 1);

	for (int i = 1; i <= seconds; i++) {
		history_glance(h, T0 + i, &s);
		if (i % 60 == 0)
			history_minute(h, T0 + i);
	}
	return h;
}

static void save_and_free(struct history *h, int64_t at)
{
	struct history_file *f;

	assert_int_equal(history_file_new(&f, dir, "vm1"), 0);
	assert_int_equal(history_save(h, f, at, false), 0);
	assert_int_equal(history_file_free(f, 60000), 0);
	history_free(h);
}

static struct history *loaded(int64_t now, int64_t up_s)
{
	struct history *h = history_new();

	assert_int_equal(history_load(h, dir, "/nowhere", "vm1", now, up_s), 0);
	return h;
}

/* Of the last row. */
static void ends_with(const struct history *h, const char *what, size_t column, const char *text)
{
	json_t *j = history_json(h, what, 0), *rows = json_object_get(j, what);

	assert_string_equal(json_string_value(json_array_get(
		json_array_get(rows, json_array_size(rows) - 1), column)), text);
	json_decref(j);
}

static void has_gap(struct history *h, const char *what, const char *kind, int seconds, int safe_s)
{
	json_t *j = history_json(h, "minutes", 0);

	ends_with(h, "events", 7, what);
	ends_with(h, "minutes", 17, kind);
	for (size_t i = 0; i < json_array_size(json_object_get(j, "minutes")); i++) {
		seconds -= (int)figure(j, "minutes", i, "seconds");
		safe_s -= (int)figure(j, "minutes", i, "safe_s");
	}
	assert_int_equal(seconds, 0);
	assert_int_equal(safe_s, 0);
	json_decref(j);
	history_free(h);
}

static void time_without_remusd_is_unprotected(void **state)
{
	struct history *h;
	json_int_t first;

	(void)state;
	save_and_free(protected_for(90), T0 + 90);
	has_gap(loaded(T0 + 500, LONG_UP), "crash", "no-remusd", 500, 90);
	has_gap(loaded(T0 + 500, 30), "host-down", "no-remusd", 500, 90);
	has_gap(loaded(T0 - 500, LONG_UP), "crash", "", 90, 90); /* the clock was set back */
	h = loaded(T0 + 100000000, 30);
	assert_int_equal(read_all(h, "minutes", &first), HISTORY_MINUTES);
	assert_int_equal(first, T0 + 100000000 - 86400 + 60);
	history_free(h);

	h = protected_for(90);
	history_exit(h, T0 + 90, false);
	save_and_free(h, T0 + 90);
	has_gap(loaded(T0 + 500, 30), "exit", "no-remusd", 500, 90);
	h = protected_for(90);
	history_stalled(h, T0 + 200, 110);
	has_gap(h, "stall", "no-remusd", 200, 90);
	unlink(path);
}

static void a_stopped_vm_and_a_replaced_node_are_not(void **state)
{
	struct vm_status empty = { .role = ROLE_BACKUP, .state = STATE_SYNCING };
	struct history *h = protected_for(90);

	(void)state;
	history_exit(h, T0 + 90, true);
	save_and_free(h, T0 + 90);
	has_gap(loaded(T0 + 500, 30), "exit", "unknown", 500, 90);

	h = protected_for(90);
	history_set_kind(h, HISTORY_SHUT_DOWN);
	history_exit(h, T0 + 90, true);
	save_and_free(h, T0 + 90);
	h = loaded(T0 + 500, 30);
	history_glance(h, T0 + 501, &empty);
	save_and_free(h, T0 + 501);
	has_gap(loaded(T0 + 900, 30), "host-down", "shut-down", 900, 90);
	unlink(path);
}

static void damage_costs_only_the_damaged_rows(void **state)
{
	unsigned int seed = 1;
	json_int_t first;

	(void)state;
	for (int round = 0; round < 6; round++) {
		struct history *h = history_new();
		off_t at = rand_r(&seed) % 170000;
		char noise[512];
		int fd;

		save_and_free(protected_for(60 * 1500), T0 + 60 * 1500); /* repairs the last round's */
		for (size_t i = 0; i < sizeof(noise); i++)
			noise[i] = (char)rand_r(&seed);
		fd = open(path, O_WRONLY);
		assert_int_equal(pwrite(fd, noise, sizeof(noise), at), sizeof(noise));
		close(fd);
		assert_in_range(history_load(h, dir, dir, "vm1", T0, LONG_UP), 5, 6);
		assert_in_range(read_all(h, "minutes", &first), HISTORY_MINUTES - 6, HISTORY_MINUTES);
		history_free(h);
	}
	save_and_free(protected_for(600), T0 + 600);
	assert_int_equal(truncate(path, 600), 0);
	has_gap(loaded(T0 + 600, LONG_UP), "crash", "no-remusd", 600, 300);
	unlink(path);
}

/* Byte by byte: a header, two counts, 1440 rows of 104 bytes and 256 of 184. */
static void the_file_of_version_0_1_0_is_read(void **state)
{
	static const uint32_t head[] = { 104, 184, 1, 0, 1, 0, T0 }, seconds[] = { 60, 59 };
	const struct timespec times[2] = { { T0 + 5, 0 }, { T0 + 5, 0 } };
	int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC, 0600);
	struct history *h = history_new();

	(void)state;
	assert_int_equal(write(fd, "remhist2", 8), 8);
	assert_int_equal(write(fd, head, sizeof(head)), sizeof(head));
	assert_int_equal(pwrite(fd, seconds, sizeof(seconds), 32 + 88), sizeof(seconds));
	assert_int_equal(ftruncate(fd, 32 + 1440 * 104 + 256 * 184), 0);
	assert_int_equal(futimens(fd, times), 0);
	assert_int_equal(history_load(h, "/nowhere", dir, "vm1", T0 + 25, 1), 0);
	has_gap(h, "exit", "unknown", 80, 59);
	assert_int_equal(ftruncate(fd, 1000), 0);
	h = history_new();
	assert_int_equal(history_load(h, "/nowhere", dir, "vm1", T0 + 25, 1), -ENOENT);
	history_free(h);
	close(fd);
	unlink(path);
}

static void a_failed_write_is_reported(void **state)
{
	struct history *h = history_new();
	struct history_file *f;

	(void)state;
	assert_int_equal(history_file_new(&f, "/nowhere", "vm1"), 0);
	history_save(h, f, T0, true);
	assert_int_equal(history_file_free(f, 60000), -ENOENT);
	history_free(h);
}

static _Atomic bool sync_hangs, in_sync;

int fsync(int fd)
{
	for (in_sync = sync_hangs; sync_hangs;)
		pause();
	return fdatasync(fd);
}

/* In a child, since the thread never ends. */
static void a_hanging_write_is_given_up(void **state)
{
	static const struct days empty;
	struct history_file *f;
	pid_t pid = fork();
	int status;

	(void)state;
	if (pid == 0) {
		alarm(30);
		sync_hangs = true;
		if (history_file_new(&f, dir, "vm1") < 0 || history_file_save(f, &empty, true) < 0)
			_exit(1);
		while (!in_sync)
			usleep(1000);
		if (history_file_free(f, 10) == -ETIMEDOUT)
			execlp("true", "true", NULL); /* without a check for leaks */
		_exit(1);
	}
	assert_int_equal(waitpid(pid, &status, 0), pid);
	assert_int_equal(status, 0);
	unlink(path);
}

static int make_dir(void **state)
{
	(void)state;
	return mkdtemp(dir) == NULL || snprintf(path, sizeof(path), "%s/vm1.history", dir) < 0;
}

static int drop_dir(void **state)
{
	(void)state;
	return rmdir(dir);
}

int main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_minute_has_what_grew_and_the_worst),
		cmocka_unit_test(only_changes_are_events),
		cmocka_unit_test(a_reason_is_not_cut_within_a_letter),
		cmocka_unit_test(it_is_a_day_and_no_more),
		cmocka_unit_test(who_asks_on_after_a_restart_gets_all),
		cmocka_unit_test(time_without_remusd_is_unprotected),
		cmocka_unit_test(a_stopped_vm_and_a_replaced_node_are_not),
		cmocka_unit_test(damage_costs_only_the_damaged_rows),
		cmocka_unit_test(the_file_of_version_0_1_0_is_read),
		cmocka_unit_test(a_failed_write_is_reported),
		cmocka_unit_test(a_hanging_write_is_given_up),
	};

	return cmocka_run_group_tests(tests, make_dir, drop_dir);
}
