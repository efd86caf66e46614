/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "view_socket.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "unix_connect.h"

union one_fd {
	struct cmsghdr header;
	char bytes[CMSG_SPACE(sizeof(int))];
};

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

int view_socket_pass(int socket, int fd)
{
	union one_fd control = { .bytes = { 0 } };
	char byte = 0;
	struct iovec iov = { .iov_base = &byte, .iov_len = 1 };
	struct msghdr m = { .msg_iov = &iov,
			    .msg_iovlen = 1,
			    .msg_control = &control,
			    .msg_controllen = sizeof(control) };

	control.header.cmsg_level = SOL_SOCKET;
	control.header.cmsg_type = SCM_RIGHTS;
	control.header.cmsg_len = CMSG_LEN(sizeof(fd));
	memcpy(CMSG_DATA(&control.header), &fd, sizeof(fd));
	return sendmsg(socket, &m, MSG_NOSIGNAL) < 0 ? -errno : 0;
}

ssize_t view_socket_receive(int socket, void *buf, size_t bytes, int *fd)
{
	union one_fd control;
	struct iovec iov = { .iov_base = buf, .iov_len = bytes };
	struct msghdr m = { .msg_iov = &iov,
			    .msg_iovlen = 1,
			    .msg_control = &control,
			    .msg_controllen = CMSG_LEN(sizeof(*fd)) };
	ssize_t n = recvmsg(socket, &m, MSG_CMSG_CLOEXEC);

	if (n < 0)
		return -errno;
	if (CMSG_FIRSTHDR(&m) != NULL && control.header.cmsg_type == SCM_RIGHTS) {
		if (*fd >= 0)
			close(*fd);
		memcpy(fd, CMSG_DATA(&control.header), sizeof(*fd));
	}
	return n;
}
