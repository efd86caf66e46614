/* SPDX-License-Identifier: GPL-2.0-or-later */
/* boot_ticket.h - whether the witnesses' register lets a node boot the guest.  Pure. */
#ifndef REMUS_BOOT_TICKET_H
#define REMUS_BOOT_TICKET_H

#include "ticket.h"

/* `now` is the register's ticket, and `known` the node's own.  Each returns 0, or -EPERM with a line. */

/* Its disks must be the newest, or outdo those of `peer`, which are; `peer` may be "". */
[[nodiscard]] int ticket_check_disks(const struct ticket *now, const struct ticket *known,
				     const char *self, const char *peer, char *err,
				     size_t err_bytes);
/* Of more than two nodes, it must have been one of the last pair.  An administrator who names a
 * generation `above` that of `now` vouches that both of those are off. */
[[nodiscard]] int ticket_may_boot(const struct ticket *now, const struct ticket *known,
				  const char *self, uint64_t above, char *err, size_t err_bytes);

#endif
