/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * hand_back.c - see hand_back.h.  For a guest that keeps running:
 *
 *	protection off ─▶ maintenance ─▶ keep ─▶ restore, paused ─▶ NAME.kept is taken ─▶ resume ─▶ remove
 *	'───────────────────────── undone ─────────────────────'
 *
 * NAME.kept can be taken only once, by this command or by a remusd, so only one of them runs the guest.
 */
#include "hand_back.h"

#include <fcntl.h>
#include <stdlib.h>
#include <sys/file.h>
#include <unistd.h>

#include "node/node_files.h"
#include "cluster_tool.h"
#include "command/guardian.h"
#include "former_cluster.h"
#include "host_fit.h"
#include "import_domain.h"
#include "kept.h"
#include "node/node_group.h"
#include "original.h"
#include "private_file.h"
#include "qemu_files.h"
#include "save_image.h"
#include "source.h"
#include "util.h"
#include "virsh.h"

#define SAVE_DIR "/var/lib/libvirt/qemu/save"
#define POLL_MS 50
#define CLUSTER_MS 120000 /* for steps of Pacemaker that do not wait for the guest */
#define ERR(h) (h)->err, sizeof((h)->err)

struct hand_back {
	struct ctl ctl;
	bool reboots;
	struct removal_result *removal;
	struct vm_config *cfg;
	unsigned int node;
	struct exported domain;
	char *original;	   /* original.h; NULL: there is none */
	const char *clone; /* "": Pacemaker does not have it */
	bool runs, was_off;
	enum { AUTOSTART_UNKNOWN, AUTOSTART_OFF, AUTOSTART_ON } autostart;
	int queue; /* the agent's lock; its hook would resume a preserved guest at once */
	char xml[PATH_MAX], image[PATH_MAX];
	char err[1024];
};

static int ask(struct hand_back *h, json_t *request)
{
	json_t *reply = NULL;
	enum ctl_exit x = ctl_request(&h->ctl, request, &reply, ERR(h));

	json_decref(reply);
	return x == CTL_DONE ? 0 : -EIO;
}

static int set_meta(struct hand_back *h, const char *name, const char *value)
{
	return h->clone[0] == '\0' ? 0 : cluster_set_meta(h->clone, name, value, ERR(h));
}

static int await_cluster(struct hand_back *h)
{
	return h->clone[0] == '\0' ? 0 : cluster_await_vm(h->ctl.vm, CLUSTER_MS, ERR(h));
}

static uint64_t deadline(const struct hand_back *h)
{
	return now_boot_ms() + (uint64_t)h->ctl.timeout_ms;
}

/* ---- before the first change ---- */

static int find_guest(struct hand_back *h)
{
	const struct node_member *primary;
	struct node_group *g;
	int rc = 0;

	if (node_group_open(&g, &h->ctl, GROUP_CHANGE, NULL, ERR(h)) != CTL_DONE)
		return -EIO;
	primary = node_group_primary(g);
	h->runs = primary != NULL && status_view(primary->status).runs_guest;
	h->was_off = status_view(g->self->status).protection_off;
	if (h->runs && primary != g->self)
		rc = set_err(
			ERR(h), -EREMOTE,
			"the guest runs on %s: run the command there, or first 'remusctl move %s --to %s'",
			primary->node.name, h->ctl.vm, g->self->node.name);
	else if (h->runs && !h->reboots &&
		 (vm_config_tpm(h->cfg) != NULL || status_view(primary->status).guest_sleeps))
		rc = set_err(
			ERR(h), -ENOTSUP,
			"a guest that has a TPM, or sleeps, cannot keep running: add --reboot");
	node_group_close(g);
	return rc;
}

static int check_libvirt(struct hand_back *h)
{
	char uuid[UUID_LEN + 1];
	int rc = virsh_find(h->ctl.vm, uuid, ERR(h));

	if (rc == 0 && uuid[0] != '\0' && !virsh_is_view(uuid))
		return set_err(
			ERR(h), -EEXIST,
			"libvirt has a domain %s already: undefine it; or, if it is this VM, run 'remusctl remove %s'",
			h->ctl.vm, h->ctl.vm);
	if (rc == 0 &&
	    (rc = virsh_prints(ARGS("list", "--all", "--uuid"), h->domain.uuid, ERR(h))) > 0)
		return set_err(ERR(h), -EEXIST,
			       "libvirt has a domain with its UUID %s already: undefine it",
			       h->domain.uuid);
	/* Else libvirt may probe its emulators while the guest is paused. */
	if (rc == 0)
		rc = virsh_do(ARGS("capabilities"), ERR(h));
	return rc;
}

/* The VM's removal deletes the saved domain. */
static int find_original(struct hand_back *h)
{
	char path[PATH_MAX], *saved;
	size_t bytes;
	int rc;

	snprintf(path, sizeof(path), "%s/%s" IMPORT_XML_SUFFIX, h->ctl.config_dir, h->ctl.vm);
	rc = import_read(path, &saved, &bytes, ERR(h));
	if (rc < 0)
		return rc == -ENOENT ? 0 : rc;
	snprintf(path, sizeof(path), "%s/%s" IMPORT_XML_SUFFIX, h->cfg->state_dir, h->ctl.vm);
	rc = private_file_write(path, saved, bytes, ERR(h));
	if (strstr(saved, ORIGINAL_AUTOSTART_ON) != NULL)
		h->autostart = AUTOSTART_ON;
	else if (strstr(saved, ORIGINAL_AUTOSTART_OFF) != NULL)
		h->autostart = AUTOSTART_OFF;
	free(saved);
	if (rc < 0)
		return rc;
	ctl_warn("note: the domain as it was imported stays in %s", path);
	if (original_domain(&h->original, h->ctl.config_dir, h->cfg, h->node, ERR(h)) < 0)
		ctl_warn("warning: the domain is made from the configuration alone: %s", h->err);
	return 0;
}

/* ---- the domain ---- */

static int define(struct hand_back *h, const char *xml)
{
	int rc = private_file_write(h->xml, xml, strlen(xml), ERR(h));

	return rc < 0 ? rc : virsh_do(ARGS("define", h->xml), ERR(h));
}

/* That of remus-libvirt(7) has the name, until it is shut off and undefined. */
static int define_domain(struct hand_back *h)
{
	uint64_t end_ms = deadline(h);
	char uuid[UUID_LEN + 1];
	int rc;

	while ((rc = virsh_find(h->ctl.vm, uuid, ERR(h))) == 0 && uuid[0] != '\0' &&
	       virsh_is_view(uuid) && ctl_pause(end_ms, POLL_MS))
		(void)virsh_do(ARGS("undefine", uuid), ERR(h)); /* the define reports what stays */
	if (rc < 0 || (h->original != NULL && define(h, h->original) == 0))
		return rc;
	if (h->original != NULL)
		ctl_warn(
			"warning: the changes do not fit the original domain, so it is made from the configuration alone: %s",
			h->err);
	return define(h, h->domain.xml);
}

/* One that has never run. */
static int drop_domain(struct hand_back *h)
{
	const char *uuid = h->domain.uuid;
	int rc = virsh_prints(ARGS("list", "--uuid"), uuid, ERR(h));

	if (rc > 0)
		rc = virsh_do(ARGS("destroy", uuid), ERR(h));
	if (rc == 0)
		rc = virsh_prints(ARGS("list", "--all", "--uuid"), uuid, ERR(h));
	return rc <= 0 ? rc : virsh_do(ARGS("undefine", uuid, "--keep-nvram"), ERR(h));
}

static void restore_autostart(const struct hand_back *h)
{
	char why[600] = "remus-ha has no record of whether it did before";

	if (h->autostart == AUTOSTART_OFF ||
	    (h->autostart == AUTOSTART_ON &&
	     virsh_do(ARGS("autostart", h->domain.uuid), why, sizeof(why)) == 0))
		return;
	ctl_warn(
		"%s: the domain does not start with the host (%s): 'virsh autostart %s' changes that",
		h->autostart == AUTOSTART_ON ? "warning" : "note", why, h->ctl.vm);
}

/* While the clone is in maintenance or stopped, and before what depends on it would be stopped. */
static int return_resource(struct hand_back *h)
{
	if (h->clone[0] == '\0')
		return 0;
	return former_return(h->ctl.vm, h->cfg->listed[h->node].name, h->runs,
			     h->cfg->stored > 0 && !h->cfg->shared, ERR(h));
}

/* Autostart comes last: while the VM exists, a host that boots could start the guest twice. */
static int remove_vm(struct hand_back *h)
{
	if (vm_remove(&h->ctl, h->removal, ERR(h)) != CTL_DONE)
		return -EIO;
	restore_autostart(h);
	return 0;
}

/* ---- a guest that keeps running ---- */

static int preserve(struct hand_back *h)
{
	json_t *status = NULL;
	uint64_t end_ms;
	int rc;

	rc = protection_switch_off(&h->ctl, &status, ERR(h)) == CTL_DONE ?
		     set_meta(h, "maintenance", "true") :
		     -EIO;
	json_decref(status);
	if (rc == 0)
		rc = await_cluster(h);
	if (rc == 0 && h->queue >= 0 && flock(h->queue, LOCK_EX) < 0)
		rc = set_err(ERR(h), -errno, "cannot lock out the resource agent: %s",
			     strerror(errno));
	if (rc == 0)
		rc = ask(h, json_pack("{s:s}", "cmd", "keep"));
	for (end_ms = deadline(h); rc == 0 && node_has_remusd(h->ctl.vm);)
		if (!ctl_pause(end_ms, POLL_MS))
			rc = set_err(ERR(h), -ETIMEDOUT, "remusd does not exit");
	return rc;
}

static int transfer(struct hand_back *h)
{
	uint64_t bytes = vm_config_image_bytes(h->cfg);
	int rc = 0,
	    fd = open(h->image, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0600);

	if (fd < 0 || (fallocate(fd, 0, 0, (off_t)(bytes + bytes / 64 + QEMU_STATE_MAX)) < 0 &&
		       errno != EOPNOTSUPP))
		rc = set_err(ERR(h), -errno, "%s: %s", h->image, strerror(errno));
	if (rc == 0)
		rc = host_check_free_memory(bytes, ERR(h));
	if (rc == 0)
		rc = preserve(h);
	if (rc == 0)
		rc = save_image_write(h->cfg, h->node, fd, ERR(h));
	if (fd >= 0)
		close(fd);
	if (rc == 0)
		rc = define_domain(h);
	if (rc == 0)
		rc = virsh_do(ARGS("restore", h->image, "--paused"), ERR(h));
	if (rc == 0 && (rc = kept_take(h->cfg)) < 0)
		set_err(ERR(h), rc, "cannot take the preserved guest: %s", strerror(-rc));
	return rc;
}

static void release_agent(const struct hand_back *h)
{
	if (h->queue >= 0)
		(void)flock(h->queue, LOCK_UN); /* else the exit does it */
}

/* Until Pacemaker has the order to stop it, the maintenance keeps it from a cold boot. */
static int complete(struct hand_back *h)
{
	int rc = virsh_qemu_is(h->domain.uuid, "running", ERR(h));

	if (rc == -EPROTO)
		rc = virsh_do(ARGS("resume", h->domain.uuid), ERR(h));
	if (rc < 0)
		return rc;
	(void)unlink(
		h->image); /* the guest has left that state; the next export replaces the file */
	rc = return_resource(h);
	if (rc == 0)
		rc = set_meta(h, "target-role", "Stopped");
	release_agent(h);
	if (rc == 0)
		rc = set_meta(h, "maintenance", NULL);
	if (rc == 0)
		rc = await_cluster(h);
	return rc < 0 ? rc : remove_vm(h);
}

static int start_remusd(struct hand_back *h)
{
	char unit[VM_NAME_MAX + 16];

	snprintf(unit, sizeof(unit), "remusd@%s", h->ctl.vm);
	return cluster_do(access("/run/systemd/system", F_OK) == 0 ?
				  ARGS("systemctl", "start", unit) :
				  ARGS("remusd", "-c", h->cfg->path, h->ctl.vm),
			  ERR(h));
}

/* The guest is to resume even if libvirt does not answer.  remusd refuses "protect" until it has. */
static int undo(struct hand_back *h)
{
	uint64_t end_ms;
	int rc;

	if (drop_domain(h) < 0)
		ctl_warn("%s: destroy and undefine libvirt's domain, if there is one: %s",
			 h->ctl.vm, h->err);
	(void)unlink(h->image); /* it may not exist */
	release_agent(h);
	rc = h->clone[0] == '\0' && !node_has_remusd(h->ctl.vm) ? start_remusd(h) :
								  set_meta(h, "maintenance", NULL);
	if (rc < 0 || h->was_off)
		return rc;
	end_ms = deadline(h);
	do
		rc = ask(h, json_pack("{s:s, s:b}", "cmd", "protect", "on", true));
	while (rc < 0 && ctl_pause(end_ms, POLL_MS));
	return rc;
}

/* Only a domain that this command has not resumed is dropped. */
static int settle(struct hand_back *h, const char *cause)
{
	bool taken = !kept_waits(h->cfg) && !node_has_remusd(h->ctl.vm);
	int rc = taken ? complete(h) : undo(h);
	char trouble[sizeof(h->err)];

	memcpy(trouble, h->err, sizeof(trouble));
	if (rc < 0)
		return set_err(
			ERR(h), rc,
			"%s%sit is half done (%s): see INTERRUPTED EXPORT in remus-import(7)",
			cause, *cause != '\0' ? "; " : "", trouble);
	return taken ? 0 :
		       set_err(ERR(h), -ECANCELED,
			       "%s; the guest stays with remusd; with --reboot it is shut down, not migrated",
			       cause);
}

static void settle_interrupted(void *ctx)
{
	struct hand_back *h = ctx;

	if (settle(h, "interrupted") < 0)
		ctl_warn("%s: %s", h->ctl.vm, h->err);
	else
		ctl_tell(NEWS_CHANGE, "%s: remove: done; libvirt has the guest", h->ctl.vm);
}

static int hand_back_live(struct hand_back *h)
{
	char cause[sizeof(h->err)] = "", path[PATH_MAX];
	struct guardian guardian;
	int rc;

	snprintf(path, sizeof(path), "/run/remus/%s.queue", h->ctl.vm);
	if (h->clone[0] != '\0' && (h->queue = open(path, O_RDONLY | O_CLOEXEC)) < 0)
		return set_err(ERR(h), -errno, "%s: %s", path, strerror(errno));
	rc = guardian_start(&guardian, settle_interrupted, h, ERR(h));
	if (rc < 0)
		return rc;
	if (transfer(h) < 0)
		memcpy(cause, h->err, sizeof(cause));
	rc = settle(h, cause);
	guardian_dismiss(&guardian);
	return rc;
}

/* ---- a boot ---- */

static int ask_for_shutdown(struct hand_back *h, int wait_ms)
{
	struct ctl patient = h->ctl;
	json_t *reply = NULL;
	enum ctl_exit x;

	patient.timeout_ms = wait_ms;
	ctl_tell(NEWS_ASIDE, "%s: waiting for the guest to power down", patient.vm);
	x = ctl_request(&patient, json_pack("{s:s}", "cmd", "shutdown"), &reply, ERR(h));
	json_decref(reply);
	return x == CTL_DONE ? 0 : -EIO;
}

static int shut_down(struct hand_back *h)
{
	const int wait_ms = ctl_long_timeout_ms(&h->ctl);
	int rc;

	if (h->clone[0] == '\0')
		return ask_for_shutdown(h, wait_ms);
	rc = set_meta(h, "target-role", "Stopped");
	/* Whoever gives up here leaves the guest off, so --timeout can only lengthen the wait. */
	return rc < 0 ? rc :
			cluster_await_vm(h->ctl.vm, wait_ms > CLUSTER_MS ? wait_ms : CLUSTER_MS,
					 ERR(h));
}

/* The VM is removed only when libvirt has accepted it. */
static int hand_back_cold(struct hand_back *h)
{
	int rc = h->runs ? shut_down(h) : 0;

	if (rc == 0 && export_prepare(&h->ctl, h->cfg, &h->domain, ERR(h)) != CTL_DONE)
		rc = -EIO;
	if (rc == 0)
		rc = define_domain(h);
	if (rc == 0 && h->runs)
		rc = virsh_do(ARGS("start", h->domain.uuid), ERR(h));
	if (rc < 0 && h->runs)
		snprintf(h->err + strlen(h->err), sizeof(h->err) - strlen(h->err),
			 "; the guest is shut down: see INTERRUPTED EXPORT in remus-import(7)");
	if (rc == 0)
		rc = return_resource(h);
	return rc < 0 ? rc : remove_vm(h);
}

static int hand_back(struct hand_back *h)
{
	int rc = find_guest(h);

	h->node = node_self(h->cfg) < 0 ? 0 : (unsigned int)node_self(h->cfg);
	snprintf(h->xml, sizeof(h->xml), "/run/remus-%s.xml", h->ctl.vm);
	snprintf(h->image, sizeof(h->image), SAVE_DIR "/%s.remus", h->ctl.vm);
	if (rc == 0 && h->clone[0] != '\0')
		rc = cluster_check_remove(ERR(h));
	if (rc == 0)
		rc = export_domain(&h->domain, h->cfg, h->node, ERR(h));
	if (rc == 0)
		rc = check_libvirt(h);
	if (rc == 0 && h->clone[0] != '\0')
		rc = former_check_return(h->ctl.vm, ERR(h));
	if (rc == 0)
		rc = find_original(h);
	if (rc < 0)
		return rc;
	export_tell_notes(&h->ctl, h->cfg, h->domain.notes, h->original != NULL);
	rc = h->runs && !h->reboots ? hand_back_live(h) : hand_back_cold(h);
	(void)unlink(h->xml); /* it is in /run */
	return rc;
}

enum ctl_exit vm_hand_back(const struct ctl *ctl, bool reboot, struct hand_back_result *result,
			   char *err, size_t err_bytes)
{
	struct hand_back h = {
		.ctl = *ctl, .reboots = reboot, .removal = &result->removal, .queue = -1
	};
	char path[PATH_MAX];
	struct cluster cluster;
	int rc;

	snprintf(path, sizeof(path), "%s/%s.conf", ctl->config_dir, ctl->vm);
	if (vm_config_load_text(&h.cfg, path, err, err_bytes) < 0)
		return CTL_USAGE;
	rc = cluster_open_vm(&cluster, ctl->vm, ERR(&h));
	h.clone = cib_clone_of(&cluster.cib, cluster.resource);
	rc = rc < 0 ? rc : hand_back(&h);
	snprintf(err, err_bytes, "%s", h.err);
	result->runs = h.runs;
	if (h.queue >= 0)
		close(h.queue);
	cluster_close(&cluster);
	free(h.original);
	free(h.domain.xml);
	free(h.domain.notes);
	vm_config_free(h.cfg);
	return rc < 0 ? CTL_REFUSED : CTL_DONE;
}
