/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * crash.h - a crash of remusd costs a pause, and neither the guest nor a checkpoint (S10).
 *
 * The gate dies with remusd (S7).  QEMU or the domain, the store and the TPM do not.  The keeper (keeper.h) then does
 * what `remusctl keep` would have done, and holds the VM's lock until it has finished:
 *
 *	a guest         is paused and saved, and the store's writes are secured --.
 *	a checkpoint    is taken from the notes, unless it was being changed -----+--> NAME.kept
 *	a kept guest    that has not run yet is put back -------------------------'
 *
 * The next remusd resumes from that, by the ticket's rules (vm_kept.c).  Pacemaker's agent or the unit
 * starts it.  The keeper does so for a remusd that was started by hand in the background.
 */
#ifndef REMUS_CRASH_H
#define REMUS_CRASH_H

#include "addresses.h"
#include "keeper.h"
#include "reexec.h"
#include "vm_config.h"

/* After so many crashes in a row, each so soon after its start, the guest resumes unprotected. */
#define CRASHES_MAX 5
#define CRASH_SOON_MS 60000

struct remusd_note {
	char name[VM_NAME_MAX + 1], run_dir[PATH_MAX], ram_dir[PATH_MAX], state_dir[PATH_MAX];
	bool shared;	 /* its disks */
	bool foreground; /* remusd -f */
	bool managed;	 /* by Pacemaker */
	struct reexec_origin origin;
	uint64_t began_ms;
	unsigned int crashes;	    /* in a row, before this remusd */
	struct addresses addresses; /* of the guest, at most a second old */
};

/* ---- crash_watch.c: in remusd ---- */

/* Before the first child.  It does nothing for a driver whose guest cannot be kept so.  0 or -errno. */
int crash_watch_begin(const struct vm_config *cfg, char *const *argv, int lock_fd, bool foreground);
/* Periodically, and after the configuration has changed (S11). */
void crash_watch_check(const struct vm_config *cfg);
/* What the last check has found, for the status; "". */
const char *crash_watch_problem(void);
void crash_watch_count(unsigned int crashes);
void crash_watch_addresses(const struct addresses *addresses);

/* ---- in the keeper ---- */

/* crash_keeper.c: its main(). */
int crash_keeper(char **argv);
/* crash_preserve.c */
bool crash_guest_has_run(void);
/* It repeats each step that fails.  False: there is no NAME.kept, and nothing for one. */
bool crash_preserve(const struct vm_config *cfg, const int fd[KEEPER_FDS], unsigned int crashes);

#endif
