/* SPDX-License-Identifier: GPL-2.0-or-later */
/* export_choice.c - the rule is that of an unattended cold boot: the lineage, then the ticket. */
#include "export_choice.h"

#include <errno.h>

#include "boot_choice.h"
#include "util.h"

/* `peer` may be NULL.  After a shutdown, only the primary has the guest's last writes. */
static enum boot_choice against(const struct vm_config *c, const struct export_node *self,
				const struct export_node *peer, const char *holder)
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
	return choice == BOOT_YES && strcmp(holder, peer->name) == 0 ? BOOT_THERE : choice;
}

/* What a holder wrote after the time that it was rolled back to is gone from it. */
static const char *best_known(const struct last_holder *last)
{
	const char *other = last->outdoes_holder;

	return other != nullptr && other[0] != '\0' ? other : last->holder;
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

/* A node that was left out may have served alone, as the primary or after a takeover. */
static int check_absent(const struct export_node *node, unsigned int nodes,
			const struct last_holder *last, char *err, size_t err_bytes)
{
	bool holder_answers = last->holder[0] == '\0';

	for (unsigned int i = 0; i < nodes; i++)
		holder_answers |= strcmp(node[i].name, last->holder) == 0;
	if (holder_answers && last->rival[0] == '\0')
		return 0;
	return set_err(err, err_bytes, -ESTALE,
		       "the guest %s on %s, which may have newer data: if that node is lost, "
		       "boot the guest here and shut it down first",
		       holder_answers ? "may have run since" : "ran last",
		       holder_answers ? last->rival : last->holder);
}

int export_choose(const struct vm_config *c, const struct export_node *node, unsigned int nodes,
		  const struct export_node *self, const struct last_holder *last, char *err,
		  size_t err_bytes)
{
	int rc = 0;

	if (last->self_is_leftover)
		return set_err(err, err_bytes, -ESTALE, LEFTOVER_ADVICE, self->name);
	if (c->stored == 0)
		return 0;
	if (!c->shared)
		rc = judge(c, against(c, self, NULL, last->holder), c->source, err, err_bytes);
	for (const struct export_node *n = node; rc == 0 && n < node + nodes; n++) {
		if (n->unwritten && (c->shared ? last_holder_includes(last, n->name) : n == self))
			rc = set_err(
				err, err_bytes, -ESTALE,
				"the disks lack writes that are in the journal on %s: boot the "
				"guest and shut it down first",
				n->name);
		else if (!c->shared && n != self)
			rc = judge(c, against(c, self, n, best_known(last)), n->name, err,
				   err_bytes);
	}
	return rc < 0 ? rc : check_absent(node, nodes, last, err, err_bytes);
}

const char *export_find_newest(const struct vm_config *c, const struct export_node *node,
			       unsigned int nodes, const struct last_holder *last)
{
	const char *found = nullptr;

	for (const struct export_node *n = node; n < node + nodes; n++)
		if (export_choose(c, node, nodes, n, last, nullptr, 0) == 0 &&
		    (found == nullptr || strcmp(n->name, last->holder) == 0))
			found = n->name;
	return found;
}
