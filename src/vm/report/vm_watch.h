/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vm_watch.h - looks at the machine once a second, for its last day (vm_history.h), for alerts
 * (vm_alerts.h) and for `systemctl status` (vm_notify.h).  What lasts shorter may go unnoticed.
 */
#ifndef REMUS_VM_WATCH_H
#define REMUS_VM_WATCH_H

#include "driver.h"
#include "ipc.h"
#include "status.h"
#include "ticket.h"
#include "vm.h"

struct vm_watch;

/* Whatever goes wrong is logged, and the machine runs without it.  Ended before vm_free(). */
void vm_watch_begin(struct vm *vm);
void vm_watch_end(struct vm *vm);

/* What a look cannot tell.  The guest has resumed here from the peer's checkpoint; it has ended
 * here on request; the primary has ended the connection on purpose. */
void vm_watch_resumed(struct vm *vm, bool planned);
void vm_watch_shut_down(struct vm *vm);
void vm_watch_peer_left(struct vm *vm);
void vm_watch_failed(struct vm *vm, const char *why); /* the guest has ended against its will */
void vm_watch_incident(void *vm, enum guest_incident what); /* driver_events.incident */
void vm_watch_repairs(struct vm *vm, const struct verify_status *v); /* the store has reported */

/* Answers `history`: { "what": "minutes" or "events", "after": N }; see history_json(). */
void vm_history_reply(struct vm *vm, struct ipc_request *req, const json_t *args);

/* ---- vm_status.c ---- */

/* All of it; *st refers to `ticket`. */
void vm_status_now(struct vm *vm, struct vm_status *st, char ticket[TICKET_STR_MAX]);
/* Role, state, reason, link_up, peer and generation: it costs microseconds. */
void vm_status_glance(struct vm *vm, struct vm_status *st);

#endif
