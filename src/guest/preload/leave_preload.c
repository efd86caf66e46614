/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * leave_preload.c - in libremus-track.so: an emulator that gives up root still ends with
 * remusd.
 *
 * remusd has the kernel end its emulator when it ends itself, however that happens (S3).
 * Linux forgets that order when a process changes its user: PR_SET_PDEATHSIG in prctl(2).
 * It is given again here, and before it returns to the emulator.  One on a lifeline (keeper.h) has none.
 */
#include "leave_preload.h"

#include <dlfcn.h>
#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "block_preload.h"

#define PUBLIC __attribute__((visibility("default")))

PUBLIC int setuid(uid_t uid);

static pid_t parent;
static int order = SIGKILL;

/* Until setuid() the old order holds: who reads this has the parent that gave it. */
__attribute__((constructor)) static void begin(void)
{
	parent = getppid();
	prctl(PR_GET_PDEATHSIG, &order); /* QEMU's setgid() clears it before its setuid() */
	/* Not of a script in front of it, which may hand on no environment. */
	if (getenv("REMUS_TRACK_HELLO") != NULL &&
	    strstr(program_invocation_short_name, "qemu") != NULL)
		(void)!write(STDOUT_FILENO, TRACK_HELLO, strlen(TRACK_HELLO));
}

int setuid(uid_t uid)
{
	int (*real)(uid_t) = NULL, rc, saved;

	*(void **)&real = dlsym(RTLD_NEXT, "setuid");
	block_place_late(); /* while it may lock memory; os_setup_post() comes last in qemu_init() */
	rc = real(uid);
	saved = errno;
	/* The parent may have died in between. */
	if (rc == 0 && order != 0 && (prctl(PR_SET_PDEATHSIG, SIGKILL) < 0 || getppid() != parent))
		_exit(1);
	errno = saved;
	return rc;
}
