/* SPDX-License-Identifier: GPL-2.0-or-later */
/* former_cluster.c - see former_cluster.h. */
#include "former_cluster.h"

#include <unistd.h>

#include "command/command.h"
#include "util.h"
#include "virsh.h"

#define PATIENCE_MS 120000
#define POLL_MS 250
#define SHOWN "//resources//resource[@id=$resource or starts-with(@id, concat($resource, ':'))]"
#define ONLINE NODE_STATE "[@crmd!='offline'][@crmd!='0']"

const char *former_active_nodes(struct cluster *c, const char *id)
{
	return cluster_texts(c, DOC_STATUS, "//resources//resource[@id=$word]/node/@name", id);
}

/* A cancellation removes a recurring operation from the history.  A stop ends it too, but leaves it there. */
#define RECURS                                                         \
	"@interval!='0' and not(contains(@id, '_last_failure_')) and " \
	"not(@call-id < ../*[@interval='0'][@operation!='monitor']/@call-id)"
#define RUNS "@op-status='-1'"

static bool has_reached(struct cluster *c, enum former_goal goal)
{
	if (cluster_cib(c)->doc == NULL)
		return false;
	switch (goal) {
	case FORMER_UNWATCHED:
		return cluster_find(c, DOC_CIB, ONLINE "/" HISTORY "[" RUNS " or " RECURS "]",
				    NULL) == NULL;
	case FORMER_PROMOTED:
		return cluster_find(
			       c, DOC_STATUS,
			       SHOWN
			       "[@role='Promoted' or @role='Master'][@failed='false'][not(@pending)]",
			       NULL) != NULL &&
		       cluster_rests(c);
	case FORMER_FORGOTTEN:
		return cluster_find(c, DOC_CIB, ONLINE "/" HISTORY, NULL) == NULL;
	case FORMER_PROBED:
		return cluster_find(c, DOC_CIB, ONLINE "/" HISTORY "[" RUNS "]", NULL) == NULL &&
		       *former_active_nodes(c, c->resource) != '\0' && cluster_rests(c);
	}
	return false;
}

int former_await(const char *id, enum former_goal goal, char *err, size_t err_bytes)
{
	static const char *const verbs[] = {
		[FORMER_UNWATCHED] = "ended the operations of",
		[FORMER_PROMOTED] = "promoted",
		[FORMER_FORGOTTEN] = "erased the history of",
		[FORMER_PROBED] = "found the guest with",
	};
	const uint64_t end_ms = now_boot_ms() + PATIENCE_MS;
	bool reached;

	do {
		struct cluster c;

		cluster_open(&c);
		c.resource = id;
		reached = has_reached(&c, goal);
		cluster_close(&c);
	} while (!reached && ctl_pause(end_ms, POLL_MS));
	if (reached)
		return 0;
	return set_err(err, err_bytes, -ETIMEDOUT, "Pacemaker has not %s %s in %d s: see crm_mon",
		       verbs[goal], id, PATIENCE_MS / 1000);
}

int former_undefine(const char *vm, char *err, size_t err_bytes)
{
	char uuid[UUID_LEN + 1];
	int rc = virsh_find(vm, uuid, err, err_bytes);

	if (rc == 0 && uuid[0] != '\0')
		rc = virsh_prints(ARGS("list", "--all", "--persistent", "--uuid"), uuid, err,
				  err_bytes);
	if (rc <= 0)
		return rc;
	rc = virsh_has(uuid, "/domain/devices/tpm", err, err_bytes);
	if (rc < 0)
		return rc;
	return virsh_do(ARGS("undefine", uuid, "--keep-nvram", rc > 0 ? "--keep-tpm" : NULL), err,
			err_bytes);
}

/* ---- export ---- */

/* 1: the VM has a former resource; 0: it has none.  cib_free(f->cib) in any case. */
static int read_former(struct former *f, char *err, size_t err_bytes)
{
	int rc = cib_read(f->cib, CIB_QUERY_MS, err, err_bytes);

	f->resource = cib_resource_of(f->cib, f->vm);
	f->id = former_record(f->cib, f->vm).id;
	return rc < 0 ? rc : f->resource != NULL && *f->id != '\0';
}

static int rehearse_return(const struct former *f, char *err, size_t err_bytes)
{
	const char *config = former_record(f->cib, f->vm).config;
	const char *obstacles = former_return_obstacles(f);

	if (*obstacles != '\0')
		return set_err(err, err_bytes, -EINVAL, "%s",
			       pool_blank(&f->cib->pool, obstacles, "\n"));
	if (access(config, R_OK) < 0)
		return set_err(
			err, err_bytes, -ENOENT,
			"the resource %s needs %s on this node (%s): copy it here, and try again",
			f->id, config, strerror(errno));
	(void)former_restore(f, NULL, true);
	(void)former_reinstate(f);
	return cib_rehearse(f->cib, err, err_bytes);
}

int former_check_return(const char *vm, char *err, size_t err_bytes)
{
	struct cib c;
	struct former f = { .cib = &c, .vm = vm };
	int rc = read_former(&f, err, err_bytes);

	if (rc > 0)
		rc = rehearse_return(&f, err, err_bytes);
	cib_free(&c);
	return rc;
}

static int push_and_tell(const struct former *f, const char *lines, char *err, size_t err_bytes)
{
	int rc = cib_push(f->cib, err, err_bytes);

	EACH_ITEM(line, &f->cib->pool, rc == 0 ? lines : "", "\n")
		ctl_tell(NEWS_CHANGE, "%s: %s", f->vm, line);
	return rc;
}

/* Pacemaker would stop a resource that it finds on two nodes, and with it the guest. */
static int check_only_on(const char *id, const char *node, char *err, size_t err_bytes)
{
	const char *nodes;
	struct cluster c;
	int rc = 0;

	cluster_open(&c);
	nodes = former_active_nodes(&c, id);
	if (!same(nodes, node))
		rc = set_err(
			err, err_bytes, -EEXIST,
			"Pacemaker finds %s on '%s', not on %s alone, so it stays in maintenance",
			id, nodes, node);
	cluster_close(&c);
	return rc;
}

static int restore(const struct former *f, const char *node, bool runs, bool pins, char *err,
		   size_t err_bytes)
{
	const struct former_record record = former_record(f->cib, f->vm);
	int rc = push_and_tell(f, former_restore(f, pins ? node : NULL, runs), err, err_bytes);

	if (rc == 0 && runs)
		rc = former_await(f->id, FORMER_PROBED, err, err_bytes);
	if (rc == 0 && runs)
		rc = check_only_on(f->id, node, err, err_bytes);
	if (rc == 0 && runs && record.transient)
		rc = former_undefine(f->vm, err, err_bytes);
	if (rc == 0)
		ctl_warn("note: %s boots from %s, which lacks any change made since adopt", f->id,
			 record.config);
	return rc;
}

int former_return(const char *vm, const char *node, bool runs, bool pins, char *err,
		  size_t err_bytes)
{
	struct cib c;
	struct former f = { .cib = &c, .vm = vm };
	int rc = read_former(&f, err, err_bytes);
	const bool has_former = rc > 0;

	if (has_former)
		rc = restore(&f, node, runs, pins, err, err_bytes);
	cib_free(&c);
	if (rc < 0 || !has_former)
		return rc;
	rc = read_former(&f, err, err_bytes);
	if (rc > 0)
		rc = push_and_tell(&f,
				   pool_format(&c.pool, "%s\nPacemaker has the resource %s again",
					       former_reinstate(&f), f.id),
				   err, err_bytes);
	cib_free(&c);
	return rc;
}
