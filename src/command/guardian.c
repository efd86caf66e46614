/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "guardian.h"

#include <stdio.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "child_run.h"
#include "util.h"

struct duty {
	void (*clean_up)(void *ctx);
	void *ctx;
	const int *pair;
};

static int guard(void *ctx)
{
	const struct duty *d = ctx;
	char word;

	close(d->pair[0]);
	setsid(); /* beyond Ctrl-C, and the end of the terminal */
	if (TEMP_FAILURE_RETRY(read(d->pair[1], &word, 1)) != 1)
		d->clean_up(d->ctx);
	return fflush(NULL) != 0;
}

int guardian_start(struct guardian *g, void (*clean_up)(void *ctx), void *ctx, char *err,
		   size_t err_bytes)
{
	int pair[2];

	(void)fflush(NULL); /* or the child would write it too; main() reports an error */
	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair) < 0)
		return set_err(err, err_bytes, -errno, "socketpair: %s", strerror(errno));
	*g = (struct guardian){ child_call(guard, &(struct duty){ clean_up, ctx, pair }, 0),
				pair[0] };
	close(pair[1]);
	if (g->pid > 0)
		return 0;
	close(pair[0]);
	return set_err(err, err_bytes, -EAGAIN, "cannot fork");
}

void guardian_dismiss(struct guardian *g)
{
	(void)send(g->fd, "", 1, MSG_NOSIGNAL); /* it fails only if the guardian is gone */
	close(g->fd);
	(void)waitpid(g->pid, NULL, 0); /* it has nothing to report */
}
