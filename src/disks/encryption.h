/* SPDX-License-Identifier: GPL-2.0-or-later */
/* encryption.h - whether the journal would be a clear copy of an encrypted disk. */
#ifndef REMUS_ENCRYPTION_H
#define REMUS_ENCRYPTION_H

#include "vm_config.h"

/* The disk is known to be encrypted at rest, by dm-crypt or fscrypt; state_dir is known not to be; and
 * the configuration does not allow that.  It may block. */
[[nodiscard]] bool encryption_is_bypassed(const struct vm_config *c, const char *disk_path);

#endif
