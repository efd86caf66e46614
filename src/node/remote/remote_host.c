/* SPDX-License-Identifier: GPL-2.0-or-later */
/* remote_host.c - what a node can offer to a VM. */
#include <inttypes.h>
#include <libgen.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/sysinfo.h>

#include "node/node_files.h"
#include "config_value.h"
#include "disk_image.h"
#include "host_fit.h"
#include "nwfilter.h"
#include "qemu_dry_run.h"
#include "qemu_process.h"
#include "remote.h"
#include "util.h"
#include "xen_needs.h"

static void put_cpu(struct host_reply *r, struct vm_config *cfg, bool nests)
{
	char model[QEMU_HOST_MODEL_BYTES], why[512] = "a file of the VM is missing";

	qemu_host_model(model);
	if (host_fit_omit_missing(cfg, cfg->self))
		r->cpu.features =
			message_own(r, qemu_dry_run_features(cfg, nests, why, sizeof(why)));
	r->cpu.head.is_set = true;
	r->cpu.kvm = qemu_uses_kvm(cfg);
	r->cpu.model = message_copy_text(r, model);
	if (r->cpu.features == NULL)
		r->cpu.why = message_copy_text(r, why);
}

/* Of the nearest directory that exists; -1: not known. */
static json_int_t free_bytes(const char *path)
{
	char copy[PATH_MAX], *dir = copy;
	struct statvfs fs;

	snprintf(copy, sizeof(copy), "%s", path);
	while (statvfs(dir, &fs) < 0) {
		if (errno != ENOENT || strlen(dir) <= 1)
			return -1;
		dir = dirname(dir);
	}
	return fs.f_blocks == 0 ? -1 : (json_int_t)(fs.f_bfree * fs.f_frsize);
}

static json_t *room_of(const char *path)
{
	struct disk_image i;

	if (disk_image_peek(path, &i) == 0 && i.device)
		return host_room_json(
			&(struct host_room){ .device = true, .bytes = (int64_t)i.bytes });
	return host_room_json(&(struct host_room){ .bytes = free_bytes(path) });
}

static void put_room(struct host_reply *r, const struct vm_config *cfg)
{
	char ignored[8];

	r->room = message_own(r, json_array());
	for (const struct vm_disk *d = cfg->disk; d < cfg->disk + cfg->disks; d++)
		json_array_append_new(r->room, d->readonly || d->shared ?
						       json_null() :
						       room_of(d->path[cfg->self]));
	r->has_memory = host_check_free_memory(cfg->memory_bytes, ignored, sizeof(ignored)) == 0;
}

/* null: there is none, or it cannot be read, which the check of the configuration reports. */
static json_t *checksum_of_filter(const struct vm_nic *n)
{
	struct nwfilter_needs needs;
	char ignored[8];

	if (n->filter[0] == '\0' || nwfilter_check(n, &needs, ignored, sizeof(ignored)) < 0)
		return json_null();
	return json_sprintf("%016" PRIx64, needs.checksum);
}

static int describe(struct node_call *c, struct vm_config *cfg, bool nests, struct host_reply *r)
{
	struct vm_config *copy;
	int rc = node_self(cfg);

	if (rc < 0)
		return NODE_FAIL(c, -ENOENT, "this host is not one of the VM's nodes");
	rc = vm_config_self(cfg, cfg->listed[rc].name, c->err, sizeof(c->err));
	if (rc < 0)
		return rc;
	put_room(r, cfg);
	r->filters = message_own(r, json_array());
	for (const struct vm_nic *n = cfg->nic; n < cfg->nic + cfg->nics; n++)
		if (json_array_append_new(r->filters, checksum_of_filter(n)) < 0)
			return NODE_FAIL(c, -ENOMEM, "out of memory");
	if (strcmp(cfg->driver, "qemu") != 0)
		return 0;
	copy = malloc(sizeof(*copy));
	if (copy == NULL)
		return NODE_FAIL(c, -ENOMEM, "out of memory");
	*copy = *cfg;
	put_cpu(r, copy, nests);
	free(copy);
	return 0;
}

static int serve_host(struct node_call *c, const struct host_request *q, struct host_reply *r)
{
	struct config_doc d = { 0 };
	int rc = config_doc_copy(&d, c->files->vm, c->files->conf, q->conf, NODE_ERR(c));

	if (rc == 0)
		rc = describe(c, d.cfg, q->nests, r);
	config_doc_free(&d);
	return rc;
}
NODE_DEFINE(host, "host", nullptr, NODE_CLUSTER);

static int serve_domains(struct node_call *c, const struct nothing *, struct domains_reply *r)
{
	r->domains = message_own(r, json_array());
	return xen_is_here() ? xen_domains_read(r->domains, NODE_ERR(c)) : 0;
}
NODE_DEFINE(domains, "domains", nullptr, NODE_CLUSTER);

/* remusd allocates all of the memory when it starts. */
static bool is_allocated(const struct vm_config *cfg)
{
	return strcmp(cfg->driver, "qemu") == 0 &&
	       (node_has_remusd(cfg->name) || node_has_preserved(cfg));
}

static int put_instance(struct node_call *c, json_t *vms, const char *name,
			const struct vm_config *cfg)
{
	struct statvfs fs;
	struct stat st;
	char device[32];
	json_t *j;

	if (strcmp(cfg->driver, "xen") == 0)
		return json_object_set_new(vms, name,
					   instance_memory_json(&(struct instance_memory){}));
	if (stat(cfg->ram_dir, &st) < 0 || statvfs(cfg->ram_dir, &fs) < 0)
		return NODE_FAIL(c, -EIO, "cannot examine %s, the ram_dir of %s: %s", cfg->ram_dir,
				 name, strerror(errno));
	snprintf(device, sizeof(device), "%ju", (uintmax_t)st.st_dev);
	j = instance_memory_json(&(struct instance_memory){ .bytes = vm_config_image_bytes(cfg),
							    .allocated = is_allocated(cfg),
							    .ram_dir = cfg->ram_dir,
							    .device = device,
							    .size = fs.f_blocks * fs.f_frsize,
							    .free = fs.f_bavail * fs.f_frsize });
	return json_object_set_new(vms, name, j) == 0 ? 0 : NODE_FAIL(c, -ENOMEM, "out of memory");
}

/* A node cannot run a VM whose configuration is missing or invalid there. */
static int put_vm(struct node_call *c, json_t *vms, const char *name)
{
	char path[PATH_MAX + VM_NAME_MAX + 8], ignored[8];
	struct vm_config *cfg;
	int rc = 0;

	if (!vm_name_ok(name))
		return NODE_FAIL(c, -EBADMSG, "the request has an invalid name of a VM");
	snprintf(path, sizeof(path), "%s/%s.conf", c->files->dir, name);
	if (vm_config_load_text(&cfg, path, ignored, sizeof(ignored)) == 0 && node_self(cfg) >= 0)
		rc = put_instance(c, vms, name, cfg);
	vm_config_free(cfg);
	return rc;
}

static int serve_memory(struct node_call *c, const struct memory_request *q, struct memory_reply *r)
{
	struct sysinfo info = { 0 };
	int rc = 0;

	r->vms = message_own(r, json_object());
	for (size_t i = 0; rc == 0 && i < json_array_size(q->vms); i++)
		rc = put_vm(c, r->vms, json_string_value(json_array_get(q->vms, i)));
	sysinfo(&info); /* fails only for a bad address */
	r->bytes = (uint64_t)info.totalram * info.mem_unit;
	return rc;
}
NODE_DEFINE(memory, "memory", nullptr, NODE_CLUSTER);
