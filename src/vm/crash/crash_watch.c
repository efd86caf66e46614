/* SPDX-License-Identifier: GPL-2.0-or-later */
/* crash_watch.c - see crash.h. */
#include <qb/qblog.h>
#include <stdio.h>
#include <string.h>

#include "crash.h"
#include "owner_lock.h"
#include "util.h"
#include "vm_internal.h"

_Static_assert(sizeof(struct remusd_note) <= NOTE_REMUSD_BYTES, "the note is too small");

static char problem[200];

const char *crash_watch_problem(void)
{
	return problem;
}

void crash_watch_check(const struct vm_config *cfg)
{
	struct remusd_note *note = keeper_note(NOTE_REMUSD);
	static int logged;
	char resource[128];
	int rc;

	if (note == NULL)
		return;
	note->shared = cfg->shared;
	note->managed = *vm_config_resource(cfg, resource, sizeof(resource)) != '\0';
	rc = keeper_check();
	if (rc == 0) {
		problem[0] = '\0';
	} else if (rc != logged) {
		snprintf(problem, sizeof(problem),
			 "cannot start or reach " KEEPER_NAME
			 ": %s; until that succeeds, a crash of remusd ends the copy on this node",
			 strerror(-rc));
		qb_log(LOG_ERR, "%s: %s", cfg->name, problem);
	}
	logged = rc;
}

void crash_watch_count(unsigned int crashes)
{
	struct remusd_note *note = keeper_note(NOTE_REMUSD);

	if (note != NULL)
		note->crashes = crashes;
}

void crash_watch_addresses(const struct addresses *addresses)
{
	struct remusd_note *note = keeper_note(NOTE_REMUSD);

	if (note != NULL)
		note->addresses = *addresses;
}

int crash_watch_begin(const struct vm_config *cfg, char *const *argv, int lock_fd, bool foreground)
{
	const struct driver_ops *driver = driver_find(cfg->driver);
	struct remusd_note *note;
	int rc;

	if (driver == NULL || !driver->outlives)
		return 0;
	rc = owner_lock_sign(lock_fd);
	if (rc == 0)
		rc = keeper_begin(argv, foreground);
	if (rc < 0)
		return rc;
	note = keeper_note(NOTE_REMUSD);
	snprintf(note->name, sizeof(note->name), "%s", cfg->name);
	snprintf(note->run_dir, PATH_MAX, "%s", cfg->run_dir);
	snprintf(note->ram_dir, PATH_MAX, "%s", cfg->ram_dir);
	snprintf(note->state_dir, PATH_MAX, "%s", cfg->state_dir);
	note->foreground = foreground;
	note->origin = *reexec_origin();
	note->began_ms = now_boot_ms();
	keeper_share(KEEPER_LOCK, lock_fd);
	crash_watch_check(cfg);
	return 0;
}
