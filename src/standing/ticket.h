/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * ticket.h - the register that decides who may be seen: (generation, state).
 *
 *   none            nobody was ever started, or the VM ended for good
 *   alone(X)        X's copy may be seen without acknowledgements; no other may
 *   protected(A,B)  A's output waits for B; B may take over
 *
 * Each node keeps its own knowledge of it in state_dir/NAME.ticket (written
 * durably before anything is done that relies on it).  The order of two
 * tickets is (generation, protected < none < alone): within one generation
 * `protected` moves to `alone` and never back.  `none` comes after `protected`:
 * who ended the guest in a generation had taken it over before, and the old
 * primary must not go on with a backup that has forgotten that.  It comes
 * before `alone`: where nothing runs, a copy that does run is not obsolete.
 */
#ifndef REMUS_TICKET_H
#define REMUS_TICKET_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "vm_config.h"

enum ticket_state { TICKET_NONE = 0, TICKET_PROTECTED = 1, TICKET_ALONE = 2 };

/* The file keeps it as a JSON integer. */
#define TICKET_GENERATION_MAX ((uint64_t)INT64_MAX)

struct ticket {
	uint64_t generation; /* 0 only with TICKET_NONE */
	enum ticket_state state;
	char holder[VM_NAME_MAX + 1]; /* alone: X; protected: A; else "" */
	char backup[VM_NAME_MAX + 1]; /* protected: B; else "" */
	/* `none` in a register: the holder and the backup before it, whose disks are the newest.
	 * Empty where version 0.3.0 has written it.  It is no part of a comparison, or of the file. */
	char newest[2][VM_NAME_MAX + 1];
	/* In a node's file: witnesses have held the ticket, so an empty register is a lost one.  It is
	 * no part of a comparison. */
	bool witnessed;
	/* Of a node's own ticket of generation 0; see ticket_vm_id().  It is no part of a comparison. */
	uint64_t vm_id;
};

struct ticket ticket_make(uint64_t generation, enum ticket_state state, const char *holder,
			  const char *backup);

/* "none", "alone(a)", "protected(a,b)" */
const char *ticket_to_str(const struct ticket *t, char *buf, size_t bytes);
#define TICKET_STR_MAX (2 * VM_NAME_MAX + 16)

/* < 0, 0, > 0 as `a` is older than, as new as, newer than `b`. */
int ticket_cmp(const struct ticket *a, const struct ticket *b);
/* The very same: names too.  (ticket_cmp() says 0 of two holders in one
 * generation as well, which is what must never be.) */
bool ticket_equal(const struct ticket *a, const struct ticket *b);

[[nodiscard]] bool ticket_is_alone(const struct ticket *t, const char *node);

/* Of a machine with more than two nodes: is `known`, a node's own ticket, of a generation that
 * it had a part in?  Such a node must keep `none` of no other. */
bool ticket_had_part(const struct ticket *known, const char *self);
/* The node that ran the guest last; "another node" if the ticket does not tell. */
const char *ticket_last_holder(const struct ticket *t);

/*
 * ---- the VM's ID ----
 *
 * VMs that have had the same name differ in their ID, the high part of each generation.  So the ID is
 * wherever a ticket is: in the nodes' files, the register, the CIB and the handshake.  The first VM of a
 * name has 0.  `remove` marks where the next one begins if anything of this one may be left.
 */
constexpr uint64_t GENERATIONS_PER_VM = 1'000'000'000'000;

uint64_t generation_vm_id(uint64_t generation);
/* Within its VM.  0: the guest has never run; 1: its first boot. */
uint64_t generation_count(uint64_t generation);
/* Is it of a VM that was removed before the one with that ID was made? */
bool generation_is_leftover(uint64_t generation, uint64_t vm_id);
/* Its generation, or before a first boot the one after which the VM begins. */
uint64_t ticket_position(const struct ticket *t);
uint64_t ticket_vm_id(const struct ticket *t);
/* Before its first boot, a node takes the register of a removed VM for an empty one. */
void ticket_drop_leftover(struct ticket *t, const struct ticket *own);

#endif
