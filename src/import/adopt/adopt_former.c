/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * adopt_former.c - adopt takes over from a VirtualDomain or Xen resource; former.h has the steps.
 *
 * Each step reads from the CIB how far the takeover has come, so a guardian or a later command can go on.
 */
#include <unistd.h>

#include "adopt.h"
#include "former_cluster.h"
#include "pacemaker_tools.h"
#include "private_file.h"
#include "virsh.h"

static struct former former_in(const struct adopt *a, struct cib *c)
{
	return (struct former){ c, a->ctl.vm, a->former, a->resource };
}

/* cib_free() in any case. */
static int read_with_former(struct adopt *a, struct cib *c)
{
	const struct former f = former_in(a, c);
	int rc = cib_read(c, CIB_QUERY_MS, ERR(a));

	if (rc == 0 && !former_exists(&f))
		return ADOPT_FAIL(a, -ENOENT, "the resource %s was deleted meanwhile", f.id);
	return rc;
}

static void say_lines(const struct adopt *a, struct cib *c, const char *lines)
{
	EACH_ITEM(line, &c->pool, lines, "\n")
		adopt_say(a, "%s", line);
}

static int push(struct adopt *a, struct cib *c, const char *lines)
{
	int rc = cib_push(c, ERR(a));

	if (rc == 0)
		say_lines(a, c, lines);
	return rc;
}

/* ---- before the first change ---- */

static bool is_taken(struct cib *c, const char *resource)
{
	return cib_first(c, CIB_CONF "//*[@id=$word or starts-with(@id, concat($word, '-clone'))]",
			 resource) != NULL;
}

void adopt_former_identify(struct adopt *a)
{
	struct cib *c = cluster_cib(&a->cluster);
	const char *wanted = pool_copy(&c->pool, a->resource);
	struct former f = former_in(a, c);

	f.id = former_record(c, a->ctl.vm).id;
	if (!former_exists(&f))
		f.id = *a->cluster.resource != '\0' ? "" : adopt_find_former(a);
	snprintf(a->former, sizeof(a->former), "%s", f.id);
	if (*f.id == '\0')
		return;
	/* The two resources exist side by side for a while. */
	if (*a->cluster.resource != '\0')
		snprintf(a->resource, sizeof(a->resource), "%s", a->cluster.resource);
	else if (is_taken(c, wanted))
		snprintf(a->resource, sizeof(a->resource), "%s-remus", wanted);
}

int adopt_former_explain_absence(struct adopt *a)
{
	const char *nodes = former_active_nodes(&a->cluster, a->former);

	if (*nodes != '\0')
		return ADOPT_FAIL(a, -EREMOTE, "the resource %s runs on %s: run the command there",
				  a->former, nodes);
	return ADOPT_FAIL(
		a, -ENOENT,
		"the resource %s is stopped: start it, or give its file to 'virsh define' on the node that has the newest disks; then run the command there",
		a->former);
}

static int check_place(struct adopt *a)
{
	const struct former_record record = former_record(cluster_cib(&a->cluster), a->ctl.vm);
	const char *nodes = former_active_nodes(&a->cluster, a->former);
	const bool is_held = same(record.id, a->former);

	if (cluster_check_answers(&a->cluster, ERR(a)) < 0)
		return -ENOTCONN;
	if (is_held && !same(record.node, a->self))
		return ADOPT_FAIL(
			a, -EBUSY,
			"an adopt on %s has begun to take over from %s: repeat the command there",
			record.node, a->former);
	if (*nodes != '\0' && !same(nodes, a->self))
		return adopt_former_explain_absence(a);
	if (*nodes != '\0' && !is_held && a->way == ADOPT_FILE)
		return ADOPT_FAIL(
			a, -EBUSY,
			"the resource %s is active, but not as a domain that can be adopted: run 'pcs resource disable %s --wait' first",
			a->former, a->former);
	return 0;
}

void adopt_former_check(struct adopt *a)
{
	const struct former f = former_in(a, cluster_cib(&a->cluster));

	adopt_check_rivals(a);
	if (a->former[0] == '\0')
		return;
	EACH_ITEM(line, &f.cib->pool, former_obstacles(&f), "\n")
		(void)adopt_note_obstacle(a, ADOPT_FAIL(a, -EINVAL, "%s", line));
	(void)adopt_note_obstacle(a, check_place(a));
}

/* NULL with a line. */
static const char *add_clone(struct adopt *a, struct cib *c)
{
	const struct former f = former_in(a, c);
	const char *clone = cluster_vm_xml(&a->cluster, a->resource, a->files.conf, ERR(a));

	if (clone == NULL)
		return NULL;
	return pool_format(&c->pool, "the resource %s (ocf:remus:vm) takes the place of %s\n%s",
			   former_clone(&f), a->former, former_add_clone(&f, clone));
}

static int rehearse(struct adopt *a, struct cib *c)
{
	const struct former f = former_in(a, c);
	const char *losses = former_losses(&f), *first, *second;

	if (*losses != '\0')
		ctl_warn("note: not carried over from the resource %s: %s", f.id, losses);
	if (cib_is_disabled(c, f.id) || cib_is_unmanaged(c, f.id, a->self))
		ctl_warn("note: %s is disabled or unmanaged, but Pacemaker will run the VM", f.id);
	former_hold(&f, a->self, false);
	first = add_clone(a, c);
	if (first == NULL)
		return -EIO;
	second = former_retire(&f);
	former_delete(&f);
	if (a->ctl.dry_run)
		say_lines(a, c,
			  pool_format(&c->pool, "%s\n%s\nthe resource %s is deleted", first, second,
				      f.id));
	adopt_tell_objections(a, c);
	return cib_rehearse(c, ERR(a));
}

int adopt_former_rehearse(struct adopt *a)
{
	struct cib c;
	int rc = read_with_former(a, &c);

	if (rc == 0)
		rc = rehearse(a, &c);
	cib_free(&c);
	return rc;
}

/* ---- while either side may keep the guest ---- */

/* A transient domain would vanish with a shutdown or a power failure, and could not be given back. */
static int define_domain(struct adopt *a)
{
	char path[PATH_MAX];
	int rc;

	snprintf(path, sizeof(path), "/run/remus-%s.xml", a->ctl.vm);
	rc = private_file_write(path, a->domain.xml, strlen(a->domain.xml), ERR(a));
	if (rc == 0)
		rc = virsh_do(ARGS("define", path), ERR(a));
	(void)unlink(path); /* it is in /run */
	return rc;
}

static int hold(struct adopt *a, bool transient)
{
	struct cib c;
	const struct former f = former_in(a, &c);
	int rc = read_with_former(a, &c);

	if (rc == 0) {
		former_hold(&f, a->self, transient || former_record(&c, f.vm).transient);
		rc = push(a, &c, pool_format(&c.pool, "the resource %s is in maintenance", f.id));
	}
	cib_free(&c);
	return rc;
}

int adopt_former_hold(struct adopt *a)
{
	int rc, transient = 0;

	if (a->former[0] == '\0')
		return 0;
	/* The copying of files may have taken long. */
	cluster_forget(&a->cluster);
	rc = check_place(a);
	if (rc == 0 && a->domain.uuid[0] != '\0')
		transient =
			virsh_prints(ARGS("list", "--transient", "--uuid"), a->domain.uuid, ERR(a));
	if (rc == 0)
		rc = transient < 0 ? transient : hold(a, transient > 0);
	if (rc == 0)
		rc = former_await(a->former, FORMER_UNWATCHED, ERR(a));
	/* Pacemaker may have been moving the guest. */
	cluster_forget(&a->cluster);
	if (rc == 0)
		rc = check_place(a);
	return rc == 0 && transient > 0 ? define_domain(a) : rc;
}

int adopt_former_release(struct adopt *a)
{
	struct cib c;
	const struct former f = former_in(a, &c);
	struct former_record record;
	int rc;

	if (a->former[0] == '\0')
		return 0;
	rc = cib_read(&c, CIB_QUERY_MS, ERR(a));
	record = former_record(&c, f.vm);
	if (rc == 0 && record.transient)
		rc = former_undefine(f.vm, ERR(a));
	if (rc == 0 && *record.id != '\0') {
		former_release(&f);
		rc = push(a, &c, pool_format(&c.pool, "the resource %s is as it was", f.id));
	}
	cib_free(&c);
	return rc;
}

/* ---- remusd has the guest ---- */

/* Nothing runs that depends on an inactive resource, and the guest's boot has to obey all constraints. */
static int create_clone(struct adopt *a, bool is_active)
{
	struct cib c;
	const struct former f = former_in(a, &c);
	const char *lines = NULL;
	int rc = read_with_former(a, &c);

	/* ADOPT_FILE has no guest to move, so its hold is part of this change. */
	if (rc == 0 && !same(former_record(&c, f.vm).id, f.id) && (rc = check_place(a)) == 0)
		former_hold(&f, a->self, false);
	if (rc == 0 && (lines = add_clone(a, &c)) == NULL)
		rc = -EIO;
	if (rc == 0 && !is_active)
		lines = pool_format(&c.pool, "%s\n%s", lines, former_retire(&f));
	if (rc == 0)
		rc = push(a, &c, lines);
	cib_free(&c);
	return rc;
}

static const char *delete_former(const struct former *f)
{
	former_delete(f);
	return pool_format(&f->cib->pool, "the resource %s is deleted", f->id);
}

static int change(struct adopt *a, const char *(*step)(const struct former *f))
{
	struct cib c;
	const struct former f = former_in(a, &c);
	int rc = read_with_former(a, &c);

	if (rc == 0)
		rc = push(a, &c, step(&f));
	cib_free(&c);
	return rc;
}

int adopt_former_replace(struct adopt *a)
{
	bool is_active;
	int rc;

	cluster_forget(&a->cluster);
	rc = cluster_check_answers(&a->cluster, ERR(a));
	is_active = *former_active_nodes(&a->cluster, a->former) != '\0';
	if (rc == 0 && cib_resource_of(cluster_cib(&a->cluster), a->ctl.vm) == NULL)
		rc = create_clone(a, is_active);
	if (rc == 0 && is_active)
		rc = former_await(a->resource, FORMER_PROMOTED, ERR(a));
	if (rc == 0)
		rc = change(a, former_retire);
	if (rc == 0)
		rc = cluster_do(PCMK_REFRESH_ONLY(a->former), ERR(a));
	if (rc == 0)
		rc = former_await(a->former, FORMER_FORGOTTEN, ERR(a));
	return rc < 0 ? rc : change(a, delete_former);
}
