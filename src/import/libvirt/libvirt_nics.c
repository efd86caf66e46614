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

static void network(struct libvirt *v, xmlNode *i, struct import_nic *n, const char *card)
{
	struct libvirt_network net;

	v->has_network = true;
	libvirt_network(v, i, card, &net);
	if (net.bridge[0] == '\0')
		return;
	set_bridge(v, n, card, net.bridge);
	if (net.local || strncmp(net.bridge, "virbr", 5) == 0)
		import_changed(v->m, "%s is in %s, a host-local network, whose connections break "
			       "at a failover: write the bridge of a network that both hosts are "
			       "in", card, net.bridge);
}

static void attach(struct libvirt *v, xmlNode *i, struct import_nic *n, const char *card)
{
	xmlNode *source = libvirt_child(i, "source");
	char type[32], name[64];

	libvirt_attr(i, "type", type, sizeof(type));
	if (strcmp(type, "bridge") != 0 && strcmp(type, "network") != 0)
		libvirt_reported(source);
	/* While the domain runs, a NIC in a network of the mode bridge has that type. */
	if (strcmp(type, "network") == 0 ||
	    (strcmp(type, "bridge") == 0 && libvirt_has_attr(source, "network")))
		network(v, i, n, card);
	else if (strcmp(type, "bridge") == 0)
		set_bridge(v, n, card, libvirt_attr(source, "bridge", name, sizeof(name)));
	else if (strcmp(type, "hostdev") == 0)
		import_refuse(v->m, "%s is a device of the host, which cannot fail over: make it "
				    "<interface type='bridge'>", card);
	else if (strcmp(type, "direct") == 0)
		libvirt_macvtap(v, card, libvirt_attr(source, "dev", name, sizeof(name)));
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
		{ "virtio-net", VM_NIC_VIRTIO }, /* QEMU's alias of that */
		{ "e1000e", VM_NIC_E1000E }, { "e1000", VM_NIC_E1000 },
		{ "e1000-82540em", VM_NIC_E1000 }, { "rtl8139", VM_NIC_RTL8139 },
		{ "", VM_NIC_RTL8139 },
	};
	char name[32];

	libvirt_attr(libvirt_child(i, "model"), "type", name, sizeof(name));
	for (size_t k = 0; k < ARRAY_LEN(models); k++) {
		if (strcasecmp(models[k].name, name) == 0) {
			n->model = models[k].model;
			return;
		}
	}
	n->model = VM_NIC_E1000;
	import_changed(v->m, "%s of model %s: it is e1000 now, which nearly every system has a "
		       "driver for", card, name);
}

/* The NIC stays in the VLAN of its untagged frames, if it has one. */
static void trunk(struct libvirt *v, xmlNode *tag, struct import_nic *n, const char *card)
{
	char ids[128] = "";

	for (; tag != NULL; tag = libvirt_next(tag, "tag")) {
		const unsigned int id = libvirt_number(tag, "id", 0);
		const size_t at = strlen(ids);

		snprintf(ids + at, sizeof(ids) - at, "%s%u", at == 0 ? "" : ", ", id);
		if (libvirt_attr_is(tag, "nativeMode", "untagged") && id < 4095)
			n->vlan = id;
	}
	import_unguarded(v->m, GUARD_VLAN, "the VLAN trunk of %s (%s): the NIC is %s; give the "
			 "guest a NIC for each, with vlan=N", card, ids,
			 n->vlan != 0 ? "only in the untagged one" :
					"in the bridge's default, which on Open vSwitch is all VLANs");
}

static void vlan(struct libvirt *v, xmlNode *i, struct import_nic *n, const char *card)
{
	xmlNode *all = libvirt_child(i, "vlan"), *tag = libvirt_child(all, "tag");
	const unsigned int id = libvirt_number(tag, "id", 0);

	if (tag == NULL)
		return;
	if ((libvirt_next(tag, "tag") != NULL || libvirt_attr_is(all, "trunk", "yes") ||
	     libvirt_has_attr(tag, "nativeMode")) && libvirt_reported(all))
		trunk(v, tag, n, card);
	else if (n->bridge[0] != '\0' && id > 0 && id < 4095)
		n->vlan = id;
	else if (libvirt_reported(all))
		import_unguarded(v->m, GUARD_VLAN, "VLAN %u of %s: write vlan= from 1 to 4094, "
				 "together with bridge=", id, card);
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

/* A running guest keeps it until its next cold boot. */
static void rom(struct libvirt *v, xmlNode *i, struct import_nic *n)
{
	n->no_rom = libvirt_attr_is(libvirt_child(i, "rom"), "enabled", "no");
	if (!n->no_rom && !v->m->live)
		import_left_out(v->m, "the NICs' boot ROMs: the guest boots from its disks");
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
	rom(v, i, n);
	vlan(v, i, n, card);
	tap(v, i, card);
	libvirt_nic_guards(v, i, n, card);
	others(v, i, card);
	libvirt_place(v, i, &n->at);
}
