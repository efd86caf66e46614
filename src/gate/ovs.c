/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "ovs.h"

#include <errno.h>
#include <fcntl.h>
#include <qb/qblog.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "util.h"

#define TEXT(n) #n
#define SECONDS(n) TEXT(n)
#define NOT_FOUND 127
#define WORDS_MAX 32

/* Not by fork(), which would copy the page tables of a large remusd.  The caller may be a thread
 * that blocks SIGALRM, on which --timeout relies.  `out` -1: the output is discarded. */
static int spawn(pid_t *pid, const char *const *argv, int out, int errors)
{
	posix_spawn_file_actions_t files;
	posix_spawnattr_t attr;
	sigset_t none;
	int r;

	sigemptyset(&none);
	posix_spawnattr_init(&attr);
	posix_spawnattr_setsigmask(&attr, &none);
	posix_spawnattr_setflags(&attr, POSIX_SPAWN_SETSIGMASK);
	posix_spawn_file_actions_init(&files);
	r = posix_spawn_file_actions_addopen(&files, STDIN_FILENO, "/dev/null", O_RDWR, 0);
	if (r == 0)
		r = posix_spawn_file_actions_adddup2(&files, out < 0 ? STDIN_FILENO : out,
						     STDOUT_FILENO);
	if (r == 0)
		r = posix_spawn_file_actions_adddup2(&files, errors, STDERR_FILENO);
	if (r == 0)
		r = posix_spawn_file_actions_addclosefrom_np(&files, STDERR_FILENO + 1);
	if (r == 0)
		r = posix_spawnp(pid, argv[0], &files, &attr, (char *const *)argv, environ);
	posix_spawn_file_actions_destroy(&files);
	posix_spawnattr_destroy(&attr);
	return -r;
}

/* Its exit status, or -errno; the first line of its errors in `said`. */
static int vsctl_to(const char *const *argv, int out, char *said, size_t said_bytes)
{
	int fd[2], status = -1, rc;
	size_t have = 0;
	ssize_t n;
	char c;
	pid_t pid;

	said[0] = '\0';
	if (pipe2(fd, O_CLOEXEC) < 0)
		return -errno;
	rc = spawn(&pid, argv, out, fd[1]);
	close(fd[1]);
	while (rc == 0 && ((n = read(fd[0], &c, 1)) > 0 || (n < 0 && errno == EINTR)))
		if (n > 0 && have + 1 < said_bytes)
			said[have++] = c;
	close(fd[0]);
	said[have] = '\0';
	said[strcspn(said, "\r\n")] = '\0';
	if (rc < 0)
		return rc;
	if (TEMP_FAILURE_RETRY(waitpid(pid, &status, 0)) != pid || !WIFEXITED(status))
		return -EIO;
	return WEXITSTATUS(status) == NOT_FOUND ? -ENOENT : WEXITSTATUS(status);
}

static int vsctl(const char *const *argv, char *said, size_t said_bytes)
{
	return vsctl_to(argv, -1, said, said_bytes);
}

#define VSCTL "ovs-vsctl", "--timeout=" SECONDS(OVS_S)

int ovs_has_bridge(const char *bridge)
{
	const char *const argv[] = { VSCTL, "br-exists", bridge, NULL };
	char said[300];
	int rc = vsctl(argv, said, sizeof(said));

	if (rc < 0)
		return rc;
	return rc == 0 ? 1 : rc == 2 /* as the manual says */ ? 0 : -EIO;
}

int ovs_query(const char *const *words, FILE **out)
{
	const char *argv[WORDS_MAX] = { VSCTL };
	int fd = memfd_create("ovs-vsctl", MFD_CLOEXEC), rc;
	char said[300];

	*out = NULL;
	if (fd < 0)
		return -errno;
	for (size_t i = 2; *words != NULL && i + 1 < WORDS_MAX; i++)
		argv[i] = *words++;
	rc = vsctl_to(argv, fd, said, sizeof(said));
	if (rc == 0 && lseek(fd, 0, SEEK_SET) == 0)
		*out = fdopen(fd, "r");
	if (*out != NULL)
		return 0;
	close(fd);
	return rc < 0 ? rc : -EIO;
}

int ovs_add_port(const char *bridge, const char *port, unsigned int vlan, char *err,
		 size_t err_bytes)
{
	char tag[16], said[300];
	/* What is left of an earlier port goes first, in a transaction of its own: otherwise the
	 * switch sees no change, and keeps using a deleted interface of the same name. */
	const char *const del[] = { VSCTL, "--if-exists", "del-port", port, NULL };
	const char *const add[] = { VSCTL, "--may-exist", "add-port", bridge, port,
				    vlan == 0 ? NULL : tag, NULL };
	int rc;

	snprintf(tag, sizeof(tag), "tag=%u", vlan);
	rc = vsctl(del, said, sizeof(said));
	if (rc == 0)
		rc = vsctl(add, said, sizeof(said));
	if (rc == 0)
		return 0;
	return set_err(err, err_bytes, rc < 0 ? rc : -EIO, "tap '%s': cannot join bridge '%s' "
		       "of Open vSwitch: %s", port, bridge,
		       rc < 0 ? strerror(-rc) : said[0] != '\0' ? said : "no reason given");
}

void ovs_del_port(const char *bridge, const char *port)
{
	/* The switch itself may take its time. */
	const char *const argv[] = { VSCTL, "--no-wait", "--if-exists", "del-port", bridge, port,
				     NULL };
	char said[300];
	int rc = vsctl(argv, said, sizeof(said));

	if (rc != 0)
		qb_log(LOG_WARNING, "tap '%s': is still a port of bridge '%s' of Open vSwitch: %s",
		       port, bridge, rc < 0 ? strerror(-rc) : said);
}
