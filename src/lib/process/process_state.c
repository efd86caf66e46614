/* SPDX-License-Identifier: GPL-2.0-or-later */
/* process_state.c - see process_state.h. */
#include "process_state.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "read_file.h"

/* As proc_pid_stat(5) numbers them. */
enum { FIELD_PARENT = 4, FIELD_GROUP = 5, FIELD_USER = 14, FIELD_SYSTEM = 15, FIELD_RSS = 24 };

int process_stat(pid_t pid, pid_t tid, struct process_stat *out)
{
	uint64_t field[FIELD_RSS + 1], tick_us = 1000000 / (uint64_t)sysconf(_SC_CLK_TCK);
	char text[512], *name, *at;
	ssize_t n = tid == 0 ? read_file_start(text, sizeof(text), "/proc/%d/stat", (int)pid) :
			       read_file_start(text, sizeof(text), "/proc/%d/task/%d/stat",
					       (int)pid, (int)tid);

	name = strchr(text, '(');
	at = strrchr(text, ')'); /* the name may contain any character */
	if (name == NULL || at == NULL || strlen(at) < strlen(") S"))
		return n < 0 && n != -ENOENT ? (int)n : -ESRCH;
	snprintf(out->name, sizeof(out->name), "%.*s", (int)(at - name - 1), name + 1);
	out->state = at[2];
	at += strlen(") S");
	for (int i = FIELD_PARENT; i <= FIELD_RSS; i++)
		field[i] = strtoull(at, &at, 10);
	out->parent = (pid_t)field[FIELD_PARENT];
	out->group = (pid_t)field[FIELD_GROUP];
	out->user_us = field[FIELD_USER] * tick_us;
	out->system_us = field[FIELD_SYSTEM] * tick_us;
	out->resident_bytes = field[FIELD_RSS] * (uint64_t)sysconf(_SC_PAGESIZE);
	return 0;
}

DIR *process_threads(pid_t pid)
{
	char path[32];

	snprintf(path, sizeof(path), "/proc/%d/task", (int)pid);
	return opendir(path);
}

pid_t process_next(DIR *list)
{
	const struct dirent *e;
	pid_t id = 0;

	while (id == 0 && (e = readdir(list)) != NULL)
		id = (pid_t)strtol(e->d_name, NULL, 10);
	return id;
}

/* proc_pid_status(5).  Adds the thread's context switches to *switches. */
static enum process_state thread_state(pid_t pid, pid_t tid, uint64_t *switches)
{
	static const char counter[] = "voluntary_ctxt_switches:"; /* and "nonvoluntary_..." */
	struct file_lines l = file_lines_open("/proc/%d/task/%d/status", (int)pid, (int)tid);
	char letter = 'R';
	const char *at;

	while (file_lines_next(&l)) {
		if (strncmp(l.line, "State:\t", 7) == 0)
			letter = l.line[7];
		else if ((at = strstr(l.line, counter)) != NULL)
			*switches += strtoull(at + strlen(counter), NULL, 10);
	}
	if (file_lines_close(&l) < 0 || letter == 'R' || letter == 'D')
		return PROCESS_BUSY;
	return letter == 'T' ? PROCESS_STOPPED : PROCESS_IDLE;
}

static enum process_state state_now(pid_t pid, uint64_t *switches)
{
	enum process_state state = PROCESS_BUSY;
	DIR *tasks = process_threads(pid);
	pid_t tid;

	if (tasks == NULL)
		return PROCESS_BUSY;
	while ((tid = process_next(tasks)) != 0) {
		state = thread_state(pid, tid, switches);
		if (state != PROCESS_IDLE)
			break;
	}
	closedir(tasks);
	return state;
}

enum process_state process_state(pid_t pid, uint64_t *mark)
{
	uint64_t switches = 0, before = mark != NULL ? *mark : 0;
	enum process_state state = state_now(pid, &switches);

	if (mark != NULL)
		*mark = switches;
	return before != 0 && before != switches ? PROCESS_BUSY : state;
}

int process_open(pid_t pid, const char *name, int flags)
{
	char path[64];
	int fd;

	snprintf(path, sizeof(path), "/proc/%d/%s", (int)pid, name);
	fd = open(path, flags | O_CLOEXEC);
	return fd < 0 ? -errno : fd;
}
