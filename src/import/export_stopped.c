/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * export_stopped.c - the command export.
 *
 *	the XML ─▶ is it shut down? ─▶ each node's disks ─▶ are these the newest? ─▶ TPM ─▶ print
 *
 * The VM stays on its nodes until `remusctl remove`, and can boot there again.
 */
#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#include "change/remove.h"
#include "disk_file.h"
#include "export.h"
#include "export_choice.h"
#include "hand_back.h"
#include "import_domain.h"
#include "original.h"
#include "tpm_copy.h"
#include "util.h"

static int check_unused(const struct vm_config *c, unsigned int node, char *err, size_t err_bytes)
{
	for (const struct vm_disk *d = c->disk; d < c->disk + c->disks; d++) {
		struct disk_file f = { .fd = -1 };
		int rc = d->readonly ? 0 : disk_file_open(&f, vm_disk_path(d, node));

		disk_file_close(&f);
		if (rc == -EWOULDBLOCK || rc == -EBUSY)
			return set_err(
				err, err_bytes, rc,
				"disk %s is in use: stop the program that has it, or unmount it",
				vm_disk_path(d, node));
		if (rc < 0 && rc != -EINVAL) /* a qcow2 image may have any size */
			return set_err(err, err_bytes, rc, "cannot open disk %s: %s",
				       vm_disk_path(d, node), strerror(-rc));
	}
	return 0;
}

static enum ctl_exit check_nodes(struct node_group *g, const struct vm_config *c, char *err,
				 size_t err_bytes)
{
	struct cluster cluster;
	struct last_holder last;
	struct export_node node[NODE_GROUP_MAX];
	enum ctl_exit x = CTL_DONE;

	if (cluster_open_vm(&cluster, c->name, err, err_bytes) < 0 ||
	    ctl_check_stopped(g, &cluster, err, err_bytes) < 0)
		x = CTL_REFUSED;
	for (unsigned int i = 0; x == CTL_DONE && i < g->members; i++)
		x = ctl_ask_disks(g, &g->member[i], &node[i], err, err_bytes);
	if (x == CTL_DONE && ctl_find_last(g, &cluster, &last, err, err_bytes) < 0)
		x = CTL_REFUSED;
	cluster_close(&cluster);
	if (x == CTL_DONE && export_choose(c, node, g->members, &node[g->self - g->member], &last,
					   err, err_bytes) < 0)
		x = CTL_REFUSED;
	return x;
}

void export_tell_notes(const struct ctl *ctl, const struct vm_config *c, char *notes,
		       bool is_original)
{
	char path[PATH_MAX], *save = NULL;

	for (char *l = strtok_r(notes, "\n", &save); l != NULL; l = strtok_r(NULL, "\n", &save))
		ctl_warn("note: %s", l);
	snprintf(path, sizeof(path), "%s.next", c->path);
	if (!is_original && access(path, F_OK) == 0)
		ctl_warn("note: not carried over: the changes in %s, which wait for the next boot",
			 path);
	snprintf(path, sizeof(path), "%s/%s" IMPORT_XML_SUFFIX, ctl->config_dir, c->name);
	if (!is_original && access(path, F_OK) == 0)
		ctl_warn("note: the devices that the import left out are in %s, "
			 "until the VM is removed",
			 path);
	if (vm_config_tpm(c) != NULL)
		ctl_warn("note: the TPM's PCRs may differ under libvirt: have the recovery "
			 "key of BitLocker or LUKS ready");
}

static void warn_of_start(const struct ctl *ctl, const struct vm_config *c)
{
	if (ctl->dry_run)
		ctl_warn(
			"dry run: do not start this domain: the disks here may be stale or in use");
	else
		ctl_warn("run 'remusctl remove %s' before you start the domain, "
			 "and start it on this node",
			 c->name);
}

static enum ctl_exit prepare(struct node_group *g, const struct vm_config *c,
			     const struct exported *e, char *err, size_t err_bytes)
{
	const struct vm_disk *tpm = vm_config_tpm(c);
	unsigned int node = node_self(c) < 0 ? 0 : (unsigned int)node_self(c);
	enum ctl_exit x = check_nodes(g, c, err, err_bytes);

	if (x == CTL_DONE &&
	    (check_unused(c, node, err, err_bytes) < 0 ||
	     (tpm != NULL && tpm_copy_out(vm_disk_path(tpm, node), e->uuid, err, err_bytes) < 0)))
		x = CTL_REFUSED;
	return x;
}

enum ctl_exit export_prepare(const struct ctl *ctl, const struct vm_config *c,
			     const struct exported *e, char *err, size_t err_bytes)
{
	struct node_group *g;
	enum ctl_exit x = node_group_open(&g, ctl, GROUP_CHANGE, NULL, err, err_bytes);

	if (x == CTL_DONE)
		x = prepare(g, c, e, err, err_bytes);
	node_group_close(g);
	return x;
}

/* `g` is NULL in a dry run. */
static enum ctl_exit export_vm(const struct ctl *ctl, struct node_group *g,
			       const struct vm_config *c, bool for_libvirt, char **xml, char *err,
			       size_t err_bytes)
{
	int self = node_self(c);
	unsigned int node = self < 0 ? 0 : (unsigned int)self; /* a dry run works on any host */
	char *original = NULL;
	struct exported e;
	int rc;
	enum ctl_exit x = export_domain(&e, c, node, err, err_bytes) < 0 ? CTL_USAGE : CTL_DONE;

	if (x == CTL_DONE && g != NULL)
		x = prepare(g, c, &e, err, err_bytes);
	if (x == CTL_DONE && for_libvirt &&
	    (rc = original_domain(&original, ctl->config_dir, c, node, err, err_bytes)) < 0 &&
	    rc != -ENOENT)
		ctl_warn("warning: the domain is made from the configuration alone: %s", err);
	if (x == CTL_DONE) {
		export_tell_notes(ctl, c, e.notes, original != NULL);
		if (!for_libvirt)
			warn_of_start(ctl, c);
		*xml = strdup(original != NULL ? original : e.xml);
		if (*xml == NULL)
			x = set_err(err, err_bytes, CTL_REFUSED, "out of memory");
	}
	free(original);
	free(e.xml);
	free(e.notes);
	return x;
}

enum ctl_exit vm_export(const struct ctl *ctl, bool for_libvirt, char **xml, char *err,
			size_t err_bytes)
{
	struct node_group *g = NULL;
	struct vm_config *c = NULL;
	enum ctl_exit x = CTL_DONE;
	char path[PATH_MAX];

	if (!ctl->dry_run)
		x = node_group_open(&g, ctl, GROUP_CHANGE, NULL, err, err_bytes);
	snprintf(path, sizeof(path), "%s/%s.conf", ctl->config_dir, ctl->vm);
	if (x == CTL_DONE && vm_config_load_text(&c, path, err, err_bytes) < 0)
		x = CTL_USAGE;
	if (x == CTL_DONE)
		x = export_vm(ctl, g, c, for_libvirt, xml, err, err_bytes);
	vm_config_free(c);
	node_group_close(g);
	return x;
}
