/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * jailed.h - a function of this program in a confined child process (jail.h).
 *
 * The child executes /proc/self/exe, and a constructor takes it over before main().  So it has none
 * of this process's memory, keys or descriptors, whenever it is started, and it is the same build
 * even after an upgrade.  It leads a process group, and the kernel kills it when the calling thread
 * exits.
 *
 * A struct jailed holds one process at a time: the next one starts only when the last is reaped.
 */
#ifndef REMUS_JAILED_H
#define REMUS_JAILED_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

#define JAILED_FDS_MAX 5u
#define JAILED_DEATH_MS 1000
#define JAILED_WHY_MAX 200

/* Runs confined, with JAIL_FD and /dev/null as its descriptors.  The process exits afterwards. */
typedef void jailed_main(void);

struct jailed {
	pid_t pid;     /* 0: there is no process, and nothing else here counts */
	int pidfd;     /* -1: none could be opened */
	int fd;	       /* a SOCK_SEQPACKET socket whose other end is JAIL_FD; -1: it was killed */
	bool confined; /* it has reported that */
};

/* Does not wait; messages can be sent at once.  0; -EBUSY: there is a process still; -errno. */
int jailed_start(struct jailed *j, const char *name, jailed_main *run);
/* The same for a program's first one, for whose report it waits.  -ENOSYS with a line: this host
 * cannot have such a process.  After another error the caller starts one later.  A process that is
 * only slow is no error. */
int jailed_start_first(struct jailed *j, const char *name, jailed_main *run,
		       char why[JAILED_WHY_MAX]);
/* Takes the first message from `fd`, unless that is done.  0: the process is confined; -EAGAIN: it
 * has not reported yet; another -errno with a line: it has failed, and is to be killed. */
int jailed_hear_report(struct jailed *j, char why[JAILED_WHY_MAX]);
/* Kills the process group, and waits up to `wait_ms`.  True: the process is reaped, or there was
 * none.  False: it hangs in the kernel; call again. */
bool jailed_kill(struct jailed *j, int wait_ms);

/* ---- messages with descriptors ---- */

/* Does not block.  0 or -errno. */
int jailed_send(int socket, const void *data, size_t bytes, const int *fd, unsigned int fds);
/* In the child: waits for a message.  Returns the number of descriptors; -1: the parent is gone. */
int jailed_receive(void *data, size_t bytes, int fd[JAILED_FDS_MAX]);

/* A function's place in this program, the same in each of its processes. */
ptrdiff_t jailed_place_of(void (*function)(void));
void (*jailed_function_at(ptrdiff_t place))(void);

#endif
