/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vm_guest_agent.h - what remusd asks of the agent in a guest that runs here.
 *
 * The channel bypasses the gate: a takeover can undo what the agent has replied.  So a reply never
 * decides anything about the replicas, and no state is handed from one remusd to the next.
 *
 * One rule thaws the guest after every failure.  Only remusd can freeze it through the agent, so
 * a guest whose agent reports "frozen" is thawed unless a snapshot holds the freeze.  A hold is
 * local to this remusd and expires.  remusd asks whenever a guest begins to run here, and then
 * at each poll.
 */
#ifndef REMUS_VM_GUEST_AGENT_H
#define REMUS_VM_GUEST_AGENT_H

#include "ipc.h"
#include "vm.h"

struct guest_agent;

/* After each change of the phase. */
void vm_guest_agent_phase(struct vm *vm);
void vm_guest_agent_free(struct vm *vm);

/* As driver_powerdown(), but by the agent where there is one.  The button is pressed if the agent
 * fails, or if the guest still runs after half of shutdown_timeout. */
int vm_guest_agent_powerdown(struct vm *vm);
/* The order no longer holds: nothing more is sent or pressed for it. */
void vm_guest_agent_cancel_powerdown(struct vm *vm);

/* Answers `freeze` {"hold_ms": N} with {"hold": ID} when the guest's file systems are frozen. */
void vm_guest_agent_freeze(struct vm *vm, struct ipc_request *req, const json_t *args);
/* Answers `thaw` {"hold": ID}.  Success means that they were frozen all the time, and are not
 * any more. */
void vm_guest_agent_thaw(struct vm *vm, struct ipc_request *req, const json_t *args);

void vm_guest_agent_add_status(const struct vm *vm, json_t *status);

#endif
