/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * status_view.h - the members of a status (status.h) by which its readers decide.
 *
 * The remusd that has answered may be older or newer than the reader.  A member that is missing,
 * has another type, or has a word that this version does not know reads as UNKNOWN or false.  Text
 * for people is taken from the JSON, so that it shows such a word.
 */
#ifndef REMUS_STATUS_VIEW_H
#define REMUS_STATUS_VIEW_H

#include <jansson.h>
#include <stdbool.h>

struct status_view {
	enum { SEEN_ROLE_UNKNOWN, SEEN_BACKUP, SEEN_PRIMARY } role;
	enum {
		SEEN_STATE_UNKNOWN,
		SEEN_SYNCING,
		SEEN_PROTECTED,
		SEEN_ALONE,
		SEEN_STANDBY,
		SEEN_ACTIVE,
		SEEN_FAILED,
	} state;
	enum {
		SEEN_TICKET_UNKNOWN,
		SEEN_NO_TICKET,
		SEEN_TICKET_PROTECTED,
		SEEN_TICKET_ALONE
	} ticket;
	enum { SEEN_WITNESSES_UNKNOWN, SEEN_NO_WITNESSES, SEEN_REACHED, SEEN_LOST } witnesses;
	enum { SEEN_DISKS_UNKNOWN, SEEN_NO_DISKS, SEEN_GOOD, SEEN_FAILING, SEEN_TORN } disks;
	enum { SEEN_SHARED_UNKNOWN, SEEN_NOT_SHARED, SEEN_PROVEN, SEEN_UNPROVEN } shared;
	long long generation;
	bool link_up, unfit, untried, protection_off, last_writes_held, guest_sleeps;
	bool is_protected; /* by the primary's word alone; survival.h hears the backup too */
	bool runs_guest;   /* a primary that has not failed */
	bool runs_alone;   /* SEEN_ALONE or SEEN_ACTIVE */
	bool output_waits; /* for a backup that is not connected */
	bool is_stale;	   /* a standby that knows that the guest has gone on without it */
};

/* `status` may be NULL. */
struct status_view status_view(const json_t *status);

#endif
