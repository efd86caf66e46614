/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "virsh.h"

#include <stdlib.h>

#include "cluster_tool.h"
#include "distribution.h"
#include "util.h"
#include "virsh_run.h"

#define VIRSH_MS 120000

/* A restore takes as long as the guest has memory, and a blockpull as its disk has data. */
static char *run_with(const char *const *args, int fd, char *err, size_t err_bytes)
{
	const struct virsh_call call = { .args = args,
					 .fd3 = fd,
					 .timeout_ms = is_one_of(args[0], "restore blockpull") ?
							       0 :
							       VIRSH_MS };
	char *text = NULL;

	if (virsh_run(&call, &text, err, err_bytes) == -ENOENT)
		set_err(err, err_bytes, -ENOENT, "cannot run virsh: install %s, or import a file",
			distribution_package(PACKAGE_VIRSH));
	return text;
}

char *virsh(const char *const *args, char *err, size_t err_bytes)
{
	return run_with(args, 0, err, err_bytes);
}

int virsh_prints(const char *const *args, const char *text, char *err, size_t err_bytes)
{
	char *out = virsh(args, err, err_bytes);
	int rc = -EIO;

	if (out != NULL)
		rc = text == NULL ? out[strspn(out, " \n")] != '\0' : strstr(out, text) != NULL;
	free(out);
	return rc;
}

/* virsh would take a name like "105" for the id of another domain. */
int virsh_find(const char *name, char uuid[UUID_LEN + 1], char *err, size_t err_bytes)
{
	char *list = virsh(ARGS("list", "--all", "--uuid", "--name"), err, err_bytes), *save = NULL;

	uuid[0] = '\0';
	if (list == NULL)
		return -EIO;
	for (char *l = strtok_r(list, "\n", &save); l != NULL; l = strtok_r(NULL, "\n", &save))
		if (strlen(l) > UUID_LEN && strcmp(l + UUID_LEN + 1, name) == 0)
			snprintf(uuid, UUID_LEN + 1, "%.*s", UUID_LEN, l);
	free(list);
	return 0;
}

int virsh_has(const char *uuid, const char *xpath, char *err, size_t err_bytes)
{
	char *text = virsh(ARGS("dumpxml", uuid), err, err_bytes);
	struct cluster c; /* for its pool */
	xmlDoc *doc;
	int rc;

	if (text == NULL)
		return -EIO;
	cluster_open(&c);
	doc = xml_parse(text);
	rc = doc == NULL ? set_err(err, err_bytes, -EPROTO, "'virsh dumpxml' prints no XML") :
			   xml_first(&c.cib.pool, doc, (struct xml_query){ .path = xpath }) != NULL;
	xmlFreeDoc(doc);
	cluster_close(&c);
	free(text);
	return rc;
}

bool virsh_is_view(const char *uuid)
{
	char ignored[8];

	return virsh_has(uuid, "/domain/metadata/*[namespace-uri()='urn:remus-ha:view']", ignored,
			 sizeof(ignored)) > 0;
}

int virsh_do(const char *const *args, char *err, size_t err_bytes)
{
	int rc = virsh_prints(args, NULL, err, err_bytes);

	return rc < 0 ? rc : 0;
}

int virsh_qmp(const char *uuid, const char *command, int fd, json_t **value, char *err,
	      size_t err_bytes)
{
	char *text =
		run_with(fd == 0 ? ARGS("qemu-monitor-command", uuid, command) :
				   ARGS("qemu-monitor-command", uuid, "--pass-fds", "3", command),
			 fd, err, err_bytes);
	json_t *reply = text == NULL ? NULL : json_loads(text, 0, NULL);
	json_t *returned = json_object_get(reply, "return");
	int rc = text == NULL ? -EIO : 0;

	if (text != NULL && returned == NULL)
		rc = set_err(err, err_bytes, -EPROTO, "libvirt's QEMU answers %s with %.*s",
			     command, (int)strcspn(text, "\n"), text);
	if (value != NULL)
		*value = json_incref(returned);
	json_decref(reply);
	free(text);
	return rc;
}

int virsh_qemu_is(const char *uuid, const char *state, char *err, size_t err_bytes)
{
	json_t *value;
	int rc = virsh_qmp(uuid, "{\"execute\":\"query-status\"}", 0, &value, err, err_bytes);
	const char *found = json_string_value(json_object_get(value, "status"));

	if (rc == 0 && (found == NULL || strcmp(found, state) != 0))
		rc = set_err(err, err_bytes, -EPROTO, "libvirt's QEMU is %s, not %s",
			     found != NULL ? found : "in no known state", state);
	json_decref(value);
	return rc;
}
