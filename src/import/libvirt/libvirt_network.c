/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * libvirt_network.c - what a NIC gets from the libvirt network that it names.
 *
 * libvirt adds the settings of the network and of its port group to a NIC when the domain starts:
 * networkAllocatePort() in its src/network/bridge_driver.c.  We copy them into <interface> in the same
 * way.  The readers of a NIC then keep or report them like the NIC's own.
 */
#include <errno.h>
#include <libxml/parser.h>
#include <stdlib.h>
#include <string.h>

#include "libvirt_priv.h"
#include "util.h"

#define NAME_BYTES 256

struct port {
	struct libvirt *v;
	xmlNode *nic, *source;
	const char *card;
	char name[NAME_BYTES];	  /* of the network */
	xmlNode *network, *group; /* the group may be NULL */
	bool started;		  /* libvirt has added the settings already */
};

/* ---- the port's settings ---- */

/* A NIC that names an unknown group has none, not the default one: virPortGroupFindByName(). */
static xmlNode *find_group(const struct port *p)
{
	xmlNode *g = libvirt_child(p->network, "portgroup");
	char wanted[NAME_BYTES], name[NAME_BYTES];

	libvirt_attr(p->source, "portgroup", wanted, sizeof(wanted));
	for (; g != NULL; g = libvirt_next(g, "portgroup"))
		if (wanted[0] == '\0' ?
			    libvirt_attr_is(g, "default", "yes") :
			    strcmp(libvirt_attr(g, "name", name, sizeof(name)), wanted) == 0)
			return g;
	return NULL;
}

/* `element` may be NULL.  The copy has no marks. */
static void add_element(const struct port *p, xmlNode *element)
{
	if (element != NULL && xmlAddChild(p->nic, xmlDocCopyNode(element, p->nic->doc, 1)) == NULL)
		p->v->m->failed = -ENOMEM;
}

static void add_attribute(const struct port *p, xmlNode *to, const char *name, const char *value)
{
	if (xmlSetProp(to, BAD_CAST name, BAD_CAST value) == NULL)
		p->v->m->failed = -ENOMEM;
}

/* As a whole, unless the NIC has its own.  `from` may be NULL. */
static void inherit(const struct port *p, xmlNode *from, const char *element)
{
	if (libvirt_child(p->nic, element) == NULL)
		add_element(p, libvirt_child(from, element));
}

static void inherit_rx_filters(const struct port *p)
{
	static const char name[] = "trustGuestRxFilters";

	if (xmlHasProp(p->nic, BAD_CAST name) == NULL &&
	    libvirt_attr_is(libvirt_has_attr(p->group, name) ? p->group : p->network, name, "yes"))
		add_attribute(p, p->nic, name, "yes");
}

static void inherit_all(const struct port *p)
{
	inherit(p, p->group, "vlan");
	inherit(p, p->network, "vlan");
	inherit(p, p->group, "bandwidth"); /* the network's is for all its ports together */
	inherit(p, p->network, "port");
	inherit_rx_filters(p);
	/* libvirt merges the three. */
	add_element(p, libvirt_child(p->network, "virtualport"));
	add_element(p, libvirt_child(p->group, "virtualport"));
	if (libvirt_attr_is(libvirt_child(p->network, "bridge"), "macTableManager", "libvirt"))
		add_attribute(p, p->source, "macTableManager", "libvirt");
}

/* ---- the network as a whole ---- */

static void tell_bridge_settings(const struct port *p)
{
	const unsigned int mtu = libvirt_number(libvirt_child(p->network, "mtu"), "size", 0);

	if (libvirt_child(p->network, "bandwidth") != NULL)
		import_unguarded(p->v->m, GUARD_LIMIT,
				 "the common rate limit of libvirt's network '%s', on a node that "
				 "does not run it: add in_rate= and out_rate= to the line of %s",
				 p->name, p->card);
	if (mtu != 0)
		import_left_out(p->v->m,
				"MTU %u of libvirt's network '%s': give its bridge that MTU on "
				"each node",
				mtu, p->name);
}

/* macvtap keeps a guest away from its host, and in most modes from its neighbours: "Direct attachment
 * to physical interface" in libvirt's formatdomain.rst. */
void libvirt_macvtap(struct libvirt *v, const char *card, const char *where)
{
	import_unguarded(v->m, GUARD_ISOLATION,
			 "the isolation of %s from its host, by macvtap on %s: make a bridge with "
			 "that interface on both hosts, and add bridge= to its nic line",
			 card, where);
}

/* Without <forward>, and with these modes, libvirt makes a bridge that has no uplink. */
static bool is_local(xmlNode *forward)
{
	return forward == NULL || libvirt_attr_is(forward, "mode", "nat") ||
	       libvirt_attr_is(forward, "mode", "route") ||
	       libvirt_attr_is(forward, "mode", "open");
}

static void join(struct port *p, struct libvirt_network *out)
{
	xmlNode *forward = libvirt_child(p->network, "forward");

	p->group = find_group(p);
	if (!p->started) {
		inherit_all(p);
		libvirt_attr(libvirt_child(p->network, "bridge"), "name", out->bridge,
			     sizeof(out->bridge));
	}
	out->local = is_local(forward);
	tell_bridge_settings(p);
	if (libvirt_attr_is(forward, "mode", "hostdev"))
		import_refuse(p->v->m,
			      "%s is a device of the host, from libvirt's network '%s', and cannot "
			      "fail over: make it <interface type='bridge'>",
			      p->card, p->name);
	else if (out->bridge[0] == '\0')
		libvirt_macvtap(p->v, p->card, p->name);
}

/* ---- a network whose XML we do not have ---- */

/* `why` says that, and where the XML is. */
static void guess(const struct port *p, struct libvirt_network *out, const char *why)
{
	struct import_machine *m = p->v->m;
	const bool is_default = strcmp(p->name, "default") == 0;
	char group[NAME_BYTES];

	libvirt_attr(p->source, "portgroup", group, sizeof(group));
	if (p->started)
		return;
	if (is_default)
		snprintf(out->bridge, sizeof(out->bridge), "virbr0"); /* of libvirt's default.xml */
	else
		import_changed(m,
			       "%s is in libvirt's network '%s', whose bridge is not in the XML: "
			       "'virsh net-info %s' prints it; add bridge= to its nic line",
			       p->card, p->name, p->name);
	if (is_default && group[0] == '\0' && m->host == NULL)
		import_changed(m,
			       "%s has no VLAN, isolation or rate from the network 'default', as "
			       "libvirt ships it: %s",
			       p->card, why);
	else
		import_unguarded(m, GUARD_NETWORK,
				 "any VLAN, isolation or rate that %s gets from libvirt's network "
				 "'%s'%s%s: %s",
				 p->card, p->name, group[0] != '\0' ? " and its portgroup " : "",
				 group, why);
}

/* NULL, with a line. */
static xmlDoc *fetch(const struct port *p, char *why, size_t why_bytes)
{
	const struct import_host *host = p->v->m->host;
	xmlDoc *doc;
	char *xml;

	if (host == NULL) {
		snprintf(why, why_bytes,
			 "compare with 'virsh net-dumpxml', or import with --domain");
		return NULL;
	}
	xml = host->network(p->name, why, why_bytes);
	if (xml == NULL)
		return NULL;
	doc = xmlReadMemory(xml, (int)strlen(xml), NULL, NULL,
			    XML_PARSE_NONET | XML_PARSE_NOERROR | XML_PARSE_NOWARNING);
	free(xml);
	if (doc == NULL)
		snprintf(why, why_bytes, "'virsh net-dumpxml' prints no XML");
	return doc;
}

void libvirt_network(struct libvirt *v, xmlNode *nic, const char *card, struct libvirt_network *out)
{
	struct port p = {
		.v = v, .nic = nic, .source = libvirt_child(nic, "source"), .card = card
	};
	char why[640];
	xmlDoc *doc;

	*out = (struct libvirt_network){ .local = false };
	libvirt_attr(p.source, "network", p.name, sizeof(p.name));
	p.started = libvirt_attr(p.source, "bridge", out->bridge, sizeof(out->bridge))[0] != '\0';
	doc = fetch(&p, why, sizeof(why));
	p.network = xmlDocGetRootElement(doc);
	if (p.network != NULL)
		join(&p, out);
	else
		guess(&p, out, why);
	xmlFreeDoc(doc);
}
