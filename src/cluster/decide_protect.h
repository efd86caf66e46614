/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * decide_protect.h - a guest runs here without a connected backup: is it to get one?
 *
 *	seek		connect to the backup, or to the node that has replaced it
 *	rest		protection is switched off: leave it so
 *	switch-on	it is off, but this node shuts down, and only a backup saves the guest (S10)
 */
#ifndef REMUS_DECIDE_PROTECT_H
#define REMUS_DECIDE_PROTECT_H

#include "decide.h"

struct protect_facts {
	const char *self;
	bool off;	      /* by `remusctl protect --off` */
	bool held;	      /* the agent has refused to let the guest go (actions/hold.c) */
	const char *leaving;  /* the nodes whose Pacemaker is shutting down */
	enum maybe unmanaged; /* maintenance: that shutdown leaves the guest running */
};

void decide_protect(const struct protect_facts *f, struct answer *a);

extern const struct question question_protect;

#endif
