/* SPDX-License-Identifier: GPL-2.0-or-later */
/* import_commands.h - adopt and export. */
#ifndef REMUS_IMPORT_COMMANDS_H
#define REMUS_IMPORT_COMMANDS_H

#include "change/change.h"
#include "command/command.h"

struct adopt_args {
	const char *file; /* a configuration, or xl's; nullptr: the VM's own, or its domain */
	const char *lose; /* kinds of security settings that may be lost; or nullptr */
	bool reboot;	  /* shut the guest down, and boot it */
	bool verbose;	  /* all notes */
};

/* *result is a new reference or nullptr: the primary's status, or what a dry run prints with --json. */
[[nodiscard]] enum ctl_exit vm_adopt(const struct ctl *ctl, const struct adopt_args *args,
				     json_t **result, char *err, size_t err_bytes);

/* Restores and adopts each VM that has an archive in `dir`, and that the cluster lacks; or these `n`. */
[[nodiscard]] enum ctl_exit site_restore(const struct ctl *ctl, const char *dir, char *const *names,
					 int n, char *err, size_t err_bytes);

/* The XML of a VM that is off, from malloc().  `for_libvirt`: as vm_hand_back() would define it. */
[[nodiscard]] enum ctl_exit vm_export(const struct ctl *ctl, bool for_libvirt, char **xml,
				      char *err, size_t err_bytes);

/* Begin with zeroes.  `removal` may be there after a failure too. */
struct hand_back_result {
	struct removal_result removal;
	bool runs;
};

/* libvirt gets the guest on this node; with `reboot` by a shutdown and a boot. */
[[nodiscard]] enum ctl_exit vm_hand_back(const struct ctl *ctl, bool reboot,
					 struct hand_back_result *result, char *err,
					 size_t err_bytes);

#endif
