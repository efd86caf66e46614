/* SPDX-License-Identifier: GPL-2.0-or-later */
/* export_choice.h - may libvirt boot a stopped VM from this node's disks?  Pure. */
#ifndef REMUS_EXPORT_CHOICE_H
#define REMUS_EXPORT_CHOICE_H

#include "last_holder.h"
#include "lineage.h"

struct export_node {
	const char *name;
	bool unwritten;		   /* the journal is ahead of the disks */
	struct disk_summary disks; /* unless they are shared */
};

/* `node` has those that answer, `self` among them.  0, or -ESTALE with a line. */
int export_choose(const struct vm_config *c, const struct export_node *node, unsigned int nodes,
		  const struct export_node *self, const struct last_holder *last, char *err,
		  size_t err_bytes);

/* The node to export it on, if possible the last holder; NULL: there is none. */
[[nodiscard]] const char *export_find_newest(const struct vm_config *c,
					     const struct export_node *node, unsigned int nodes,
					     const struct last_holder *last);

#endif
