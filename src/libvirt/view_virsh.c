/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "view_virsh.h"

#include <errno.h>
#include <qb/qblog.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

#include "child_run.h"
#include "util.h"
#include "view_xml.h"

#define TIMEOUT_MS 120000 /* the first call makes libvirt probe every emulator */

static char output[1 << 20]; /* of the last call */

/* The command contains no user's text.  `in` is as in child_run.h. */
static int virsh(const char *command, int in, char *err, size_t err_bytes)
{
	static char english[] = "LC_ALL=C";
	int status = child_run(&(struct child_run){
		.argv = (const char *[]){ "virsh", "-q", "-c", "qemu:///system", command, NULL },
		.env = (char *[]){ english, NULL },
		.in = in,
		.out = CHILD_CAPTURE,
		.err = CHILD_CAPTURE,
		.text = output,
		.text_bytes = sizeof(output),
		.timeout_ms = TIMEOUT_MS,
	});

	if (status == 0)
		return 0;
	for (char *at = output; (at = strchr(at, '\n')) != NULL;)
		*at = ' ';
	return set_err(err, err_bytes, -EIO, "virsh: %s", status < 0 ? strerror(-status) : output);
}

static int send_xml(const char *command, const struct view_guest *g, char *err, size_t err_bytes)
{
	int rc = virsh("capabilities", CHILD_NULL, err, err_bytes), fd;
	FILE *xml;

	if (rc < 0)
		return rc;
	fd = memfd_create("domain", MFD_CLOEXEC);
	xml = fd < 0 ? NULL : fdopen(fd, "w");
	if (xml != NULL)
		view_xml_write(xml, g, output);
	if (xml == NULL || fflush(xml) != 0 || ferror(xml))
		rc = set_err(err, err_bytes, -EIO, "cannot write its XML: %s", strerror(errno));
	else
		rc = virsh(command, fd, err, err_bytes);
	if (xml != NULL)
		(void)fclose(xml); /* flushed above */
	else if (fd >= 0)
		close(fd);
	return rc;
}

/* After a failed destroy, libvirt 11.3 stops a transient domain but does not remove it
 * (processShutdownCompletedEvent() in qemu_driver.c).  It can then be neither created nor undefined,
 * until it has been defined. */
static int remove_leftover(const struct view_guest *g, char *err, size_t err_bytes)
{
	char uuid[VIEW_UUID_BYTES];
	int rc = virsh("list --inactive --transient --uuid", CHILD_NULL, err, err_bytes);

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
	rc = send_xml("create /dev/stdin", g, err, err_bytes);
	/* virPortAllocatorSetUsed(), before the stand-in is started */
	if (rc == 0 || strstr(output, "Failed to reserve port") == NULL)
		return rc;
	qb_log(LOG_WARNING,
	       "%s: the domain gets no display, because another domain has VNC port %u: change "
	       "'display' in the VM's configuration",
	       g->name, g->vnc_port);
	headless.vnc_port = 0;
	return send_xml("create /dev/stdin", &headless, err, err_bytes);
}

int view_virsh_define(const struct view_guest *g, char *err, size_t err_bytes)
{
	return send_xml("define /dev/stdin", g, err, err_bytes);
}

int view_virsh_undefine(const char *name, char *err, size_t err_bytes)
{
	char uuid[VIEW_UUID_BYTES], command[128];
	int rc = virsh("list --all --persistent --uuid", CHILD_NULL, err, err_bytes);

	view_xml_uuid(name, uuid);
	if (rc < 0 || strstr(output, uuid) == NULL)
		return rc;
	snprintf(command, sizeof(command), "dumpxml --inactive %s", uuid);
	rc = virsh(command, CHILD_NULL, err, err_bytes);
	if (rc < 0)
		return rc;
	if (strstr(output, "=\"" VIEW_NAMESPACE "\"") == NULL)
		return set_err(err, err_bytes, -EEXIST,
			       "another domain has the view's UUID %s: give it a new one", uuid);
	snprintf(command, sizeof(command), "undefine --keep-nvram --snapshots-metadata %s", uuid);
	return virsh(command, CHILD_NULL, err, err_bytes);
}

int view_virsh_undefine_all(char *err, size_t err_bytes)
{
	int rc = virsh("list --all --persistent --uuid --name", CHILD_NULL, err, err_bytes);
	char *list, *rest, *line;

	if (rc < 0)
		return rc;
	rest = list = strdup(output);
	if (list == NULL)
		return set_err(err, err_bytes, -ENOMEM, "out of memory");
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
