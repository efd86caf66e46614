/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vm_config_common.h - the settings that both nodes must have in common, although the handshake
 * pairs them anyway.  Pure; any text is accepted.
 *
 * A difference in one of them lets a takeover cut the guest off, expose it, lose its data, or not
 * happen.  The handshake compares the virtual hardware.  All other keys are a node's own affair
 * (directories, TAP names, times, resources), or are checked by their effect (key, witnesses, disks'
 * paths, CDs).
 */
#ifndef REMUS_VM_CONFIG_COMMON_H
#define REMUS_VM_CONFIG_COMMON_H

#include <stddef.h>

constexpr size_t CONFIG_COMMON_BYTES = 6144;

/* Of a text of vm_config_values(): lines "common WHAT = VALUE" in printable ASCII, after a newline.
 * Lines that do not fit are left out. */
void config_common(const char *values, char out[CONFIG_COMMON_BYTES]);

bool config_common_is_in(const char *text); /* it has such lines */

struct config_mismatch {
	char what[64], ours[64], theirs[64]; /* cut to fit */
	bool may_be_passing; /* a command changes it while the guest runs, node by node */
};

/* Compares the lines of config_common() in two texts.  A device that only one has is no
 * difference: it is being attached or detached, and the checkpoint says whether the guest has it.
 * A difference that may be passing is reported last. */
[[nodiscard]] bool config_common_differs(const char *ours, const char *theirs,
					 struct config_mismatch *out);

#endif
