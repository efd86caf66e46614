/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "boot_ticket.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>

#include "last_holder.h"
#include "util.h"

int ticket_check_disks(const struct ticket *now, const struct ticket *known, const char *self,
		       const char *peer, char *err, size_t err_bytes)
{
	const bool is_named = ticket_has_newest(now, known, self);

	if (generation_is_leftover(known->generation, ticket_vm_id(now)))
		return set_err(err, err_bytes, -EPERM, LEFTOVER_ADVICE, self);
	if (is_named && peer[0] == '\0' && last_holder_has_lost_state(known, now))
		return set_err(err, err_bytes, -EPERM,
			       "%s has lost its state, and its disks may not be those that the "
			       "guest had: --accept-data-loss boots from them",
			       self);
	if (is_named || (peer[0] != '\0' && ticket_has_newest(now, known, peer)))
		return 0;
	return set_err(err, err_bytes, -EPERM,
		       "%s has the newest disks: start the VM there; --accept-data-loss boots it "
		       "here, and loses the latest writes",
		       ticket_last_holder(now));
}

/* This node has asked for protected(), and has died before it could store the answer. */
static bool has_missed_own_pair(const struct ticket *now, const struct ticket *known,
				const char *self)
{
	return ticket_is_alone(known, self) && now->generation == known->generation + 1 &&
	       strcmp(ticket_last_holder(now), self) == 0;
}

int ticket_may_boot(const struct ticket *now, const struct ticket *known, const char *self,
		    uint64_t above, char *err, size_t err_bytes)
{
	if (above > now->generation || ticket_is_alone(now, self) ||
	    has_missed_own_pair(now, known, self) ||
	    (known->generation == now->generation && ticket_had_part(known, self)))
		return 0;
	return set_err(
		err, err_bytes, -EPERM,
		"nodes other than %s had the VM last, and may still run it: start it "
		"there, or, when they are off, with --peer-is-dead --generation-above %" PRIu64,
		self, now->generation + 1);
}
