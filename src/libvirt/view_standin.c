/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "view_standin.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <sys/ioctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <unistd.h>

#include "config_value.h"
#include "distribution.h"
#include "jail.h"
#include "thread.h"
#include "unix_connect.h"
#include "util.h"
#include "view_guest.h"
#include "view_socket.h"

#define LIBVIRT_MS 5000

struct domain_args {
	char name[VM_NAME_MAX + 1], cpus[8], monitor_fd[12];
};

bool view_standin_is_wanted(char **argv)
{
	while (*argv != NULL && strcmp(*argv, "-no-user-config") != 0)
		argv++;
	return *argv != NULL;
}

/* False: the command line names no domain. */
static bool parse(struct domain_args *a, char **argv)
{
	bool named = false;

	for (; argv[0] != NULL && argv[1] != NULL; argv++) {
		/* A value that does not match stays empty, and is refused later. */
		if (strcmp(argv[0], "-name") == 0) {
			named = true;
			(void)sscanf(argv[1], "guest=%64[^,]", a->name);
		} else if (strcmp(argv[0], "-smp") == 0) {
			(void)sscanf(argv[1], "%7[0-9]", a->cpus);
		} else if (strcmp(argv[0], "-chardev") == 0) {
			(void)sscanf(argv[1], "socket,id=charmonitor,fd=%11[0-9]", a->monitor_fd);
		}
	}
	return named;
}

static void *sleep_forever(void *ctx)
{
	while (pause() < 0)
		continue;
	return ctx;
}

/* The other threads have all signals blocked. */
static int await_end(int server)
{
	struct pollfd p[] = { { .fd = server, .events = POLLIN }, { .events = POLLIN } };
	sigset_t term;

	sigemptyset(&term);
	sigaddset(&term, SIGTERM);
	sigprocmask(SIG_BLOCK, &term, NULL);
	p[1].fd = signalfd(-1, &term, SFD_CLOEXEC);
	if (p[1].fd < 0 || TEMP_FAILURE_RETRY(poll(p, 2, -1)) < 0)
		return -errno;
	if (p[0].revents != 0 || send(server, "", 1, MSG_NOSIGNAL) < 0)
		return 0;
	return TEMP_FAILURE_RETRY(poll(p, 1, -1)) < 0 ? -errno : 0;
}

static int stand_in(int server, int monitor, unsigned int cpus, char *err, size_t err_bytes)
{
	int rc = jail_drop_rights(err, err_bytes);
	pthread_t thread;

	if (rc < 0)
		return rc;
	for (unsigned int i = 0; i < cpus && rc == 0; i++)
		rc = thread_start(&thread, sleep_forever, NULL);
	if (rc == 0)
		rc = (int)unix_send(server, "", 1, 0, &monitor, 1);
	close(monitor);
	if (rc >= 0)
		rc = await_end(server);
	return rc < 0 ? set_err(err, err_bytes, rc, "cannot stand in for QEMU: %s", strerror(-rc)) :
			0;
}

int view_standin_run(char **argv, char *err, size_t err_bytes)
{
	char *qemu = (char *)(uintptr_t)distribution_qemu();
	struct domain_args a = { 0 };
	uint64_t cpus, monitor;
	int server, rc;

	if (!parse(&a, argv)) {
		argv[0] = qemu;
		execvp(qemu, argv);
		return set_err(err, err_bytes, -errno, "cannot run %s: %s", qemu, strerror(errno));
	}
	if (!vm_name_ok(a.name) || parse_uint(a.cpus, 1, VIEW_CPUS_MAX, &cpus) < 0 ||
	    parse_uint(a.monitor_fd, 0, INT32_MAX, &monitor) < 0)
		return set_err(err, err_bytes, -EINVAL,
			       "libvirt's -name, -smp or monitor is not that of a view: see "
			       "remus-libvirt(7)");
	server = view_socket_connect(a.name);
	if (server < 0)
		return set_err(
			err, err_bytes, server,
			"libvirt cannot start or move a VM of remus-ha: use 'pcs resource "
			"enable %s' or 'pcs resource move'; without a cluster, 'remusctl start "
			"%s' or 'remusctl move'",
			a.name, a.name);
	rc = stand_in(server, (int)monitor, (unsigned int)cpus, err, err_bytes);
	close(server);
	return rc;
}

/* libvirt quotes its emulator's output only if it has connected to the monitor, and only what
 * virtlogd has read by then (qemuMonitorIO() in qemu_monitor.c). */
void view_standin_await_libvirt(char **argv)
{
	struct domain_args a = { 0 };
	struct pollfd monitor = { .events = POLLIN };
	uint64_t fd;
	int unread;

	if (!parse(&a, argv) || parse_uint(a.monitor_fd, 0, INT32_MAX, &fd) < 0)
		return;
	monitor.fd = (int)fd;
	if (poll(&monitor, 1, LIBVIRT_MS) <= 0 || accept(monitor.fd, NULL, NULL) < 0)
		return;
	for (int ms = 0; ms < LIBVIRT_MS; ms++)
		if (ioctl(STDERR_FILENO, FIONREAD, &unread) < 0 || unread == 0 ||
		    poll(NULL, 0, 1) < 0)
			return;
}
