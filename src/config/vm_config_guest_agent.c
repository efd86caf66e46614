/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vm_config_guest_agent.c - the key `guest_agent` of remus.conf(5). */
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "config_quote.h"
#include "config_value.h"
#include "vm_config_parse.h"

static int set_guest_agent(struct parse *p, const struct key *k, char *value)
{
	const char *what = config_word(&value), *word;
	int rc = 0;

	p->c->guest_agent = what != NULL && strcasecmp(what, "on") == 0;
	if (!p->c->guest_agent && (what == NULL || strcasecmp(what, "off") != 0))
		return config_bad(p, p->line, "%s must be on or off, not '%s'", k->name,
				  what == NULL ? "" : what);
	while (rc == 0 && (word = config_word(&value)) != NULL) {
		uint64_t ports;

		if (p->c->guest_agent && strncasecmp(word, "ports=", 6) == 0) {
			if (parse_uint(word + 6, 2, VM_AGENT_PORTS_MAX, &ports) < 0)
				return config_bad(p, p->line, "%s: ports must be 2 to %d, not '%s'",
						  k->name, VM_AGENT_PORTS_MAX, word + 6);
			p->c->guest_agent_ports = (unsigned int)ports;
			continue;
		}
		if (!p->c->guest_agent || p->c->guest_agent_at.given ||
		    strncasecmp(word, "at=", 3) != 0)
			return config_bad(p, p->line,
					  "%s: unexpected '%s': write off, on, or "
					  "on at=BUS:SLOT.FN",
					  k->name, word);
		rc = config_place(p, k->name, word + 3, &p->c->guest_agent_at);
	}
	return rc;
}

static bool show_guest_agent(const struct vm_config *c, const struct key *k, unsigned int i,
			     char *buf, size_t bytes)
{
	const struct vm_place *at = &c->guest_agent_at;

	(void)k;
	if (i > 0)
		return false;
	if (at->given)
		snprintf(buf, bytes, "on at=%02x:%02x.%x", at->bus, at->slot, at->function);
	else
		snprintf(buf, bytes, "%s", c->guest_agent ? "on" : "off");
	if (c->guest_agent_ports != 0)
		snprintf(buf + strlen(buf), bytes - strlen(buf), " ports=%u", c->guest_agent_ports);
	return true;
}

const struct kind kind_guest_agent = { .set = set_guest_agent, .show = show_guest_agent };

bool vm_config_guest_agent_socket(const struct vm_config *c, char path[VM_SOCKET_PATH_BYTES])
{
	return snprintf(path, VM_SOCKET_PATH_BYTES, "%s/%s.qga", c->run_dir, c->name) <
	       VM_SOCKET_PATH_BYTES;
}

int config_check_guest_agent(struct parse *p)
{
	char path[VM_SOCKET_PATH_BYTES];

	if (!p->c->guest_agent || vm_config_guest_agent_socket(p->c, path))
		return 0;
	return config_bad(p, config_line_of(p, "guest_agent"),
			  "guest_agent: the path of its socket "
			  "would be longer than %d bytes: choose a shorter run_dir",
			  VM_SOCKET_PATH_BYTES - 1);
}
