/* SPDX-License-Identifier: GPL-2.0-or-later */
/* original.c - see original.h. */
#include "original.h"

#include <stdlib.h>
#include <unistd.h>

#include "export.h"
#include "import_domain.h"
#include "node/config_doc.h"
#include "source.h"
#include "util.h"

static int export_of(char **xml, const struct vm_config *c, unsigned int node, char *err,
		     size_t err_bytes)
{
	struct exported e;
	int rc = export_domain(&e, c, node, err, err_bytes);

	*xml = e.xml;
	free(e.notes);
	return rc;
}

/* This node's may differ from that of the import, so only the XML says whether the display is closed. */
static char *no_qemu_conf(char *err, size_t err_bytes)
{
	char *text = strdup("");

	if (text == nullptr)
		set_err(err, err_bytes, -ENOMEM, "out of memory");
	return text;
}

/* With the VM's name and nodes, from which an export derives a missing UUID. */
static int import_again(char **text, bool *locked, const char *saved, const struct vm_config *c,
			char *err, size_t err_bytes)
{
	struct import_host host = import_this_host;
	struct import_machine m = { .host = &host, .adopted = true };
	struct import_node nodes[3] = { { "a", "", true }, { "b", "192.0.2.2:1", false } };
	size_t bytes;
	FILE *f;
	int rc;

	snprintf(nodes[0].address, sizeof(nodes[0].address), "%s", c->listed[0].address);
	host.is_gone = NULL;	      /* an emptied drive is a change */
	host.has_backing_file = NULL; /* the disks are the VM's by now */
	host.qemu_conf = no_qemu_conf;
	import_name(&m, c->name);
	rc = import_here(&m, "the saved domain", strdup(saved), strlen(saved), err, err_bytes);
	f = rc < 0 ? NULL : open_memstream(text, &bytes);
	if (f != NULL)
		import_write(&m, nodes, "the saved domain", f);
	*locked = m.screen_locked;
	import_free(&m);
	if (rc < 0)
		return *err != '\0' ? rc : set_err(err, err_bytes, rc, "it cannot be imported");
	return f == NULL || fclose(f) != 0 ? set_err(err, err_bytes, -ENOMEM, "out of memory") : 0;
}

static int export_then(char **xml, bool *locked, const char *saved, const struct vm_config *c,
		       char *err, size_t err_bytes)
{
	struct vm_config *then = NULL;
	char *text = NULL;
	int rc = import_again(&text, locked, saved, c, err, err_bytes);

	if (rc == 0)
		rc = config_doc_load(&then, c->name, "the saved domain", text, false, err,
				     err_bytes);
	if (rc == 0)
		rc = export_of(xml, then, 0, err, err_bytes);
	vm_config_free(then);
	free(text);
	return rc;
}

static int export_now(char **xml, const struct vm_config *c, unsigned int node, char *err,
		      size_t err_bytes)
{
	struct vm_config *next = NULL;
	char path[PATH_MAX], *text = NULL;
	int rc = 0;

	snprintf(path, sizeof(path), "%s.next", c->path);
	if (access(path, F_OK) == 0 && (rc = config_doc_read(&text, path, err, err_bytes)) == 0)
		rc = config_doc_load(&next, c->name, path, text, false, err, err_bytes);
	if (rc == 0)
		rc = export_of(xml, next != NULL ? next : c, node, err, err_bytes);
	vm_config_free(next);
	free(text);
	return rc;
}

int original_domain(char **xml, const char *config_dir, const struct vm_config *c,
		    unsigned int node, char *err, size_t err_bytes)
{
	char path[PATH_MAX], *saved = NULL, *then = NULL, *now = NULL;
	bool locked = false;
	size_t bytes;
	int rc;

	snprintf(path, sizeof(path), "%s/%s" IMPORT_XML_SUFFIX, config_dir, c->name);
	rc = import_read(path, &saved, &bytes, err, err_bytes);
	if (rc == 0 && (export_then(&then, &locked, saved, c, err, err_bytes) < 0 ||
			export_now(&now, c, node, err, err_bytes) < 0))
		rc = -EINVAL;
	*xml = rc == 0 ? original_merge(saved, then, now, locked) : NULL;
	if (rc == 0 && *xml == NULL)
		rc = set_err(err, err_bytes, -EINVAL, "%s is not the output of 'virsh dumpxml'",
			     path);
	free(saved);
	free(then);
	free(now);
	return rc;
}
