/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * bench_qmp - the least that a checkpoint of this guest can cost.
 *
 * On a plain QEMU with nothing of ours in it, at the same interval: stop,
 * xen-save-devices-state, cont, and no page is looked for or copied.  As with
 * remusd two monitors have read all but the last byte of the first two, the save
 * follows the event STOP, and cont waits behind it.
 *
 *	bench_qmp STOP_SOCKET SAVE_SOCKET STATE_FILE INTERVAL_MS COUNT
 *
 * A tenth of COUNT checkpoints are made and thrown away first.  Prints one JSON
 * object: microseconds, p50, p99 and max of the save, and of the pause from the
 * event STOP to the event RESUME.
 */
#include <errno.h>
#include <jansson.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <time.h>
#include <unistd.h>

#define ANSWER "{\"return\""

enum { STOP = 0, SAVE, MONITORS };
enum { SAVING = 0, PAUSE, STEPS };
static const char *const step_name[STEPS] = { "save", "pause" };

static FILE *monitor[MONITORS];
static json_int_t stop_us, resume_us; /* of the events that were read last */

static uint64_t now_ns(void)
{
	struct timespec t;

	clock_gettime(CLOCK_MONOTONIC, &t);
	return (uint64_t)t.tv_sec * 1000000000u + (uint64_t)t.tv_nsec;
}

static void sleep_until(uint64_t ns)
{
	struct timespec t = { .tv_sec = (time_t)(ns / 1000000000u),
			      .tv_nsec = (long)(ns % 1000000000u) };

	while (clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &t, NULL) ==
	       EINTR)
		;
}

static void die(const char *what)
{
	fprintf(stderr, "bench_qmp: %s\n", what);
	exit(1);
}

/* ---- QMP ---- */

static FILE *dial(const char *path)
{
	struct sockaddr_un a = { .sun_family = AF_UNIX };
	int fd = socket(AF_UNIX, SOCK_STREAM, 0);
	FILE *f = fdopen(fd, "r");

	if (strlen(path) >= sizeof(a.sun_path))
		die("the socket's path is too long");
	strcpy(a.sun_path, path);
	if (f == NULL || connect(fd, (struct sockaddr *)&a, sizeof(a)) < 0)
		die("cannot connect to QEMU");
	return f;
}

static void say(int m, const char *text)
{
	if (write(fileno(monitor[m]), text, strlen(text)) != (ssize_t)strlen(text))
		die("QEMU takes no command");
}

static void note_event(const char *line)
{
	json_t *msg = json_loads(line, 0, NULL);
	const char *name = "";
	json_int_t s = 0, us = 0;

	json_unpack(msg, "{s:s, s:{s:I, s:I}}", "event", &name, "timestamp", "seconds", &s,
		    "microseconds", &us);
	if (strcmp(name, "STOP") == 0)
		stop_us = s * 1000000 + us;
	else if (strcmp(name, "RESUME") == 0)
		resume_us = s * 1000000 + us;
	json_decref(msg);
}

/* Read on to the line that has `text`. */
static void hear(int m, const char *text)
{
	char line[4096];

	while (fgets(line, sizeof(line), monitor[m]) != NULL) {
		if (strncmp(line, "{\"error\"", 8) == 0)
			die(line);
		if (strstr(line, text) != NULL)
			return;
		if (m == SAVE)
			note_event(line);
	}
	die("QEMU has gone");
}

/* ---- checkpoints ---- */

static void checkpoint(const char *save, uint64_t at_ns, uint64_t us[STEPS])
{
	uint64_t began;

	say(STOP, "{\"execute\":\"stop\"");
	say(SAVE, save);
	sleep_until(at_ns);
	say(STOP, "}");
	hear(STOP, "\"STOP\"");
	say(SAVE, "}{\"execute\":\"cont\"}");
	hear(STOP, ANSWER);
	began = now_ns();
	hear(SAVE, ANSWER);
	us[SAVING] = (now_ns() - began) / 1000;
	hear(SAVE, ANSWER);
	us[PAUSE] = (uint64_t)(resume_us - stop_us);
}

static int by_value(const void *a, const void *b)
{
	uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;

	return x < y ? -1 : x > y;
}

/* The same ranks as in `remusctl status`. */
static void print_step(const char *name, uint64_t *v, size_t n)
{
	qsort(v, n, sizeof(*v), by_value);
	printf("%s\"%s\": {\"p50\": %llu, \"p99\": %llu, \"max\": %llu}",
	       strcmp(name, step_name[0]) == 0 ? "{" : ", ", name,
	       (unsigned long long)v[(n * 50 + 99) / 100 - 1],
	       (unsigned long long)v[(n * 99 + 99) / 100 - 1],
	       (unsigned long long)v[n - 1]);
}

int main(int argc, char **argv)
{
	uint64_t interval_ns, us[STEPS], *v[STEPS];
	size_t count, warm;
	char save[512];

	if (argc != 6) {
		fprintf(stderr, "usage: bench_qmp STOP_SOCKET SAVE_SOCKET "
			"STATE_FILE INTERVAL_MS COUNT\n");
		return 2;
	}
	interval_ns = strtoull(argv[4], NULL, 10) * 1000000u;
	count = strtoull(argv[5], NULL, 10);
	if (count == 0)
		die("COUNT: at least 1");
	snprintf(save, sizeof(save), "{\"execute\":\"xen-save-devices-state\","
		 "\"arguments\":{\"filename\":\"%s\",\"live\":false}",
		 argv[3]);
	for (int i = 0; i < STEPS; i++)
		if ((v[i] = calloc(count, sizeof(*v[i]))) == NULL)
			die("no memory");
	for (int m = 0; m < MONITORS; m++) {
		monitor[m] = dial(argv[1 + m]);
		say(m, "{\"execute\":\"qmp_capabilities\",\"arguments\":{\"enable\":[\"oob\"]}}");
		hear(m, ANSWER);
	}
	warm = count / 10;
	for (size_t n = 0; n < warm + count; n++) {
		checkpoint(save, now_ns() + interval_ns, us);
		for (int i = 0; i < STEPS && n >= warm; i++)
			v[i][n - warm] = us[i];
	}
	for (int i = 0; i < STEPS; i++)
		print_step(step_name[i], v[i], count);
	printf("}\n");
	return 0;
}
