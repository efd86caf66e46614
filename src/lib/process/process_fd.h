/* SPDX-License-Identifier: GPL-2.0-or-later */
/* process_fd.h - <sys/pidfd.h>, also with a glibc before 2.36, such as RHEL 9's 2.34. */
#ifndef REMUS_PROCESS_FD_H
#define REMUS_PROCESS_FD_H

#if __has_include(<sys/pidfd.h>)
#include <sys/pidfd.h>
#else
#include <signal.h>
#include <sys/syscall.h>
#include <unistd.h>

/* The system calls are in Linux since 5.3. */
static inline int pidfd_open(pid_t pid, unsigned int flags)
{
	return (int)syscall(SYS_pidfd_open, pid, flags);
}

static inline int pidfd_send_signal(int pidfd, int number, siginfo_t *info, unsigned int flags)
{
	return (int)syscall(SYS_pidfd_send_signal, pidfd, number, info, flags);
}
#endif

#endif
