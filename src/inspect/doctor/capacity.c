/* SPDX-License-Identifier: GPL-2.0-or-later */
/* capacity.c - see capacity.h. */
#include "capacity.h"

#define TOPIC "capacity"
#define ADD_ROOM "enlarge that, add a host, or run fewer VMs; see remus-sizing(7)"
#define ADD_NODE "with a third node, a VM is protected again before the lost host returns"

/* DOCTOR_OK if nothing lacks room or a host to run on. */
static struct doctor_finding judge_loss(struct text_pool *p, struct capacity *c, unsigned int lost,
					enum capacity_backups backups)
{
	const struct capacity_outcome t = capacity_place(p, c, ~(UINT32_C(1) << lost), backups);
	struct text harm = { .pool = p };

	if (t.down.n > 0)
		text_add(&harm, "", "%s would not run", t.down.text);
	if (t.unprotected.n > 0)
		text_add(&harm, ", and ", "%s would get no backup", t.unprotected.text);
	if (t.down.n + t.unprotected.n == 0)
		return (struct doctor_finding){ .level = DOCTOR_OK };
	if (t.too_small.n == 0)
		return doctor_finding(DOCTOR_WARN, TOPIC,
				      "check the node lines and the constraints",
				      "without %s, %s: no other node is allowed",
				      c->host[lost].name, text_end(&harm));
	return doctor_finding(DOCTOR_WARN, TOPIC, ADD_ROOM, "without %s, %s; too small: %s",
			      c->host[lost].name, text_end(&harm), t.too_small.text);
}

unsigned int capacity_judge(struct text_pool *p, struct capacity *c,
			    struct doctor_finding out[CAPACITY_HOSTS_MAX])
{
	unsigned int n = 0;
	const char *paired;

	for (unsigned int lost = 0; lost < c->hosts; lost++) {
		/* Placing each pair at once packs better; guests first shows what a shortage costs. */
		if (judge_loss(p, c, lost, BACKUPS_WITH_GUESTS).level == DOCTOR_OK)
			continue;
		out[n] = judge_loss(p, c, lost, BACKUPS_LAST);
		n += out[n].level != DOCTOR_OK;
	}
	if (n > 0)
		return n;
	paired = capacity_vms_without_spare(p, c).text;
	if (*paired != '\0')
		out[0] = doctor_finding(
			DOCTOR_NOTE, TOPIC, ADD_NODE,
			"without any one host, all VMs would run, but there is no spare node for %s",
			paired);
	else
		out[0] = doctor_finding(DOCTOR_OK, TOPIC, "",
					"without any one host, all VMs would run and be protected");
	return 1;
}
