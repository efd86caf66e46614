/* SPDX-License-Identifier: GPL-2.0-or-later */
/* libvirt_guards.c - what guards a domain or its neighbours: it is kept, or named apart. */
#include <string.h>

#include "libvirt_priv.h"
#include "util.h"

static void offloads(xmlNode *driver, struct import_nic *n)
{
	for (unsigned int i = 0; i < VM_OFFLOADS; i++) {
		const char *name = vm_offloads[i], *short_name = strchr(name, '_');
		const bool of_guest = strncmp(name, "guest_", 6) == 0;
		xmlNode *side = libvirt_child(driver, of_guest ? "guest" : "host");
		const char *attribute =
			of_guest || strncmp(name, "host_", 5) == 0 ? short_name + 1 : name;

		if (libvirt_attr_is(side, attribute, "off"))
			n->guards.without |= 1u << i;
	}
}

/* False: the configuration cannot hold it. */
static bool filter(xmlNode *ref, char out[VM_FILTER_BYTES])
{
	char text[2 * VM_FILTER_BYTES], name[VM_FILTER_BYTES], value[VM_FILTER_BYTES];
	bool fits = strpbrk(libvirt_attr(ref, "filter", text, VM_FILTER_BYTES + 1), ",=") == NULL;

	for (xmlNode *p = libvirt_child(ref, "parameter"); p != NULL;
	     p = libvirt_next(p, "parameter")) {
		const size_t at = strlen(text);

		libvirt_attr(p, "name", name, sizeof(name));
		libvirt_attr(p, "value", value, sizeof(value));
		fits = fits && strpbrk(name, ",=") == NULL && strpbrk(value, ",=") == NULL &&
		       snprintf(text + at, sizeof(text) - at, ",%s=%s", name, value) <
			       VM_FILTER_BYTES;
	}
	if (!fits || !vm_filter_ok(text))
		return false;
	memcpy(out, text, strlen(text) + 1);
	return true;
}

static bool is_on_open_vswitch(xmlNode *i)
{
	xmlNode *p = libvirt_child(i, "virtualport");

	while (p != NULL && !libvirt_attr_is(p, "type", "openvswitch"))
		p = libvirt_next(p, "virtualport");
	return p != NULL;
}

/* A controller finds the port's rules by its <parameters>.  libvirt makes up an interfaceid for each
 * port of Open vSwitch, so that counts only on br-int, the bridge of OVN and OpenStack. */
static bool has_controller(xmlNode *i, const struct import_nic *n)
{
	for (xmlNode *p = libvirt_child(i, "virtualport"); p != nullptr;
	     p = libvirt_next(p, "virtualport")) {
		if (libvirt_attr_is(p, "type", "midonet"))
			return true;
		for (xmlNode *c = xmlFirstElementChild(p); c != nullptr;
		     c = xmlNextElementSibling(c))
			if (xmlHasProp(c, BAD_CAST "profileid") != nullptr)
				return true;
	}
	return strcmp(n->bridge, "br-int") == 0 && is_on_open_vswitch(i);
}

void libvirt_nic_guards(struct libvirt *v, xmlNode *i, struct import_nic *n, const char *card)
{
	xmlNode *ref = libvirt_child(i, "filterref");
	const bool isolated = libvirt_attr_is(libvirt_child(i, "port"), "isolated", "yes");
	const bool unplugged = libvirt_attr_is(libvirt_child(i, "link"), "state", "down");

	if (n->model == VM_NIC_VIRTIO)
		offloads(libvirt_child(i, "driver"), n);
	libvirt_nic_limits(v, i, n, card);
	if (n->bridge[0] == '\0') {
		if (libvirt_reported(ref) || isolated || unplugged)
			import_unguarded(
				v->m, GUARD_FILTER,
				"the filter, isolation or unplugged link of %s: with bridge=, add "
				"filter=, isolated=on or link=down to its nic line",
				card);
		return;
	}
	/* libvirt isolates only the ports of a Linux bridge: virNetDevTapAttachBridge(). */
	n->guards.isolated = isolated && !is_on_open_vswitch(i);
	if (isolated && !n->guards.isolated)
		import_left_out(v->m,
				"the isolation of %s: on Open vSwitch it has no effect under "
				"libvirt either",
				card);
	if (libvirt_attr_is(libvirt_child(i, "source"), "macTableManager", "libvirt"))
		import_unguarded(
			v->m, GUARD_FILTER,
			"macTableManager of %s: the bridge learns any address from it, and "
			"floods to it; add filter=no-mac-spoofing to its nic line",
			card);
	if (has_controller(i, n))
		import_unguarded(
			v->m, GUARD_FILTER,
			"the VLAN and rules that a network controller gives %s by its "
			"<virtualport>: put the NIC on a plain bridge, with vlan= or filter=",
			card);
	n->guards.unplugged = unplugged;
	if (ref != NULL && !filter(ref, n->guards.filter) && libvirt_reported(ref))
		import_unguarded(
			v->m, GUARD_FILTER,
			"<filterref> of %s, which is too long or has unusual characters: define "
			"a filter that refers to it, and add filter=NAME to its nic line",
			card);
}

static void lose_label(struct import_machine *m, const char *what)
{
	import_unguarded(m, GUARD_LABEL, "%s", what);
}

static void lose_limit(struct import_machine *m, const char *what)
{
	import_unguarded(m, GUARD_LIMIT, "%s", what);
}

static void lose_lock(struct import_machine *m, const char *what)
{
	import_unguarded(m, GUARD_LOCK, "%s", what);
}

static void lose_read_only(struct import_machine *m, const char *what)
{
	import_unguarded(m, GUARD_READ_ONLY, "%s", what);
}

#define LABEL "seclabel[not(@type='none' or @model='dac' or @model='none')]"
#define LABEL_WORDS                                                                         \
	"the security label: QEMU has a user of its own and a seccomp filter instead; see " \
	"remus-security(7)"

/* libvirt gives each running domain a dynamic <label>, which a transient one also shows with
 * --inactive.  In a file, that says nothing of what its owner has asked for. */
static void label(struct libvirt *v, xmlNode *domain)
{
	static const struct libvirt_finding any = { LABEL, LABEL_WORDS };
	static const struct libvirt_finding chosen = {
		LABEL "[not(@type='dynamic' and label) or baselabel]", LABEL_WORDS
	};

	if (!v->m->live)
		libvirt_tell_found(v, domain, v->m->host == nullptr ? &any : &chosen, 1,
				   lose_label);
}

void libvirt_lost_guards(struct libvirt *v, xmlNode *domain)
{
	static const struct libvirt_finding limits[] = {
		{ "devices/disk/throttlefilters | blkiotune",
		  "<throttlefilters> and <blkiotune>: add rate= or iops= to the disk lines" },
		{ "devices/disk[iotune/group_name = following-sibling::disk/iotune/group_name]",
		  "the common limit of a group of disks: each has that limit by itself" },
		{ "devices/disk/iotune/size_iops_sec[. > 0]",
		  "size_iops_sec: a request counts as one, however large" },
		{ "cputune/*[contains(name(), 'quota')][. > 0] | memtune/hard_limit",
		  "the limits of CPU time or memory" },
	};
	static const struct libvirt_finding lease = {
		"devices/lease",
		"<lease>: it no longer keeps other domains away from the VM's disks"
	};
	static const struct libvirt_finding override = {
		"*[local-name()='override']//@name[.='readonly' or .='read-only']",
		"the write protection in <qemu:override>: add readonly to the disk's line"
	};

	label(v, domain);
	libvirt_tell_found(v, domain, limits, ARRAY_LEN(limits), lose_limit);
	libvirt_tell_found(v, domain, &lease, 1, lose_lock);
	libvirt_tell_found(v, domain, &override, 1, lose_read_only);
	if (libvirt_reported(libvirt_child(domain, "launchSecurity")))
		import_unguarded(v->m, GUARD_ENCRYPTION,
				 "<launchSecurity>: remusd has to read the guest's memory, so it "
				 "cannot be encrypted; a guest that insists on it does not boot");
}
