/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * adopt_switch.c - the guest goes from libvirt's QEMU to remusd's.
 *
 * QEMU migrates the running guest into a pipe.  Afterwards it is paused, has unlocked its disks, and
 * can still resume (runstate "postmigrate"; qmp_cont() in monitor/qmp-cmds.c).  libvirt's own commands
 * for that would end it.  The resource agent starts remusd, so that Pacemaker finds it as its own.
 */
#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "adopt.h"
#include "arrival.h"
#include "node/node_files.h"
#include "cluster_tool.h"
#include "host_fit.h"
#include "kept.h"
#include "owner_lock.h"
#include "pacemaker_tools.h"
#include "private_file.h"
#include "qemu_clock.h"
#include "qemu_files.h"
#include "qemu_migration.h"
#include "store_process.h"
#include "virsh.h"

#define POLL_MS 200
#define SHUTDOWN_MS 300000
#define PIPE_BYTES (1 << 20)
#define EXIT_REASON "ocf-exit-reason:"
#define QMP(name, arguments) "{\"execute\":\"" name "\",\"arguments\":{" arguments "}}"

static int tell_qemu(struct adopt *a, const char *command, int fd)
{
	return virsh_qmp(a->domain.uuid, command, fd, NULL, ERR(a));
}

/* 1, 0 or -errno. */
static int domain_is_active(struct adopt *a)
{
	return a->domain.uuid[0] == '\0' ?
		       0 :
		       virsh_prints(ARGS("list", "--uuid"), a->domain.uuid, ERR(a));
}

/* ---- remusd ---- */

static int run_agent(struct adopt *a, const char *action)
{
	char resource[128], config[PATH_MAX + 32], node[128], text[4096] = "";
	const char *why;
	int rc;

	snprintf(resource, sizeof(resource), "OCF_RESOURCE_INSTANCE=%s", a->resource);
	snprintf(config, sizeof(config), "OCF_RESKEY_config=%s", a->files.conf);
	snprintf(node, sizeof(node), "OCF_RESKEY_CRM_meta_on_node=%s", a->self);
	rc = child_run(&(struct child_run){
		.argv = ARGS("env", resource, config, node, ("OCF_ROOT=" REMUS_OCFDIR),
			     "OCF_RESKEY_attributes=brief", "ADOPTING=true",
			     "OCF_RESKEY_CRM_meta_clone_max=2",
			     "OCF_RESKEY_CRM_meta_promoted_max=1", "HA_LOGFACILITY=daemon",
			     (REMUS_OCFDIR "/resource.d/remus/vm"), action),
		.in = CHILD_NULL,
		.out = CHILD_NULL,
		.err = CHILD_CAPTURE,
		.text = text,
		.text_bytes = sizeof(text) });
	if (rc == 0)
		return 0;
	why = strstr(text, EXIT_REASON) != NULL ? strstr(text, EXIT_REASON) + strlen(EXIT_REASON) :
						  text;
	return ADOPT_FAIL(a, -EIO, "cannot %s remusd: %.*s", action, (int)strcspn(why, "\n"),
			  rc < 0 ? strerror(-rc) : why);
}

/* No other node has a remusd yet. */
static int start_guest(struct adopt *a, int timeout_ms)
{
	struct ctl ctl = a->ctl;
	json_t *reply = NULL;
	int rc = run_agent(a, "start");

	ctl.timeout_ms = timeout_ms;
	if (rc == 0 &&
	    ctl_request(&ctl, json_pack("{s:s, s:b}", "cmd", "start", "peer_is_dead", true), &reply,
			ERR(a)) != CTL_DONE)
		rc = -EIO;
	json_decref(reply);
	return rc;
}

/* ---- a running guest ---- */

/* The guest is paused, so it is better given back than kept waiting. */
static int resume_guest(struct adopt *a, uint64_t paused_ns)
{
	int rc = start_guest(a, a->ctl.timeout_ms);
	char took[32];

	if (rc == 0)
		adopt_say(a, "the guest runs under remusd, after a pause of %s",
			  show_us((long long)(now_mono_ns() - paused_ns) / 1000, took,
				  sizeof(took)));
	return rc;
}

static int switch_from_xl(struct adopt *a)
{
	uint64_t paused_ns = now_mono_ns();
	int rc = host_check_free_memory(a->conf.cfg->memory_bytes, ERR(a));

	if (rc == 0)
		rc = adopt_xen_save(a);
	return rc < 0 ? rc : resume_guest(a, paused_ns);
}

static void show_progress(void *ctx, uint64_t bytes)
{
	const struct adopt *a = ctx;
	const uint64_t all = a->conf.cfg->memory_bytes;

	ctl_tell_copy("from libvirt:", a->ctl.vm, min_u64(bytes, all - 1), all);
}

/* libvirt sets its own values before each migration. */
static int begin_migration(struct adopt *a, int fd)
{
	int rc = tell_qemu(
		a,
		QMP("migrate-set-capabilities",
		    "\"capabilities\":[{\"capability\":\"auto-converge\",\"state\":true}]"),
		0);

	if (rc == 0)
		rc = tell_qemu(a, QMP("migrate-set-parameters", "\"max-bandwidth\":1099511627776"),
			       0);
	if (rc == 0)
		rc = tell_qemu(a, QMP("getfd", "\"fdname\":\"remus\""), fd);
	return rc < 0 ? rc : tell_qemu(a, QMP("migrate", "\"uri\":\"fd:remus\""), 0);
}

static int receive(struct adopt *a, struct qemu_migration *m)
{
	static char buffer[PIPE_BYTES];
	int ends[2], rc;
	FILE *f;

	if (pipe2(ends, O_CLOEXEC) < 0)
		return ADOPT_FAIL(a, -errno, "pipe: %s", strerror(errno));
	(void)fcntl(ends[0], F_SETPIPE_SZ, PIPE_BYTES); /* only faster */
	f = fdopen(ends[0], "r");
	rc = f == NULL ? ADOPT_FAIL(a, -ENOMEM, "out of memory") : begin_migration(a, ends[1]);
	close(ends[1]);
	if (f == NULL) {
		close(ends[0]);
		return rc;
	}
	setbuffer(f, buffer, sizeof(buffer));
	if (rc == 0)
		rc = qemu_migration_read(m, f, ERR(a));
	ctl_end_progress();
	(void)fclose(f); /* it was only read */
	return rc;
}

static int offer(struct adopt *a, struct qemu_migration *m, struct qemu_tail tail, int ram_fd)
{
	const struct vm_config *c = a->conf.cfg;
	int rc = virsh_qemu_is(a->domain.uuid, "postmigrate", ERR(a));

	if (rc < 0)
		return rc;
	snprintf(tail.machine, sizeof(tail.machine), "%s", c->machine);
	m->state_bytes += qemu_tail_put(m->state + m->state_bytes, &tail);
	rc = mkdir(c->run_dir, 0755) < 0 && errno != EEXIST ?
		     -errno :
		     arrival_offer(c, ram_fd, m->state, m->state_bytes);
	return rc < 0 ? ADOPT_FAIL(a, rc, "%s: %s", c->run_dir, strerror(-rc)) : 0;
}

/* 1, 0 or -errno.  Before 9.0, QEMU can miss what an emulated vCPU writes during a migration:
 * cpu_physical_memory_sync_dirty_bitmap() does not reset its TLB. */
static int may_run_while_copied(struct adopt *a)
{
	json_t *version;
	int major, rc;

	if (!a->running.emulated)
		return 1;
	rc = virsh_qmp(a->domain.uuid, QMP("query-version", ""), 0, &version, ERR(a));
	if (rc < 0)
		return rc;
	rc = json_unpack(version, "{s:{s:i}}", "qemu", "major", &major) == 0 ?
		     major >= 9 :
		     ADOPT_FAIL(a, -EPROTO, "QEMU does not tell its version");
	json_decref(version);
	return rc;
}

static int migrate(struct adopt *a, const struct qemu_files *files, bool runs)
{
	struct qemu_migration m = { .ram = files->ram,
				    .main_bytes = a->conf.cfg->memory_bytes,
				    .vram_bytes = vm_config_vram_bytes(a->conf.cfg),
				    .progress = show_progress,
				    .ctx = a };
	int rc = runs ? receive(a, &m) : tell_qemu(a, QMP("stop", ""), 0);
	const struct qemu_tail tail = { .emulator = "libvirt", .stamp = qemu_clock_now() };
	uint64_t paused_ns = now_mono_ns();

	if (rc == 0 && !runs)
		rc = receive(a, &m);
	if (rc == 0)
		rc = offer(a, &m, tail, files->ram_fd);
	if (rc == 0)
		rc = adopt_note_paused_writer(a);
	free(m.state);
	return rc < 0 ? rc : resume_guest(a, paused_ns);
}

static int switch_live(struct adopt *a)
{
	const struct vm_config *c = a->conf.cfg;
	uint64_t bytes = vm_config_image_bytes(c);
	struct qemu_files files;
	const int runs = may_run_while_copied(a);
	int rc = runs < 0 ? runs : host_check_free_memory(bytes, ERR(a));

	if (rc == 0)
		rc = private_file_write(a->domain.saved, a->domain.xml, strlen(a->domain.xml),
					ERR(a));
	if (rc < 0 ||
	    (rc = qemu_files_create(&files, c->ram_dir, c->name, bytes, NULL, ERR(a))) < 0)
		return rc;
	if (fallocate(files.ram_fd, 0, 0, (off_t)bytes) < 0)
		rc = ADOPT_FAIL(a, -errno, "cannot reserve the guest's memory in %s: %s",
				c->ram_dir, strerror(errno));
	else
		rc = migrate(a, &files, runs > 0);
	qemu_files_free(&files);
	return rc;
}

/* ---- a boot ---- */

static int shut_down(struct adopt *a)
{
	int ms = a->ctl.timeout_given ? a->ctl.timeout_ms : SHUTDOWN_MS;
	uint64_t end_ms = now_boot_ms() + (uint64_t)ms;
	int rc = virsh_do(ARGS("shutdown", a->domain.uuid), ERR(a));

	if (rc < 0)
		return rc;
	adopt_say(a, "waiting for the guest to shut down");
	do
		rc = domain_is_active(a);
	while (rc > 0 && ctl_pause(end_ms, POLL_MS));
	return rc <= 0 ?
		       rc :
		       ADOPT_FAIL(
			       a, -ETIMEDOUT,
			       "the guest has not shut down in %d s: run the command again when it has",
			       ms / 1000);
}

int adopt_switch(struct adopt *a)
{
	int rc = a->way == ADOPT_REBOOT ? shut_down(a) : 0;

	if (a->way == ADOPT_LIVE)
		return switch_live(a);
	if (a->way == ADOPT_XL)
		return switch_from_xl(a);
	if (rc == 0)
		rc = import_domain_save(&a->domain, &a->machine, ERR(a));
	if (rc == 0)
		rc = start_guest(a, ctl_long_timeout_ms(&a->ctl));
	if (rc == 0)
		adopt_say(a, "the guest boots under remusd");
	return rc;
}

/* ---- either side keeps it ---- */

/* 1, 0 or -errno. */
static int remusd_runs_guest(struct adopt *a)
{
	json_t *status = NULL;
	int rc;

	if (!node_has_remusd(a->ctl.vm))
		return 0;
	rc = ctl_request(&a->ctl, json_pack("{s:s}", "cmd", "status"), &status, ERR(a)) !=
			     CTL_DONE ?
		     -EIO :
		     status_view(status).runs_guest;
	json_decref(status);
	return rc;
}

/* After a crash of remusd its keeper preserves the guest, and the agent's hook starts the next one. */
static bool may_resume(const struct vm_config *c)
{
	char path[PATH_MAX];
	int lock = open(kept_path(path, c, ".lock"), O_RDONLY | O_CLOEXEC);
	bool has_keeper = lock >= 0 && owner_lock_is_orphaned(lock);

	if (lock >= 0)
		close(lock);
	return has_keeper || !kept_facts(c).empty;
}

/* remusd has claimed the guest.  Even if it is lost, libvirt's copy must not resume: the guest may have
 * written to the disks.  A remusd that is dying has a socket, but does not answer.  1 or -errno. */
static int see_after_guest(struct adopt *a)
{
	uint64_t end_ms = now_boot_ms() + (uint64_t)a->ctl.timeout_ms;
	bool waits;
	int rc;

	do {
		waits = may_resume(a->conf.cfg);
		rc = remusd_runs_guest(a);
	} while ((rc < 0 || (rc == 0 && (waits || may_resume(a->conf.cfg)))) &&
		 ctl_pause(end_ms, POLL_MS));
	a->guest_lost = rc == 0 && !node_has_preserved(a->conf.cfg);
	return rc < 0 ? rc : 1;
}

/* 1, 0 or -errno.  Without run_dir no remusd has started. */
static int remusd_has_guest(struct adopt *a)
{
	int rc = arrival_claim(a->conf.cfg, ARRIVAL_SOURCE);

	if (rc == -EEXIST || rc == -ENOENT)
		return rc == -EEXIST ? see_after_guest(a) : 0;
	if (rc < 0 && arrival_waits(a->conf.cfg))
		return ADOPT_FAIL(a, rc, "%s: %s", a->conf.cfg->run_dir, strerror(-rc));
	return arrival_waits(a->conf.cfg) ? 0 : remusd_runs_guest(a);
}

static int end_arrival(struct adopt *a)
{
	int rc = store_set_paused_writer(a->conf.cfg, 0);

	if (rc == 0)
		rc = arrival_end(a->conf.cfg);
	if (rc == 0 && a->way == ADOPT_XL)
		return adopt_xen_forget(a);
	return rc < 0 ? ADOPT_FAIL(a, rc, "%s: %s", a->conf.cfg->run_dir, strerror(-rc)) : 0;
}

/* Only a QEMU that has migrated its guest away is ended. */
static int leave_libvirt(struct adopt *a)
{
	int rc = domain_is_active(a);

	if (rc > 0 && (rc = virsh_qemu_is(a->domain.uuid, "postmigrate", ERR(a))) == 0)
		rc = virsh_do(ARGS("destroy", a->domain.uuid), ERR(a));
	if (rc == 0 && a->domain.uuid[0] != '\0')
		rc = import_domain_undefine(&a->domain, ERR(a));
	if (rc == 0)
		adopt_say(a, "libvirt's domain is undefined, and saved as %s", a->domain.saved);
	return rc < 0 ? rc : end_arrival(a);
}

/* QEMU refuses `cont` while it ends a migration, and while the store still has the disks. */
static int resume_domain(struct adopt *a)
{
	uint64_t end_ms = now_boot_ms() + (uint64_t)a->ctl.timeout_ms;
	int rc = domain_is_active(a);

	if (rc == 0 && a->way == ADOPT_REBOOT)
		return virsh_do(ARGS("start", a->domain.uuid), ERR(a));
	if (rc <= 0 || a->way != ADOPT_LIVE)
		return rc < 0 ? rc : 0;
	rc = tell_qemu(a, QMP("migrate_cancel", ""), 0);
	if (rc < 0)
		return rc;
	do
		rc = tell_qemu(a, QMP("cont", ""), 0);
	while (rc == -EPROTO && ctl_pause(end_ms, POLL_MS));
	return rc;
}

/* The agent's stop has asked for an instance. */
static int forget_score(struct adopt *a)
{
	char name[sizeof(a->resource) + 8];

	snprintf(name, sizeof(name), "master-%s", a->resource);
	return cluster_do(PCMK_DELETE_ATTRIBUTE(name), ERR(a));
}

static int undo(struct adopt *a)
{
	const struct vm_disk *tpm = vm_config_tpm(a->conf.cfg);
	bool has_begun = a->way == ADOPT_XL ? arrival_waits(a->conf.cfg) :
					      access(a->domain.saved, F_OK) == 0;
	int rc = has_begun ? run_agent(a, "stop") : 0;

	if (rc == 0 && (has_begun || a->way == ADOPT_REBOOT))
		rc = a->way == ADOPT_XL ? adopt_xen_resume(a) : resume_domain(a);
	if (rc == 0)
		rc = end_arrival(a);
	if (rc == 0 && has_begun && tpm != NULL && a->way != ADOPT_LIVE)
		(void)unlink(
			vm_disk_path(tpm, 0)); /* the next attempt reports a copy that is stale */
	if (rc == 0)
		rc = adopt_former_release(a);
	if (rc == 0 && access(a->files.conf, F_OK) == 0 &&
	    vm_remove(&a->ctl, NULL, ERR(a)) != CTL_DONE)
		rc = -EIO;
	return rc == 0 && has_begun ? forget_score(a) : rc;
}

int adopt_settle(struct adopt *a)
{
	int rc = a->way != ADOPT_XL && a->domain.uuid[0] == '\0' ? 1 : remusd_has_guest(a);

	if (rc <= 0)
		return rc < 0 ? rc : undo(a);
	rc = a->way == ADOPT_XL ? end_arrival(a) : leave_libvirt(a);
	return rc < 0 ? rc : 1;
}
