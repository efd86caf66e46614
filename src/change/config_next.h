/* SPDX-License-Identifier: GPL-2.0-or-later */
/* config_next.h - before a cold boot, the changes that wait for it take effect on all nodes. */
#ifndef REMUS_CONFIG_NEXT_H
#define REMUS_CONFIG_NEXT_H

#include "command/command.h"

/* If a change waits, NAME.conf.next replaces NAME.conf on all nodes or none, and each remusd
 * restarts.  A boot must not depend on other nodes, so a failure is only a warning. */
void config_next_take(const struct ctl *ctl, bool peer_is_dead);

#endif
