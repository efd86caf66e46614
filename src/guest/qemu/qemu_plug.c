/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * qemu_plug.c - see qemu_plug.h.  Commands and error texts are those of QEMU 7.2, 10.0 and 11.1
 * (qapi/qdev.json, block.json, block-core.json, net.json, misc.json).
 */
#include "qemu_plug.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "qemu_devices.h"
#include "qemu_disks.h"
#include "qemu_nics.h"
#include "util.h"

static void step(struct qemu_plug *p, enum qemu_plug_kind kind, const char *name, json_t *args)
{
	if (args == NULL || p->n == QEMU_PLUG_STEPS_MAX) {
		json_decref(args);
		p->incomplete = true;
		return;
	}
	p->step[p->n++] = (struct qemu_plug_step){ name, args, kind };
}

void qemu_plug_free(struct qemu_plug *p)
{
	for (unsigned int i = 0; i < p->n; i++)
		json_decref(p->step[i].args);
	*p = (struct qemu_plug){ 0 };
}

/* ---- "key=value,..." as JSON ---- */

/* device_add wants each property in its own type since QEMU 9.2. */
static json_t *typed(const char *key, const char *value)
{
	if (strcmp(key, "serial") == 0 || strcmp(key, "str") == 0)
		return json_string(value);
	if (strcmp(value, "on") == 0 || strcmp(value, "off") == 0)
		return json_boolean(strcmp(value, "on") == 0);
	if (value[0] != '\0' && value[strspn(value, "0123456789")] == '\0')
		return json_integer(strtoll(value, NULL, 10));
	return json_string(value);
}

/* "server.path" is a member of an object. */
static int put(json_t *o, char *key, const char *value)
{
	char *dot = strchr(key, '.');

	if (dot == NULL)
		return json_object_set_new(o, key, typed(key, value));
	*dot = '\0';
	if (json_object_get(o, key) == NULL && json_object_set_new(o, key, json_object()) < 0)
		return -1;
	return json_object_set_new(json_object_get(o, key), dot + 1, typed(dot + 1, value));
}

/* Cuts the first item off *list.  Two commas are one comma of a value. */
static char *next_item(char **list)
{
	char *item = *list, *from = item, *to = item;

	for (; *from != '\0' && (from[0] != ',' || from[1] == ','); from++) {
		from += *from == ',';
		*to++ = *from;
	}
	*list = from + (*from != '\0');
	*to = '\0';
	return item;
}

/* An item without a key is the value of `first_key`.  NULL: out of memory. */
static json_t *to_json(char *list, const char *first_key)
{
	json_t *o = list[0] == '{' ? json_loads(list, 0, NULL) : json_object();
	int rc = 0;

	if (list[0] == '{')
		return o;
	while (*list != '\0' && rc == 0) {
		char *value = next_item(&list), *key = strsep(&value, "=");

		rc = value == NULL ? json_object_set_new(o, first_key, json_string(key)) :
				     put(o, key, value);
	}
	if (rc == 0)
		return o;
	json_decref(o);
	return NULL;
}

/* ---- adding ---- */

static json_t *named(const char *key, const char *prefix, unsigned int id)
{
	return json_pack("{s:o}", key, json_sprintf("%s%u", prefix, id));
}

/* `fds` has a number for each queue.  Each gets a descriptor; the first one's is named `id`. */
static json_t *pass_queues(struct qemu_plug *p, const char *fds, const char *id)
{
	json_t *names = json_string(id);

	for (unsigned int q = 1; names != NULL && (fds = strchr(fds + 1, ':')) != NULL; q++) {
		json_t *before = names;

		step(p, QEMU_PLUG_PASSES_FD, "getfd", named("fdname", "queue", q));
		names = json_sprintf("%s:queue%u", json_string_value(before), q);
		json_decref(before);
	}
	return names;
}

static void add_option(struct qemu_plug *p, const char *option, char *value, unsigned int bootindex)
{
	bool netdev = strcmp(option, "-netdev") == 0;
	json_t *args = to_json(value, netdev ? "type" : "driver");
	int rc = 0;

	if (netdev) { /* the descriptor has the name that getfd gave it */
		json_t *local = json_object_get(args, "local"), *id = json_object_get(args, "id");
		const char *fds = json_string_value(json_object_get(args, "fds"));

		if (fds != NULL)
			rc = json_object_set_new(args, "fds",
						 pass_queues(p, fds, json_string_value(id)));
		else if (local != NULL)
			rc = json_object_set(local, "str", id);
		else
			rc = json_object_set(args, "fd", id);
		step(p, QEMU_PLUG_PREPARES, "netdev_add", args);
	} else if (strcmp(option, "-blockdev") == 0) {
		step(p, QEMU_PLUG_PREPARES, "blockdev-add", args);
	} else {
		if (json_object_get(args, "bootindex") != NULL)
			rc = json_object_set_new(args, "bootindex", json_integer(bootindex));
		step(p, QEMU_PLUG_ADDS, "device_add", args);
	}
	p->incomplete |= rc < 0;
}

static void add_words(struct qemu_plug *p, const struct qemu_start *s, struct driver_device dev,
		      unsigned int bootindex)
{
	struct qemu_words w = { 0 };
	char *text = NULL, *next;
	size_t bytes = 0;

	w.f = open_memstream(&text, &bytes);
	if (w.f == NULL) {
		p->incomplete = true;
		return;
	}
	if (dev.nic)
		qemu_nic_words(&w, s, dev.index);
	else
		qemu_disk_words(&w, s, dev.index);
	p->incomplete |= ferror(w.f) != 0;
	p->incomplete |= fclose(w.f) != 0;
	for (char *option = text; !p->incomplete && option < text + bytes; option = next) {
		char *value = option + strlen(option) + 1;

		next = value + strlen(value) + 1;
		add_option(p, option, value, bootindex);
	}
	free(text);
}

/* QEMU keeps a copy of the descriptor while the image is open (monitor/fds.c). */
static void add_image(struct qemu_plug *p, const struct qemu_start *s, struct driver_device dev,
		      unsigned int bootindex)
{
	unsigned int id = qemu_device_id(s->cfg, dev);
	struct qemu_start passed = *s;
	char path[32];

	snprintf(path, sizeof(path), "/dev/fdset/%u", id);
	passed.passed_image = path;
	step(p, QEMU_PLUG_PASSES_FD, "add-fd", json_pack("{s:i}", "fdset-id", (int)id));
	if (qemu_device_is_cd(s->cfg, dev))
		step(p, QEMU_PLUG_ADDS, "blockdev-change-medium",
		     json_pack("{s:o, s:s, s:s, s:s}", "id", json_sprintf("disk%u", id), "filename",
			       path, "format", "raw", "read-only-mode", "read-only"));
	else
		add_words(p, &passed, dev, bootindex);
	step(p, QEMU_PLUG_CLOSES_FD, "remove-fd", json_pack("{s:i}", "fdset-id", (int)id));
}

void qemu_plug_add(struct qemu_plug *p, const struct qemu_start *s, struct driver_device dev,
		   unsigned int bootindex)
{
	if (dev.nic)
		step(p, QEMU_PLUG_PASSES_FD, "getfd",
		     named("fdname", "net", qemu_device_id(s->cfg, dev)));
	if (!dev.nic && s->cfg->disk[dev.index].readonly)
		add_image(p, s, dev, bootindex);
	else
		add_words(p, s, dev, bootindex);
}

/* ---- removing ---- */

void qemu_plug_remove(struct qemu_plug *p, const struct vm_config *c, struct driver_device dev)
{
	json_t *args = named("id", dev.nic ? "nic" : "disk", qemu_device_id(c, dev));

	if (qemu_device_is_cd(c, dev))
		step(p, QEMU_PLUG_REMOVES, "eject", args);
	else
		step(p, QEMU_PLUG_ASKS, "device_del", args);
}

void qemu_plug_release(struct qemu_plug *p, const struct vm_config *c, struct driver_device dev)
{
	unsigned int id = qemu_device_id(c, dev);

	if (dev.nic) {
		step(p, QEMU_PLUG_RELEASES, "netdev_del", named("id", "net", id));
		return;
	}
	step(p, QEMU_PLUG_RELEASES, "blockdev-del", named("node-name", "drive", id));
	step(p, QEMU_PLUG_RELEASES, "blockdev-del", named("node-name", "image", id));
}

/* The guest may have let go just now, or still be busy with the last request.  For a locked drive
 * QEMU asks the guest to open it (do_open_tray() in block/qapi-sysemu.c). */
bool qemu_plug_harmless(enum qemu_plug_kind kind, const char *why)
{
	if (kind == QEMU_PLUG_ASKS)
		return strstr(why, "already in the process") != NULL ||
		       strstr(why, "guest is busy") != NULL || strstr(why, "not found") != NULL;
	if (kind == QEMU_PLUG_REMOVES)
		return strstr(why, "is locked") != NULL;
	return (kind == QEMU_PLUG_RELEASES || kind == QEMU_PLUG_CLOSES_FD) &&
	       (strstr(why, "not found") != NULL || strstr(why, "Failed to find") != NULL);
}
