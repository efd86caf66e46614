/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "view_console.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/socket.h>
#include <termios.h>
#include <unistd.h>

#include "unix_connect.h"

/* Without raw mode the guest's output would be echoed to it as input.  Output for the previous user
 * is dropped.  Once it has been opened and closed, the master has POLLHUP while it is closed. */
static int reset_terminal(const struct view_console *c)
{
	int fd = open(c->pty, O_RDWR | O_NOCTTY | O_CLOEXEC), rc;
	struct termios mode;

	if (fd < 0)
		return -errno;
	rc = tcgetattr(fd, &mode) < 0 ? -errno : 0;
	if (rc == 0) {
		cfmakeraw(&mode);
		rc = tcsetattr(fd, TCSANOW, &mode) < 0 || tcflush(fd, TCIFLUSH) < 0 ? -errno : 0;
	}
	close(fd);
	return rc;
}

int view_console_open(struct view_console *c, const char *socket_path)
{
	*c = (struct view_console){
		.socket_path = socket_path, .master = -1, .qemu = -1, .lock = -1
	};
	if (socket_path[0] == '\0')
		return 0;
	c->master = posix_openpt(O_RDWR | O_NOCTTY | O_NONBLOCK | O_CLOEXEC);
	if (c->master < 0 || unlockpt(c->master) < 0 ||
	    ptsname_r(c->master, c->pty, sizeof(c->pty)) != 0)
		return -errno;
	return reset_terminal(c);
}

static void disconnect(struct view_console *c)
{
	if (c->qemu >= 0)
		close(c->qemu);
	if (c->lock >= 0)
		close(c->lock);
	c->qemu = c->lock = -1;
	c->typed_bytes = 0;
}

/* As in console_lock.c: the file names its holder, and a full /run costs only the lock. */
static int take_lock(struct view_console *c)
{
	char path[PATH_MAX];

	snprintf(path, sizeof(path), "%s.lock", c->socket_path);
	c->lock = open(path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
	if (c->lock < 0)
		return 0;
	if (flock(c->lock, LOCK_EX | LOCK_NB) < 0)
		return -EBUSY;
	if (ftruncate(c->lock, 0) == 0)
		dprintf(c->lock, "a client of libvirt");
	return 0;
}

static void try_connect(struct view_console *c)
{
	int rc = take_lock(c);

	if (rc == 0)
		rc = unix_connect(c->socket_path, SOCK_STREAM);
	if (rc >= 0) {
		c->qemu = rc;
		c->told = false;
		return;
	}
	disconnect(c);
	if (!c->told)
		dprintf(c->master, "remus-ha: waiting for the console: %s\r\n",
			rc == -EBUSY ? "'remusctl console' is using it" : strerror(-rc));
	c->told = true;
}

/* False: QEMU has closed the connection. */
static bool relay(struct view_console *c)
{
	char output[4096];
	ssize_t n = read(c->qemu, output, sizeof(output));

	if (n == 0 || (n < 0 && errno != EAGAIN))
		return false;
	if (n > 0)
		(void)!write(c->master, output, (size_t)n); /* the rest is discarded */
	if (c->typed_bytes == 0 && (n = read(c->master, c->typed, sizeof(c->typed))) > 0)
		c->typed_bytes = (size_t)n;
	if (c->typed_bytes > 0 && (n = send(c->qemu, c->typed, c->typed_bytes, MSG_NOSIGNAL)) > 0) {
		c->typed_bytes -= (size_t)n;
		memmove(c->typed, c->typed + n, c->typed_bytes);
	}
	return true;
}

void view_console_events(const struct view_console *c, struct pollfd p[2])
{
	bool backlog = c->typed_bytes > 0;

	p[0] = (struct pollfd){ .fd = c->qemu < 0 ? -1 : c->master,
				.events = backlog ? 0 : POLLIN };
	p[1] = (struct pollfd){ .fd = c->qemu, .events = backlog ? POLLIN | POLLOUT : POLLIN };
}

void view_console_step(struct view_console *c)
{
	struct pollfd terminal = { .fd = c->master, .events = POLLIN };
	bool is_open;

	if (c->master < 0 || poll(&terminal, 1, 0) < 0)
		return;
	is_open = (terminal.revents & POLLHUP) == 0;
	if (is_open && c->qemu < 0)
		try_connect(c);
	if (c->qemu >= 0 && !relay(c))
		disconnect(c);
	if (!is_open && (c->qemu >= 0 || c->told)) {
		disconnect(c);
		c->told = false;
		(void)reset_terminal(c); /* at worst the next user sees old output */
	}
	if (c->qemu < 0 && (terminal.revents & POLLIN) != 0)
		tcflush(c->master, TCIFLUSH); /* keys typed blindly must not arrive later */
}

void view_console_close(struct view_console *c)
{
	disconnect(c);
	if (c->master >= 0)
		close(c->master);
	c->master = -1;
}
