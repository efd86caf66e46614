/* SPDX-License-Identifier: GPL-2.0-or-later */
/* process_state.c - see process_state.h. */
#include "process_state.h"

#include <dirent.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* proc_pid_stat(5): the letter follows the name, which has at most 15 bytes of any kind. */
static enum process_state thread_state(int tasks, const char *tid)
{
	char path[NAME_MAX + 8], text[64] = "";
	const char *name_end;
	ssize_t n;
	int fd;

	snprintf(path, sizeof(path), "%s/stat", tid);
	fd = openat(tasks, path, O_RDONLY | O_CLOEXEC);
	if (fd < 0)
		return PROCESS_BUSY;
	n = read(fd, text, sizeof(text) - 3);
	close(fd);
	name_end = n > 0 ? strrchr(text, ')') : NULL;
	if (name_end == NULL || name_end[2] == 'R' || name_end[2] == 'D')
		return PROCESS_BUSY;
	return name_end[2] == 'T' ? PROCESS_STOPPED : PROCESS_IDLE;
}

enum process_state process_state(pid_t pid)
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
		state = thread_state(dirfd(tasks), e->d_name);
		if (state != PROCESS_IDLE)
			break;
	}
	closedir(tasks);
	return state;
}
