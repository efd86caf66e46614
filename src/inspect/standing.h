/* SPDX-License-Identifier: GPL-2.0-or-later */
/* standing.h - why a VM has no remusd on this node, and what the cluster knows of it. */
#ifndef REMUS_STANDING_H
#define REMUS_STANDING_H

#include <jansson.h>
#include <stdbool.h>

#include "cluster.h"
#include "confirm.h"
#include "node/spare.h"

/* Pacemaker is asked once, and only if need be.  Begin with zeroes. */
struct standings {
	bool asked;
	struct cluster cluster;
	json_t *view;
	struct confirmation confirmation; /* for the caller that shows a standing's state */
};

/* {"here": "spare", "disabled" or "stopped"; "text": a line; and the members of cluster_view.h, if
 * the cluster has them}.  NULL: a remusd should run here, or does. */
json_t *standing_of(struct standings *s, const char *config_dir, const char *vm);
void standings_free(struct standings *s);

#endif
