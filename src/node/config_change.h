/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * config_change.h - change a VM's configuration on all its nodes or on none, and send requests to
 * the remusd of any node.  Other nodes are reached through remus-node(8).
 *
 *	open ─▶ (add | replace | remove | set_key)... ─▶ commit ─▶ close
 *
 * Between open and close the VM's configuration is locked on all nodes, so commands that use this
 * run one after another.  ask may be called at any time in between, and edits and commit may be
 * repeated.  The locks do not stop a takeover.
 *
 * Everything blocks, each step for at most ctl->timeout_ms.  A result other than CTL_DONE comes
 * with a line in `err` that names the node, the cause and the next step.
 */
#ifndef REMUS_CONFIG_CHANGE_H
#define REMUS_CONFIG_CHANGE_H

#include "command/command.h"
#include "node_basics.h"
#include "vm_config.h"

struct config_change;
struct node_group;

/* For ctl->vm, on any of its nodes.  It first completes or discards a change whose caller died.
 * It refuses if a node cannot be reached, unless --without names that node; and if the nodes'
 * configurations describe different hardware.  `ctl` must outlive the result. */
enum ctl_exit config_change_open(struct config_change **out, const struct ctl *ctl, char *err,
				 size_t err_bytes);
/* Discards edits that were not committed.  NULL is allowed. */
void config_change_close(struct config_change *c);

/* ---- what is there ---- */

/* NAME.conf with the edits so far, as by vm_config_load_text().  The next edit frees it. */
const struct vm_config *config_change_config(const struct config_change *c);

/* The nodes that take part, spare ones too. */
const struct node_group *config_change_group(const struct config_change *c);
unsigned int config_change_nodes(const struct config_change *c);
const char *config_change_node(const struct config_change *c, unsigned int i);
/* The status of that node's remusd at the open or the last commit; NULL: none runs there. */
const json_t *config_change_status(const struct config_change *c, unsigned int i);
/* The node whose remusd was primary then; NULL: none. */
const char *config_change_primary(const struct config_change *c);

/* ---- edits ----
 *
 * Each edits NAME.conf and, if there is one, NAME.conf.next; all other lines stay as they are.
 * `value` is written as it is, so the caller quotes it.  `index` counts the lines of `key` in
 * NAME.conf from 0, as disk[] and nic[] do.  In NAME.conf.next the edit applies to the disk with
 * the same path or the NIC with the same TAP, if that file has it.
 *
 * An edit after which a file would be invalid is refused (CTL_USAGE) and changes nothing. */

/* After the last line of `key`.  The first NIC replaces `nic = none`. */
enum ctl_exit config_change_add(struct config_change *c, const char *key, const char *value,
				char *err, size_t err_bytes);
/* Adds the line if `key` has none. */
enum ctl_exit config_change_replace(struct config_change *c, const char *key, unsigned int index,
				    const char *value, char *err, size_t err_bytes);
/* The same for a value that is made from the running one.  Refused if a change of that line waits for
 * the next boot. */
enum ctl_exit config_change_rewrite(struct config_change *c, const char *key, unsigned int index,
				    const char *value, char *err, size_t err_bytes);
/* The last NIC leaves `nic = none`. */
enum ctl_exit config_change_remove(struct config_change *c, const char *key, unsigned int index,
				   char *err, size_t err_bytes);
/* The commit also writes these VM_KEY_BYTES_MIN..MAX bytes to the file that key_file names by
 * then.  That must be the present key_file or CONFIG_DIR/NAME.key, and no other VM may use it. */
void config_change_set_key(struct config_change *c, const uint8_t *key, size_t bytes);

/* Checks the edited files on all nodes as `remusctl check` does, installs them, and sends
 * "reload" to each remusd, the primary's last.  Without edits it only reloads.
 *
 * CTL_REFUSED: no file has changed.  CTL_OUTCOME_UNKNOWN: a node was lost during the commit, and
 * the nodes complete or discard the change when they reach each other; or the files are installed
 * and a remusd has not reloaded.  After a backup's failure the primary is not reloaded. */
enum ctl_exit config_change_commit(struct config_change *c, char *err, size_t err_bytes);

/* Forgets the edits since the last commit that succeeded. */
enum ctl_exit config_change_discard(struct config_change *c, char *err, size_t err_bytes);

/* Checks the edited files as the commit does, and then discards the edits.  A command with several
 * steps tries its result before the first.  `disk`: the index of one that is new, or -1. */
enum ctl_exit config_change_try(struct config_change *c, int disk, char *err, size_t err_bytes);

/* ---- requests to remusd ---- */

/* As ctl_request(), to the remusd of `node`; NULL: of the node that is primary now.  Takes
 * `request`.  *reply is a new reference or NULL.  CTL_NO_ANSWER: no remusd runs there, or none is
 * primary.
 *
 * Only the commands in `forwarded` of node_basics.c are passed on.  Every holder of the VM's key
 * can send them, so their arguments may select what the configuration lists, and nothing else. */
enum ctl_exit config_change_ask(struct config_change *c, const char *node, json_t *request,
				json_t **reply, char *err, size_t err_bytes);
/* As node_group_call(), to the node `i` of those that take part. */
enum ctl_exit config_change_call(struct config_change *c, unsigned int i, struct node_exchange x,
				 char *err, size_t err_bytes);

#endif
