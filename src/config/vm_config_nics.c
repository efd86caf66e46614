/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vm_config_nics.c - `nic` of remus.conf(5), and the older tap, bridge and mac, which are
 * the first card.
 *
 *	nic = TAP [bridge=BRIDGE] [vlan=N] [mac=ADDRESS] [model=MODEL] [at=BUS:SLOT.FN]
 *	      [gateway=ADDRESS] [offload=on] [queues=N] [without=OFFLOAD,...] [rom=on]
 *	      [isolated=on] [link=down] [filter=NAME[,VARIABLE=VALUE...]]
 *	      [in_rate=RATE[/BURST]] [out_rate=RATE[/BURST]]
 *	nic = none
 */
#include <arpa/inet.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "config_quote.h"
#include "config_value.h"
#include "near_name.h"
#include "util.h"
#include "vm_config_parse.h"

#define WORDS \
	"bridge=..., vlan=N, mac=..., model=virtio|e1000e|e1000|rtl8139, at=BUS:SLOT.FN, " \
	"gateway=ADDRESS, offload=on, without=..., rom=on, isolated=on, link=down, filter=NAME, " \
	"in_rate=..., out_rate=..., queues=N"

static const char *const models[] = { "virtio", "e1000e", "e1000", "rtl8139" };

const char *const vm_offloads[VM_OFFLOADS] = {
	"csum",	     "gso",	   "host_tso4",	 "host_tso6",  "host_ecn",  "host_ufo",
	"mrg_rxbuf", "guest_csum", "guest_tso4", "guest_tso6", "guest_ecn", "guest_ufo",
};

static int read_bridge(struct parse *p, struct vm_nic *n, const char *value)
{
	if (!ifname_ok(value))
		return config_bad(p, p->line,
				  "nic: bridge '%s' is not a valid network interface name (at "
				  "most 15 bytes, no '/')", value);
	strcpy(n->bridge, value);
	return 0;
}

static int read_gateway(struct parse *p, struct vm_nic *n, const char *value)
{
	if (inet_pton(AF_INET, value, n->gateway) != 1 || n->gateway[0] == 0 || n->gateway[0] >= 224)
		return config_bad(p, p->line, "nic: gateway must be a host's IPv4 address, not '%s'",
				  value);
	return 0;
}

static int read_vlan(struct parse *p, struct vm_nic *n, const char *value)
{
	uint64_t v;

	if (parse_uint(value, 1, 4094, &v) < 0)
		return config_bad(p, p->line,
				  "nic: vlan must be a number from 1 to 4094, not '%s'",
				  value);
	n->vlan = (unsigned int)v;
	return 0;
}

static int read_mac(struct parse *p, struct vm_nic *n, const char *value)
{
	if (parse_mac(value, n->mac) < 0)
		return config_bad(p, p->line, "nic: mac '%s' is not a unicast Ethernet address "
				  "such as 52:54:00:12:34:56", value);
	return 0;
}

static int read_model(struct parse *p, struct vm_nic *n, const char *value)
{
	for (size_t i = 0; i < ARRAY_LEN(models); i++) {
		if (strcasecmp(models[i], value) == 0) {
			n->model = (enum vm_nic_model)i;
			return 0;
		}
	}
	return config_bad(p, p->line,
			  "nic: model must be one of virtio|e1000e|e1000|rtl8139, not '%s'", value);
}

static int read_switch(struct parse *p, const char *name, const char *value, bool *on)
{
	*on = strcasecmp(value, "on") == 0;
	if (!*on && strcasecmp(value, "off") != 0)
		return config_bad(p, p->line, "nic: %s must be on or off, not '%s'", name, value);
	return 0;
}

static int read_offload(struct parse *p, struct vm_nic *n, const char *value)
{
	return read_switch(p, "offload", value, &n->offload);
}

static int read_queues(struct parse *p, struct vm_nic *n, const char *value)
{
	unsigned long queues = strtoul(value, NULL, 10), left = VM_QUEUES_MAX;

	for (const struct vm_nic *other = p->c->nic; other < n; other++)
		left -= other->queues;
	if (value[strspn(value, "0123456789")] != '\0' || queues == 0 || queues > max_u64(left, 1))
		return config_bad(p, p->line,
				  "nic: queues must be 1 to %d for all NICs together, not '%s'",
				  VM_QUEUES_MAX, value);
	n->queues = queues == 1 ? 0 : (unsigned int)queues;
	return 0;
}

static int read_rom(struct parse *p, struct vm_nic *n, const char *value)
{
	return read_switch(p, "rom", value, &n->rom);
}

static int read_isolated(struct parse *p, struct vm_nic *n, const char *value)
{
	return read_switch(p, "isolated", value, &n->isolated);
}

static int read_link(struct parse *p, struct vm_nic *n, const char *value)
{
	n->unplugged = strcasecmp(value, "down") == 0;
	if (!n->unplugged && strcasecmp(value, "up") != 0)
		return config_bad(p, p->line, "nic: link must be up or down, not '%s'", value);
	return 0;
}

static int read_filter(struct parse *p, struct vm_nic *n, const char *value)
{
	if (!vm_filter_ok(value))
		return config_bad(p, p->line,
				  "nic: filter must be a name with its variables, such as "
				  "clean-traffic,IP=192.0.2.7, in at most %d bytes, not '%.60s'",
				  VM_FILTER_BYTES - 1, value);
	strcpy(n->filter, value);
	return 0;
}

static int read_without(struct parse *p, struct vm_nic *n, const char *value)
{
	do {
		size_t i = 0, len = strcspn(value, ",");

		while (i < VM_OFFLOADS &&
		       (strlen(vm_offloads[i]) != len || strncasecmp(vm_offloads[i], value, len) != 0))
			i++;
		if (i == VM_OFFLOADS)
			return config_bad(p, p->line,
					  "nic: without must list offloads such as csum,guest_tso4, "
					  "not '%.*s': see remus.conf(5)", (int)len, value);
		n->without |= 1u << i;
		value += len;
	} while (*value++ != '\0');
	return 0;
}

static int read_at(struct parse *p, struct vm_nic *n, const char *value)
{
	return config_place(p, "nic", value, &n->at);
}

static const struct {
	const char *name;
	int (*read)(struct parse *p, struct vm_nic *n, const char *value);
} words[] = {
	{ "bridge=", read_bridge }, { "vlan=", read_vlan },   { "mac=", read_mac },
	{ "gateway=", read_gateway }, { "offload=", read_offload }, { "rom=", read_rom },
	{ "model=", read_model },   { "at=", read_at },       { "isolated=", read_isolated },
	{ "link=", read_link },     { "filter=", read_filter }, { "without=", read_without },
	{ "queues=", read_queues },
};

static int unknown(struct parse *p, const char *word)
{
	char name[32];

	snprintf(name, sizeof(name), "%.*s=", (int)strcspn(word, "="), word);
	for (size_t i = 0; i < ARRAY_LEN(words); i++)
		if (near_name(name, words[i].name))
			return config_bad(p, p->line, "nic: unknown option '%s': did you mean %s?",
					  word,
					  words[i].name);
	return config_bad(p, p->line, "nic: unknown option '%s': the options are " WORDS, word);
}

/* `seen`: a bit for each of words[]. */
static int read_word(struct parse *p, struct vm_nic *n, const char *word, unsigned int *seen)
{
	int rc = config_nic_limit(p, word, n->limit);

	if (rc != 1)
		return rc;
	for (size_t i = 0; i < ARRAY_LEN(words); i++) {
		size_t len = strlen(words[i].name);

		if (strncasecmp(word, words[i].name, len) != 0)
			continue;
		if ((*seen & 1u << i) != 0)
			return config_bad(p, p->line, "nic: %.*s is given twice", (int)len - 1,
					  words[i].name);
		*seen |= 1u << i;
		return words[i].read(p, n, word + len);
	}
	return unknown(p, word);
}

static int set_nic(struct parse *p, const struct key *k, char *value)
{
	struct vm_nic *n = &p->c->nic[p->c->nics];
	const char *tap, *word;
	unsigned int seen = 0;
	int rc = 0;

	tap = config_word(&value);
	word = config_word(&value);
	if (tap != NULL && strcasecmp(tap, "none") == 0 && word == NULL) {
		p->c->no_nic = true;
		return 0;
	}
	if (tap == NULL || !ifname_ok(tap) || strchr(tap, '=') != NULL)
		return config_bad(p, p->line,
				  "%s must begin with the name of the TAP interface (at most 15 "
				  "bytes), as in web0 bridge=br0, not '%s'", k->name,
				  tap == NULL ? "" : tap);
	strcpy(n->tap, tap);
	n->line = p->line;
	for (; rc == 0 && word != NULL; word = config_word(&value))
		rc = read_word(p, n, word, &seen);
	if (rc == 0 && n->offload && n->model != VM_NIC_VIRTIO)
		rc = config_bad(p, p->line, "nic: offload=on needs model=virtio: remove it");
	if (rc == 0 && n->without != 0 && n->model != VM_NIC_VIRTIO)
		rc = config_bad(p, p->line, "nic: without needs model=virtio: remove it");
	if (rc == 0 && n->queues != 0 && !n->offload)
		rc = config_bad(p, p->line, "nic: queues needs offload=on: add it");
	p->c->nics++;
	return rc;
}

bool vm_filter_ok(const char *text)
{
	static const char letters[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.:-";
	const char *at = text;

	/* The separators: ',', then '=' and ',' in turn. */
	for (char next = ','; *text != '-' && strspn(at, letters) > 0; next = next == ',' ? '=' : ',') {
		at += strspn(at, letters);
		if (*at == '\0')
			return next == ',' && at - text < VM_FILTER_BYTES;
		if (*at++ != next)
			break;
	}
	return false;
}

const char *vm_nic_guards(const struct vm_nic *n, char out[VM_GUARDS_BYTES])
{
	char limits[VM_LIMITS_BYTES];
	size_t at = (size_t)snprintf(out, VM_GUARDS_BYTES, "%s%s%s%s%s", vm_nic_limits(n->limit, limits),
				     n->isolated ? " isolated=on" : "", n->unplugged ? " link=down" : "",
				     n->filter[0] != '\0' ? " filter=" : "", n->filter);

	if (n->queues != 0)
		at += (size_t)snprintf(out + at, VM_GUARDS_BYTES - at, " queues=%u", n->queues);
	for (unsigned int i = 0; i < VM_OFFLOADS; i++)
		if ((n->without >> i & 1) != 0)
			at += (size_t)snprintf(out + at, VM_GUARDS_BYTES - at, "%s%s",
					       (n->without & ((1u << i) - 1)) == 0 ? " without=" : ",",
					       vm_offloads[i]);
	return out;
}

/* The older keys are printed as such. */
static bool show_nic(const struct vm_config *c, const struct key *k, unsigned int i, char *buf,
		     size_t bytes)
{
	char guards[VM_GUARDS_BYTES];
	const struct vm_nic *n;
	size_t at;

	(void)k;
	if (c->no_nic) {
		snprintf(buf, bytes, "none");
		return i == 0;
	}
	i += c->tap != NULL;
	if (i >= c->nics)
		return false;
	n = &c->nic[i];
	at = (size_t)snprintf(buf, bytes, "%s%s%s mac=%s model=%s%s%s%s", n->tap,
			      n->bridge[0] != '\0' ? " bridge=" : "", n->bridge, n->mac,
			      models[n->model], n->offload ? " offload=on" : "",
			      n->rom ? " rom=on" : "", vm_nic_guards(n, guards));
	if (n->gateway[0] != 0 && at < bytes)
		at += (size_t)snprintf(buf + at, bytes - at, " gateway=%u.%u.%u.%u", n->gateway[0],
				       n->gateway[1], n->gateway[2], n->gateway[3]);
	if (n->vlan != 0 && at < bytes)
		at += (size_t)snprintf(buf + at, bytes - at, " vlan=%u", n->vlan);
	if (n->at.given && at < bytes)
		snprintf(buf + at, bytes - at, " at=%02x:%02x.%x", n->at.bus, n->at.slot,
			 n->at.function);
	return true;
}

const struct kind kind_nic = { set_nic, show_nic, false };

bool vm_config_has_tap(const struct vm_config *c, const char *tap)
{
	for (unsigned int i = 0; i < c->nics; i++)
		if (strcmp(c->nic[i].tap, tap) == 0)
			return true;
	return false;
}

/* ---- what no single line can show ---- */

/* tap, bridge and mac become nic[0]. */
static int take_older(struct parse *p)
{
	struct vm_config *c = p->c;
	struct vm_nic *n = &c->nic[0];

	if (c->tap == NULL && c->bridge != NULL)
		return config_bad(p, config_line_of(p, "bridge"), "bridge needs tap");
	if (c->tap == NULL && config_given(p, "mac") && c->nics > 0)
		return config_bad(p, config_line_of(p, "mac"),
				  "mac is only for tap: add mac=%s to the NIC in line %u",
				  c->mac, n->line);
	if (c->tap == NULL)
		return 0;
	if (c->bridge != NULL && strcmp(c->bridge, c->tap) == 0)
		return config_bad(p, config_line_of(p, "bridge"), "tap and bridge are both called "
				  "'%s'", c->tap);
	if (c->nics == VM_NICS_MAX)
		return config_bad(p, config_line_of(p, "tap"), "tap exceeds the limit of %d NICs",
				  VM_NICS_MAX);
	memmove(n + 1, n, c->nics * sizeof(*n));
	memset(n, 0, sizeof(*n));
	strcpy(n->tap, c->tap);
	strcpy(n->bridge, c->bridge != NULL ? c->bridge : "");
	strcpy(n->mac, c->mac);
	n->line = config_line_of(p, "tap");
	c->nics++;
	return 0;
}

/* The first card has the address that a machine with `tap` has. */
static void make_mac(const struct vm_config *c, unsigned int i, char out[18])
{
	char name[VM_NAME_MAX + 16];

	snprintf(name, sizeof(name), i == 0 ? "%s" : "%s/%u", c->name, i);
	mac_from_name(name, out);
}

static int check_one(struct parse *p, unsigned int i)
{
	const struct vm_nic *n = &p->c->nic[i];

	if (strcmp(n->tap, n->bridge) == 0)
		return config_bad(p, n->line, "nic: tap and bridge are both called '%s'", n->tap);
	if (n->gateway[0] != 0 && strcmp(p->c->gate, "plug") == 0)
		return config_bad(p, n->line, "nic: gateway needs gate relay");
	if ((n->limit[NIC_IN_RATE].per_s | n->limit[NIC_OUT_RATE].per_s) != 0 &&
	    strcmp(p->c->gate, "plug") == 0)
		return config_bad(p, n->line, "nic: in_rate and out_rate need gate relay");
	if ((n->isolated || n->unplugged || n->filter[0] != '\0') &&
	    (n->bridge[0] == '\0' || strcmp(p->c->gate, "plug") == 0))
		return config_bad(p, n->line, "nic: isolated, link and filter need a bridge, and gate relay");
	if (n->gateway[0] != 0 && n->unplugged)
		return config_bad(p, n->line, "nic: no gateway answers with link=down: remove one");
	if (n->vlan != 0 && n->bridge[0] == '\0')
		return config_bad(p, n->line,
				  "nic: vlan=%u applies to a bridge port: name the bridge too",
				  n->vlan);
	for (const struct vm_nic *o = p->c->nic; o < n; o++) {
		if (strcmp(o->tap, n->tap) == 0)
			return config_bad(p, n->line, "nic: '%s' is already used in line %u",
					  n->tap, o->line);
		if (strcasecmp(o->mac, n->mac) == 0)
			return config_bad(p, n->line, "nic: mac=%s is already used in line %u",
					  n->mac, o->line);
	}
	return 0;
}

int config_check_nics(struct parse *p)
{
	struct vm_config *c = p->c;
	int rc = take_older(p);

	if (rc == 0 && c->no_nic && c->nics > 0)
		rc = config_bad(p, config_line_of(p, "nic"),
				"nic = none conflicts with the NIC in line %u: remove one of them",
				c->nic[0].line);
	for (unsigned int i = 0; i < c->nics && rc == 0; i++) {
		if (c->nic[i].mac[0] == '\0')
			make_mac(c, i, c->nic[i].mac);
		rc = check_one(p, i);
	}
	if (rc == 0 && c->nics == 0 && !c->no_nic && strcmp(c->driver, "qemu") == 0)
		rc = config_bad(p, p->line,
				"key 'nic' is missing: write nic = web0 bridge=br0, or nic = none");
	return rc;
}
