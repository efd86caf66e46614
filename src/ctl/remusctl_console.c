/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * remusctl_console.c - `remusctl console`: the guest's serial console on this terminal,
 * or through a pipe.
 *
 *   ask remusd where it is --> lock --> connect --> serve --Ctrl-]--> done
 *                                          ^          |
 *                                          |          the guest is gone: where is it?
 *                                          '-- found --'--- nowhere --> done, and said
 *
 * The terminal is put back on every way out: signals set a flag.
 */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pwd.h>
#include <signal.h>
#include <string.h>
#include <sys/file.h>
#include <sys/socket.h>
#include <termios.h>
#include <time.h>
#include <unistd.h>

#include "node/remote/remote.h"
#include "command/remusd_replies.h"
#include "remusctl.h"
#include "util.h"

#define ESCAPE 0x1d /* Ctrl-], as telnet and virsh have it */
#define QUIET_MS 1000 /* behind the end of a pipe */
#define LOOK_AGAIN_NS 200000000

enum ended { BY_USER, BY_GUEST, BY_SIGNAL, BY_OUTPUT };

struct console {
	int fd;
	struct remote_console *remote; /* NULL: the guest runs here */
	bool keys;	  /* stdin is a terminal, and raw */
	bool input_over;  /* the pipe has ended */
	struct termios saved;
	/* What the guest has not taken yet.  Large, so that Ctrl-] is read while the guest hangs. */
	char typed[65536];
	size_t n;
};

static volatile sig_atomic_t caught;

static void on_signal(int sig)
{
	caught = sig;
}

static void catch_signals(void)
{
	static const int ends[] = { SIGINT, SIGTERM, SIGHUP, SIGQUIT };
	struct sigaction sa = { .sa_handler = on_signal };

	for (size_t i = 0; i < ARRAY_LEN(ends); i++)
		sigaction(ends[i], &sa, NULL);
	/* A guest that ends while we write, and a stop that would leave the terminal raw. */
	sa.sa_handler = SIG_IGN;
	sigaction(SIGPIPE, &sa, NULL);
	sigaction(SIGTSTP, &sa, NULL);
}

static void enter(struct console *c)
{
	struct termios raw;

	c->keys = isatty(STDIN_FILENO) && tcgetattr(STDIN_FILENO, &c->saved) == 0;
	if (!c->keys)
		return;
	raw = c->saved;
	cfmakeraw(&raw);
	tcsetattr(STDIN_FILENO, TCSANOW, &raw);
}

static void leave(const struct console *c)
{
	if (c->keys)
		tcsetattr(STDIN_FILENO, TCSANOW, &c->saved);
}

/* ---- bytes to and fro ---- */

static int give_input(struct console *c)
{
	ssize_t r = send(c->fd, c->typed, c->n, MSG_DONTWAIT);

	if (r < 0)
		return errno == EAGAIN || errno == EINTR ? 0 : -errno;
	c->n -= (size_t)r;
	memmove(c->typed, c->typed + r, c->n);
	return 0;
}

/* False: the user wants to go. */
static bool take_input(struct console *c)
{
	ssize_t r = read(STDIN_FILENO, c->typed + c->n, sizeof(c->typed) - c->n);
	const char *escape;

	if (r < 0 && (errno == EINTR || errno == EAGAIN))
		return true;
	if (r <= 0) {
		c->input_over = true;
		return !c->keys; /* a terminal that is gone */
	}
	escape = c->keys ? memchr(c->typed + c->n, ESCAPE, (size_t)r) : NULL;
	c->n = escape == NULL ? c->n + (size_t)r : (size_t)(escape - c->typed);
	if (escape != NULL)
		(void)give_input(c); /* the user does not wait for what the guest cannot take */
	return escape == NULL;
}

static bool put_output(const char *bytes, size_t n)
{
	while (n > 0) {
		ssize_t r = write(STDOUT_FILENO, bytes, n);

		if (r < 0 && errno == EINTR && caught == 0)
			continue;
		if (r < 0)
			return false;
		bytes += r;
		n -= (size_t)r;
	}
	return true;
}

static enum ended serve(struct console *c)
{
	char buf[4096];

	while (caught == 0) {
		const bool reads = c->n < sizeof(c->typed) && !c->input_over;
		struct pollfd p[2] = {
			{ .fd = reads ? STDIN_FILENO : -1, .events = POLLIN },
			{ .fd = c->fd, .events = (short)(POLLIN | (c->n > 0 ? POLLOUT : 0)) },
		};
		int r = poll(p, 2, c->input_over && c->n == 0 ? QUIET_MS : -1);

		if (r == 0)
			return BY_USER;
		if (r < 0)
			continue;
		if ((p[1].revents & (POLLIN | POLLHUP | POLLERR)) != 0) {
			ssize_t n = read(c->fd, buf, sizeof(buf));

			if (n == 0 || (n < 0 && errno != EAGAIN && errno != EINTR))
				return BY_GUEST;
			if (n > 0 && !put_output(buf, (size_t)n))
				return caught != 0 ? BY_SIGNAL : BY_OUTPUT;
		}
		if ((p[1].revents & POLLOUT) != 0 && give_input(c) < 0)
			return BY_GUEST;
		if (p[0].revents != 0 && !take_input(c))
			return BY_USER;
	}
	return BY_SIGNAL;
}

/* ---- where it is ---- */

/* Here, or through remus-node(8). */
static enum ctl_exit find(const struct ctl *ctl, struct console *c, int *lock, char *err,
			  size_t err_bytes)
{
	enum ctl_exit there, x = ctl_console_open(ctl, &c->fd, lock, err, err_bytes);
	char why[512];

	if (x == CTL_DONE || !ctl_is_served(ctl->config_dir))
		return x;
	if (*lock >= 0)
		close(*lock);
	*lock = -1;
	there = remote_console_open(&c->remote, ctl, &c->fd, why, sizeof(why));
	if (there != CTL_DONE && there != CTL_NO_ANSWER)
		snprintf(err, err_bytes, "%s", why);
	return there == CTL_NO_ANSWER ? x : there;
}

/* The guest has left us, for the other node or for good.  CTL_DONE: it is connected
 * again; else `err` has where it is. */
static enum ctl_exit find_again(const struct ctl *ctl, struct console *c, int *lock, char *err,
				size_t err_bytes)
{
	uint64_t end = now_mono_ns() + (uint64_t)ctl->timeout_ms * 1000000u;
	enum ctl_exit x;
	json_t *s = NULL;
	bool known, follows = ctl_is_served(ctl->config_dir);

	do {
		usleep(LOOK_AGAIN_NS / 1000);
		json_decref(s);
		s = NULL;
		x = find(ctl, c, lock, err, err_bytes);
		if (x == CTL_DONE || (x == CTL_NO_ANSWER && !follows))
			return x;
		known = ctl_request(ctl, json_pack("{s:s}", "cmd", "status"), &s, err, err_bytes) == CTL_DONE &&
			((!follows && status_view(s).role == SEEN_BACKUP && status_view(s).link_up) ||
			 status_view(s).state == SEEN_FAILED);
	} while (!known && caught == 0 && now_mono_ns() < end);
	if (known && status_view(s).state == SEEN_FAILED)
		set_err(err, err_bytes, -EIO, "the guest has stopped: %s", remusd_status_of(s).reason);
	else if (known)
		set_err(err, err_bytes, -EIO,
			"the guest runs on %s now: run 'remusctl console %s' "
			"there", remusd_status_of(s).peer, ctl->vm);
	else
		set_err(err, err_bytes, -EIO,
			"the guest no longer runs here, and %s does not report it: see 'remusctl "
			"status %s' on both nodes",
			s == NULL ? "the other node" : remusd_status_of(s).peer, ctl->vm);
	json_decref(s);
	return CTL_REFUSED;
}

static void note(const struct console *c, const char *vm, const char *text)
{
	if (c->keys)
		fprintf(stderr, "%s: %s\r\n", vm, text);
}

enum ctl_exit ctl_console(const struct ctl *ctl, char *err, size_t err_bytes)
{
	struct console c = { .fd = -1 };
	enum ended how = BY_GUEST;
	int lock = -1;
	enum ctl_exit x = find(ctl, &c, &lock, err, err_bytes);

	if (x == CTL_DONE)
		catch_signals();
	while (x == CTL_DONE && how == BY_GUEST) {
		enter(&c);
		note(&c, ctl->vm, "connected: Ctrl-] disconnects, Enter shows a prompt");
		how = serve(&c);
		leave(&c);
		close(c.fd);
		remote_console_close(c.remote);
		c.remote = NULL;
		if (c.keys)
			fputs("\n", stderr);
		if (how == BY_GUEST)
			x = find_again(ctl, &c, &lock, err, err_bytes);
	}
	if (lock >= 0)
		close(lock);
	if (how == BY_OUTPUT) {
		set_err(err, err_bytes, -EPIPE, "cannot write the guest's output");
		x = CTL_REFUSED;
	}
	return x;
}
