/* SPDX-License-Identifier: GPL-2.0-or-later */
/* libvirt_nics.c - <interface>. */
#include <string.h>

#include "config_value.h"
#include "libvirt_priv.h"
#include "util.h"

static void set_bridge(struct libvirt *v, struct import_nic *n, const char *card, const char *name)
{
	if (ifname_ok(name))
		snprintf(n->bridge, sizeof(n->bridge), "%.15s", name);
	else
		import_left_out(v->m, "bridge '%s' of %s: the name is invalid; add bridge= to its "
				"nic line", name, card);
}

/* A domain that runs tells the bridge too. */
static void network(struct libvirt *v, xmlNode *source, struct import_nic *n, const char *card)
{
	char net[128], bridge[32];

	libvirt_attr(source, "network", net, sizeof(net));
	libvirt_attr(source, "bridge", bridge, sizeof(bridge));
	if (bridge[0] == '\0' && v->m->host != NULL)
		v->m->host->bridge(net, bridge, sizeof(bridge));
	if (bridge[0] == '\0' && strcmp(net, "default") == 0)
		strcpy(bridge, "virbr0"); /* of libvirt's own default.xml */
	if (bridge[0] == '\0') {
		import_changed(v->m, "%s is in libvirt's network '%s', whose bridge is not in the "
			       "XML: 'virsh net-info %s' prints it; add bridge= to its nic line",
			       card, net, net);
		return;
	}
	set_bridge(v, n, card, bridge);
	if (strncmp(bridge, "virbr", 5) == 0)
		import_changed(v->m, "%s is in %s, a host-local network, whose connections break "
			       "at a failover: write the bridge of a network that both hosts are "
			       "in", card, bridge);
}

static void attach(struct libvirt *v, xmlNode *i, struct import_nic *n, const char *card)
{
	xmlNode *source = libvirt_child(i, "source");
	char type[32], name[64];

	libvirt_attr(i, "type", type, sizeof(type));
	if (strcmp(type, "bridge") != 0 && strcmp(type, "network") != 0)
		libvirt_reported(source);
	if (strcmp(type, "bridge") == 0)
		set_bridge(v, n, card, libvirt_attr(source, "bridge", name, sizeof(name)));
	else if (strcmp(type, "network") == 0)
		network(v, source, n, card);
	else if (strcmp(type, "hostdev") == 0)
		import_refuse(v->m, "%s is a device of the host, which cannot fail over: make it "
				    "<interface type='bridge'>", card);
	else if (strcmp(type, "direct") == 0)
		import_changed(v->m, "%s is on %s of the host by macvtap: make a bridge with that "
			       "interface on both hosts, and add bridge= to its nic line", card,
			       libvirt_attr(source, "dev", name, sizeof(name)));
	else
		import_changed(v->m, "%s is of type '%s', which has no bridge: it is disconnected "
			       "until you add bridge= to its nic line", card, type);
}

/* libvirt's own choice without a model: qemuDomainDefaultNetModel(). */
static void model(struct libvirt *v, xmlNode *i, struct import_nic *n, const char *card)
{
	static const struct {
		const char *name;
		enum vm_nic_model model;
	} models[] = {
		{ "virtio", VM_NIC_VIRTIO }, { "virtio-transitional", VM_NIC_VIRTIO },
		{ "virtio-non-transitional", VM_NIC_VIRTIO }, { "virtio-net-pci", VM_NIC_VIRTIO },
		{ "e1000e", VM_NIC_E1000E }, { "e1000", VM_NIC_E1000 },
		{ "e1000-82540em", VM_NIC_E1000 }, { "rtl8139", VM_NIC_RTL8139 },
		{ "", VM_NIC_RTL8139 },
	};
	char name[32];

	libvirt_attr(libvirt_child(i, "model"), "type", name, sizeof(name));
	for (size_t k = 0; k < ARRAY_LEN(models); k++) {
		if (strcmp(models[k].name, name) == 0) {
			n->model = models[k].model;
			return;
		}
	}
	n->model = VM_NIC_E1000;
	import_changed(v->m, "%s of model %s: it is e1000 now, which nearly every system has a "
		       "driver for", card, name);
}

static void vlan(struct libvirt *v, xmlNode *i, struct import_nic *n, const char *card)
{
	xmlNode *all = libvirt_child(i, "vlan"), *tag = libvirt_child(all, "tag");

	if (tag == NULL)
		return;
	if ((libvirt_next(tag, "tag") != NULL || libvirt_attr_is(all, "trunk", "yes")) &&
	    libvirt_reported(all))
		import_left_out(v->m, "the VLANs of %s: a NIC can be in only one; give the guest a "
				      "NIC for each, with vlan=N", card);
	else if (n->bridge[0] != '\0' && libvirt_number(tag, "id", 0) < 4095)
		n->vlan = libvirt_number(tag, "id", 0);
	else if (libvirt_reported(all))
		import_left_out(v->m, "VLAN %u of %s: write vlan= from 1 to 4094, together with "
				"bridge=", libvirt_number(tag, "id", 0), card);
}

/* One that somebody chose: libvirt's own are left out of the XML, or begin so. */
static void tap(struct libvirt *v, xmlNode *i, const char *card)
{
	static const char *const made[] = { "vnet", "macvtap", "tap" };
	char name[32];

	libvirt_attr(libvirt_child(i, "target"), "dev", name, sizeof(name));
	for (size_t k = 0; k < ARRAY_LEN(made); k++)
		if (strncmp(name, made[k], strlen(made[k])) == 0)
			return;
	if (name[0] != '\0')
		import_changed(v->m, "%s is called %s on the host: it has the name in its nic line "
				     "now; correct firewalls that name it", card, name);
}

static void others(struct libvirt *v, xmlNode *i, const char *card)
{
	static const struct {
		const char *element, *why;
	} left[] = {
		{ "mtu", "set it in the guest, and at the bridge" },
		{ "boot", "a NIC has no boot ROM: the guest boots from its disks" },
		{ "ip", "the hosts' own configuration gives addresses" },
		{ "acpi", "it numbered the NIC for the guest's firmware: its name in the guest may "
			  "change from eno... to ens... or enp..." },
	};
	static const char *const tunings[] = { "driver", "tune", "coalesce" };

	for (size_t k = 0; k < ARRAY_LEN(left); k++)
		if (libvirt_reported(libvirt_child(i, left[k].element)))
			import_left_out(v->m, "<%s> of %s: %s", left[k].element, card, left[k].why);
	for (size_t k = 0; k < ARRAY_LEN(tunings); k++)
		if (libvirt_reported(libvirt_child(i, tunings[k])))
			import_tuning(v->m, "backend and buffers of %s", card);
}

void libvirt_nic(struct libvirt *v, xmlNode *i)
{
	struct import_nic *n = import_nic(v->m);
	char card[48], mac[32];

	if (n == NULL)
		return;
	libvirt_attr(libvirt_child(i, "mac"), "address", mac, sizeof(mac));
	snprintf(card, sizeof(card), "NIC %u", v->m->nics);
	if (mac[0] == '\0')
		import_changed(v->m,
			       "%s has no <mac>: it gets an address derived from the VM's name",
			       card);
	else if (parse_mac(mac, n->mac) < 0)
		import_changed(v->m, "%s has the address '%s', which is invalid: it gets a "
				     "generated one", card, mac);
	attach(v, i, n, card);
	model(v, i, n, card);
	import_nic_queues(v->m, n, libvirt_number(libvirt_child(i, "driver"), "queues", 1), card);
	n->no_rom = v->m->live && libvirt_attr_is(libvirt_child(i, "rom"), "enabled", "no");
	vlan(v, i, n, card);
	tap(v, i, card);
	libvirt_nic_guards(v, i, n, card);
	others(v, i, card);
	libvirt_place(v, i, &n->at);
}
