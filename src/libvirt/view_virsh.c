/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "view_virsh.h"

#include <errno.h>
#include <qb/qblog.h>
#include <stdlib.h>

#include "util.h"
#include "view_xml.h"
#include "virsh_run.h"

#define TIMEOUT_MS 120000 /* the first call makes libvirt probe every emulator */

static char *output; /* of the last call that has succeeded */

static int run(struct virsh_call call, char *err, size_t err_bytes)
{
	char *text;

	call.timeout_ms = TIMEOUT_MS;
	if (virsh_run(&call, &text, err, err_bytes) < 0)
		return -EIO;
	free(output);
	output = text;
	return 0;
}

#define VIRSH(...) run((struct virsh_call){ .args = ARGS(__VA_ARGS__) }, err, err_bytes)

static void write_xml(FILE *f, const void *guest)
{
	view_xml_write(f, guest, output);
}

static int send_xml(const char *command, const struct view_guest *g, char *err, size_t err_bytes)
{
	const struct virsh_call call = { nullptr, ARGS(command, "/dev/stdin"), write_xml,
					 .ctx = g };

	return VIRSH("capabilities") < 0 ? -EIO : run(call, err, err_bytes);
}

/* After a failed destroy, libvirt 11.3 stops a transient domain but does not remove it
 * (processShutdownCompletedEvent() in qemu_driver.c).  It can then be neither created nor undefined,
 * until it has been defined. */
static int remove_leftover(const struct view_guest *g, char *err, size_t err_bytes)
{
	char uuid[VIEW_UUID_BYTES];
	int rc = VIRSH("list", "--inactive", "--transient", "--uuid");

	view_xml_uuid(g->name, uuid);
	if (rc < 0 || strstr(output, uuid) == NULL)
		return rc;
	rc = view_virsh_define(g, err, err_bytes);
	return rc < 0 ? rc : view_virsh_undefine(g->name, err, err_bytes);
}

int view_virsh_create(const struct view_guest *g, char *err, size_t err_bytes)
{
	struct view_guest headless = *g;
	int rc = remove_leftover(g, err, err_bytes);

	if (rc < 0)
		return rc;
	rc = send_xml("create", g, err, err_bytes);
	/* virPortAllocatorSetUsed(), before the stand-in is started */
	if (rc == 0 || strstr(err, "Failed to reserve port") == NULL)
		return rc;
	qb_log(LOG_WARNING,
	       "%s: the domain gets no display, because another domain has VNC port %u: change "
	       "'display' in the VM's configuration",
	       g->name, g->vnc_port);
	headless.vnc_port = 0;
	return send_xml("create", &headless, err, err_bytes);
}

int view_virsh_define(const struct view_guest *g, char *err, size_t err_bytes)
{
	return send_xml("define", g, err, err_bytes);
}

int view_virsh_undefine(const char *name, char *err, size_t err_bytes)
{
	char uuid[VIEW_UUID_BYTES];
	int rc = VIRSH("list", "--all", "--persistent", "--uuid");

	view_xml_uuid(name, uuid);
	if (rc < 0 || strstr(output, uuid) == NULL)
		return rc;
	rc = VIRSH("dumpxml", "--inactive", uuid);
	if (rc < 0)
		return rc;
	if (strstr(output, "=\"" VIEW_NAMESPACE "\"") == NULL)
		return set_err(err, err_bytes, -EEXIST,
			       "another domain has the view's UUID %s: give it a new one", uuid);
	return VIRSH("undefine", "--keep-nvram", "--snapshots-metadata", uuid);
}

int view_virsh_undefine_all(char *err, size_t err_bytes)
{
	int rc = VIRSH("list", "--all", "--persistent", "--uuid", "--name");
	char *list, *rest, *line;

	if (rc < 0)
		return rc;
	rest = list = output;
	output = NULL;
	while (rc == 0 && (line = strsep(&rest, "\n")) != NULL) {
		char name[VM_NAME_MAX + 1], uuid[VIEW_UUID_BYTES];

		if (sscanf(line, "%*s %64s", name) != 1)
			continue;
		view_xml_uuid(name, uuid);
		if (strstr(line, uuid) != NULL)
			rc = view_virsh_undefine(name, err, err_bytes);
		if (rc == -EEXIST)
			rc = 0;
	}
	free(list);
	return rc;
}
