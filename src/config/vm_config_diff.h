/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vm_config_diff.h - how two configurations of a VM differ, and when a change takes effect.  Pure.
 *
 * Meanings are compared, not texts: `memory = 1G` equals `Memory=1024M`, and a default equals the
 * line that spells it out.
 */
#ifndef REMUS_VM_CONFIG_DIFF_H
#define REMUS_VM_CONFIG_DIFF_H

#include <stdbool.h>
#include <stddef.h>

struct vm_config;

enum config_effect {
	CONFIG_AT_BOOT = 0, /* the guest, or the pairing of the nodes, depends on it */
	CONFIG_AT_RESTART,  /* of remusd, which preserves the guest */
	CONFIG_NOW,	    /* by `remusctl reload` */
	CONFIG_HOTPLUG,	    /* reload prepares the device; a command plugs it, or the next boot */
};

/* `key` is in lower case.  An unknown key needs a boot. */
enum config_effect config_effect_of(const char *key);
/* "boot", "restart", "now", "hotplug" */
const char *config_effect_to_str(enum config_effect e);

/* The values of all keys, to be freed; NULL: out of memory.  Each value is a line "key = value",
 * a key without one is a line "key", and the lines of a key follow each other. */
char *vm_config_values(const struct vm_config *c);

/* The strings are valid during the call.  NULL: that side lacks the line. */
typedef void config_diff_fn(void *ctx, const char *key, const char *before, const char *after);

/* Compares two texts of vm_config_values(), and calls `fn` (which may be NULL) for each
 * difference.  Any text is accepted.  A key that only one side's version knows is ignored.
 * Returns the number of differences, or -ENOMEM. */
int config_diff(const char *before, const char *after, config_diff_fn *fn, void *ctx);
/* The same for two configurations. */
int vm_config_diff(const struct vm_config *before, const struct vm_config *after,
		   config_diff_fn *fn, void *ctx);

#endif
