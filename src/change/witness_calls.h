/* SPDX-License-Identifier: GPL-2.0-or-later */
/* witness_calls.h - remusctl's own requests to witnesses.  They block. */
#ifndef REMUS_WITNESS_CALLS_H
#define REMUS_WITNESS_CALLS_H

#include "ticket_register.h"
#include "witness_list.h"

/* For each witness of a list; "": it has done it. */
struct witness_errors {
	char why[WITNESSES_MAX][TICKET_WHY_MAX];
};

/* Do they respond, under their names and the VM's witness key? */
void witnesses_greet(const struct vm_config *cfg, const struct witness_list *list,
		     struct witness_errors *out);
/* They delete the VM's register.  It waits briefly for one that still sees the guest. */
void witnesses_forget(const struct vm_config *cfg, const struct witness_list *list,
		      struct witness_errors *out);

#endif
