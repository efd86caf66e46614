/* SPDX-License-Identifier: GPL-2.0-or-later */
/* process_state.c - see process_state.h. */
#include "process_state.h"

#include <dirent.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* proc_pid_status(5).  Adds the thread's context switches to *switches. */
static enum process_state thread_state(pid_t pid, const char *tid, uint64_t *switches)
{
	static const char counter[] = "voluntary_ctxt_switches:"; /* and "nonvoluntary_..." */
	char line[NAME_MAX + 40], letter = 'R';
	const char *at;
	FILE *f;

	snprintf(line, sizeof(line), "/proc/%d/task/%s/status", (int)pid, tid);
	f = fopen(line, "re");
	if (f == NULL)
		return PROCESS_BUSY;
	while (fgets(line, sizeof(line), f) != NULL) {
		if (strncmp(line, "State:\t", 7) == 0)
			letter = line[7];
		else if ((at = strstr(line, counter)) != NULL)
			*switches += strtoull(at + strlen(counter), NULL, 10);
	}
	(void)fclose(f);
	if (letter == 'R' || letter == 'D')
		return PROCESS_BUSY;
	return letter == 'T' ? PROCESS_STOPPED : PROCESS_IDLE;
}

static enum process_state state_now(pid_t pid, uint64_t *switches)
{
	enum process_state state = PROCESS_BUSY;
	const struct dirent *e;
	char path[32];
	DIR *tasks;

	snprintf(path, sizeof(path), "/proc/%d/task", (int)pid);
	tasks = opendir(path);
	if (tasks == NULL)
		return PROCESS_BUSY;
	while ((e = readdir(tasks)) != NULL) {
		if (e->d_name[0] == '.')
			continue;
		state = thread_state(pid, e->d_name, switches);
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
