/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "view_socket.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "unix_connect.h"

static struct sockaddr_un address_of(const char *name)
{
	struct sockaddr_un a = { .sun_family = AF_UNIX };

	snprintf(a.sun_path, sizeof(a.sun_path), VIEW_RUN_DIR "/%.64s.sock", name);
	return a;
}

void view_socket_remove(const char *name)
{
	struct sockaddr_un a = address_of(name);

	(void)unlink(a.sun_path); /* the next bind() reports one that stays */
}

int view_socket_listen(const char *name)
{
	struct sockaddr_un a = address_of(name);
	int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0), rc;

	if (fd < 0)
		return -errno;
	view_socket_remove(name);
	if (bind(fd, (struct sockaddr *)&a, sizeof(a)) == 0 && listen(fd, 1) == 0)
		return fd;
	rc = -errno;
	close(fd);
	return rc;
}

int view_socket_connect(const char *name)
{
	struct sockaddr_un a = address_of(name);

	return unix_connect(a.sun_path, SOCK_STREAM);
}
