/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "record.h"

#include <inttypes.h>
#include <jansson.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

static void put_line(int fd, json_t *o)
{
	char *text = o == NULL ? NULL : json_dumps(o, JSON_COMPACT | JSON_ENSURE_ASCII);
	size_t n = text == NULL ? 0 : strlen(text);

	if (n > 0) {
		text[n] = '\n'; /* instead of its end */
		if (write(fd, text, n + 1) < 0)
			n = 0;
	}
	free(text);
	json_decref(o);
}

/* With bytes that are no UTF-8 there would be no record at all. */
static json_t *printable(const char *from_guest)
{
	char text[256];

	snprintf(text, sizeof(text), "%s", from_guest);
	guest_text(text);
	return json_string(text);
}

static json_t *trace(struct fault *f, struct program_files *files)
{
	json_t *a = json_array();

	for (int i = 0; i < FAULT_TRACE_MAX && f->trace[i] != 0; i++) {
		struct frames *file = program_file(files, &f->p, f->trace[i] - (i > 0));
		char name[FRAMES_NAME_MAX], text[FRAMES_NAME_MAX + 32];
		uint64_t start;

		if (file == NULL)
			snprintf(text, sizeof(text), "0x%" PRIx64, f->trace[i]);
		else if (frames_name(file, f->trace[i] - (i > 0), name, &start))
			snprintf(text, sizeof(text), "%s+0x%" PRIx64, name, f->trace[i] - start);
		else
			snprintf(text, sizeof(text), "+0x%" PRIx64,
				 f->trace[i] - frames_base(file));
		json_array_append_new(a, printable(text));
	}
	return a;
}

static const char *signal_name(int n)
{
	switch (n) {
	case SIGSEGV: return "SIGSEGV";
	case SIGBUS: return "SIGBUS";
	case SIGFPE: return "SIGFPE";
	case SIGILL: return "SIGILL";
	default: return "SIGABRT";
	}
}

void record_write(int fd, const struct record *r, struct fault *f, const struct cure *c,
		  struct program_files *files)
{
	struct timespec t;
	char at[24], name[RECOVER_NAME_BYTES + 1] = "";
	json_t *o;

	clock_gettime(CLOCK_REALTIME, &t);
	snprintf(at, sizeof(at), "0x%" PRIx64, f->u.r[R_RIP]);
	for (int i = 0; f->name[i] != '\0'; i++) /* a guest may call it anything */
		name[i] = f->name[i] > ' ' && f->name[i] < 127 ? f->name[i] : '?';
	o = json_pack("{s:s, s:f, s:s, s:i, s:i, s:s, s:s, s:o, s:s, s:o, s:I, s:o}",
		      "event", "fault",
		      "time", (double)t.tv_sec + (double)t.tv_nsec / 1e9,
		      "program", name, "pid", (int)f->pid, "thread", (int)f->tid,
		      "signal", signal_name(f->signal), "at", at,
		      "instruction", printable(f->core ? f->entry : f->insn.text),
		      "action", ladder_action_to_str(r->action),
		      "detail", printable(r->action == LADDER_LET_THROUGH ? "" : c->text),
		      "stood_us", (json_int_t)(r->stood_ns / 1000), "trace", trace(f, files));
	if (o != NULL && f->address != FAULT_NOWHERE) {
		snprintf(at, sizeof(at), "0x%" PRIx64, f->address);
		json_object_set_new(o, "address", json_string(at));
	}
	if (o != NULL && r->action != LADDER_LET_THROUGH && c->age >= 0)
		json_object_set_new(o, "from_ms_ago", json_integer((json_int_t)r->age_ms));
	put_line(fd, o);
}

void record_tell(int fd, const char *event, const char *text)
{
	put_line(fd, json_pack("{s:s, s:s}", "event", event, "text", text));
}
