/* SPDX-License-Identifier: GPL-2.0-or-later */
/* crash_keeper.c - the life of remus-keeper; see crash.h. */
#include <errno.h>
#include <poll.h>
#include <qb/qblog.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "crash.h"
#include "kept.h"
#include "log.h"
#include "process_fd.h"
#include "util.h"
#include "vm_network.h"

#define LOOP_PAUSE_S 1 /* between the starts of a remusd that keeps crashing */

/* The next remusd needs their locks and sockets. */
static void end_children(const int fd[KEEPER_FDS], bool kept)
{
	const struct copy_facts facts = { .other_as_new = kept,
					  .other_may_run = kept,
					  .torn = !kept };
	const struct discard_permit permit = discard_decide(COPY_GUEST, &facts);

	if (!discard_allowed(&permit, COPY_GUEST))
		return;
	for (int i = KEEPER_QEMU; i <= KEEPER_STORE; i++)
		if (fd[i] >= 0 && pidfd_send_signal(fd[i], SIGKILL, NULL, 0) < 0 && errno != ESRCH)
			qb_log(LOG_ERR,
			       "cannot kill a child of the crashed remusd: %s; waiting for it",
			       strerror(errno));
	for (int i = KEEPER_QEMU; i <= KEEPER_STORE; i++)
		if (fd[i] >= 0)
			(void)TEMP_FAILURE_RETRY(poll(&(struct pollfd){ fd[i], POLLIN, 0 }, 1, -1));
}

/* The agent's next action waits for the next remusd, as after `systemctl restart`.  Without the file,
 * Pacemaker may see a failure first. */
static void announce_restart(const struct vm_config *cfg, bool follows)
{
	char path[PATH_MAX];

	kept_path(path, cfg, ".restarting");
	if ((follows ? mknod(path, S_IFREG | 0600, 0) : unlink(path)) < 0 && errno != EEXIST)
		qb_log(LOG_WARNING, "%s: %s: %s", cfg->name, path, strerror(errno));
}

/* Only a guest that has run is worth a quick restart, and only so often. */
static bool is_looping(uint64_t lived_ms, unsigned int crashes)
{
	return crashes > CRASHES_MAX || (lived_ms / 1000 < LOOP_PAUSE_S && !crash_guest_has_run());
}

static int become_remusd(struct remusd_note *note, char **argv, int lock_fd)
{
	argv[0] = note->origin.program;
	(void)reexec_init(argv);
	*reexec_origin() = note->origin;
	qb_log(LOG_CRIT, "%s: cannot execute %s: %s: start remusd by hand", note->name, argv[0],
	       strerror(-reexec(lock_fd)));
	return EXIT_FAILURE;
}

int crash_keeper(char **argv)
{
	struct vm_config cfg = { 0 };
	struct remusd_note *note;
	unsigned int crashes;
	uint64_t lived_ms;
	int fd[KEEPER_FDS];
	bool kept;

	if (!keeper_await_crash(fd))
		return EXIT_FAILURE;
	note = keeper_note(NOTE_REMUSD);
	memcpy(cfg.name, note->name, sizeof(cfg.name));
	cfg.run_dir = note->run_dir;
	cfg.ram_dir = note->ram_dir;
	cfg.state_dir = note->state_dir;
	cfg.shared = note->shared;
	lived_ms = now_boot_ms() - note->began_ms;
	crashes = lived_ms < CRASH_SOON_MS ? note->crashes + 1 : 1;
	log_init(KEEPER_NAME, note->foreground, 0);
	if (note->managed)
		announce_restart(&cfg, true);
	kept = crash_preserve(&cfg, fd, crashes);
	vm_network_preserve(&cfg, &note->addresses);
	end_children(fd, kept);
	qb_log(LOG_CRIT, "%s: remusd has crashed; %s", cfg.name,
	       kept ? "this node's copy is preserved for the next remusd" :
		      "this node has no complete copy");
	if (note->managed && !kept)
		announce_restart(&cfg, false);
	if (is_looping(lived_ms, crashes))
		sleep(LOOP_PAUSE_S);
	return note->foreground || note->managed ? EXIT_SUCCESS :
						   become_remusd(note, argv, fd[KEEPER_LOCK]);
}
