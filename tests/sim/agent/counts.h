/* SPDX-License-Identifier: GPL-2.0-or-later */
/* counts.h - what has happened in the schedules of a run. */
#ifndef COUNTS_H
#define COUNTS_H

#include <stdint.h>

struct counts {
	uint64_t schedules, events, faults, transitions, plans, calls;
	uint64_t boots, handovers, takeovers, refusals, preserved, shutdowns, fenced, timeouts;
	uint64_t partitions, vetoes, commands, promises;
	uint64_t resyncs, partial_resyncs, rescues, reinstalls, rollbacks, searches;
	uint64_t renewals, undone;
	uint64_t revocations, nights, maintenances, fenced_by_agent, spares_refused,
		withheld;	       /* stories.c */
	uint64_t outages, comparisons; /* with neighbours */

	/*
	 * The oracle's excuses.  LIMITS and S14 in remus-safety(7) have them in an administrator's words.
	 *
	 * unlucky          A fault takes one copy, and the cluster removes the other within 8 s.
	 * voided           A node wins the ticket, and dies before clients have seen its guest.
	 * unguarded        The node with the only copy is fenced, in a cluster without witnesses.
	 * veto_over        The same with witnesses, after the guard's time has run out; not if a node
	 *                  could have become the backup throughout the last 90 s.
	 * overtaken        A fault, or a ticket that it wins, gives a node the only copy while the power
	 *                  device is acting.
	 * watchdog         sbd, or no-quorum-policy=suicide, resets a node that has lost quorum.
	 * host_shutdown    An administrator shuts down the host of the last copy.
	 * ordered_loss     The command that the status names loses writes, or ends a copy that is
	 *                  preserved on a node without an instance.
	 * no_disks         Each node that is up has blank disks, or only a part of the first copy since its
	 *                  installation.
	 * no_quorum        A host has lost its past, and Pacemaker starts no instance for lack of quorum.
	 * one_action       With batch-limit=1, failing fencing leaves no turn for a promotion or a new
	 *                  backup.  Without witnesses, starts on a hung state directory take all turns.
	 * unnoticed        A protected primary is not survived, for a fault that its status may not show yet.
	 * destroyed        Older disks boot after a rollback, no disks have all writes any more, and no
	 *                  ticket or disk in reach shows that: could_know_of_loss() in oracle.c.
	 * last_seat        One of three hosts is off, and a remaining voter cannot store its vote in time.
	 * unseen_rollback  The same while a node out of reach has all writes, or its record lags by a
	 *                  second.  Or every host that is up was reinstalled.
	 *
	 * With neighbours:
	 * named            The placement differs from the twin's, and doctor objects to a constraint or default.
	 *                  That excuses no lost write, no second guest and no false "protected".
	 * not_allowed      A guest stays down, since the constraints allow it on no node with the newest disks.
	 * last_copy        A guest keeps running where the twin would end it.
	 * failed_tools     A node on which Pacemaker's tools have failed is fenced.
	 * on_fail_fence    The default on-fail=fence fences a node whose instance has failed.
	 */
	uint64_t unlucky, voided, unguarded, veto_over, overtaken, watchdog, host_shutdown,
		ordered_loss, no_disks, no_quorum, one_action, unnoticed, destroyed, last_seat,
		unseen_rollback;
	uint64_t named, not_allowed, last_copy, failed_tools, on_fail_fence; /* with neighbours */
};

void counts_print(const void *sums);

#endif
