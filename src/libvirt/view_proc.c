/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "view_proc.h"

#include <errno.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* As proc_pid_stat(5) numbers them. */
enum { FIELD_PARENT = 4, FIELD_USER = 14, FIELD_SYSTEM = 15, FIELD_RSS = 24 };

FILE *view_proc_open(const char *fmt, ...)
{
	char path[80] = "/proc/";
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(path + strlen(path), sizeof(path) - strlen(path), fmt, ap);
	va_end(ap);
	return fopen(path, "re");
}

DIR *view_proc_threads(pid_t pid)
{
	char path[32];

	snprintf(path, sizeof(path), "/proc/%d/task", (int)pid);
	return opendir(path);
}

pid_t view_proc_next(DIR *dir)
{
	const struct dirent *e;
	pid_t id = 0;

	while (id == 0 && (e = readdir(dir)) != NULL)
		id = (pid_t)strtol(e->d_name, NULL, 10);
	return id;
}

int view_proc_stat(pid_t pid, pid_t tid, struct view_proc_stat *out)
{
	FILE *f = tid == 0 ? view_proc_open("%d/stat", (int)pid) :
			     view_proc_open("%d/task/%d/stat", (int)pid, (int)tid);
	uint64_t field[FIELD_RSS + 1], tick_us = 1000000 / (uint64_t)sysconf(_SC_CLK_TCK);
	char text[512], *name, *at;

	if (f == NULL)
		return -ESRCH;
	text[fread(text, 1, sizeof(text) - 1, f)] = '\0';
	(void)fclose(f); /* only read */
	name = strchr(text, '(');
	at = strrchr(text, ')'); /* the name may contain any character */
	if (name == NULL || at == NULL || strlen(at) < strlen(") S"))
		return -ESRCH;
	snprintf(out->name, sizeof(out->name), "%.*s", (int)(at - name - 1), name + 1);
	at += strlen(") S");
	for (int i = FIELD_PARENT; i <= FIELD_RSS; i++)
		field[i] = strtoull(at, &at, 10);
	out->parent = (pid_t)field[FIELD_PARENT];
	out->user_us = field[FIELD_USER] * tick_us;
	out->system_us = field[FIELD_SYSTEM] * tick_us;
	out->resident_bytes = field[FIELD_RSS] * (uint64_t)sysconf(_SC_PAGESIZE);
	return 0;
}
