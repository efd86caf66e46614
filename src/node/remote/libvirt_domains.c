/* SPDX-License-Identifier: GPL-2.0-or-later */
/* libvirt_domains.c - see libvirt_domains.h. */
#include "libvirt_domains.h"

#include <fcntl.h>
#include <fnmatch.h>
#include <stdlib.h>
#include <unistd.h>

#include "cluster_tool.h"
#include "read_file.h"
#include "util.h"
#include "xen_twin.h"
#include "xml_query.h"

#define XML_BYTES_MAX ((size_t)10 << 20)
#define DOMAIN "(/domain | /domstatus/domain)"

/* ---- reading ---- */

/* A text that is no UTF-8 cannot be a VM's, and is left out. */
static json_t *texts(struct text_pool *p, xmlDoc *doc, const char *path)
{
	json_t *all = pool_need(p, json_array());

	EACH_FOUND(n, p, doc, .path = path) {
		xmlChar *text = pool_need(p, xmlNodeGetContent(n));

		(void)json_array_append_new(all, json_string((const char *)text));
		xmlFree(text);
	}
	return all;
}

static int add_domain(struct text_pool *p, xmlDoc *doc, json_t *all)
{
	const char *uuid = xml_texts(p, doc, (struct xml_query){ .path = DOMAIN "/uuid" });
	json_t *d;

	if (*uuid == '\0' ||
	    xml_first(p, doc,
		      (struct xml_query){ .path = DOMAIN
					  "/metadata/*[namespace-uri()='urn:remus-ha:view']" }) !=
		    NULL)
		return 0;
	d = json_pack(
		"{s:s, s:s, s:o, s:o}", "uuid", uuid, "name",
		xml_texts(p, doc, (struct xml_query){ .path = DOMAIN "/name" }), "macs",
		texts(p, doc, DOMAIN "/devices/interface/mac/@address"), "disks",
		texts(p, doc,
		      DOMAIN
		      "/devices/disk[not(readonly)]/source/@*[name()='file' or name()='dev']"));
	for (size_t i = 0; i < json_array_size(all); i++)
		if (json_equal(json_array_get(all, i), d)) {
			json_decref(d);
			return 0;
		}
	return json_array_append_new(all, d) < 0 ? -ENOMEM : 0;
}

/* libvirt ignores a file that is no domain, too. */
static int add_file(struct text_pool *p, int dir, const char *name, json_t *all)
{
	int fd = openat(dir, name, O_RDONLY | O_CLOEXEC), rc;
	char *text = NULL;
	size_t bytes;
	xmlDoc *doc;

	if (fd < 0)
		return errno == ENOENT ? 0 : -errno;
	rc = read_to_end(fd, XML_BYTES_MAX, &text, &bytes);
	close(fd);
	doc = xml_parse(text);
	if (rc == 0)
		rc = add_domain(p, doc, all);
	xmlFreeDoc(doc);
	free(text);
	return rc;
}

static int add_directory(struct text_pool *p, const char *path, json_t *all, char *err,
			 size_t err_bytes)
{
	DIR_AUTO DIR *dir = opendir(path);
	const struct dirent *e = NULL;
	int rc = dir == NULL && errno != ENOENT ? -errno : 0;

	while (rc == 0 && dir != NULL && (e = readdir(dir)) != NULL)
		if (fnmatch("*.xml", e->d_name, FNM_PERIOD) == 0)
			rc = add_file(p, dirfd(dir), e->d_name, all);
	if (rc < 0)
		set_err(err, err_bytes, rc, "cannot read libvirt's domains: %s/%s: %s", path,
			e != NULL ? e->d_name : "", strerror(-rc));
	return rc;
}

int libvirt_domains_read(json_t *all, char *err, size_t err_bytes)
{
	struct cluster c; /* for its pool */
	int rc;

	cluster_open(&c);
	rc = add_directory(&c.cib.pool, "/etc/libvirt/qemu", all, err, err_bytes);
	if (rc == 0)
		rc = add_directory(&c.cib.pool, "/run/libvirt/qemu", all, err, err_bytes);
	cluster_close(&c);
	return rc;
}

static int serve_libvirt(struct node_call *c, const struct nothing *, struct domains_reply *r)
{
	r->domains = message_own(r, json_array());
	return libvirt_domains_read(r->domains, NODE_ERR(c));
}
NODE_DEFINE(libvirt, "libvirt", nullptr, NODE_CLUSTER);

/* ---- comparing ---- */

static const char *uuid_of(const struct vm_config *c)
{
	for (char **arg = c->qemu_args; arg != NULL && arg[0] != NULL; arg++)
		if (strcmp(arg[0], "-uuid") == 0)
			return arg[1];
	return NULL;
}

static bool is_same_path(const char *a, const char *b)
{
	return strcmp(a, b) == 0;
}

bool libvirt_twin(const struct vm_config *c, unsigned int node, const json_t *domain, bool is_here,
		  char *line, size_t bytes)
{
	json_t *guest = json_pack("{s:s*, s:[], s:[]}", "uuid", uuid_of(c), "macs", "disks");
	enum xen_likeness l;
	const char *what;

	for (unsigned int i = 0; i < c->nics; i++)
		(void)json_array_append_new(json_object_get(guest, "macs"),
					    json_string(c->nic[i].mac));
	for (const struct vm_disk *d = c->disk; d < c->disk + c->disks; d++)
		if (!d->readonly)
			(void)json_array_append_new(json_object_get(guest, "disks"),
						    json_string(vm_disk_path(d, node)));
	l = xen_likeness(guest, domain, is_here ? node_same_file : is_same_path, &what);
	json_decref(guest);
	if (l != XEN_UNLIKE)
		snprintf(
			line, bytes,
			"libvirt's domain %s has the same %s (%s), and would be a second copy of the "
			"guest: virsh undefine --keep-nvram %s",
			host_domain_of(domain).name, xen_likeness_to_str(l), what,
			host_domain_of(domain).uuid);
	return l != XEN_UNLIKE;
}
