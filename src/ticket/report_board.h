/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * report_board.h - one report to a witness for all machines of a node.
 *
 * A witness gives a receipt for a report.  A remusd that has nothing new to say pins it to a board
 * in shared memory.  Whoever reports to that witness takes all receipts along, which counts as
 * those reports again:
 *
 *	the owner:   pin() ─▶ vouch(), again and again, while covered_until() is ahead
 *	any other:   collect() ─▶ the witness ─▶ answered() for each
 *
 * Nobody is elected, and nobody waits: who finds that it was not spoken for, speaks.  A remusd
 * that hangs or dies is spoken for until the time that it has vouched for.  Reports decide when a
 * ticket moves, never who has it, so a board that is wrong cannot make two copies.
 *
 * Times are ms of CLOCK_BOOTTIME.  A board that is NULL has nothing, and covers nobody.
 */
#ifndef REMUS_REPORT_BOARD_H
#define REMUS_REPORT_BOARD_H

#include "vm_config.h"
#include "witness_message.h"

/* So much later than the one who speaks the others look; less than a witness forgives
 * (EVIDENCE_LATE_MS). */
#define BOARD_SLACK_MS 20u

struct report_board;

/* 0, or -errno; -ENOSPC: all places are taken. */
int report_board_open(struct report_board **out, const char *run_dir,
		      const struct witness_address witness[WITNESSES_MAX], const char *self);
void report_board_close(struct report_board *b);

/* 0 takes it off. */
void report_board_pin(struct report_board *b, unsigned int witness, uint64_t receipt,
		      uint64_t now_ms);
/* What is pinned holds until then. */
void report_board_vouch(struct report_board *b, uint64_t until_ms);
/* When this remusd has to report by itself, having promised that interval; 0: nobody else does. */
uint64_t report_board_covered_until(const struct report_board *b, unsigned int witness,
				    unsigned int interval_ms);

/* The others' receipts, which are about to be sent.  Returns how many. */
unsigned int report_board_collect(struct report_board *b, unsigned int witness, uint64_t now_ms,
				  uint64_t receipts[WITNESS_RECEIPTS_MAX]);
void report_board_answered(struct report_board *b, uint64_t receipt, bool holds, uint64_t now_ms);

#endif
