/* SPDX-License-Identifier: GPL-2.0-or-later */
/* alert_mark.h - what a node remembers of a VM's alerts over a reboot: files in state_dir that exist
 * or not. */
#ifndef REMUS_ALERT_MARK_H
#define REMUS_ALERT_MARK_H

#include <limits.h>
#include <stddef.h>

enum alert_mark {
	MARK_LOST,  /* a loss of protection was told, and its end was not */
	MARK_DOWN,  /* the same for an outage */
	MARK_GUEST, /* guest_fate.h */
};

const char *alert_mark_path(char path[PATH_MAX], const char *state_dir, const char *vm,
			    enum alert_mark which);
/* `text` nullptr removes it.  A crash may tear the text.  It blocks.  0, or -errno with a line. */
[[nodiscard]] int alert_mark_set(const char *path, const char *text, char *err, size_t err_bytes);

#endif
