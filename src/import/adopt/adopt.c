/* SPDX-License-Identifier: GPL-2.0-or-later */
/* adopt.c - the command adopt; see adopt.h. */
#include <ctype.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "adopt.h"
#include "change/site/site.h"
#include "cluster_constraints.h"
#include "cluster_tool.h"
#include "command/guardian.h"
#include "durable_file.h"
#include "node/remote/remote.h"
#include "original.h"
#include "pacemaker_tools.h"
#include "source.h"
#include "virsh.h"

#define PATIENCE_MS 120000 /* for Pacemaker, and for a sync that makes no progress */
#define POLL_MS 500
#define VNC_PORT 5900

void adopt_say(const struct adopt *a, const char *format, ...)
{
	char line[PATH_MAX + 256];
	va_list ap;

	if (a->is_quiet)
		return;
	va_start(ap, format);
	vsnprintf(line, sizeof(line), format, ap);
	va_end(ap);
	ctl_tell(NEWS_CHANGE, "%s: %s", a->ctl.vm, line);
}

int adopt_note_obstacle(struct adopt *a, int rc)
{
	if (rc < 0) {
		ctl_warn("%s: %s", a->ctl.vm, a->err);
		a->obstacles++;
	}
	return 0;
}

/* ---- Pacemaker ---- */

/* `file`: a copy of the CIB; NULL: the cluster's. */
static int add_resource(struct adopt *a, const char *file)
{
	struct text_pool *p = &a->cluster.cib.pool;
	const char *config = pool_format(p, "config=%s", a->files.conf);
	int rc = cluster_do(PCS_CREATE_VM(a->resource, config, file), ERR(a));

	return rc == -ENOENT ?
		       cluster_create_vm(&a->cluster, a->resource, a->files.conf, file, ERR(a)) :
		       rc;
}

static int create_resource(struct adopt *a)
{
	const bool replaces = a->former[0] != '\0';

	if (!replaces)
		adopt_say(
			a,
			"pcs resource create %s ocf:remus:vm config=%s attributes=brief promotable",
			a->resource, a->files.conf);
	if (a->ctl.dry_run)
		return 0;
	if (cluster_note_known(&a->cluster, cluster_nodes(&a->cluster, NODES_CONFIGURED), ERR(a)) <
	    0)
		ctl_warn("warning: doctor will not notice a new node: %s", a->err);
	return replaces ? adopt_former_replace(a) : add_resource(a, NULL);
}

void adopt_tell_objections(const struct adopt *a, struct cib *c)
{
	EACH_ITEM(line, &c->pool, cib_constraint_objections(c, a->resource), "\n")
		ctl_warn("warning: %s", line);
}

static void tell_objections_in(const struct adopt *a, const char *path)
{
	char why[256];
	struct cib c;

	if (cib_read_file(&c, path, why, sizeof(why)) == 0)
		adopt_tell_objections(a, &c);
	else
		ctl_warn("warning: the constraints were not checked (%s): run 'remusctl doctor'",
			 why);
	cib_free(&c);
}

/* It comes after the point of no return, so it is rehearsed. */
static int try_resource(struct adopt *a)
{
	char path[] = "/run/remus-cib.XXXXXX";
	int rc, fd = mkostemp(path, O_CLOEXEC);
	struct cib c;

	if (fd < 0)
		return ADOPT_FAIL(a, -errno, "%s: %s", path, strerror(errno));
	rc = cib_read(&c, CIB_QUERY_MS, ERR(a));
	if (rc == 0 && xmlSaveFile(path, c.doc) < 0)
		rc = ADOPT_FAIL(a, -EIO, "cannot write %s", path);
	cib_free(&c);
	if (rc == 0)
		rc = add_resource(a, path);
	if (rc == 0)
		tell_objections_in(a, path);
	close(fd);
	(void)unlink(path); /* it is in /run */
	return rc;
}

/* The name of a resource default under which a new resource is never promoted, or NULL. */
static const char *halting_default(struct cib *c)
{
	if (is_one_of(pool_lower(&c->pool, cib_meta(c, "", "target-role")),
		      "stopped unpromoted slave"))
		return "target-role";
	if (xml_is_false(cib_meta(c, "", "is-managed")))
		return "is-managed";
	return xml_is_true(cib_meta(c, "", "maintenance")) ? "maintenance" : NULL;
}

static int check_cluster(struct adopt *a)
{
	const struct vm_config *c = a->conf.cfg;
	struct cluster *cluster = &a->cluster;
	int rc = cluster_check_node(cluster, a->self, ERR(a)), backups = 0;
	const char *halting;

	for (const struct vm_node *n = c->listed; rc == 0 && n < c->listed + c->nodes; n++) {
		backups += strcmp(n->name, a->self) != 0 &&
			   cluster_check_node(cluster, n->name, ERR(a)) == 0;
		if (!node_is_left_out(&a->ctl, n->name) &&
		    !(cluster_nodes(cluster, NODES_ONLINE) & cluster_named(cluster, n->name)))
			rc = ADOPT_FAIL(a, -EHOSTDOWN,
					"%s is offline: start it, or add --without %s", n->name,
					n->name);
	}
	if (rc == 0 && backups == 0)
		rc = -EHOSTDOWN;
	else if (rc == 0 && cluster_is(cluster, CLUSTER_IS_OPT_IN))
		rc = ADOPT_FAIL(
			a, -EINVAL,
			"with symmetric-cluster=false the resource needs constraints: use 'remusctl import'");
	else if (rc == 0 && (halting = halting_default(cluster_cib(cluster))) != NULL)
		rc = ADOPT_FAIL(
			a, -EINVAL,
			"with the resource default %s, Pacemaker would not run the VM: remove it "
			"with 'pcs resource defaults update %s='",
			halting, halting);
	else if (rc == 0 && cluster_is(cluster, CLUSTER_NEVER_FENCES))
		ctl_warn("warning: the cluster has no fencing: see remus-tutorial(7)");
	cluster_forget(cluster);
	return rc < 0 || a->former[0] != '\0' ? rc : try_resource(a);
}

/* ---- a domain ---- */

static const char *marker_path(const struct adopt *a, char path[PATH_MAX])
{
	snprintf(path, PATH_MAX, "%s/%s.adopting", a->ctl.config_dir, a->ctl.vm);
	return path;
}

/* The locked descriptor, or -errno. */
static int open_marker(struct adopt *a, int flags)
{
	char path[PATH_MAX];
	int rc, fd = open(marker_path(a, path), O_RDWR | O_CLOEXEC | flags, 0600);

	rc = fd < 0 || flock(fd, LOCK_EX | LOCK_NB) < 0 ? -errno : durable_file_sync_dir(path);
	if (rc == 0)
		return fd;
	if (fd >= 0)
		close(fd);
	if (rc == -EWOULDBLOCK || rc == -EEXIST)
		return ADOPT_FAIL(a, -EBUSY, "another command is adopting it: wait for its end");
	return ADOPT_FAIL(a, rc, "%s: %s", path, strerror(-rc));
}

/* As adopt_settle(), and a guest of remusd's gets its resource. */
static int settle(struct adopt *a)
{
	char path[PATH_MAX];
	int rc = a->conf.cfg == NULL ? adopt_former_release(a) : adopt_settle(a);

	if (rc >= 0 && (unlink(marker_path(a, path)) < 0 || durable_file_sync_dir(path) < 0))
		rc = ADOPT_FAIL(a, -EIO, "cannot remove %s", path);
	return rc > 0 && create_resource(a) < 0 ? -EIO : rc;
}

/* Adds to `cause`, which may be "". */
static int report_outcome(struct adopt *a, int settled, const char *cause)
{
	const char *source = a->way == ADOPT_XL ? "xl" : "libvirt";
	char trouble[sizeof(a->err)];

	memcpy(trouble, a->err, sizeof(trouble));
	if (settled < 0)
		return ADOPT_FAIL(
			a, settled,
			"%s%sit is half done (%s): 'remusctl adopt %s' completes or undoes it",
			cause, *cause != '\0' ? "; " : "", trouble, a->ctl.vm);
	if (a->guest_lost)
		return ADOPT_FAIL(
			a, -EIO,
			"the running guest was lost: remusd or its QEMU ended just after it had taken it from %s; "
			"Pacemaker boots the VM again, as after a power failure: see 'journalctl -t remusd'",
			source);
	return settled > 0 ?
		       0 :
		       ADOPT_FAIL(a, -ECANCELED, "%s; the domain stays with %s", cause, source);
}

static void settle_interrupted(void *ctx)
{
	struct adopt *a = ctx;
	char path[PATH_MAX];
	int rc;

	/* Without the marker the guest's side is settled, and Pacemaker may have moved it since. */
	if (a->former[0] == '\0' || access(marker_path(a, path), F_OK) == 0)
		rc = settle(a);
	else if (access(a->files.conf, F_OK) < 0)
		rc = 0;
	else
		rc = create_resource(a) < 0 ? -EIO : 1;
	if (report_outcome(a, rc, "interrupted") < 0)
		adopt_say(a, "%s", a->err);
}

static int note_autostart(struct adopt *a)
{
	int on = virsh_prints(ARGS("list", "--all", "--autostart", "--uuid"), a->domain.uuid,
			      ERR(a));
	char *xml;

	if (on < 0)
		return on;
	if (asprintf(&xml, "%s%s", a->domain.xml,
		     on > 0 ? ORIGINAL_AUTOSTART_ON : ORIGINAL_AUTOSTART_OFF) < 0)
		return ADOPT_FAIL(a, -ENOMEM, "out of memory");
	free(a->domain.xml);
	a->domain.xml = xml;
	return 0;
}

/* Both configurations name one file.  libvirt may have closed the display only for this run. */
static const struct import_machine *with_password(const struct adopt *a)
{
	if (a->way == ADOPT_LIVE && (a->running.screen_locked || !import_has_password(&a->machine)))
		return &a->running;
	return &a->machine;
}

static int take_domain(struct adopt *a)
{
	int rc, marker = open_marker(a, O_CREAT | O_EXCL);
	char cause[sizeof(a->err) + 64] = "";
	struct guardian guardian;
	bool installed;

	if (marker < 0)
		return marker;
	rc = guardian_start(&guardian, settle_interrupted, a, ERR(a));
	if (rc == 0) {
		installed = import_domain_password(with_password(a), ERR(a)) == 0 &&
			    adopt_install(a) == 0 && adopt_former_hold(a) == 0 &&
			    adopt_prepare_disks(a) == 0;
		if (!installed || adopt_switch(a) < 0)
			snprintf(cause, sizeof(cause), "%s%s", a->err,
				 installed && a->way == ADOPT_LIVE ?
					 "; with --reboot the guest is shut down, not migrated" :
					 "");
		rc = report_outcome(a, settle(a), cause);
		guardian_dismiss(&guardian);
	}
	close(marker);
	return rc;
}

static void forget_plan(struct adopt *a)
{
	config_doc_free(&a->conf);
	config_doc_free(&a->next);
	import_free(&a->machine);
	import_free(&a->running);
	free(a->domain.xml);
	a->domain = (struct import_domain){ .name = a->ctl.vm };
}

/* Of a command that has died with its guardian.  1: it is complete now; 0: nothing is left of it. */
static int settle_earlier(struct adopt *a)
{
	int rc, marker = open_marker(a, 0);

	if (marker < 0)
		return marker == -ENOENT ? 0 : marker;
	rc = a->ctl.dry_run ?
		     ADOPT_FAIL(
			     a, -EBUSY,
			     "an earlier adopt was interrupted: run it again without --dry-run") :
		     node_files_read(&a->files, &a->conf, &a->next, ERR(a));
	if (rc == 0 && a->conf.cfg != NULL && node_self(a->conf.cfg) >= 0) {
		memcpy(a->self, a->conf.cfg->listed[node_self(a->conf.cfg)].name, sizeof(a->self));
		a->way = a->conf.cfg->xl != NULL && xen_is_here() ? ADOPT_XL : ADOPT_LIVE;
		if (a->way == ADOPT_LIVE)
			rc = import_domain_fetch(&a->domain, a->ctl.config_dir, &a->machine,
						 ERR(a));
	}
	if (rc == 0)
		rc = settle(a);
	if (rc > 0 && a->guest_lost)
		rc = report_outcome(a, rc, "");
	forget_plan(a);
	cluster_forget(&a->cluster);
	close(marker);
	return rc;
}

/* ---- the command ---- */

static void tell_plan(const struct adopt *a)
{
	static const char *const ways[] = {
		[ADOPT_FILE] = "Pacemaker starts it",
		[ADOPT_COLD] = "the domain leaves libvirt, and boots",
		[ADOPT_REBOOT] = "the domain is shut down, leaves libvirt, and boots",
		[ADOPT_LIVE] = "the domain leaves libvirt while it runs",
		[ADOPT_XL] = "xl saves the domain, and remusd restores it",
	};
	const struct vm_config *c = a->conf.cfg;

	adopt_say(a, "plan: %s; %u nodes get %s", ways[a->way], c->nodes, a->files.conf);
	if (c->display != NULL)
		adopt_say(a, "VNC will listen on %.*s, port %ld",
			  (int)(strrchr(c->display, ':') - c->display), c->display,
			  VNC_PORT + strtol(strrchr(c->display, ':') + 1, NULL, 10));
	adopt_tell_disks(a);
	if (!c->node_witnesses && c->witnesses == 0 && (c->shared || !site_has_majority()))
		adopt_say(a, "a failover waits for fencing: see witness in remusctl(8)");
}

/* The nodes may have further ones. */
static int refuse_for_obstacles(struct adopt *a)
{
	int rc = adopt_reach_nodes(a);

	a->ctl.dry_run = a->is_quiet = true;
	(void)adopt_note_obstacle(a, rc < 0 ? rc : adopt_install(a));
	return ADOPT_FAIL(a, -ECANCELED, "nothing was changed");
}

static int adopt_new(struct adopt *a)
{
	int rc = settle_earlier(a);

	if (rc != 0)
		return rc;
	rc = adopt_plan(a);
	if (rc == 0)
		rc = check_cluster(a);
	if (rc < 0)
		return rc;
	if (mkdir(a->ctl.config_dir, 0755) < 0 && errno != EEXIST)
		return ADOPT_FAIL(a, -errno, "%s: %s", a->ctl.config_dir, strerror(errno));
	adopt_check_source(a);
	adopt_former_check(a);
	(void)adopt_note_obstacle(a, import_check_guards(&a->machine, a->lose, ERR(a)));
	if (a->obstacles > 0)
		return refuse_for_obstacles(a);
	tell_plan(a);
	rc = a->former[0] != '\0' ? adopt_former_rehearse(a) : 0;
	if (rc == 0 && a->domain.uuid[0] != '\0')
		rc = note_autostart(a);
	if (rc == 0)
		rc = adopt_reach_nodes(a);
	if (rc == 0 && a->way != ADOPT_FILE && !a->ctl.dry_run)
		return take_domain(a);
	if (rc == 0)
		rc = adopt_install(a);
	return rc < 0 ? rc : create_resource(a);
}

/* The VM has its resource.  An adopt that was interrupted may have left the former one. */
static int adopt_again(struct adopt *a)
{
	int rc = adopt_check_no_domain(a, a->files.conf);

	if (rc < 0)
		return rc;
	ctl_tell(NEWS_STEP, "%s: it is Pacemaker's resource %s already", a->ctl.vm,
		 a->cluster.resource);
	adopt_check_rivals(a);
	if (a->obstacles > 0)
		return ADOPT_FAIL(a, -EEXIST, "the guest could run twice");
	return a->former[0] == '\0' || a->ctl.dry_run ? 0 : adopt_former_replace(a);
}

static enum ctl_exit await_protection(struct adopt *a, json_t **status)
{
	const bool is_xen = a->conf.cfg != NULL && a->conf.cfg->xl != NULL;
	struct ctl ctl = a->ctl;
	uint64_t end_ms;
	enum ctl_exit x;

	if (!ctl.timeout_given)
		ctl.timeout_ms = PATIENCE_MS;
	end_ms = now_boot_ms() + (uint64_t)ctl.timeout_ms;
	do
		x = remote_open(&ctl.remote, &a->ctl, ERR(a));
	while (x == CTL_NO_ANSWER && ctl_pause(end_ms, POLL_MS));
	if (x == CTL_DONE && a->way == ADOPT_FILE && adopt_guard(a) < 0)
		x = CTL_REFUSED;
	if (x == CTL_DONE)
		x = protection_await(&ctl, status, ERR(a));
	remote_close(ctl.remote);
	if (x != CTL_DONE)
		snprintf(
			a->err + strlen(a->err), sizeof(a->err) - strlen(a->err),
			"; Pacemaker has the VM, and keeps trying: see 'pcs status'; 'remusctl %s %s%s' is the way back",
			is_xen ? "remove" : "export", ctl.vm, is_xen ? "" : " --to libvirt");
	return x;
}

static enum ctl_exit give_site_settings(struct adopt *a, enum ctl_exit protection)
{
	char why[sizeof(a->err)];

	if (protection != CTL_DONE || site_give(&a->ctl, why, sizeof(why)) == CTL_DONE)
		return protection;
	return set_err(
		ERR(a), CTL_REFUSED,
		"it runs with a backup, but lacks a setting of the site: %s; then run 'remusctl site setup'",
		why);
}

static json_t *describe_dry_run(const struct adopt *a)
{
	return json_pack("{s:b, s:s, s:b, s:s, s:s?, s:s*}", "ok", 1, "vm", a->ctl.vm, "live",
			 a->way == ADOPT_LIVE || a->way == ADOPT_XL, "resource", a->resource,
			 "configuration", a->conf.text, "replaces",
			 a->former[0] != '\0' ? a->former : NULL);
}

static enum ctl_exit adopt(struct adopt *a, json_t **result)
{
	int rc = cluster_open_vm(&a->cluster, a->ctl.vm, ERR(a));
	const char *resource = a->cluster.resource;

	adopt_former_identify(a);
	if (*resource != '\0' &&
	    (a->args.file != NULL || cib_is_disabled(&a->cluster.cib, resource)))
		rc = ADOPT_FAIL(
			a, -EEXIST,
			"it is Pacemaker's resource %s already: use 'pcs resource enable', 'remusctl apply' or 'remusctl remove'",
			resource);
	else if (*resource != '\0')
		rc = adopt_again(a);
	else if (rc == 0)
		rc = adopt_new(a);
	cluster_close(&a->cluster);
	if (rc < 0)
		return CTL_REFUSED;
	if (!a->ctl.dry_run) {
		adopt_share_original(a);
		return give_site_settings(a, await_protection(a, result));
	}
	*result = describe_dry_run(a);
	return *result != NULL ? CTL_DONE :
				 set_err(ERR(a), CTL_REFUSED,
					 "the configuration is not UTF-8, or memory is short");
}

enum ctl_exit vm_adopt(const struct ctl *ctl, const struct adopt_args *args, json_t **result,
		       char *err, size_t err_bytes)
{
	struct adopt a = { .ctl = *ctl, .args = *args, .domain.name = ctl->vm };
	enum ctl_exit x;

	if (args->lose != nullptr && guard_kinds_parse(args->lose, &a.lose, err, err_bytes) < 0)
		return CTL_USAGE;
	if (geteuid() != 0)
		return set_err(err, err_bytes, CTL_REFUSED, "run this as root");
	node_files_init(&a.files, ctl->config_dir, ctl->vm);
	/* An id in XML cannot begin with a digit. */
	snprintf(a.resource, sizeof(a.resource), "%s%s",
		 isalpha((unsigned char)ctl->vm[0]) ? "" : "vm-", ctl->vm);
	x = adopt(&a, result);
	snprintf(err, err_bytes, "%s", a.err);
	forget_plan(&a);
	return x;
}
