/* SPDX-License-Identifier: GPL-2.0-or-later */
/* status_replica.h - for work that needs a good backup, but no failover. */
#ifndef REMUS_STATUS_REPLICA_H
#define REMUS_STATUS_REPLICA_H

#include "status_view.h"

/* The primary is protected, or would be if the cluster could fail it over.  `status` may be NULL. */
static inline bool status_is_replicated(const json_t *status)
{
	const json_t *check = json_object_get(json_object_get(status, "checks"), "fencing");

	return status_view(status).is_protected ||
	       (json_is_true(json_object_get(status, "peer_resumes")) &&
		json_is_false(json_object_get(check, "passes")));
}

#endif
