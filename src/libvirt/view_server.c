/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "view_server.h"

#include <errno.h>
#include <qb/qblog.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/ptrace.h>
#include <sys/signalfd.h>
#include <time.h>
#include <unistd.h>

#include "line_buffer.h"
#include "process_state.h"
#include "unix_connect.h"
#include "util.h"
#include "view_console.h"
#include "view_display.h"
#include "view_qmp.h"
#include "view_socket.h"
#include "view_stats.h"

#define TICK_MS 100
#define REQUEST_MAX 16384
#define REFUSE_MS 100000 /* for a user who tries again */

struct server {
	const struct view_guest *guest;
	bool statistics;
	int signals, qemu_pidfd;

	int standin; /* its connection */
	pid_t standin_pid, thread[VIEW_CPUS_MAX];
	uint64_t refuses_until_ms; /* 0: nobody has tried to destroy the domain */

	int monitor; /* listens; a restarted libvirtd connects again */
	int libvirt; /* -1: not connected */
	int passed;  /* the last descriptor that libvirt has sent; -1: none */
	char room[REQUEST_MAX];
	struct line_buffer requests;

	struct view_qmp qmp;
	struct view_console console;
	struct view_stats stats;
	uint64_t stats_due_ns;
};

static void close_fd(int *fd)
{
	if (*fd >= 0)
		close(*fd);
	*fd = -1;
}

/* ---- the monitor ---- */

/* Takes the reference.  libvirt sends one request at a time, so the socket has room. */
static void send_message(struct server *s, json_t *message)
{
	char *text = json_dumps(message, JSON_COMPACT);

	if (text == NULL || (s->libvirt >= 0 && dprintf(s->libvirt, "%s\r\n", text) < 0))
		close_fd(&s->libvirt);
	free(text);
	json_decref(message);
}

static void start(struct server *s)
{
	char err[512];

	if (s->statistics &&
	    view_stats_begin(&s->stats, s->guest, s->standin_pid, s->thread, err, sizeof(err)) < 0)
		qb_log(LOG_WARNING,
		       "%s: libvirt's CPU and memory statistics are not the guest's: %s",
		       s->guest->name, err);
	send_message(s, view_qmp_event("RESUME"));
}

static void connect_display(struct server *s)
{
	int rc = view_display_connect(s->guest, s->passed);

	if (rc < 0)
		qb_log(LOG_WARNING, "%s: cannot start a relay for the display: %s", s->guest->name,
		       strerror(-rc));
}

static void answer(struct server *s, const char *line)
{
	json_auto_t *request = json_loadb(line, s->requests.length, 0, NULL);
	enum view_qmp_action action;
	struct process_stat qemu;
	json_t *reply;

	if (process_stat(s->guest->qemu, 0, &qemu) == 0) {
		s->qmp.resident_bytes = qemu.resident_bytes;
		s->qmp.measured = time(NULL);
	}
	reply = view_qmp_reply(&s->qmp, request, &action);
	if (action == VIEW_QMP_START)
		start(s);
	else if (action == VIEW_QMP_DISPLAY)
		connect_display(s);
	if (action != VIEW_QMP_KEEP_FD)
		close_fd(&s->passed);
	send_message(s, reply);
}

/* A request is a line.  Of one that is too long only the end is kept, and refused as invalid. */
static void read_requests(struct server *s)
{
	struct line_buffer *b = &s->requests;
	const char *line;
	int fd;
	ssize_t n =
		unix_receive(s->libvirt, b->data + b->bytes, b->room - b->bytes, 0, &fd, 1, NULL);

	if (fd >= 0) {
		close_fd(&s->passed);
		s->passed = fd;
	}
	if (n <= 0) {
		if (n != -EAGAIN)
			close_fd(&s->libvirt);
		return;
	}
	b->bytes += (size_t)n;
	while ((line = line_buffer_next(b)) != NULL)
		answer(s, line);
	b->bytes %= b->room;
}

static int serve_monitor(struct server *s)
{
	if (s->libvirt >= 0) {
		read_requests(s);
		return 0;
	}
	s->libvirt = accept4(s->monitor, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);
	if (s->libvirt < 0)
		return -errno;
	s->requests = LINE_BUFFER_OF(s->room);
	send_message(s, view_qmp_greeting());
	return 0;
}

/* ---- the loop ---- */

/* `virsh destroy` asks nobody.  It sends SIGTERM, then SIGKILL, and fails only if the process still
 * exists after 40 s (virProcessKillPainfullyDelay()).  A traced one does, until its tracer exits. */
static bool refuse_destroy(struct server *s)
{
	char byte;

	if (!s->qmp.started)
		return false;
	if (s->refuses_until_ms != 0) {
		close_fd(&s->standin);
		return true;
	}
	if (read(s->standin, &byte, 1) != 1 ||
	    ptrace(PTRACE_SEIZE, s->standin_pid, NULL, NULL) < 0) {
		qb_log(LOG_NOTICE, "%s: the domain was destroyed, which does not stop the guest",
		       s->guest->name);
		return false;
	}
	qb_log(LOG_NOTICE, "%s: libvirt cannot destroy the guest: see remus-libvirt(7)",
	       s->guest->name);
	s->refuses_until_ms = now_boot_ms() + REFUSE_MS;
	return true;
}

/* Serves the console for one tick at most.  1: `fd` is readable; 0: not yet; -ECANCELED: the
 * domain is to end; other -errno. */
static int step(struct server *s, int fd)
{
	enum { WANTED, SIGNALS, QEMU, STANDIN, CONSOLE, ALL = CONSOLE + 2 };
	struct pollfd p[ALL] = {
		[WANTED] = { .fd = fd, .events = POLLIN },
		[SIGNALS] = { .fd = s->signals, .events = POLLIN },
		[QEMU] = { .fd = s->qemu_pidfd, .events = POLLIN },
		[STANDIN] = { .fd = s->standin, .events = s->monitor >= 0 ? POLLIN : POLLRDHUP },
	};

	view_console_events(&s->console, &p[CONSOLE]);
	if (TEMP_FAILURE_RETRY(poll(p, ALL, TICK_MS)) < 0)
		return -errno;
	if ((p[SIGNALS].revents | p[QEMU].revents) != 0 ||
	    (p[STANDIN].revents != 0 && !refuse_destroy(s)))
		return -ECANCELED;
	if (s->refuses_until_ms != 0 && (s->libvirt < 0 || now_boot_ms() > s->refuses_until_ms))
		return -ECANCELED;
	view_console_step(&s->console);
	return p[WANTED].revents != 0;
}

/* 0, or -errno as step(). */
static int wait_readable(struct server *s, int fd)
{
	int rc = 0;

	while (rc == 0) {
		if (now_mono_ns() >= s->stats_due_ns) {
			s->stats_due_ns = now_mono_ns() + TICK_MS * NS_PER_MS;
			rc = view_stats_update(&s->stats);
		}
		if (rc == 0 || rc == -ESRCH) /* step() sees QEMU's end too */
			rc = step(s, fd);
	}
	return rc < 0 ? rc : 0;
}

static int list_threads(struct server *s)
{
	DIR *threads = process_threads(s->standin_pid);
	unsigned int n = 0;
	pid_t tid;

	if (threads == NULL)
		return -errno;
	while (n < s->guest->cpus && (tid = process_next(threads)) != 0)
		if (tid != s->standin_pid)
			s->thread[n++] = tid;
	closedir(threads);
	return n == s->guest->cpus ? 0 : -EPROTO;
}

static int accept_standin(struct server *s, int listener)
{
	struct ucred peer;
	socklen_t bytes = sizeof(peer);
	int rc = wait_readable(s, listener);
	char byte;

	if (rc < 0)
		return rc;
	s->standin = accept4(listener, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);
	if (s->standin < 0 || getsockopt(s->standin, SOL_SOCKET, SO_PEERCRED, &peer, &bytes) < 0)
		return -errno;
	s->standin_pid = peer.pid;
	rc = wait_readable(s, s->standin);
	if (rc < 0)
		return rc;
	if (unix_receive(s->standin, &byte, 1, 0, &s->monitor, 1, NULL) != 1 || s->monitor < 0)
		return -EPROTO;
	return list_threads(s);
}

static int catch_signals(struct server *s)
{
	sigset_t set;

	sigemptyset(&set);
	sigaddset(&set, SIGTERM);
	sigaddset(&set, SIGINT);
	sigprocmask(SIG_BLOCK, &set, NULL);
	if (signal(SIGCHLD, SIG_IGN) == SIG_ERR) /* the kernel reaps the display's relays */
		return -errno;
	s->signals = signalfd(-1, &set, SFD_CLOEXEC);
	return s->signals < 0 ? -errno : 0;
}

static int serve(struct server *s, int listener)
{
	int rc = catch_signals(s), end_rc;

	if (rc == 0)
		rc = accept_standin(s, listener);
	close(listener);
	while (rc == 0) {
		rc = wait_readable(s, s->libvirt >= 0 ? s->libvirt : s->monitor);
		if (rc == 0)
			rc = serve_monitor(s);
	}
	end_rc = view_stats_end(&s->stats);
	send_message(s, view_qmp_event("SHUTDOWN")); /* or libvirt would report a crash */
	return rc == -ECANCELED ? end_rc : rc;
}

int view_server_run(const struct view_guest *g, int qemu_pidfd, int listener, bool statistics,
		    char *err, size_t err_bytes)
{
	struct server s = {
		.guest = g,
		.statistics = statistics,
		.qemu_pidfd = qemu_pidfd,
		.standin = -1,
		.monitor = -1,
		.libvirt = -1,
		.passed = -1,
		.qmp = { .guest = g, .thread = s.thread, .pty = s.console.pty },
		.stats = { .cpu_stat = -1 },
	};
	int rc = view_console_open(&s.console, g->console);

	if (rc < 0)
		return set_err(err, err_bytes, rc, "cannot open a pseudoterminal: %s",
			       strerror(-rc));
	rc = serve(&s, listener);
	view_console_close(&s.console);
	return rc < 0 ? set_err(err, err_bytes, rc, "cannot serve the domain: %s", strerror(-rc)) :
			0;
}
