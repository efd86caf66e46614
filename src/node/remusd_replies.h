/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * remusd_replies.h - the members of remusd's replies by which commands decide.
 *
 * A reply that comes from another node is checked against these.  remus-status(7) explains a status.
 */
#ifndef REMUS_REMUSD_REPLIES_H
#define REMUS_REMUSD_REPLIES_H

#include "message.h"

MESSAGE(gate_status, (TEXT, state, OPTIONAL));

/* No counter is among them. */
#define STATUS_FACTS                                                                       \
	(TEXT, vm, OPTIONAL), (TEXT, node, OPTIONAL), (TEXT, peer, OPTIONAL),              \
		(TEXT, role, OPTIONAL), (TEXT, state, OPTIONAL), (TEXT, reason, OPTIONAL), \
		(BOOL, link_up, OPTIONAL), (TEXT, unfit, OPTIONAL),                        \
		(COUNT, generation, OPTIONAL, INT64_MAX), (TEXT, ticket, OPTIONAL),        \
		(BOOL, untried, OPTIONAL), (BOOL, ticket_leads, OPTIONAL),                 \
		(TEXT, witnesses, OPTIONAL), (TEXT, waits_for, OPTIONAL),                  \
		(TEXT, output_held, OPTIONAL), (BOOL, protection_off, OPTIONAL),           \
		(TEXT, unreachable, OPTIONAL), (TEXT, disks, OPTIONAL),                    \
		(TEXT, disks_conflict, OPTIONAL), (TEXT, last_writes, OPTIONAL),           \
		(BOOL, guest_sleeps, OPTIONAL), (BOOL, guest_starts, OPTIONAL),            \
		(ARRAY, config_next_boot, OPTIONAL), (RECORD, gate, OPTIONAL, gate_status)

MESSAGE(remusd_status, STATUS_FACTS, (TEXT, disks_boot_why, OPTIONAL),
	(COUNT, unprotected_ms, OPTIONAL, INT64_MAX), (COUNT, epochs, OPTIONAL, INT64_MAX),
	(COUNT, sync_done_pages, OPTIONAL, INT64_MAX),
	(COUNT, sync_bytes_sent, OPTIONAL, INT64_MAX),
	(COUNT, disks_differ_bytes, OPTIONAL, INT64_MAX));

/* vm_witnesses.h */
MESSAGE(census_witness, (TEXT, name, NEEDED), (TEXT, url, NEEDED), (BOOL, responds, NEEDED),
	(BOOL, seated, NEEDED), (BOOL, votes, NEEDED), (TEXT, why, NEEDED));
MESSAGE(remusd_census, (TEXT, arbiter, NEEDED), (BOOL, primary, NEEDED), (BOOL, apart, NEEDED),
	(BOOL, overridden, NEEDED), (BOOL, settled, NEEDED), (BOOL, lost, NEEDED),
	(BOOL, busy, OPTIONAL), (LINE_MAP, nodes, NEEDED),
	(LIST, witnesses, NEEDED, census_witness));

/* Of the other commands, and of any refusal. */
MESSAGE(remusd_reply, (BOOL, ok, NEEDED), (TEXT, error, OPTIONAL),
	(BOOL, unknown_command, OPTIONAL), (BOOL, done, OPTIONAL), (TEXT, waits, OPTIONAL),
	(COUNT, epoch, OPTIONAL, INT64_MAX), (TEXTS, values, OPTIONAL), (BOOL, here, OPTIONAL),
	(TEXT, runs_on, OPTIONAL), (COUNT, took_us, OPTIONAL, INT64_MAX));

#endif
