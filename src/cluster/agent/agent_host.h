/* SPDX-License-Identifier: GPL-2.0-or-later */
/* agent_host.h - struct agent_ops on a real node. */
#ifndef REMUS_AGENT_HOST_H
#define REMUS_AGENT_HOST_H

#include "agent.h"

/* The exit code when the node lacks memory, processes or descriptors.  agents/vm turns it into the
 * action's "nothing is known". */
#define AGENT_EXIT_UNABLE 254

struct agent_host {
	char *text;    /* what an op has returned last */
	char *output;  /* a mapping, for that of programs */
	char *scratch; /* the directory */
	int lock_fd[AGENT_LOCKS];
	pid_t *beside;
	size_t n_beside;
};

extern const struct agent_ops agent_host_ops;

void agent_host_open(struct agent_host *h);
void agent_host_close(struct agent_host *h);

/* ---- between its files ---- */

_Noreturn void host_give_up(void *ctx);
/* Takes `text`, as h->text. */
const char *host_keep(struct agent_host *h, char *text);
void host_log(void *ctx, int level, const char *line);

int host_processes(void *ctx, const char *vm, bool store, struct agent_process *found, size_t max);
int host_kill(void *ctx, pid_t pid, int signal);
bool host_is_installed(void *ctx, const char *program);
int host_run(void *ctx, const struct agent_program *program, const char **output);
pid_t host_spawn(void *ctx, const char *const *argv, enum agent_spawn how);
void host_join(void *ctx);
bool host_is_hook(void *ctx, pid_t pid, const char *hook);
void host_end_hook(void *ctx, pid_t pid);
void host_free_output(struct agent_host *h);

#endif
