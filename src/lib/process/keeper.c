/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * keeper.c - see keeper.h.
 *
 * Each message has all descriptors, and a mask of those that count.  Their numbers are reserved at
 * the start, so sharing one cannot fail for lack of descriptors.
 */
#include "keeper.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "child_run.h"
#include "unix_connect.h"

#define CHANNEL_FD 3

struct notes {
	char remusd[NOTE_REMUSD_BYTES], qemu[NOTE_QEMU_BYTES], epoch[NOTE_EPOCH_BYTES];
	char xen[NOTE_XEN_BYTES];
	atomic_bool unsent; /* the keeper's descriptors are out of date */
};

static struct notes *notes;
static struct {
	const char **argv;
	int fd[KEEPER_FDS], fds;
	uint32_t mask;
	pid_t pid; /* 0: none runs */
	int channel, err;
} keeper;

void *keeper_note(enum keeper_note which)
{
	if (notes == NULL)
		return NULL;
	if (which == NOTE_REMUSD)
		return notes->remusd;
	if (which == NOTE_XEN)
		return notes->xen;
	return which == NOTE_QEMU ? notes->qemu : notes->epoch;
}

static int map_notes(int fd)
{
	void *p = mmap(NULL, sizeof(*notes), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);

	if (p == MAP_FAILED)
		return -errno;
	(void)madvise(p, sizeof(*notes), MADV_DONTDUMP); /* else a core file is larger */
	notes = p;
	return 0;
}

/* ---- in the process that is kept ---- */

static int send_descriptors(int channel)
{
	ssize_t n = unix_send(channel, &keeper.mask, sizeof(keeper.mask), MSG_DONTWAIT, keeper.fd,
			      KEEPER_FDS);

	notes->unsent = n < 0;
	return n < 0 ? (int)n : 0;
}

void keeper_share(enum keeper_fd place, int fd)
{
	const uint32_t bit = UINT32_C(1) << place;

	if (notes == NULL || (fd < 0 && (keeper.mask & bit) == 0))
		return;
	keeper.mask &= ~bit;
	if (dup3(fd >= 0 ? fd : keeper.fd[KEEPER_NOTES], keeper.fd[place], O_CLOEXEC) >= 0 &&
	    fd >= 0)
		keeper.mask |= bit;
	if (keeper.pid != 0)
		(void)send_descriptors(keeper.channel); /* keeper_check() repeats it */
}

static int start(void)
{
	int ends[2];
	pid_t pid;

	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) < 0)
		return -errno;
	pid = send_descriptors(ends[0]);
	if (pid == 0)
		pid = child_spawn(&(struct child_run){ .argv = keeper.argv,
						       .program = "/proc/self/exe",
						       .in = CHILD_NULL,
						       .out = CHILD_NULL,
						       .err = keeper.err,
						       .fd3 = ends[1],
						       .own_session = true,
						       .signals_blocked = true });
	close(ends[1]);
	if (pid < 0) {
		close(ends[0]);
		return pid;
	}
	keeper.pid = pid;
	keeper.channel = ends[0];
	return 0;
}

static void stop(void)
{
	if (keeper.pid == 0)
		return;
	kill(keeper.pid, SIGKILL);
	(void)TEMP_FAILURE_RETRY(waitpid(keeper.pid, NULL, 0));
	close(keeper.channel);
	keeper.pid = 0;
}

int keeper_check(void)
{
	siginfo_t info = { .si_signo = 0 };

	if (notes == NULL)
		return 0;
	if (keeper.pid != 0 &&
	    waitid(P_PID, (id_t)keeper.pid, &info, WEXITED | WSTOPPED | WNOHANG | WNOWAIT) == 0 &&
	    info.si_signo != 0)
		stop();
	if (keeper.pid == 0)
		return start();
	return notes->unsent ? send_descriptors(keeper.channel) : 0;
}

static int reserve_descriptors(void)
{
	int ends[2], file = memfd_create("remus-notes", MFD_CLOEXEC);

	for (int fd = file; fd >= 0; fd = fcntl(file, F_DUPFD_CLOEXEC, 0)) {
		keeper.fd[keeper.fds++] = fd;
		if (keeper.fds == KEEPER_FDS)
			break;
	}
	if (keeper.fds < KEEPER_FDS || ftruncate(file, sizeof(*notes)) < 0 ||
	    pipe2(ends, O_CLOEXEC) < 0)
		return -errno;
	close(ends[0]);
	close(keeper.fd[KEEPER_LIFELINE]);
	keeper.fd[KEEPER_LIFELINE] = ends[1];
	keeper.mask = 1u << KEEPER_NOTES | 1u << KEEPER_LIFELINE;
	return 0;
}

int keeper_begin(char *const *argv, bool with_stderr)
{
	size_t words = 0;
	int rc;

	while (argv[words] != NULL)
		words++;
	keeper.argv = calloc(words + 1, sizeof(*keeper.argv));
	if (keeper.argv == NULL)
		return -ENOMEM;
	for (size_t i = 0; i < words; i++)
		keeper.argv[i] = i == 0 ? KEEPER_NAME : argv[i];
	keeper.err = with_stderr ? CHILD_INHERIT : CHILD_NULL;
	rc = reserve_descriptors();
	if (rc == 0)
		rc = map_notes(keeper.fd[KEEPER_NOTES]);
	if (rc < 0)
		keeper_end();
	return rc;
}

void keeper_end(void)
{
	stop();
	while (keeper.fds > 0)
		close(keeper.fd[--keeper.fds]);
	if (notes != NULL)
		munmap(notes, sizeof(*notes));
	notes = NULL;
	free(keeper.argv);
	keeper.argv = NULL;
}

/* A pipe signals its readers when its last writer closes it (pipe_release() in fs/pipe.c of Linux 5.14
 * to 6.12).  Unlike PR_SET_PDEATHSIG, that order survives a change of user. */
int keeper_open_lifeline(void)
{
	char path[32];
	int fd;

	if (notes == NULL)
		return -1;
	snprintf(path, sizeof(path), "/proc/self/fd/%d", keeper.fd[KEEPER_LIFELINE]);
	fd = open(path, O_RDONLY | O_CLOEXEC);
	if (fd < 0 || (fcntl(fd, F_SETOWN, getpid()) == 0 && fcntl(fd, F_SETSIG, SIGKILL) == 0 &&
		       fcntl(fd, F_SETFL, O_ASYNC) == 0))
		return fd;
	close(fd);
	return -1;
}

/* ---- in the keeper ---- */

static void replace_descriptors(int fd[KEEPER_FDS], const int newer[KEEPER_FDS], uint32_t mask)
{
	for (int i = 0; i < KEEPER_FDS; i++) {
		if (fd[i] >= 0)
			close(fd[i]);
		fd[i] = (mask >> i & 1) != 0 ? newer[i] : -1;
		if (fd[i] < 0)
			close(newer[i]);
	}
}

bool keeper_await_crash(int fd[KEEPER_FDS])
{
	(void)prctl(PR_SET_NAME, KEEPER_NAME); /* it cannot fail */
	memset(fd, -1, KEEPER_FDS * sizeof(*fd));
	for (;;) {
		int newer[KEEPER_FDS];
		uint32_t mask;
		bool lost;
		ssize_t n =
			unix_receive(CHANNEL_FD, &mask, sizeof(mask), 0, newer, KEEPER_FDS, &lost);

		if (n == 0)
			break;
		if (n != sizeof(mask) || lost ||
		    (notes == NULL && map_notes(newer[KEEPER_NOTES]) < 0))
			return false;
		replace_descriptors(fd, newer, mask);
	}
	close(CHANNEL_FD);
	return notes != NULL && !notes->unsent;
}
