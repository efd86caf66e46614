/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "guardian.h"

#include <stdio.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "signals.h"
#include "util.h"

int guardian_start(struct guardian *g, void (*clean_up)(void *ctx), void *ctx, char *err,
		   size_t err_bytes)
{
	int pair[2];
	char word;

	(void)fflush(stdout); /* main() reports an error */
	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair) < 0)
		return set_err(err, err_bytes, -errno, "socketpair: %s", strerror(errno));
	*g = (struct guardian){ signals_fork(), pair[0] };
	if (g->pid == 0) {
		close(pair[0]);
		setsid(); /* beyond Ctrl-C, and the end of the terminal */
		if (TEMP_FAILURE_RETRY(read(pair[1], &word, 1)) != 1)
			clean_up(ctx);
		_exit(fflush(stdout) != 0);
	}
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
