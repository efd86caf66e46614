/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vm_alerts.h - remusd's alerts: alert.h decides, a thread queues the message (alert_queue.h), and
 * `remusctl alert send` sends it.  Without recipients no message is written, and no process is started.
 */
#ifndef REMUS_VM_ALERTS_H
#define REMUS_VM_ALERTS_H

#include "alert.h"
#include "status.h"

struct vm;
struct vm_alerts;

struct vm_alerts *vm_alerts_new(struct vm *vm); /* NULL: out of memory */
void vm_alerts_free(struct vm_alerts *a);	/* NULL is allowed */

/* Once a second, with vm_status_glance(). */
void vm_alerts_look(struct vm_alerts *a, const struct vm_status *st);
/* As alert_happens().  `why` may be "". */
bool vm_alerts_tell(struct vm_alerts *a, enum alert what, const char *why);
void vm_alerts_primary_left(struct vm_alerts *a);
void vm_alerts_shut_down(struct vm_alerts *a); /* the guest has ended here on purpose */

#endif
