/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * original_merge.c - see original.h.
 *
 * Disks and NICs are matched one by one, and the VM has the last word on which there are.  All other
 * elements are compared by their name, and replaced as a whole.
 */
#include <stdlib.h>

#include "cluster_tool.h"
#include "original.h"
#include "util.h"
#include "xml_query.h"

/* The same element of the three domains; each may be NULL. */
struct trio {
	xmlNode *saved, *then, *now;
};

struct merge {
	struct text_pool *pool;
	struct trio devices;
	bool locked;   /* see original.h */
	bool reorders; /* the VM's order of boot replaces the saved one */
};

#define EACH_CHILD(n, parent)                                                                    \
	for (xmlNode * (n) = xmlFirstElementChild(parent), *n##_next = xmlNextElementSibling(n); \
	     (n) != NULL; (n) = n##_next, n##_next = xmlNextElementSibling(n))

/* ---- elements ---- */

static xmlNode *child(xmlNode *parent, const char *name)
{
	EACH_CHILD(n, parent)
	if (xml_is(n, name))
		return n;
	return NULL;
}

static struct trio children(struct trio t, const char *name)
{
	return (struct trio){ child(t.saved, name), child(t.then, name), child(t.now, name) };
}

static const char *word(struct merge *m, xmlNode *n, const char *element, const char *attribute)
{
	return xml_word(m->pool, element != NULL ? child(n, element) : n, attribute);
}

static void drop(xmlNode *n)
{
	xmlUnlinkNode(n);
	xmlFreeNode(n);
}

static void drop_all(xmlNode *parent, const char *names)
{
	EACH_CHILD(n, parent)
	if (is_one_of((const char *)n->name, names))
		drop(n);
}

static xmlNode *append(struct merge *m, xmlNode *parent, xmlNode *from)
{
	return from == NULL || parent == NULL ?
		       NULL :
		       xmlAddChild(parent,
				   pool_need(m->pool, xmlDocCopyNode(from, parent->doc, 1)));
}

/* The children that have one of `names`; or without `among`, all others. */
static const char *text_of(struct merge *m, xmlNode *parent, const char *names, bool among)
{
	struct text all = { .pool = m->pool };

	EACH_CHILD(n, parent)
	if (is_one_of((const char *)n->name, names) == among)
		text_add(&all, "", "%s", xml_text(m->pool, n));
	return text_end(&all);
}

static bool has_changed(struct merge *m, struct trio t, const char *name)
{
	return !same(text_of(m, t.then, name, true), text_of(m, t.now, name, true));
}

static void replace(struct merge *m, struct trio t, const char *name)
{
	drop_all(t.saved, name);
	EACH_CHILD(n, t.now)
	if (xml_is(n, name))
		append(m, t.saved, n);
}

/* The saved domain has other PCI buses than an export, so libvirt chooses the addresses. */
static void replace_changed(struct merge *m, struct trio t, xmlNode *names_from, const char *but)
{
	EACH_CHILD(n, names_from)
	{
		const char *name = (const char *)n->name;

		if (is_one_of(name, but) || !has_changed(m, t, name))
			continue;
		replace(m, t, name);
		EACH_CHILD(added, t.saved)
		if (xml_is(added, name) && t.saved == m->devices.saved)
			drop_all(added, "address");
	}
}

static void merge_by_name(struct merge *m, struct trio t, const char *but)
{
	replace_changed(m, t, t.then, but);
	replace_changed(m, t, t.now, but);
}

/* ---- disks and NICs ---- */

static const char *key_of(struct merge *m, xmlNode *n)
{
	const char *file = word(m, n, "source", "file");

	if (xml_is(n, "interface"))
		return pool_lower(m->pool, word(m, n, "mac", "address"));
	return *file != '\0' ? file : word(m, n, "source", "dev");
}

static bool is_cd(struct merge *m, xmlNode *n)
{
	return same(word(m, n, NULL, "device"), "cdrom");
}

/* The export has the path of a pool's volume. */
static bool is_same_device(struct merge *m, xmlNode *n, xmlNode *now)
{
	const char *key = key_of(m, now), *volume = word(m, n, "source", "volume");
	const char *base = strrchr(key, '/');

	return same(key_of(m, n), key) ? *volume == '\0' : base != NULL && same(base + 1, volume);
}

/* Each is found once.  With `any_cd`, a drive that has another CD now will do. */
static xmlNode *find(struct merge *m, xmlNode *devices, xmlNode *now, bool any_cd)
{
	EACH_CHILD(n, devices)
	if (n->_private == NULL && xml_is(n, (const char *)now->name) &&
	    is_cd(m, n) == is_cd(m, now) && !same(word(m, n, NULL, "device"), "floppy") &&
	    (any_cd ? is_cd(m, n) &&
			      same(word(m, n, "target", "bus"), word(m, now, "target", "bus")) :
		      is_same_device(m, n, now))) {
		n->_private = now;
		return n;
	}
	return NULL;
}

static xmlNode *partner(xmlNode *devices, const xmlNode *now)
{
	EACH_CHILD(n, devices)
	if (n->_private == now)
		return n;
	return NULL;
}

static xmlNode *next_nic(xmlNode *n)
{
	while (n != NULL && !xml_is(n, "interface"))
		n = xmlNextElementSibling(n);
	return n;
}

/* NICs are matched by their addresses, and the import gives one where it is missing, invalid or taken.
 * It keeps the order of the NICs. */
static void give_macs(struct merge *m)
{
	xmlNode *saved = next_nic(xmlFirstElementChild(m->devices.saved));
	xmlNode *then = next_nic(xmlFirstElementChild(m->devices.then));

	while (saved != NULL && then != NULL) {
		if (!same(key_of(m, saved), key_of(m, then))) {
			drop_all(saved, "mac");
			append(m, saved, child(then, "mac"));
		}
		saved = next_nic(xmlNextElementSibling(saved));
		then = next_nic(xmlNextElementSibling(then));
	}
}

static void pair_up(struct merge *m, xmlNode *devices)
{
	for (int any_cd = 0; any_cd < 2; any_cd++)
		EACH_CHILD(now, m->devices.now)
	if (is_one_of((const char *)now->name, "disk interface") && partner(devices, now) == NULL)
		(void)find(m, devices, now, any_cd);
}

static bool has_target(struct merge *m, const xmlNode *but, const char *name)
{
	EACH_CHILD(n, m->devices.saved)
	if (n != but && xml_is(n, "disk") && same(word(m, n, "target", "dev"), name))
		return true;
	return false;
}

static void name_target(struct merge *m, xmlNode *disk)
{
	char name[4];

	snprintf(name, sizeof(name), "%.2sa", word(m, disk, "target", "dev"));
	while (has_target(m, disk, name) && name[2] < 'z')
		name[2]++;
	xml_set(m->pool, child(disk, "target"), "dev", name);
}

/* What an export makes up, or shifts when another device comes or goes. */
#define PLACE "target boot address"

static bool is_unchanged(struct merge *m, struct trio t)
{
	return t.then != NULL && is_same_device(m, t.saved, t.now) &&
	       same(text_of(m, t.then, PLACE, false), text_of(m, t.now, PLACE, false)) &&
	       same(word(m, t.then, "target", "bus"), word(m, t.now, "target", "bus"));
}

static void merge_device(struct merge *m, xmlNode *now)
{
	struct trio t = { partner(m->devices.saved, now), partner(m->devices.then, now), now };
	xmlNode *n = t.saved;

	if (t.saved == NULL || !is_unchanged(m, t)) {
		const bool stays = t.saved != NULL && same(word(m, t.saved, "target", "bus"),
							   word(m, now, "target", "bus"));

		n = append(m, m->devices.saved, now);
		n->_private = now;
		drop_all(n, stays ? PLACE : "boot address");
		EACH_CHILD(place, stays ? t.saved : NULL)
		if (is_one_of((const char *)place->name, PLACE))
			append(m, n, place);
		if (t.saved != NULL) /* libvirt numbers NICs in their order */
			xmlFreeNode(xmlReplaceNode(t.saved, n));
		if (!stays && xml_is(n, "disk"))
			name_target(m, n);
	}
	/* The image's header says whether there still is one. */
	if (child(child(n, "backingStore"), "source") != NULL)
		drop_all(n, "backingStore");
	if (m->reorders) {
		drop_all(n, "boot");
		append(m, n, child(now, "boot"));
	}
}

/* An import leaves out floppies, and CDs on another host. */
static void drop_detached(struct merge *m)
{
	EACH_CHILD(n, m->devices.saved)
	if (n->_private == NULL && is_one_of((const char *)n->name, "disk interface") &&
	    !same(word(m, n, NULL, "device"), "floppy") &&
	    !(is_cd(m, n) && same(word(m, n, NULL, "type"), "network")))
		drop(n);
}

/* libvirt would add a controller of another model. */
static void add_scsi(struct merge *m)
{
	xmlNode *wanted = NULL;

	EACH_CHILD(n, m->devices.now)
	if (xml_is(n, "controller") && same(word(m, n, NULL, "type"), "scsi"))
		wanted = n;
	EACH_CHILD(n, m->devices.saved)
	if (xml_is(n, "controller") && same(word(m, n, NULL, "type"), "scsi"))
		return;
	EACH_CHILD(n, m->devices.then)
	if (xml_is(n, "controller") && same(word(m, n, NULL, "type"), "scsi"))
		return;
	drop_all(append(m, m->devices.saved, wanted), "address");
}

static bool forget_password(xmlNode *screen)
{
	(void)xmlUnsetProp(screen, BAD_CAST "passwdValidTo"); /* it mostly has none */
	return xmlUnsetProp(screen, BAD_CAST "passwd") == 0;
}

/* Both exports have read today's file.  With passwdValidTo, `now` could not. */
static void merge_password(struct merge *m, struct trio screen)
{
	const char *password = xml_attribute(m->pool, screen.now, "passwd");
	const bool is_known = xml_attribute(m->pool, screen.now, "passwdValidTo") == NULL;

	if (forget_password(screen.then) && password == NULL && !m->locked)
		(void)forget_password(screen.saved);
	if (screen.saved != NULL && password != NULL && is_known && !m->locked)
		xml_set(m->pool, screen.saved, "passwd", password);
	/* If the rest has changed, `now` replaces the saved display, and needs it. */
	for (xmlAttr *a = screen.then != NULL && password != NULL ? screen.now->properties : NULL;
	     a != NULL; a = a->next)
		if (is_one_of((const char *)a->name, "passwd passwdValidTo"))
			xml_set(m->pool, screen.then, (const char *)a->name,
				xml_word(m->pool, screen.now, (const char *)a->name));
}

static void merge_devices(struct merge *m)
{
	merge_password(m, children(m->devices, "graphics"));
	drop_detached(m);
	EACH_CHILD(now, m->devices.now)
	if (is_one_of((const char *)now->name, "disk interface"))
		merge_device(m, now);
	add_scsi(m);
	merge_by_name(m, m->devices, "disk interface controller");
}

/* ---- the domain ---- */

/* The import has converted qcow2 variables, and the guest has written to the raw copy since.  That copy
 * fits only the firmware that it ran with, so libvirt must not choose another. */
static void merge_converted_firmware(struct merge *m, struct trio os)
{
	if (child(os.now, "nvram") == NULL || !same(word(m, os.saved, "nvram", "format"), "qcow2"))
		return;
	(void)xmlUnsetProp(os.saved, BAD_CAST "firmware"); /* it may have none */
	drop_all(os.saved, "firmware");
	replace(m, os, "loader");
	replace(m, os, "nvram");
}

/* The guest boots from its disks in their order.  A further disk behind the first changes nothing. */
static bool has_other_order(const struct merge *m)
{
	const struct trio first = children(m->devices, "disk");
	const xmlNode *at = first.now;

	if (first.then != NULL && first.then->_private != first.now)
		return true;
	EACH_CHILD(then, m->devices.then)
	if (xml_is(then, "disk") && then->_private != NULL) {
		while (at != NULL && at != then->_private)
			at = at->next;
		if (at == NULL)
			return true;
	}
	return false;
}

static void merge_domain(struct merge *m, struct trio t)
{
	give_macs(m);
	pair_up(m, m->devices.saved);
	pair_up(m, m->devices.then);
	m->reorders = has_changed(m, t, "os") || has_other_order(m);
	if (m->reorders)
		drop_all(child(t.saved, "os"), "boot");
	if (has_changed(m, t, "memory"))
		drop_all(t.saved, "currentMemory");
	if (!same(word(m, t.then, NULL, "type"), word(m, t.now, NULL, "type")))
		xml_set(m->pool, t.saved, "type", word(m, t.now, NULL, "type"));
	/* A running guest is restored under these. */
	for (int i = 0; i < 2; i++) {
		const char *name = i == 0 ? "name" : "uuid";

		if (!same(text_of(m, t.saved, name, true), text_of(m, t.now, name, true)))
			replace(m, t, name);
	}
	merge_converted_firmware(m, children(t, "os"));
	merge_devices(m);
	merge_by_name(m, t, "devices");
}

static xmlNode *domain_of(xmlDoc *doc)
{
	xmlNode *root = xmlDocGetRootElement(doc);

	return root != NULL && xml_is(root, "domain") ? root : NULL;
}

char *original_merge(const char *saved, const char *then, const char *now, bool locked)
{
	xmlDoc *docs[] = { xml_parse(saved), xml_parse(then), xml_parse(now) };
	const struct trio t = { domain_of(docs[0]), domain_of(docs[1]), domain_of(docs[2]) };
	struct cluster c; /* for its pool */
	struct merge m = { .pool = &c.cib.pool,
			   .devices = children(t, "devices"),
			   .locked = locked };
	xmlChar *text = NULL;
	char *out;
	int bytes;

	cluster_open(&c);
	if (m.devices.saved != NULL && m.devices.then != NULL && m.devices.now != NULL) {
		merge_domain(&m, t);
		xmlDocDumpFormatMemoryEnc(docs[0], &text, &bytes, "UTF-8", 1);
	}
	/* Without the first line, the XML declaration: a comment may precede the domain. */
	out = text != NULL ? strdup(strchr((const char *)text, '\n') + 1) : NULL;
	xmlFree(text);
	for (size_t i = 0; i < ARRAY_LEN(docs); i++)
		xmlFreeDoc(docs[i]);
	cluster_close(&c);
	return out;
}
