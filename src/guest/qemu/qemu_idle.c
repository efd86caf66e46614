/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "qemu_idle.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "process_state.h"

/* Its state, as in proc_pid_stat(5); 0: no processor's.  With debug-threads=on they are called
 * "CPU 0/KVM", "CPU 0/TCG" or "ALL CPUs/TCG" (accel/, the files *-accel-ops*.c). */
static char processor_state(int stat)
{
	char line[48] = "", *end = NULL;

	if (pread(stat, line, sizeof(line) - 3, 0) > 0 && strstr(line, "CPU") != NULL)
		end = strrchr(line, ')');
	return end == NULL ? 0 : end[2];
}

static void find(struct qemu_processors *p, pid_t qemu)
{
	DIR *tasks = process_threads(qemu);
	char path[32];
	pid_t tid;

	if (tasks == NULL)
		return;
	while (p->n < QEMU_PROCESSORS_MAX && (tid = process_next(tasks)) != 0) {
		int fd;

		snprintf(path, sizeof(path), "%d/stat", (int)tid);
		fd = openat(dirfd(tasks), path, O_RDONLY | O_CLOEXEC);
		if (fd >= 0 && processor_state(fd) != 0)
			p->stat[p->n++] = fd;
		else if (fd >= 0)
			close(fd);
	}
	closedir(tasks);
}

bool qemu_processors_sleep(struct qemu_processors *p, pid_t qemu)
{
	char state = 'S';

	if (p->n == 0)
		find(p, qemu);
	for (unsigned int i = 0; i < p->n && state == 'S'; i++)
		state = processor_state(p->stat[i]);
	if (state == 0) /* a thread that a processor made has its name at first */
		qemu_processors_forget(p);
	return p->n > 0 && state == 'S';
}

void qemu_processors_forget(struct qemu_processors *p)
{
	while (p->n > 0)
		close(p->stat[--p->n]);
}
