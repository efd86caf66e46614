/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * nwfilter_xml.c - see nwfilter_xml.h.  The format is that of libvirt's formatnwfilter.rst.
 *
 * libvirt prints attributes in single quotes, and escapes quotes and angle brackets in their values.
 * vm_filter_ok() admits nothing that XML would have to escape.
 */
#include "nwfilter_xml.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <xxhash.h>

#include "own_frames.h"
#include "util.h"

#define LEARNING "CTRL_IP_LEARNING"
#define DEPTH_MAX 32

/* ---- the NIC's parameters ---- */

struct parameter {
	char name[VM_FILTER_BYTES], value[VM_FILTER_BYTES];
};

/* *at is in vm_nic.filter, at first at its start. */
static bool next_parameter(const char **at, struct parameter *p)
{
	*at = strchr(*at, ',');
	return *at != NULL && sscanf(++*at, "%255[^=]=%255[^,]", p->name, p->value) == 2;
}

static bool find_parameter(const struct vm_nic *nic, const char *name, struct parameter *p)
{
	for (const char *at = nic->filter; next_parameter(&at, p);)
		if (strcmp(p->name, name) == 0)
			return true;
	return false;
}

enum ip_learning nwfilter_learning(const struct vm_nic *nic)
{
	struct parameter p;

	if (nic->filter[0] == '\0' || find_parameter(nic, "IP", &p))
		return IP_LEARNING_NONE;
	if (!find_parameter(nic, LEARNING, &p) || strcasecmp(p.value, "any") == 0)
		return IP_LEARNING_ANY;
	return strcasecmp(p.value, "dhcp") == 0 ? IP_LEARNING_DHCP : IP_LEARNING_NONE;
}

/* ---- reading ---- */

struct reader {
	const struct vm_nic *nic;
	nwfilter_dump_fn *dump;
	struct nwfilter_needs *needs;
	char *err;
	size_t err_bytes;
};

/* The <filterref> elements that lead to a filter, the innermost first. */
struct reference {
	const char *xml;
	size_t bytes;
	const struct reference *outer;
	unsigned int depth;
};

static bool has_value(const struct reader *r, const struct reference *ref, const char *variable)
{
	char element[VM_FILTER_BYTES + 32];
	struct parameter p;

	snprintf(element, sizeof(element), "<parameter name='%s'", variable);
	for (; ref != NULL; ref = ref->outer)
		if (memmem(ref->xml, ref->bytes, element, strlen(element)) != NULL)
			return true;
	return strcmp(variable, "MAC") == 0 || find_parameter(r->nic, variable, &p);
}

static int read_variables(const struct reader *r, const struct reference *ref, const char *filter,
			  const char *xml)
{
	char variable[VM_FILTER_BYTES];

	for (const char *at = xml; (at = strstr(at, "='$")) != NULL; at++) {
		bool is_ip;

		if (sscanf(at, "='$%255[^'[]", variable) != 1)
			continue;
		is_ip = strcmp(variable, "IP") == 0;
		r->needs->uses_ip |= is_ip;
		if (has_value(r, ref, variable))
			continue;
		if (!is_ip || nwfilter_learning(r->nic) == IP_LEARNING_NONE)
			return set_err(
				r->err, r->err_bytes, -EINVAL,
				"filter %s needs a value for %s: add ,%s=VALUE to filter= of %s%s",
				filter, variable, variable, r->nic->tap,
				is_ip ? ", or set " LEARNING " to any or dhcp" : "");
		r->needs->learns_ip = true;
	}
	return 0;
}

/* The element after <rule> names the protocol.  ebtables does these, and iptables all others. */
static bool has_iptables_rule(const char *xml)
{
	char protocol[32], word[sizeof(protocol) + 2];

	for (const char *at = xml; (at = strstr(at, "<rule ")) != NULL; at++) {
		const char *end = strchr(at, '>');

		if (end == NULL || end[-1] == '/' || sscanf(end, "> <%31[a-z0-9-]", protocol) != 1)
			continue;
		snprintf(word, sizeof(word), " %s ", protocol);
		if (strstr(" mac vlan stp arp rarp ip ipv6 ", word) == NULL)
			return true;
	}
	return false;
}

static size_t reference_bytes(const char *element)
{
	const char *end = strchr(element, '>');

	if (end != NULL && end[-1] != '/')
		end = strstr(end, "</filterref>");
	return end == NULL ? 0 : (size_t)(end - element);
}

static uint64_t add_to_checksum(uint64_t sum, const char *xml)
{
	const char *uuid = strstr(xml, "<uuid>"), *rest = strstr(xml, "</uuid>");

	if (uuid == NULL || rest == NULL)
		uuid = rest = xml;
	sum = XXH3_64bits_withSeed(xml, (size_t)(uuid - xml), sum);
	return XXH3_64bits_withSeed(rest, strlen(rest), sum);
}

static int read_filter(const struct reader *r, const struct reference *ref, const char *name)
{
	struct reference inner = { .outer = ref, .depth = ref == NULL ? 1 : ref->depth + 1 };
	char *xml = NULL, next[VM_FILTER_BYTES];
	int rc;

	if (inner.depth > DEPTH_MAX)
		return set_err(r->err, r->err_bytes, -ELOOP,
			       "filter %s is nested more than %d deep: use fewer references", name,
			       DEPTH_MAX);
	rc = r->dump(name, &xml, r->err, r->err_bytes);
	if (rc < 0)
		return rc;
	r->needs->checksum = add_to_checksum(r->needs->checksum, xml);
	r->needs->uses_iptables |= has_iptables_rule(xml);
	rc = read_variables(r, ref, name, xml);
	for (const char *at = xml; rc == 0 && (at = strstr(at, "<filterref ")) != NULL; at++) {
		inner.xml = at;
		inner.bytes = reference_bytes(at);
		if (sscanf(at, "<filterref filter='%255[^']", next) == 1)
			rc = read_filter(r, &inner, next);
	}
	free(xml);
	return rc;
}

int nwfilter_read_needs(const struct vm_nic *nic, nwfilter_dump_fn *dump,
			struct nwfilter_needs *out, char *err, size_t err_bytes)
{
	char name[VM_FILTER_BYTES];

	*out = (struct nwfilter_needs){ 0 };
	snprintf(name, sizeof(name), "%.*s", (int)strcspn(nic->filter, ","), nic->filter);
	return read_filter(&(struct reader){ nic, dump, out, err, err_bytes }, NULL, name);
}

/* ---- writing ---- */

/* As numbers, so that no character needs care. */
static void write_tap(FILE *f, const struct vm_nic *nic)
{
	for (const char *c = nic->tap; *c != '\0'; c++)
		fprintf(f, "&#%d;", *c);
}

/* A filter can be redefined only with the UUID that it has, so that is made of the name. */
static void write_head(FILE *f, const struct vm_nic *nic)
{
	fputs("<filter name='" NWFILTER_OUTER_PREFIX, f);
	write_tap(f, nic);
	fputs("' chain='root'><uuid>72", f);
	for (size_t i = 0; i < sizeof(nic->tap) - 1; i++)
		fprintf(f, "%02x", i < strlen(nic->tap) ? (unsigned char)nic->tap[i] : 0);
	fputs("</uuid>\n", f);
}

/* They come before all others.  The gate drops what the guest sends from the prober's address. */
static void write_probe_rules(FILE *f, const struct nwfilter_outer *o)
{
	const uint8_t *p = o->prober;
	char mac[18];

	snprintf(mac, sizeof(mac), "%02x:%02x:%02x:%02x:%02x:%02x", p[0], p[1], p[2], p[3], p[4],
		 p[5]);
	fprintf(f,
		"<rule action='accept' direction='out' priority='-1000'>"
		"<arp srcmacaddr='%s' opcode='Request' comment='%" PRIu64 "'/></rule>\n"
		"<rule action='accept' direction='in' priority='-1000'>"
		"<arp arpdstmacaddr='%s' opcode='Reply'/></rule>\n"
		"<rule action='accept' direction='out' priority='-1000'>"
		"<mac srcmacaddr='%s' protocolid='%#x'/></rule>\n"
		"<rule action='accept' direction='in' priority='-1000'>"
		"<mac dstmacaddr='%s' protocolid='%#x'/></rule>\n",
		mac, o->serial, mac, mac, OWN_FRAME_PING_TYPE, mac, OWN_FRAME_PING_TYPE);
}

/* What libvirt admits until it has learnt an address: ebtablesApplyBasicRules(). */
static void write_basic_rules(FILE *f, const struct vm_nic *nic)
{
	fprintf(f,
		"<rule action='drop' direction='out' priority='1'>"
		"<mac match='no' srcmacaddr='%s'/></rule>\n"
		"<rule action='accept' direction='out' priority='2'><mac protocolid='ipv4'/></rule>\n"
		"<rule action='accept' direction='out' priority='2'><mac protocolid='arp'/></rule>\n"
		"<rule action='drop' direction='out' priority='3'/>\n",
		nic->mac);
}

/* And until it has seen a lease: ebtablesApplyDHCPOnlyRules(). */
static void write_dhcp_rules(FILE *f, const struct vm_nic *nic)
{
	const char *const receivers[] = { nic->mac, "ff:ff:ff:ff:ff:ff" };
	struct parameter p;

	fprintf(f,
		"<rule action='accept' direction='out' priority='1'>"
		"<ip srcmacaddr='%s' protocol='udp' srcportstart='68' dstportstart='67'/></rule>\n",
		nic->mac);
	for (size_t i = 0; i < ARRAY_LEN(receivers); i++)
		fprintf(f,
			"<rule action='accept' direction='in' priority='1'><ip dstmacaddr='%s'%s "
			"protocol='udp' srcportstart='67' dstportstart='68'/></rule>\n",
			receivers[i],
			find_parameter(nic, "DHCPSERVER", &p) ? " srcipaddr='$DHCPSERVER'" : "");
	fputs("<rule action='drop' direction='inout' priority='2'/>\n", f);
}

/* A filter that does not use IP gets a value too, or libvirt would refuse a later definition that
 * does.  One that has values of its own gets none: an outer value would replace them. */
static void write_reference(FILE *f, const struct vm_nic *nic, const struct nwfilter_outer *o)
{
	const bool gives_ip = o->needs.learns_ip || !o->needs.uses_ip;

	fprintf(f, "<filterref filter='%.*s'>", (int)strcspn(nic->filter, ","), nic->filter);
	for (unsigned int i = 0; gives_ip && i < max_u64(o->ips.n, 1); i++)
		fprintf(f, "<parameter name='IP' value='%u.%u.%u.%u'/>", o->ips.ip[i][0],
			o->ips.ip[i][1], o->ips.ip[i][2], o->ips.ip[i][3]);
	fputs("</filterref>\n", f);
}

void nwfilter_write_outer(FILE *f, const struct vm_nic *nic, const struct nwfilter_outer *o)
{
	write_head(f, nic);
	write_probe_rules(f, o);
	if (!o->needs.learns_ip || o->ips.n > 0)
		write_reference(f, nic, o);
	else if (nwfilter_learning(nic) == IP_LEARNING_DHCP)
		write_dhcp_rules(f, nic);
	else
		write_basic_rules(f, nic);
	fputs("</filter>\n", f);
}

/* libvirt wants an owner with a UUID, and only stores it. */
void nwfilter_write_binding(FILE *f, const struct vm_nic *nic)
{
	struct parameter p;

	fputs("<filterbinding><owner><name>remus-ha</name>"
	      "<uuid>72656d75-732d-8861-8000-000000000000</uuid></owner><portdev name='",
	      f);
	write_tap(f, nic);
	fprintf(f, "'/><mac address='%s'/><filterref filter='" NWFILTER_OUTER_PREFIX, nic->mac);
	write_tap(f, nic);
	fputs("'><parameter name='" LEARNING "' value='none'/>", f);
	for (const char *at = nic->filter; next_parameter(&at, &p);)
		if (strcmp(p.name, LEARNING) != 0)
			fprintf(f, "<parameter name='%s' value='%s'/>", p.name, p.value);
	fputs("</filterref></filterbinding>\n", f);
}
