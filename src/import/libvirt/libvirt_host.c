/* SPDX-License-Identifier: GPL-2.0-or-later */
/* libvirt_host.c - what the host's libvirt gives all its domains: qemu.conf, and hooks. */
#include <stdlib.h>
#include <string.h>

#include "libvirt_priv.h"
#include "util.h"

#define VALUE_BYTES 256

/* `at` follows the '='.  A string has no escapes: virConfParseString() in libvirt's virconf.c. */
static void take_value(const char *at, char out[VALUE_BYTES])
{
	const char *ends = " \t\r\n#";

	at += strspn(at, " \t");
	if (*at == '"' || *at == '\'')
		ends = *at++ == '"' ? "\"\n" : "'\n";
	snprintf(out, VALUE_BYTES, "%.*s", (int)strcspn(at, ends), at);
}

/* The first line "PREFIX_NAME = VALUE" counts, as in virConfGetValue().  False: there is none. */
static bool setting(const char *conf, const char *prefix, const char *name, char out[VALUE_BYTES])
{
	char key[64];
	const size_t n = (size_t)snprintf(key, sizeof(key), "%s_%s", prefix, name);

	for (const char *at = conf; *at != '\0'; at += strcspn(at, "\n")) {
		at += strspn(at, " \t\r\n");
		if (strncmp(at, key, n) != 0)
			continue;
		at += n + strspn(at + n, " \t");
		if (*at == '=') {
			take_value(at + 1, out);
			return true;
		}
	}
	return false;
}

static bool is_on(const char *conf, const char *prefix, const char *name)
{
	char value[VALUE_BYTES];

	return setting(conf, prefix, name, value) && strcmp(value, "0") != 0;
}

/* `type` is "vnc" or "spice", with which the names of its settings begin. */
static void display(struct libvirt *v, xmlNode *graphics, const char *type, const char *conf)
{
	char value[VALUE_BYTES];

	if (!libvirt_has_attr(graphics, "passwd") && setting(conf, type, "password", value))
		libvirt_keep_password(v, value);
	if (is_on(conf, type, "tls") || is_on(conf, type, "sasl"))
		import_lock_screen(v->m, "had TLS or SASL by qemu.conf");
	if (!libvirt_has_attr(graphics, "listen") && setting(conf, type, "listen", value) &&
	    strcmp(value, "127.0.0.1") != 0)
		import_changed(v->m,
			       "%s_listen %s of qemu.conf: the display is on 127.0.0.1 of the node "
			       "that runs the guest now; connect with ssh -L",
			       type, value);
	if (!libvirt_has_attr(graphics, "listen") && is_on(conf, type, "auto_unix_socket"))
		import_lock_screen(v->m, "had a socket by qemu.conf, and no network port");
}

static void qemu_conf(struct libvirt *v)
{
	xmlNode *graphics = libvirt_child(v->devices, "graphics");
	char type[32], value[VALUE_BYTES], why[512];
	char *conf = v->m->host->qemu_conf(why, sizeof(why));

	if (conf == NULL) {
		import_unguarded(v->m, GUARD_FILTER,
				 "any filter or lock in libvirt's qemu.conf: %s", why);
		if (v->m->screen)
			import_lock_screen(v->m, "may have had one in qemu.conf");
		return;
	}
	if (v->m->screen && graphics != NULL)
		display(v, graphics, libvirt_attr(graphics, "type", type, sizeof(type)), conf);
	if (v->m->nics > 0 && is_on(conf, "mac", "filter"))
		import_unguarded(v->m, GUARD_FILTER,
				 "mac_filter of qemu.conf: add filter=no-mac-spoofing to the "
				 "nic lines");
	if (setting(conf, "lock", "manager", value) && strcmp(value, "nop") != 0)
		import_unguarded(v->m, GUARD_LOCK,
				 "lock_manager %s of qemu.conf: it no longer keeps libvirt's "
				 "domains away from the VM's disks",
				 value);
	free(conf);
}

static void hook(struct libvirt *v, const char *driver)
{
	char path[512];

	if (v->m->host->hook(driver, path, sizeof(path)))
		import_unguarded(
			v->m, GUARD_HOOK,
			"libvirt's hook %s, with any firewall rules that it sets: on_change = starts "
			"a program when the VM's state changes",
			path);
}

void libvirt_host(struct libvirt *v)
{
	if (v->m->host == NULL)
		return;
	qemu_conf(v);
	hook(v, "qemu");
	if (v->has_network)
		hook(v, "network");
}
