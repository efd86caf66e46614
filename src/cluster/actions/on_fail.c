/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * on_fail.c - sets on-fail=block on an operation for one refusal (hold.c), and restores what the
 * administrator had configured.
 *
 * An attribute of the op outranks every other source of on-fail.  The former value is stored beside
 * it, so that any node can restore it:
 *
 *	<op ... on-fail="block"><meta_attributes id="RESOURCE-remus-hold-ACTION-meta">
 *	  <nvpair name="remus-on-fail" value="FORMER, or default, or absent"/>
 *
 * agents/vm writes the same while this program is missing.
 */
#include "agent/agent_priv.h"

static const char *own_id(struct agent *a, const char *action)
{
	return ra_text(a, "%s-remus-hold-%s", a->resource, action);
}

/* Pacemaker's schema allows no character in these values that XML would have to escape. */
bool ra_block_on_failure(struct agent *a)
{
	const xmlNode *op =
		ra_cib_first(a, PRIMITIVE "/operations/op[@name=$word]", NULL, a->action);
	const char *former = xml_attribute(a->pool, op, "on-fail"), *own = own_id(a, a->action);
	const char *identity = ra_text(a, "id='%s'", xml_word(a->pool, op, "id"));

	if (ra_cib(a) == NULL)
		return ra_because(a, "cibadmin --query fails");
	if (former != NULL && same(former, "block"))
		return true;
	if (op == NULL)
		identity = ra_text(a, "id='%s' name='%s' interval='0s'", own, a->action);
	if (former == NULL)
		former = op != NULL ? "default" : "absent";
	return ra_do(a, WORDS("cibadmin", "--modify", "--scope", "resources", "--xml-text",
			      ra_text(a,
				      "<primitive id='%s'><operations><op %s on-fail='block'>"
				      "<meta_attributes id='%s-meta'><nvpair id='%s-former' "
				      "name='remus-on-fail' value='%s'/></meta_attributes></op>"
				      "</operations></primitive>",
				      a->resource, identity, own, own, former)));
}

/* Changes the agent's copy of the CIB. */
static const char *restored(struct agent *a, xmlNode *pair, const char *former)
{
	xmlNode *set = pair->parent, *op = set->parent;
	xmlBuffer *buffer = pool_need(a->pool, xmlBufferCreate());
	const char *text;

	xmlUnlinkNode(set);
	xmlFreeNode(set);
	xmlUnsetProp(op, BAD_CAST "on-fail");
	if (!same(former, "default"))
		pool_need(a->pool, xmlSetProp(op, BAD_CAST "on-fail", BAD_CAST former));
	if (xmlNodeDump(buffer, op->doc, op, 0, 0) < 0)
		a->ops->give_up(a->ctx);
	text = pool_copy(a->pool, (const char *)xmlBufferContent(buffer));
	xmlBufferFree(buffer);
	return text;
}

static bool restore(struct agent *a, const char *action)
{
	const char *own = own_id(a, action);
	xmlNode *pair = ra_cib_first(a,
				     PRIMITIVE "/operations/op/meta_attributes/nvpair[@id=$word]",
				     NULL, ra_text(a, "%s-former", own));
	const char *former = xml_word(a->pool, pair, "value");
	const char *place =
		ra_text(a, "//primitive[@id='%s']/operations/op[meta_attributes/@id='%s-meta']",
			a->resource, own);

	/* Only once the refusal is out of the history: else a refused stop has the node fenced. */
	if (pair == NULL || ra_is_listed(a, action, "") != MAYBE_NO || ra_is_withdrawing(a, ""))
		return true;
	if (same(former, "absent"))
		return ra_do(a, WORDS("cibadmin", "--delete", "--xpath", place));
	return ra_do(a, WORDS("cibadmin", "--replace", "--xpath", place, "--xml-text",
			      restored(a, pair, former)));
}

void ra_unblock(struct agent *a)
{
	EACH_ITEM(action, a->pool, "demote stop", " ")
		if (!restore(a, action))
			ra_log(a, LOG_WARNING, "cannot take on-fail=block off the operation %s: %s",
			       action, a->why);
}
