/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vm_outlook.h - what the witnesses would say to this node, and what an administrator can do if that
 * is not yes.  The resource agent's scores follow it (S12), and the status names the command (S13).
 */
#ifndef REMUS_VM_OUTLOOK_H
#define REMUS_VM_OUTLOOK_H

#include "arbiter.h"

struct vm;

/* Witnesses decide the failover, so the guest needs neither quorum nor fencing. */
bool vm_ticket_leads(const struct vm *vm);
/* The status's member ticket_allows. */
const char *vm_ticket_allows(const struct vm *vm);
/* Adds both, and appends the command to `reason`. */
void vm_outlook_add_status(const struct vm *vm, json_t *status);

/* The guest's output waits for witnesses that will not agree.  A connected backup is no help. */
bool vm_awaits_witnesses(const struct vm *vm);
/* It has the guest, was handed it, or has asked for it: witnesses may agree after this remusd's end. */
bool vm_may_hold_ticket(const struct vm *vm);

/* Why this backup must not take the guest from a primary that may live; NULL: it may. */
const char *vm_takeover_obstacle(const struct vm *vm);

/* An option of a command; `args` may be NULL. */
static inline bool flag(const json_t *args, const char *key)
{
	return json_is_true(json_object_get(args, key));
}

/* The request for the command start, activate or alone; `args` may be NULL. */
struct arbiter_request vm_ticket_request(const struct vm *vm, enum arbiter_move move,
					 const json_t *args);
/* A constant text if that request overrules the witnesses, and else NULL. */
const char *vm_override_risk(const struct vm *vm, const struct arbiter_request *r);

#endif
