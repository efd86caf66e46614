/* SPDX-License-Identifier: GPL-2.0-or-later */
/* site_settings.h - what every VM of the cluster has unless its file says otherwise: cluster properties. */
#ifndef REMUS_SITE_SETTINGS_H
#define REMUS_SITE_SETTINGS_H

#include "cluster_tool.h"
#include "witness_list.h"

/* With underscores, for `remove` deletes remus-NAME-* with the VM. */
#define SITE_WITNESSES "remus_witnesses"
#define SITE_ARCHIVES "remus_archives"

/* The texts are in the CIB's pool. */
struct site_settings {
	struct witness_list witnesses; /* beside the nodes */
	bool has_majority;	       /* with the nodes they are three or more */
	const char *archive_dir;       /* "": there is no schedule */
	struct archive_plan archive_plan;
};

/* A site that names no witness has those that its VMs have in common beside the nodes.  0, or -EINVAL with
 * a line. */
[[nodiscard]] int site_settings_read(struct cib *c, struct site_settings *out, char *err,
				     size_t err_bytes);
/* The values of the two properties. */
const char *site_witnesses_text(struct text_pool *p, const struct witness_list *l);
const char *site_archives_text(struct text_pool *p, const struct site_settings *s);

#endif
