/* SPDX-License-Identifier: GPL-2.0-or-later */
/* register_round.h - remusctl as a proposer of a VM's register (ticket_register.h), for one round. */
#ifndef REMUS_REGISTER_ROUND_H
#define REMUS_REGISTER_ROUND_H

#include "ticket_proposer.h"
#include "witness_list.h"

struct register_result {
	struct ticket_outcome outcome;
	struct witness_list list;
	unsigned int answered; /* a bit for each witness of the list */
};

/* It blocks for up to request->give_up_ms, and takes no lease.  This host must be a node of `cfg`.
 * 0: out->outcome.value is decided; or -errno, and out->outcome.why has the cause. */
[[nodiscard]] int register_round(const struct vm_config *cfg, const struct ticket_request *request,
				 struct register_result *out);

#endif
