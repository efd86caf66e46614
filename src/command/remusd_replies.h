/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * remusd_replies.h - the members of remusd's replies that commands read.
 *
 * A reply that comes from another node is checked against these.  remus-status(7) explains a status.
 */
#ifndef REMUS_REMUSD_REPLIES_H
#define REMUS_REMUSD_REPLIES_H

#include "message.h"

#define A_TEXT(name) (TEXT, name, OPTIONAL)
#define A_COUNT(name) (COUNT, name, OPTIONAL, INT64_MAX)

MESSAGE(gate_report, A_TEXT(state));
MESSAGE(gate_status, A_TEXT(name), A_TEXT(state), A_COUNT(held), A_COUNT(held_bytes),
	A_COUNT(released), A_COUNT(dropped));
MESSAGE(spread, A_COUNT(p50), A_COUNT(p99), A_COUNT(max));
MESSAGE(disk_place, A_COUNT(disk), A_COUNT(offset), A_COUNT(bytes));
MESSAGE(verify_report, A_TEXT(state), A_TEXT(result), A_COUNT(completed_at), A_COUNT(due_at),
	A_COUNT(done_bytes), A_COUNT(total_bytes), A_COUNT(differed_bytes),
	A_COUNT(unrepaired_bytes), A_COUNT(unreadable_bytes), (BOOL, awaits_order, OPTIONAL),
	(TEXTS, risks, OPTIONAL), (LIST, unread, OPTIONAL, disk_place),
	(LIST, disputed, OPTIONAL, disk_place));
MESSAGE(absent_device, A_TEXT(kind), A_TEXT(name));
MESSAGE(setting_change, A_TEXT(key), A_TEXT(effect), A_TEXT(before), A_TEXT(after));

/* No counter is among them. */
#define STATUS_FACTS                                                                             \
	A_TEXT(vm), A_TEXT(node), A_TEXT(peer), A_TEXT(role), A_TEXT(state), A_TEXT(reason),     \
		(BOOL, link_up, OPTIONAL), A_TEXT(unfit), A_COUNT(generation), A_TEXT(ticket),   \
		(BOOL, untried, OPTIONAL), (BOOL, ticket_leads, OPTIONAL), A_TEXT(witnesses),    \
		A_TEXT(waits_for), A_TEXT(output_held), (BOOL, protection_off, OPTIONAL),        \
		A_TEXT(unreachable), A_TEXT(disks), A_TEXT(disks_conflict), A_TEXT(last_writes), \
		(BOOL, guest_sleeps, OPTIONAL), (BOOL, guest_starts, OPTIONAL),                  \
		(LIST, config_next_boot, OPTIONAL, setting_change)

MESSAGE(remusd_status, STATUS_FACTS, A_TEXT(disks_boot_why), A_TEXT(disks_condition), A_TEXT(away),
	A_TEXT(config_error), A_TEXT(driver), A_COUNT(unprotected_ms), A_COUNT(output_held_ms),
	A_COUNT(epochs), A_COUNT(epoch_committed), A_COUNT(sync_done_pages),
	A_COUNT(sync_total_pages), A_COUNT(sync_bytes_sent), A_COUNT(disks_differ_bytes),
	A_COUNT(disks_written), A_COUNT(interval_ms), (RECORD, gate, OPTIONAL, gate_status),
	(RECORD, verify, OPTIONAL, verify_report), (LIST, config_differs, OPTIONAL, setting_change),
	(LIST, config_unapplied, OPTIONAL, setting_change),
	(LIST, devices_absent, OPTIONAL, absent_device), (TEXTS, guest_addresses, OPTIONAL),
	A_TEXT(version), A_TEXT(peer_version), A_TEXT(peer_address), A_TEXT(memory_audit),
	A_TEXT(memory_alarm), A_TEXT(clock), A_TEXT(clock_reason), A_TEXT(interval_limit),
	A_TEXT(throttle_limit), A_TEXT(disks_limit), A_TEXT(compression_mode), A_TEXT(codec),
	A_TEXT(tracker), A_TEXT(tracker_reason), A_TEXT(pause_by), A_TEXT(pause_by_reason),
	A_TEXT(pause_fallback_cause), A_TEXT(guest_agent), A_TEXT(recovery), A_TEXT(vnc),
	A_TEXT(sandbox_reason), A_TEXT(unrestored), A_TEXT(keeper_error), A_COUNT(rtt_us),
	A_COUNT(memory_audit_passes), A_COUNT(memory_audit_age_ms), A_COUNT(memory_mismatches),
	A_COUNT(clock_loss_ppm), A_COUNT(interval_actual_us), A_COUNT(throttle_ppm),
	A_COUNT(lag_ms), A_COUNT(encode_threads), A_COUNT(bytes_sent), A_COUNT(bytes_raw),
	A_COUNT(resyncs), A_COUNT(resyncs_full), A_COUNT(rss_bytes), A_COUNT(pause_fallbacks),
	(RECORD, pause_us, OPTIONAL, spread), (RECORD, ack_us, OPTIONAL, spread),
	(RECORD, dirty_pages, OPTIONAL, spread));

MESSAGE(recovery_record, A_TEXT(program), A_TEXT(signal), A_TEXT(at), A_TEXT(address),
	A_TEXT(instruction), A_TEXT(action), A_TEXT(detail), A_COUNT(pid), A_COUNT(thread),
	A_COUNT(from_ms_ago), A_COUNT(stood_us), (TEXTS, trace, OPTIONAL));

/* vm_witnesses.h */
MESSAGE(census_witness, (TEXT, name, NEEDED), (TEXT, url, NEEDED), (BOOL, responds, NEEDED),
	(BOOL, seated, NEEDED), (BOOL, votes, NEEDED), (TEXT, why, NEEDED));
MESSAGE(remusd_census, (TEXT, arbiter, NEEDED), (BOOL, primary, NEEDED), (BOOL, apart, NEEDED),
	(BOOL, overridden, NEEDED), (BOOL, settled, NEEDED), (BOOL, lost, NEEDED),
	(BOOL, busy, OPTIONAL), (LINE_MAP, nodes, NEEDED),
	(LIST, witnesses, NEEDED, census_witness));

/* Of the other commands, and of any refusal. */
MESSAGE(remusd_reply, (BOOL, ok, NEEDED), A_TEXT(error), (BOOL, unknown_command, OPTIONAL),
	(BOOL, done, OPTIONAL), A_TEXT(waits), A_COUNT(epoch), (TEXTS, values, OPTIONAL),
	(BOOL, here, OPTIONAL), A_TEXT(runs_on), A_COUNT(took_us), A_TEXT(message), A_TEXT(disk),
	A_TEXT(recovery), A_COUNT(bytes), A_COUNT(bytes_before), A_COUNT(recoveries),
	(LIST, records, OPTIONAL, recovery_record));

#endif
