/* SPDX-License-Identifier: GPL-2.0-or-later */
/* arbiter.c - the arbiters of this build, by name, and what all of them do. */
#include "arbiter.h"

#include <errno.h>
#include <qb/qblog.h>
#include <stdio.h>
#include <string.h>

#include "durable_file.h"
#include "util.h"

const struct arbiter_ops *arbiter_find(const char *name)
{
	static const struct arbiter_ops *const all[] = {
		&arbiter_operator_ops,
		&arbiter_witness_ops,
		&arbiter_both_ops,
	};

	for (size_t i = 0; i < ARRAY_LEN(all); i++)
		if (strcmp(all[i]->name, name) == 0)
			return all[i];
	return NULL;
}

int arbiter_load(struct ticket *t, char path[PATH_MAX],
		 const struct vm_config *cfg, char *err, size_t err_bytes)
{
	int rc;

	if (snprintf(path, PATH_MAX, "%s/%s.ticket", cfg->state_dir,
		     cfg->name) >= PATH_MAX)
		return set_err(err, err_bytes, -ENAMETOOLONG,
			       "state_dir is too long");
	rc = ticket_load(t, path, err, err_bytes);
	if (rc < 0)
		return rc;
	rc = durable_file_keep_room(path);
	if (rc < 0)
		qb_log(LOG_ERR,
		       "%s: %s: cannot reserve space for the ticket: %s; a takeover will fail "
		       "until that is fixed", cfg->name, path,
		       strerror(-rc));
	return 0;
}

const char *arbiter_place_unfit(const char *path, char *line, size_t bytes)
{
	int rc = durable_file_check(path);

	line[0] = '\0';
	if (rc < 0)
		snprintf(line, bytes, "%s cannot be stored: %s; this node "
			 "could not take over", path, strerror(-rc));
	return line;
}

bool arbiter_grants_permit(enum arbiter_move m)
{
	return m == ARBITER_COLD_BOOT || m == ARBITER_ALONE ||
	       m == ARBITER_ACTIVATE;
}
