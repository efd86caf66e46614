/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "view_display.h"

#include <errno.h>
#include <fcntl.h>
#include <netdb.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <qb/qblog.h>
#include <unistd.h>

#include "jail.h"
#include "child_run.h"
#include "util.h"

/* A descriptor, or -errno. */
static int connect_vnc(const struct view_guest *g)
{
	struct addrinfo hints = { .ai_flags = AI_NUMERICHOST, .ai_socktype = SOCK_STREAM }, *to;
	const int on = 1;
	char port[12];
	int fd, rc;

	snprintf(port, sizeof(port), "%u", g->vnc_port);
	if (getaddrinfo(g->vnc_host, port, &hints, &to) != 0)
		return -EINVAL;
	rc = fd = socket(to->ai_family, SOCK_STREAM, 0);
	if (fd < 0 || setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on)) < 0 ||
	    connect(fd, to->ai_addr, to->ai_addrlen) < 0)
		rc = -errno;
	if (rc < 0 && fd >= 0)
		close(fd);
	freeaddrinfo(to);
	return rc;
}

/* The writes may block: QEMU skips updates for a slow client, and always reads (ui/vnc.c). */
static void relay(int a, int b)
{
	struct pollfd p[2] = { { .fd = a, .events = POLLIN }, { .fd = b, .events = POLLIN } };
	char buf[65536];

	while (TEMP_FAILURE_RETRY(poll(p, 2, -1)) > 0) {
		int from = p[0].revents != 0 ? 0 : 1;
		ssize_t n = read(p[from].fd, buf, sizeof(buf));

		if (n <= 0 || write_fully(p[1 - from].fd, buf, (size_t)n) < 0)
			return;
	}
}

static int in_child(const struct view_guest *g, int client, char *err, size_t err_bytes)
{
	int rc;

	/* A copy of the server's descriptors would keep the domain and the console's lock alive. */
	if (dup2(client, JAIL_FD) < 0 || close_range(JAIL_FD + 1, ~0u, 0) < 0 ||
	    fcntl(JAIL_FD, F_SETFL, 0) < 0)
		return set_err(err, err_bytes, -errno, "%s", strerror(errno));
	rc = jail_drop_rights(err, err_bytes);
	if (rc < 0)
		return rc;
	rc = connect_vnc(g);
	if (rc < 0)
		return set_err(err, err_bytes, rc, "%s", strerror(-rc));
	relay(JAIL_FD, rc);
	return 0;
}

struct viewer {
	const struct view_guest *guest;
	int fd;
};

static int serve(void *ctx)
{
	const struct viewer *v = ctx;
	char err[256];

	if (in_child(v->guest, v->fd, err, sizeof(err)) < 0)
		qb_log(LOG_WARNING, "%s: cannot connect a client to the display at %s, port %u: %s",
		       v->guest->name, v->guest->vnc_host, v->guest->vnc_port, err);
	return 0;
}

int view_display_connect(const struct view_guest *g, int client)
{
	pid_t pid = child_call(serve, &(struct viewer){ g, client }, 0);

	return pid < 0 ? pid : 0;
}
