/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "unix_connect.h"

#include <errno.h>
#include <stdint.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "util.h"

#define FDS_MAX 253 /* SCM_MAX_FD: unix(7) */

union rights {
	struct cmsghdr head;
	char room[CMSG_SPACE(FDS_MAX * sizeof(int))];
};

int unix_connect(const char *path, int type)
{
	struct sockaddr_un to = { .sun_family = AF_UNIX };
	int fd, rc;

	if (strlen(path) >= sizeof(to.sun_path))
		return -ENAMETOOLONG;
	strcpy(to.sun_path, path);
	fd = socket(AF_UNIX, type | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	if (fd >= 0 && connect(fd, (struct sockaddr *)&to, sizeof(to)) == 0)
		return fd;
	rc = -errno;
	if (fd >= 0)
		close(fd);
	return rc;
}

ssize_t unix_send(int socket, const void *data, size_t bytes, int flags, const int *fd, size_t fds)
{
	struct iovec iov = { .iov_base = (void *)(uintptr_t)data, .iov_len = bytes };
	struct msghdr m = { .msg_iov = &iov, .msg_iovlen = 1 };
	union rights with;
	ssize_t n;

	if (fds > FDS_MAX)
		return -EMSGSIZE;
	if (fds > 0) {
		m.msg_controllen = CMSG_SPACE(fds * sizeof(int));
		m.msg_control = memset(&with, 0, m.msg_controllen);
		with.head.cmsg_level = SOL_SOCKET;
		with.head.cmsg_type = SCM_RIGHTS;
		with.head.cmsg_len = CMSG_LEN(fds * sizeof(int));
		memcpy(with.room + CMSG_LEN(0), fd, fds * sizeof(int));
	}
	n = sendmsg(socket, &m, flags | MSG_NOSIGNAL);
	return n < 0 ? -errno : n;
}

/* CMSG_LEN(), because the padding of CMSG_SPACE() would admit one descriptor more. */
ssize_t unix_receive(int socket, void *data, size_t bytes, int flags, int *fd, size_t fds,
		     bool *lost)
{
	union rights with = { .room = { 0 } };
	struct iovec iov = { .iov_base = data, .iov_len = bytes };
	struct msghdr m = { .msg_iov = &iov,
			    .msg_iovlen = 1,
			    .msg_control = &with,
			    .msg_controllen = CMSG_LEN(min_u64(fds, FDS_MAX) * sizeof(int)) };
	ssize_t n = TEMP_FAILURE_RETRY(recvmsg(socket, &m, flags | MSG_CMSG_CLOEXEC));

	for (size_t i = 0; i < fds; i++)
		fd[i] = -1;
	if (lost != NULL)
		*lost = n >= 0 && (m.msg_flags & MSG_CTRUNC) != 0;
	if (n >= 0 && fds > 0 && CMSG_FIRSTHDR(&m) != NULL && with.head.cmsg_type == SCM_RIGHTS)
		memcpy(fd, with.room + CMSG_LEN(0), with.head.cmsg_len - CMSG_LEN(0));
	return n < 0 ? -errno : n;
}
