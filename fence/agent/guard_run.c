/* SPDX-License-Identifier: GPL-2.0-or-later */
/* guard_run.c - see guard_run.h. */
#include "guard_run.h"

#include <fcntl.h>
#include <poll.h>
#include <stdlib.h>
#include <strings.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "child_run.h"
#include "cluster.h"
#include "cluster_guard.h"
#include "guard_veto.h"
#include "guard_watch.h"
#include "pacemaker_tools.h"
#include "util.h"

#define LOOK_MS 250
#define TOOL_MS 2000
#define REFRESH_MS 5000
#define BRIEF_REFRESH_MS 1000 /* before a power device, for which other resources wait */
#define PAUSE_MS 2000	      /* Pacemaker retries at once, and counts its attempts */
#define FOLLOW_MS 12000	      /* a start runs the monitor too, and has 20 s by default */
#define EXIT_VETO 3	      /* of the child */

#define SAY(format, ...) fprintf(stderr, "fence_clientprobe: " format "\n", __VA_ARGS__)

struct run {
	const struct fence_options *o;
	struct cib cib;
	struct guard_question question;
};

/* Its output; "" if it fails. */
static const char *ask(struct run *r, const char *const *argv)
{
	const char *text = cib_ask(&r->cib, argv, TOOL_MS);

	return text != NULL ? pool_trim(&r->cib.pool, text) : "";
}

/* cmap_keys(7) of corosync 3.  A node's id in the CIB is corosync's. */
static struct guard_membership membership(struct run *r)
{
	static const char count[] = ".join_count (u32) = ";
	const char *id = cib_texts(&r->cib, CIB_CONF "/nodes/node[@uname=$word]/@id", r->o->plug);
	const char *text = ask(r, ARGS("corosync-cmapctl",
				       pool_format(&r->cib.pool, "runtime.members.%s.", id)));
	const char *at = strstr(text, count);

	return (struct guard_membership){
		.joins = at == NULL ? 0 : (uint32_t)strtoul(at + strlen(count), NULL, 10),
		.joined = strstr(text, ".status (str) = joined") != NULL,
	};
}

/* NULL: unknown.  in_ccm is a boolean before Pacemaker 2.1.7, and since then a time or 0. */
static const char *members(struct run *r)
{
	const char *names = cib_texts(
		&r->cib, "/cib/status/node_state[@in_ccm='true' or @in_ccm > 0]/@uname", NULL);

	return is_one_of(r->question.self, names) ? names : NULL;
}

/* The descriptor; or -1, if a later attempt could not learn when the veto began. */
static int open_veto(struct run *r, struct guard_veto *v)
{
	const char *path = pool_format(&r->cib.pool, "%s/%s.veto", r->o->run_dir, r->o->plug);
	int fd;

	(void)mkdir(r->o->run_dir, 0755); /* open() reports it */
	fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
	if (fd < 0 || pread(fd, v, sizeof(*v), 0) != sizeof(*v) || v->began_ms > now_boot_ms())
		*v = (struct guard_veto){ 0 };
	if (fd >= 0 && pwrite(fd, v, sizeof(*v), 0) == sizeof(*v))
		return fd;
	SAY("cannot write %s: %s; this attempt waits for the whole veto", path, strerror(errno));
	if (fd >= 0)
		close(fd);
	return -1;
}

static void report(const struct run *r, enum guard_step step, const struct guard_veto *v,
		   const struct guard_verdict *verdict)
{
	unsigned int age_s = (unsigned int)((v->seen_ms - v->began_ms) / 1000);

	if (step == GUARD_REJOINED)
		SAY("%s is spared: it has rejoined the cluster", r->o->plug);
	else if (step == GUARD_REFUSE && verdict->reason == GUARD_NONE)
		SAY("%s is spared: the witnesses have only just come into reach", r->o->plug);
	else if (step == GUARD_REFUSE)
		SAY("%s is spared, for %u of %u s so far: %s", r->o->plug, age_s,
		    verdict->veto_ms / 1000, verdict->why);
	else if (verdict->reason != GUARD_NONE)
		SAY("fencing proceeds after %u s, although %s", age_s, verdict->why);
}

/* The resource agent hands no guest to a node whose power device is acting (decide/follow.c). */
static void note_pass(struct run *r)
{
	const char *path = pool_format(&r->cib.pool, "%s/%s.passed", r->o->run_dir, r->o->plug);
	int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, 0600);

	if (fd < 0)
		SAY("cannot write %s: %s", path, strerror(errno));
	else
		close(fd);
}

/*
 * Pacemaker starts no instance of a clone while a lost node, which has one, waits for its fencing
 * (pe__order_notifs_after_fencing()).  The refresh of an offline node only deletes the resource's
 * history from the CIB (send_lrm_rsc_op() in tools/crm_resource_runtime.c, 2.1.5 to 3.0), and a node
 * that returns brings its own along.  That is safe only where the ticket decides on a promotion.
 */
static void make_way_for_backup(struct run *r, const char *vm, unsigned int timeout_ms)
{
	static const char follows[] = CIB_CONF
		"/resources/*[.//primitive/@id=$word]/*/nvpair[@name='" FOLLOWS_OPTION "']";
	static const char lost[] = LOST_NODE "[lrm/lrm_resources/lrm_resource/@id=$word]/@uname";
	const char *resource = cib_resource_of(&r->cib, vm);

	if (resource == NULL || cib_first(&r->cib, follows, resource) == NULL)
		return;
	EACH_ITEM(node, &r->cib.pool, cib_texts(&r->cib, lost, resource), BLANKS) {
		char why[640];

		if (cluster_do_in(NULL, PCMK_REFRESH(resource, node), timeout_ms, why,
				  sizeof(why)) == 0)
			SAY("%s needs a backup, which does not wait for the fencing of %s", vm,
			    node);
		else
			SAY("%s gets no backup yet: cannot refresh %s on %s: %s", vm, resource,
			    node, why);
	}
}

/* Pacemaker plans again only when this attempt has ended, so a guest has had that long to find an
 * instance that runs already.  With a dead BMC an attempt lasts a minute.  The resource agent may not be
 * called meanwhile: the plan cancels its monitor, and any changed attribute its notifications. */
static void make_way_for_backups(struct run *r, unsigned int limit_ms)
{
	const char *vms[SIGHT_VMS_MAX];
	unsigned int n = fence_guard_lone_guests(&r->question, vms);
	uint64_t end_ms = now_boot_ms() + limit_ms; /* the rest waits for the next attempt */

	for (unsigned int i = 0; i < n && now_boot_ms() < end_ms; i++)
		make_way_for_backup(r, vms[i], limit_ms);
}

/*
 * After stonith-max-attempts, a failed fencing ends the transition, and no other follows
 * (abort_for_stonith_failure(), 2.1.5 to 3.0).  That also cancels the one which the target's return has
 * asked for.  An attribute that is written after its delay asks again.
 */
static void replan_later(struct run *r)
{
	const char *value =
		pool_format(&r->cib.pool, "%s %s", r->o->plug, pool_date(&r->cib.pool, time(NULL)));
	const char *delay_s = pool_format(&r->cib.pool, "%u", GUARD_REPLAN_MS / 1000);

	if (cib_ask(&r->cib, PCMK_UPDATE_ATTRIBUTE(GUARD_ATTRIBUTE, value, delay_s), TOOL_MS) ==
	    NULL)
		SAY("cannot set %s: if the cluster stays idle, run 'pcs resource cleanup'",
		    GUARD_ATTRIBUTE);
}

static bool vetoes(struct run *r, struct guard_watch *w)
{
	struct guard_veto v;
	int fd = open_veto(r, &v);
	const struct guard_attempt a = { .began_ms = now_boot_ms(),
					 .request_ms = r->o->request_timeout_ms,
					 .delay_ms = r->question.delay_ms,
					 .max_attempts = fd < 0 ? 0 : cib_fencing_attempts(&r->cib),
					 .fallback = fd >= 0 && r->o->mode == MODE_GUARD_FALLBACK };
	struct guard_verdict verdict = { 0 };
	struct guard_membership target = { 0 };
	enum guard_step step = GUARD_WAIT;

	while (step == GUARD_WAIT && guard_watch_look(w, LOOK_MS) == 0) {
		target = membership(r);
		verdict = fence_guard_judge(&r->question);
		step = guard_veto_step(&v, &a, &verdict, target, now_boot_ms());
	}
	if (step == GUARD_WAIT || (fd >= 0 && pwrite(fd, &v, sizeof(v), 0) != sizeof(v))) {
		SAY("cannot maintain the veto: %s", strerror(errno));
		step = GUARD_PASS;
	}
	if (fd >= 0)
		close(fd);
	report(r, step, &v, &verdict);
	if (step == GUARD_PASS)
		note_pass(r);
	if (step == GUARD_REFUSE && !a.fallback)
		make_way_for_backups(r, REFRESH_MS);
	if (step == GUARD_PASS && verdict.reason == GUARD_NONE) /* there is no race to win */
		make_way_for_backups(r, BRIEF_REFRESH_MS);
	if (step != GUARD_PASS && target.joined)
		replan_later(r);
	if (step == GUARD_REJOINED)
		(void)poll(NULL, 0, PAUSE_MS);
	return step != GUARD_PASS;
}

static int consult_witnesses(void *ctx)
{
	struct run *r = ctx;
	struct guard_watch *w = guard_watch_new(&r->question, r->o->request_timeout_ms);
	char err[1024];
	bool veto;

	if (w == NULL)
		return EXIT_FAILURE;
	EACH_ITEM(id, &r->cib.pool, cib_vm_resources(&r->cib), BLANKS)
		if (guard_watch_add(w, cib_parameter(&r->cib, id, "config"), err, sizeof(err)) < 0)
			SAY("%s is not guarded: %s", id, err);
	veto = r->question.panels > 0 && vetoes(r, w);
	guard_watch_free(w);
	return veto ? EXIT_VETO : EXIT_SUCCESS;
}

/* In a child, so that neither a crash nor a hang is a veto. */
static bool lets_pass(struct run *r)
{
	const char *self = r->o->self;
	char text[8192] = "";
	int status;

	if (!is_one_of(self, cib_nodes(&r->cib)))
		self = ask(r, PCMK_NODE_NAME);
	/* There is no race, and with sbd a timer would declare the node fenced while it waits here
	 * (check_watchdog_fencing_and_wait()). */
	if (strcasecmp(self, r->o->plug) == 0)
		return true;
	r->question = (struct guard_question){ .self = self,
					       .target = r->o->plug,
					       .hold_ms = r->o->hold_ms,
					       .delay_ms = cib_fencing_delay_ms(&r->cib) };
	r->question.members = members(r);
	status = child_run(
		&(struct child_run){ .prepare = consult_witnesses,
				     .ctx = r,
				     .in = CHILD_NULL,
				     .out = CHILD_CAPTURE,
				     .err = CHILD_CAPTURE,
				     .text = text,
				     .text_bytes = sizeof(text),
				     .timeout_ms = GUARD_LAST_ATTEMPT_MS + GUARD_ATTEMPT_MS });
	fputs(text, stderr);
	if (status > 0 && WIFEXITED(status) && WEXITSTATUS(status) == EXIT_VETO)
		return false;
	if (status != 0)
		SAY("the guard has failed (status %d), so fencing proceeds", status);
	return true;
}

/* ---- following the cluster's devices, nodes and levels ---- */

static bool push_levels(struct run *r, const char *changes)
{
	char err[1024];

	if (cib_push(&r->cib, err, sizeof(err)) < 0) {
		SAY("cannot update the fencing levels: %s", err);
		return false;
	}
	EACH_ITEM(line, &r->cib.pool, changes, "\n")
		SAY("%s", line);
	return true;
}

/* True also if the fencer does not tell. */
static bool is_any_fencing_pending(void)
{
	struct cluster c;
	bool is_pending;

	cluster_open(&c);
	is_pending = cluster_document(&c, DOC_FENCINGS) == NULL ||
		     cluster_nodes(&c, NODES_BEING_FENCED) != 0;
	cluster_close(&c);
	return is_pending;
}

/* An edit without quorum could replace the other partition's configuration at the merge. */
static int follow_cluster(void *ctx)
{
	struct run *r = ctx;
	const char *changes;
	char err[256];

	if (cib_read(&r->cib, CIB_QUERY_MS, err, sizeof(err)) < 0) {
		SAY("cannot check the fencing levels: %s", err);
		return EXIT_SUCCESS;
	}
	if (!xml_is_true(cib_texts(&r->cib, "/cib/@have-quorum", NULL)))
		return EXIT_SUCCESS;
	changes = guard_follow(&r->cib, false);
	/* In this order: a request that has copied a level before the CIB was read is listed by now. */
	if (*changes != '\0' && is_any_fencing_pending()) {
		xmlFreeDoc(r->cib.doc);
		r->cib.doc = pool_need(&r->cib.pool, xmlCopyDoc(r->cib.original, 1));
		changes = guard_follow(&r->cib, true);
	}
	/* After a failure the next call tries again. */
	if (*changes != '\0' && push_levels(r, changes) && r->o->action == ACTION_ON)
		replan_later(r);
	return EXIT_SUCCESS;
}

/* The guard is needed just when witnesses are silent, so its health depends on nothing. */
static void monitor(struct run *r)
{
	char text[8192] = "";
	int status = child_run(&(struct child_run){ .prepare = follow_cluster,
						    .ctx = r,
						    .in = CHILD_NULL,
						    .out = CHILD_CAPTURE,
						    .err = CHILD_CAPTURE,
						    .text = text,
						    .text_bytes = sizeof(text),
						    .timeout_ms = FOLLOW_MS });

	fputs(text, stderr);
	if (status != 0)
		SAY("cannot check the fencing levels (status %d)", status);
}

/* True: the target has other levels now.  Only a new request uses them, since it asks the nodes for
 * their devices when it begins. */
static bool renews_levels(struct run *r)
{
	const char *before = guard_levels_text(&r->cib, r->o->plug);
	const char *changes = guard_follow(&r->cib, true);

	if (same(before, guard_levels_text(&r->cib, r->o->plug)))
		return false;
	if (!push_levels(r, changes))
		return false;
	SAY("the fence devices of %s have changed: the next attempt uses them", r->o->plug);
	replan_later(r);
	(void)poll(NULL, 0, PAUSE_MS);
	return true;
}

static bool precedes_a_device(struct run *r)
{
	bool may_succeed = guard_may_succeed(&r->cib, r->o->plug); /* before any edit */

	if (renews_levels(r))
		return false;
	/* In a level of several devices, reboot becomes off and on (advance_topology_level()). */
	if (r->o->action == ACTION_OFF && may_succeed)
		return true;
	SAY("the guard cannot fence %s by itself: 'remusctl witness VM on' puts it before a real device",
	    r->o->plug);
	return false;
}

int guard_run(const struct fence_options *o)
{
	struct run r = { .o = o };
	bool passes = false;
	char err[256];

	/* A new device that unfences stops all fence devices, and with them the monitor, until each node is
	 * unfenced through its levels (pcmk__order_vs_unfence(), 2.1.5 to 3.0). */
	if (o->action == ACTION_ON || (o->action == ACTION_MONITOR && o->mode == MODE_GUARD))
		monitor(&r);
	if (o->action == ACTION_ON || o->action == ACTION_MONITOR ||
	    o->action == ACTION_VALIDATE_ALL)
		return EXIT_SUCCESS;
	if (cib_read(&r.cib, CIB_QUERY_MS, err, sizeof(err)) < 0)
		SAY("cannot tell whether a real device follows the guard: %s", err);
	else
		passes = precedes_a_device(&r) && lets_pass(&r);
	cib_free(&r.cib);
	return passes ? EXIT_SUCCESS : EXIT_FAILURE;
}
