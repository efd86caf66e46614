/* SPDX-License-Identifier: GPL-2.0-or-later */
/* spare.h - what this node is to a VM, by its files alone. */
#ifndef REMUS_SPARE_H
#define REMUS_SPARE_H

#include "command/command.h"

/* The VM may come here, but neither its configuration nor Pacemaker has put it here. */
bool standing_is_spare(const char *config_dir, const char *vm);
/* Is this remus-witness.conf(5), which lies beside the VMs' files? */
bool standing_is_witness_file(const char *config_dir, const char *vm);
/* Pacemaker may have started an instance here. */
bool may_have_instance(const char *vm);

#endif
