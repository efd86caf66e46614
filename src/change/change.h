/* SPDX-License-Identifier: GPL-2.0-or-later */
/* change.h - what changes a VM on all its nodes.  Each json_t ** gets a new reference, or stays nullptr. */
#ifndef REMUS_CHANGE_H
#define REMUS_CHANGE_H

#include "command/command.h"
#include "node/node_files.h"

/* ---- apply.c ---- */

struct apply_args {
	const char *path;		       /* nullptr: config_latest_file() */
	const char *edited_from;	       /* the text that `path` is an edit of; or nullptr */
	void (*on_plan)(const json_t *result); /* before any node judges it */
};

/* *result is what `apply --json` prints. */
[[nodiscard]] enum ctl_exit config_apply(const struct ctl *ctl, const struct apply_args *args,
					 json_t **result, char *err, size_t err_bytes);
const char *config_latest_file(const struct node_files *f);

/* ---- devices.c ---- */

struct device_args {
	enum device_action { DEVICE_ATTACH, DEVICE_DETACH, DEVICE_INSERT, DEVICE_EJECT } action;
	bool nic;	     /* or else a disk */
	const char *what;    /* a TAP, a MAC address or a path; nullptr: the only CD */
	char *const *option; /* of a new line, and source=NODE */
	int options;
};

constexpr size_t DEVICE_DONE_BYTES = PATH_MAX + 64;

/* `done` says what the guest has now. */
[[nodiscard]] enum ctl_exit device_change(const struct ctl *ctl, const struct device_args *args,
					  char done[DEVICE_DONE_BYTES], char *err,
					  size_t err_bytes);

/* ---- rekey.c ---- */

struct rekey_result {
	char key_file[PATH_MAX];
	unsigned int nodes;
	bool was_shared; /* the previous file stays for the other VMs */
};

[[nodiscard]] enum ctl_exit vm_rekey(const struct ctl *ctl, struct rekey_result *result, char *err,
				     size_t err_bytes);

/* ---- remove.c ---- */

/* Begin with zeroes.  The caller frees the first two. */
struct removal_result {
	json_t *summary;	     /* what `remove --json` prints */
	json_t *nodes;		     /* where it was done */
	char rival[VM_NAME_MAX + 1]; /* may have run the guest unseen; "": none */
	bool some_were_absent;
};

/* `result` may be nullptr, and the nodes' disks are then not compared. */
[[nodiscard]] enum ctl_exit vm_remove(const struct ctl *ctl, struct removal_result *result,
				      char *err, size_t err_bytes);

/* ---- restart.c ---- */

struct restart_result {
	char node[VM_NAME_MAX + 1];
	bool had_changes, was_forced;
};

[[nodiscard]] enum ctl_exit vm_restart(const struct ctl *ctl, struct restart_result *result,
				       char *err, size_t err_bytes);

/* ---- witness_change.c ---- */

/* The words are those of witness_wish.h. */
[[nodiscard]] enum ctl_exit witnesses_change(const struct ctl *ctl, const char *const *word,
					     int words, bool *has_witnesses, char *err,
					     size_t err_bytes);
struct witness_list;

/* As witness_wish_of_site(), which it asks while it holds the locks. */
[[nodiscard]] enum ctl_exit witnesses_follow_site(const struct ctl *ctl,
						  const struct witness_list *site,
						  const struct witness_list *former, char *err,
						  size_t err_bytes);
/* Those of the configuration, or else the nodes. */
[[nodiscard]] enum ctl_exit witnesses_switch_on(const struct ctl *ctl, char *err, size_t err_bytes);

/* ---- protection.c, move.c, move_to.c: *status is the last one that was seen ---- */

/* It waits until output leaves. */
[[nodiscard]] enum ctl_exit protection_switch_off(const struct ctl *ctl, json_t **status, char *err,
						  size_t err_bytes);
/* Until the VM, whose guest runs where `ctl` asks, is protected. */
[[nodiscard]] enum ctl_exit protection_await(const struct ctl *ctl, json_t **status, char *err,
					     size_t err_bytes);
/* To the backup.  With `waits`, until the VM is protected again; without, *result is the reply of remusd. */
[[nodiscard]] enum ctl_exit vm_switch_over(const struct ctl *ctl, bool waits, json_t **result,
					   char *err, size_t err_bytes);
/* To any node, and it waits. */
[[nodiscard]] enum ctl_exit vm_move_to(const struct ctl *ctl, const char *node, json_t **result,
				       char *err, size_t err_bytes);

#endif
