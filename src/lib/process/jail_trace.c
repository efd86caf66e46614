/* SPDX-License-Identifier: GPL-2.0-or-later */
/* jail_trace.c - see jail_trace.h. */
#include "jail_trace.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/prctl.h>
#include <ucontext.h>
#include <unistd.h>

#if defined(__x86_64__)
#define SET_RESULT(uc, value) ((uc)->uc_mcontext.gregs[REG_RAX] = (value))
#elif defined(__aarch64__)
#define SET_RESULT(uc, value) ((uc)->uc_mcontext.regs[0] = (unsigned long long)(value))
#endif

#ifdef SET_RESULT

#define CALLS 1024

static int trace_fd = -1;
static const char *(*call_name)(unsigned int call);
static atomic_bool reported[CALLS];

static void on_refusal(int sig, siginfo_t *info, void *context)
{
	unsigned int call = (unsigned int)info->si_syscall;
	char line[128] = "", *end;
	int saved = errno;

	(void)sig;
	if (info->si_code <= 0)
		return; /* sent by a process */
	SET_RESULT((ucontext_t *)context, -EPERM);
	if (atomic_exchange(&reported[call % CALLS], true))
		return;
	(void)prctl(PR_GET_NAME, line); /* the call is worth reporting without a name too */
	end = stpcpy(stpcpy(stpcpy(line + strlen(line), ": refused: "), call_name(call)), "\n");
	if (write(trace_fd, line, (size_t)(end - line)) < 0)
		atomic_store(&reported[call % CALLS], false);
	errno = saved;
}

bool jail_trace_begin(const char *(*name_of)(unsigned int call))
{
	struct sigaction act = { .sa_sigaction = on_refusal, .sa_flags = SA_SIGINFO };

	trace_fd = open(JAIL_TRACE_PATH, O_WRONLY | O_APPEND | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
	call_name = name_of;
	return trace_fd >= 0 && sigaction(SIGSYS, &act, NULL) == 0;
}

#else

bool jail_trace_begin(const char *(*name_of)(unsigned int call))
{
	(void)name_of;
	return false;
}

#endif
