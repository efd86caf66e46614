/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "store_socket.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "thread.h"
#include "unix_connect.h"

/* Connecting to a file is refused just like connecting to a socket that nobody has: what
 * goes away here has to be one. */
static int remove_dead(const char *path)
{
	struct stat st;

	if (lstat(path, &st) != 0)
		return errno == ENOENT ? 0 : -errno;
	if (!S_ISSOCK(st.st_mode))
		return -EEXIST;
	return unlink(path) == 0 ? 0 : -errno;
}

int store_listen(const char *path, int type)
{
	struct sockaddr_un a = { .sun_family = AF_UNIX };
	int rc, fd = unix_connect(path, type);

	if (fd >= 0)
		close(fd);
	if (fd >= 0 || fd == -EAGAIN)
		return -EADDRINUSE;
	if (fd == -ENAMETOOLONG)
		return fd;
	rc = fd == -ECONNREFUSED ? remove_dead(path) : 0;
	strcpy(a.sun_path, path);
	fd = socket(AF_UNIX, type | SOCK_CLOEXEC, 0);
	if (fd < 0)
		return -errno;
	/* Linux gives the file the socket's own mode: nobody is let in between. */
	if (rc == 0 && (fchmod(fd, 0600) != 0 ||
			bind(fd, (struct sockaddr *)&a, sizeof(a)) != 0 ||
			listen(fd, 8) != 0))
		rc = -errno;
	if (rc != 0)
		close(fd);
	return rc != 0 ? rc : fd;
}

struct serving {
	struct store *store;
	int fd;
	store_serve_fn *fn;
};

/* Detached, for it ends when it likes. */
static int run(void *thread(void *), const struct serving *v)
{
	struct serving *own = malloc(sizeof(*own));
	pthread_t t;
	int rc;

	if (own == NULL)
		return -ENOMEM;
	*own = *v;
	rc = thread_start(&t, thread, own);
	if (rc == 0)
		pthread_detach(t);
	else
		free(own);
	return rc;
}

static void *serve_one(void *ctx)
{
	const struct serving v = *(struct serving *)ctx;

	free(ctx);
	v.fn(v.store, v.fd);
	return NULL;
}

static void *serve_all(void *ctx)
{
	const struct serving all = *(struct serving *)ctx;

	free(ctx);
	for (;;) {
		struct serving v = all;

		v.fd = accept4(all.fd, NULL, NULL, SOCK_CLOEXEC);
		if (v.fd >= 0 && run(serve_one, &v) != 0)
			close(v.fd);
		else if (v.fd < 0 && errno != EINTR && errno != ECONNABORTED)
			usleep(100000); /* out of descriptors or memory */
	}
	return NULL;
}

int store_serve(struct store *s, int fd, store_serve_fn *fn)
{
	return run(serve_all, &(struct serving){ s, fd, fn });
}
