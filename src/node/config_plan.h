/* SPDX-License-Identifier: GPL-2.0-or-later */
/* config_plan.h - which files each node gets for a wanted configuration, and how nodes differ. */
#ifndef REMUS_CONFIG_PLAN_H
#define REMUS_CONFIG_PLAN_H

#include "node_group.h"

/* state_dir, run_dir and ram_dir: apply changes them only on the node where it is run. */
bool config_key_is_local(const char *key);
/* Does a change of this key wait for the next boot, while the VM is in use? */
bool config_key_waits(const char *key);
/* May the guest run, or a remusd be ready to run it, on any node? */
bool config_in_use(const struct node_group *g);

/* The number of differences that wait for a boot, but for local keys. */
int config_boot_differences(const struct vm_config *a, const struct vm_config *b);

/* NAME.conf.next, or else NAME.conf; NULL: that file is invalid. */
const struct vm_config *config_at_next_boot(const struct node_member *m);

/* The member whose NAME.conf describes the running guest best; NULL: none has a valid one.
 * `edited`: this node's file may have been edited to be applied. */
struct node_member *config_base(struct node_group *g, bool edited);

/* Sets new_conf and new_next of each member.  `base` may be NULL.  0, or -errno with a line. */
int config_plan(struct node_group *g, const struct config_doc *wanted,
		const struct node_member *base, char *err, size_t err_bytes);

/* A line for each difference between the files of `m` and those of `other`. */
typedef void config_line_fn(void *ctx, const char *line);
void config_compare(const struct node_member *m, const struct node_member *other,
		    config_line_fn *fn, void *ctx);
/* The same for this node and all others, if remus-node(8) runs here; also for each node that does
 * not answer. */
void config_compare_nodes(const struct ctl *ctl, config_line_fn *fn, void *ctx);

#endif
