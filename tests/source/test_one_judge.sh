#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# src/standing alone says who runs a VM, who has its newest disks, whether it would survive, and what may be
# overwritten: remus-hacking(7).
set -eu
# shellcheck source=tests/lib/assert.sh
. "$(dirname "${BASH_SOURCE[0]}")/../lib/assert.sh"
cd "${top_srcdir:-$(dirname "$0")/../..}"

only() { # REGEX HEADER FILE...: outside src/standing
	local found
	found=$(grep -rlE --include='*.c' --exclude-dir=standing "^\s[^*]*($1)" src fence | LC_ALL=C sort | xargs)
	[ "$found" = "${*:3}" ] || complain "ask $2: '$1' is in $found, and may be only in ${*:3}"
}

# These move a ticket, compare it on the wire, or count the witnesses that have it.
only '\bticket_cmp\(' last_holder.h src/cluster/decide/tickets.c \
	src/epoch/{backup/standby_link,handshake}.c src/ticket/ticket_move.c
only 'ra_compare_tickets\(' last_holder.h src/cluster/decide/{boot,tickets}.c
only '(\.|->)newest\[' last_holder.h src/archive/schedule/schedule_state.c \
	src/ticket/{ticket_founding,ticket_proposer,ticket_register,witness_message}.c
only '"generation"\) *[<>]' survival.h
only 'SEEN_PROTECTED' survival.h
only 'lineage_includes\(' lineage.h

impure='#include <(unistd|fcntl|time|sys/.*|qb/.*)\.h>'
! grep -rnE "$impure" src/standing || complain "the judge has no clock, file or log"
exit "$failed"
