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
				v->m,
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
			v->m,
			"macTableManager of %s: the bridge learns any address from it, and "
			"floods to it; add filter=no-mac-spoofing to its nic line",
			card);
	n->guards.unplugged = unplugged;
	if (ref != NULL && !filter(ref, n->guards.filter) && libvirt_reported(ref))
		import_unguarded(
			v->m,
			"<filterref> of %s, which is too long or has unusual characters: define "
			"a filter that refers to it, and add filter=NAME to its nic line",
			card);
}

void libvirt_keep_password(struct libvirt *v, const char *text)
{
	if (text[0] == '\0' || strpbrk(text, "\r\n") != NULL) {
		import_unguarded(v->m,
				 "the display's password, which is empty or has several lines: "
				 "add password_file= to the display line");
		return;
	}
	import_keep(v->m, &v->m->screen_password, text);
	if (v->m->host == NULL)
		import_changed(
			v->m,
			"the display's password is in a file now: write it to " IMPORT_PASSWORD
			", with mode 600, on each node",
			v->m->name);
}

void libvirt_password(struct libvirt *v, xmlNode *graphics)
{
	char text[256];

	if (libvirt_has_attr(graphics, "passwd"))
		libvirt_keep_password(v, libvirt_attr(graphics, "passwd", text, sizeof(text)));
}

void libvirt_lost_guards(struct libvirt *v, xmlNode *domain)
{
	static const struct libvirt_finding label[] = {
		{ "seclabel[not(@type='none' or @model='dac' or @model='none')]",
		  "the security label: QEMU has a user of its own and a seccomp filter instead; see "
		  "remus-security(7)" },
	};
	static const struct libvirt_finding lost[] = {
		{ "devices/disk/throttlefilters | blkiotune",
		  "<throttlefilters> and <blkiotune>: add rate= or iops= to the disk lines" },
		{ "devices/disk[iotune/group_name = following-sibling::disk/iotune/group_name]",
		  "the common limit of a group of disks: each has that limit by itself" },
		{ "devices/disk/iotune/size_iops_sec[. > 0]",
		  "size_iops_sec: a request counts as one, however large" },
		{ "cputune/*[contains(name(), 'quota')][. > 0] | memtune/hard_limit",
		  "the limits of CPU time or memory" },
		{ "devices/graphics[@passwdValidTo]", "the end of the password's validity" },
	};

	if (!v->m->live) /* each running domain has libvirt's default label */
		libvirt_tell_found(v, domain, label, ARRAY_LEN(label), import_unguarded);
	libvirt_tell_found(v, domain, lost, ARRAY_LEN(lost), import_unguarded);
}
