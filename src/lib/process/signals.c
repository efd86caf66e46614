/* SPDX-License-Identifier: GPL-2.0-or-later */
/* signals.c - see signals.h. */
#include "signals.h"

#include <errno.h>
#include <signal.h>
#include <stdbool.h>
#include <unistd.h>

#include "util.h"

static const int stray[] = {
	SIGHUP,	   SIGUSR1, SIGUSR2, SIGPIPE, SIGALRM, SIGVTALRM,
	SIGPROF,   SIGIO,   SIGPWR,  SIGXCPU, SIGXFSZ,
#ifdef SIGSTKFLT
	SIGSTKFLT,
#endif
};

static bool is_fault(int sig)
{
	return sig == SIGSEGV || sig == SIGBUS || sig == SIGFPE || sig == SIGILL || sig == SIGSYS;
}

static void set_default(int sig)
{
	(void)signal(sig, SIG_DFL); /* fails for SIGKILL, SIGSTOP and those of the C library */
}

void signals_block_stray(void)
{
	sigset_t set;

	set_default(SIGCHLD);
	sigemptyset(&set);
	for (size_t i = 0; i < ARRAY_LEN(stray); i++)
		sigaddset(&set, stray[i]);
	for (int sig = SIGRTMIN; sig <= SIGRTMAX; sig++)
		sigaddset(&set, sig);
	pthread_sigmask(SIG_SETMASK, &set, NULL);
}

void signals_unblock_all(void)
{
	sigset_t none;

	sigemptyset(&none);
	pthread_sigmask(SIG_SETMASK, &none, NULL);
}

pid_t signals_fork(void)
{
	sigset_t all, before;
	pid_t pid;
	int saved;

	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, &before);
	pid = fork();
	if (pid == 0) {
		for (int sig = 1; sig < NSIG; sig++)
			if (!is_fault(sig))
				set_default(sig);
		signals_block_stray();
		return 0;
	}
	saved = errno;
	pthread_sigmask(SIG_SETMASK, &before, NULL);
	errno = saved;
	return pid;
}
