/* SPDX-License-Identifier: GPL-2.0-or-later */
/* remusd_ask.h - a request to the VM's remusd: here, or with ctl->remote where the guest runs. */
#ifndef REMUS_REMUSD_ASK_H
#define REMUS_REMUSD_ASK_H

#include "command/command.h"
#include "command/remusd_replies.h"

/* Ask the remusd of `vm`.  CTL_DONE with a new reference in *reply (which may
 * still say "ok": false), else the exit code, with a line in `err` that says what
 * to do. */
enum ctl_exit ctl_ask(const struct ctl *ctl, const char *vm, const json_t *request, int timeout_ms,
		      json_t **reply, char *err, size_t err_bytes);
/* Ask, and make a refusal an exit code too.  Takes `request`; *reply is there in both
 * cases. */
enum ctl_exit ctl_request(const struct ctl *ctl, json_t *request, json_t **reply, char *err,
			  size_t err_bytes);

#endif
