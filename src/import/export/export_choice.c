/* SPDX-License-Identifier: GPL-2.0-or-later */
/* export_choice.c - the rule is that of an unattended cold boot: the lineage, then the ticket. */
#include "export_choice.h"

#include <errno.h>

#include "boot_choice.h"
#include "util.h"

/* After a shutdown both have the same ticket, and only the primary has the guest's last writes. */
static bool ran_later(const struct export_node *peer, const struct export_node *self)
{
	int order = ticket_cmp(&peer->ticket, &self->ticket);

	return order > 0 || (order == 0 && strcmp(self->ticket.holder, peer->name) == 0);
}

/* `peer` may be NULL. */
static enum boot_choice against(const struct vm_config *c, const struct export_node *self,
				const struct export_node *peer)
{
	struct boot_facts f = { .here = self->disks };
	enum boot_choice choice;

	if (c->source != NULL)
		f.source = strcmp(c->source, self->name) == 0 ? SOURCE_HERE : SOURCE_ELSEWHERE;
	if (peer == NULL)
		return boot_choose(&f);
	f.peer = PEER_DISKS_HEARD;
	f.there = peer->disks;
	choice = boot_choose(&f);
	return choice == BOOT_YES && ran_later(peer, self) ? BOOT_THERE : choice;
}

static int judge(const struct vm_config *c, enum boot_choice choice, const char *other, char *err,
		 size_t err_bytes)
{
	switch (choice) {
	case BOOT_YES:
	case BOOT_ONLY_HERE:
	case BOOT_IF_ALONE:
		return 0;
	case BOOT_THERE:
		return set_err(err, err_bytes, -ESTALE,
			       "the disks on %s are newer than these: export it there", other);
	case BOOT_NEVER:
		return set_err(
			err, err_bytes, -ESTALE,
			"the disks here are in the middle of a resync or a restore: export it "
			"on the node that ran it last");
	case BOOT_WAIT:
	case BOOT_CONFLICT:
		break;
	}
	return set_err(
		err, err_bytes, -ESTALE,
		"cannot tell which node has the right disks, as when another program has "
		"written to them: run 'remusctl source %s' on that node, and export it there",
		c->name);
}

/* A backup may lack writes that the primary made after it had lost the backup. */
static int check_holder(const struct export_node *node, unsigned int nodes,
			const struct export_node *self, char *err, size_t err_bytes)
{
	for (unsigned int i = 0; i < nodes; i++)
		if (self->ticket.holder[0] == '\0' ||
		    strcmp(node[i].name, self->ticket.holder) == 0)
			return 0;
	return set_err(err, err_bytes, -ESTALE,
		       "the guest ran last on %s, which may have newer data: if that node is lost, "
		       "boot the guest here and shut it down first",
		       self->ticket.holder);
}

static bool has_newest_ticket(const struct export_node *node, unsigned int nodes,
			      const struct export_node *n)
{
	for (unsigned int i = 0; i < nodes; i++)
		if (ticket_cmp(&node[i].ticket, &n->ticket) > 0)
			return false;
	return true;
}

int export_choose(const struct vm_config *c, const struct export_node *node, unsigned int nodes,
		  const struct export_node *self, char *err, size_t err_bytes)
{
	int rc = 0;

	if (c->stored == 0)
		return 0;
	if (!c->shared)
		rc = judge(c, against(c, self, NULL), c->source, err, err_bytes);
	for (const struct export_node *n = node; rc == 0 && n < node + nodes; n++) {
		if (n->unwritten && (c->shared ? has_newest_ticket(node, nodes, n) : n == self))
			rc = set_err(
				err, err_bytes, -ESTALE,
				"the disks lack writes that are in the journal on %s: boot the "
				"guest and shut it down first",
				n->name);
		else if (!c->shared && n != self)
			rc = judge(c, against(c, self, n), n->name, err, err_bytes);
	}
	return rc < 0 ? rc : check_holder(node, nodes, self, err, err_bytes);
}
