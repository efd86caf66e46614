/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "node_session.h"

#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#include "cluster_key.h"
#include "disk_traits.h"
#include "libvirt_domains.h"
#include "node_key.h"
#include "node_prepare.h"
#include "node_remove.h"
#include "node_witness.h"
#include "reconcile.h"
#include "remote.h"
#include "restore.h"
#include "schedule.h"
#include "util.h"

#define WAIT_MS_MAX 604800000 /* a week */

/* The commands of remusd that another node may send. */
static const char *const forwarded[] = {
	"status", "config",    "reload",     "resize",	"disks",       "plug",	     "unplug",
	"rekey",  "witnesses", "recoveries", "protect", "protect-off", "checkpoint", "move",
};

int node_put(struct node_call *c, const char *key, json_t *value)
{
	if (json_object_set_new(c->reply, key, value) == 0)
		return 0;
	return set_err(c->err, sizeof(c->err), -ENOMEM, "out of memory");
}

int node_result(struct node_call *c, enum ctl_exit x)
{
	if (x == CTL_DONE)
		return 0;
	c->exit = x;
	return -EIO;
}

static int wait_ms(const struct node_call *c)
{
	long long ms = show_num(c->request, "wait_ms");

	return ms < 0 ? 0 : ms > WAIT_MS_MAX ? WAIT_MS_MAX : (int)ms;
}

static int op_lock(struct node_call *c)
{
	return node_files_lock(c->files, wait_ms(c), c->err, sizeof(c->err));
}

static int op_read(struct node_call *c)
{
	json_t *change = node_files_change(c->files);
	int rc = node_put(c, "conf", config_doc_pack_text(c->conf.text));

	if (rc == 0)
		rc = node_put(c, "next", config_doc_pack_text(c->next.text));
	if (rc == 0)
		rc = node_put(c, "id", json_string(show_str(change, "id")));
	if (rc == 0)
		rc = node_put(c, "state", json_string(show_str(change, "state")));
	if (rc == 0)
		rc = node_put(c, "preserved", json_boolean(node_has_preserved(c->conf.cfg)));
	if (rc == 0)
		rc = node_put(c, "attaches", json_true());
	if (rc == 0)
		rc = node_put(c, "lacks_files", json_true());
	if (rc == 0)
		rc = node_put(c, "guard", json_true());
	if (rc == 0)
		rc = node_put(c, "domains", json_true());
	if (rc == 0)
		rc = node_put(c, "host", json_true());
	if (rc == 0)
		rc = node_put(c, "serves_disks", json_true());
	if (rc == 0)
		rc = node_put(c, "creates_disks", json_true());
	if (rc == 0) /* only a caller that may ask */
		rc = node_put(c, "libvirt",
			      json_boolean(c->session->owner || c->session->of_cluster));
	json_decref(change);
	return rc;
}

static int op_commit(struct node_call *c)
{
	int rc = node_files_commit(c->files, show_str(c->request, "id"), c->err, sizeof(c->err));

	if (rc == 0)
		node_witness_start_for(c->files->dir);
	return rc;
}

static int op_forget(struct node_call *c)
{
	return node_files_forget(c->files, c->err, sizeof(c->err));
}

/* ---- others ---- */

static bool is_forwarded(const char *cmd)
{
	for (size_t i = 0; i < ARRAY_LEN(forwarded); i++)
		if (strcmp(forwarded[i], cmd) == 0)
			return true;
	return false;
}

static int op_remusd(struct node_call *c)
{
	json_t *request = json_object_get(c->request, "request"), *reply = NULL;
	struct ctl ctl = c->ctl;

	ctl.cmd = show_str(request, "cmd");
	if (!is_forwarded(ctl.cmd))
		return set_err(
			c->err, sizeof(c->err), -EPERM,
			"remus-node does not forward '%.40s': is it older than this remusctl?",
			ctl.cmd);
	c->exit = ctl_request(&ctl, json_incref(request), &reply, c->err, sizeof(c->err));
	if (reply != NULL && node_put(c, "reply", reply) < 0)
		c->exit = CTL_OUTCOME_UNKNOWN;
	if (c->exit == CTL_NO_ANSWER && !node_has_remusd(c->files->vm))
		(void)node_put(c, "absent", json_true()); /* else it counts as hung */
	return c->exit == CTL_DONE ? 0 : -EIO;
}

static int op_remove(struct node_call *c)
{
	const struct vm_config *const cfg[2] = { c->conf.cfg, c->next.cfg };

	return node_remove(c->files, cfg, show_str(c->request, "step"),
			   (uint64_t)show_num(c->request, "next_vm_id"), c->reply, c->err,
			   sizeof(c->err));
}

static int op_key(struct node_call *c)
{
	return node_key_step(c->files, c->conf.cfg, c->request, c->reply, c->err, sizeof(c->err));
}

/* That it is known tells the caller that this node can follow a change of the witnesses. */
static int op_witness(struct node_call *c)
{
	if (node_has_preserved(c->conf.cfg))
		return set_err(c->err, sizeof(c->err), -EBUSY,
			       "a guest or replica is preserved here: start its remusd first");
	if (!json_is_true(json_object_get(c->request, "start")))
		return 0;
	return node_witness_start(c->err, sizeof(c->err));
}

enum { LOCK = 1, CONFIG = 2, CLUSTER = 4 };

static const struct operation {
	const char *name;
	int (*run)(struct node_call *c);
	unsigned int needs;
} operations[] = {
	{ "lock", op_lock, 0 },
	{ "read", op_read, 0 },
	{ "prepare", node_op_prepare, LOCK },
	{ "check", node_op_check, CONFIG },
	{ "images", node_op_images, 0 },
	{ "commit", op_commit, LOCK },
	{ "forget", op_forget, LOCK },
	{ "remusd", op_remusd, 0 },
	{ "remove", op_remove, LOCK },
	{ "key", op_key, LOCK },
	{ "witness", op_witness, LOCK },
	{ "console", node_op_console, 0 },
	{ "history", node_op_history, CONFIG },
	{ "ticket", node_op_ticket, CONFIG },
	{ "verify", node_op_verify, CONFIG },
	{ "snapshot", node_op_snapshot, CONFIG },
	{ "schedule", node_op_schedule, CONFIG | LOCK },
	{ "snapshot-read", node_op_snapshot_read, 0 },
	{ "source", node_op_source, CONFIG },
	{ "restore", node_op_restore, CONFIG },
	{ "disk-numbers", node_op_disk_numbers, CONFIG },
	{ "disks-at-rest", node_op_disks_at_rest, CONFIG },
	{ "address", node_op_address, CLUSTER },
	{ "alerts", node_op_alerts, CLUSTER },
	{ "witness-key", node_op_witness_key, CLUSTER },
	{ "reconcile", node_op_reconcile, CLUSTER },
	{ "port", node_op_port, CLUSTER },
	{ "domains", node_op_domains, CLUSTER },
	{ "libvirt", node_op_libvirt, CLUSTER },
	{ "host", node_op_host, CLUSTER },
	{ "overview", node_op_overview, CLUSTER },
	{ "memory", node_op_memory, CLUSTER },
	{ "file", node_op_file, CLUSTER },
	{ "file-write", node_op_file_write, CLUSTER | LOCK },
};

static int dispatch(struct node_call *c)
{
	const char *name = show_str(c->request, "op");

	for (size_t i = 0; i < ARRAY_LEN(operations); i++) {
		int rc;

		if (strcmp(operations[i].name, name) != 0)
			continue;
		if ((operations[i].needs & CLUSTER) != 0 && !c->session->owner &&
		    !c->session->of_cluster)
			return NODE_FAIL(c, -EPERM,
					 "%s needs the cluster's key: compare " COROSYNC_KEY
					 " on the nodes",
					 name);
		if ((operations[i].needs & LOCK) != 0 && c->files->lock_fd < 0)
			return set_err(c->err, sizeof(c->err), -ENOLCK, "%s needs the lock", name);
		rc = node_files_read(c->files, &c->conf, &c->next, c->err, sizeof(c->err));
		if (rc == 0 && (operations[i].needs & CONFIG) != 0 && c->conf.cfg == NULL)
			rc = NODE_FAIL(c, -ENOENT, "%s is missing or invalid", c->files->conf);
		c->ctl = (struct ctl){ .vm = c->files->vm,
				       .config_dir = c->files->dir,
				       .cmd = name,
				       .timeout_ms = wait_ms(c) };
		return rc < 0 ? rc : operations[i].run(c);
	}
	return set_err(c->err, sizeof(c->err), -ENOSYS,
		       "remus-node does not know '%.40s': upgrade this node", name);
}

json_t *node_session_do(struct node_session *s, const json_t *request)
{
	struct node_call c = { .session = s,
			       .files = &s->files,
			       .request = request,
			       .reply = json_object(),
			       .exit = CTL_REFUSED };
	const bool locked = s->files.lock_fd >= 0;
	char clean[sizeof(c.err)];
	int rc;

	if (c.reply == NULL)
		return NULL;
	rc = dispatch(&c);
	if (locked && s->first.text == NULL)
		s->first = c.conf;
	else
		config_doc_free(&c.conf);
	config_doc_free(&c.next);
	if (rc < 0) {
		text_clean(c.err, clean, sizeof(clean));
		json_object_set_new(c.reply, "error", json_string(clean));
		json_object_set_new(c.reply, "exit", json_integer(c.exit));
	}
	json_object_set_new(c.reply, "ok", json_boolean(rc == 0)); /* if it is missing: false */
	return c.reply;
}

void node_session_release(struct node_session *s)
{
	for (size_t i = 0; i < ARRAY_LEN(s->held); i++)
		if (s->held[i] > 0)
			close(s->held[i]);
	memset(s->held, 0, sizeof(s->held));
}

void node_session_end(struct node_session *s)
{
	node_session_release(s);
	config_doc_free(&s->first);
	node_files_unlock(&s->files);
}
