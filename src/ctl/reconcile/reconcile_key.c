/* SPDX-License-Identifier: GPL-2.0-or-later */
/* reconcile_key.c - the nodes' witnesses have one key.  It was derived from corosync's secret, and stays
 * when that changes. */
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <unistd.h>

#include "config_value.h"
#include "key_file.h"
#include "node_witness.h"
#include "port_owner.h"
#include "private_file.h"
#include "process_fd.h"
#include "reconcile.h"
#include "util.h"
#include "witness_list.h"

#define FETCH_MS 2000
#define EXIT_MS 5000

static int store(const json_t *packed, char *err, size_t err_bytes)
{
	size_t bytes = 0;
	char *key = config_doc_unpack(packed, &bytes);
	int rc = bytes >= VM_KEY_BYTES_MIN && bytes <= VM_KEY_BYTES_MAX ?
			 private_file_write(WITNESS_KEY_FILE, key, bytes, err, err_bytes) :
			 set_err(err, err_bytes, -EINVAL, "the witnesses' key has a wrong length");

	free(key);
	return rc;
}

/* A node's witness has given up the right to read its key again. */
static int stop_witness(char *err, size_t err_bytes)
{
	struct pollfd exit = { .events = POLLIN };
	char address[32], name[32];
	struct vm_node own;
	pid_t pid = 0;
	bool ended;

	if (access("/run/systemd/system", F_OK) == 0 && /* sd_booted(3) */
	    cluster_do(ARGS("systemctl", "stop", "--job-mode=ignore-dependencies",
			    "remus-node-witness.service"),
		       err, err_bytes) < 0)
		return -EIO;
	snprintf(address, sizeof(address), "127.0.0.1:%d", NODE_WITNESS_PORT);
	if (parse_address(address, &own) < 0 ||
	    port_owner(&own.addr, &pid, name, sizeof(name)) == 0)
		return 0;
	exit.fd = same(name, "remus-witness") ? pidfd_open(pid, 0) : -1;
	ended = exit.fd >= 0 && pidfd_send_signal(exit.fd, SIGTERM, NULL, 0) == 0 &&
		poll(&exit, 1, EXIT_MS) == 1;
	if (exit.fd >= 0)
		close(exit.fd);
	return ended ? 0 :
		       set_err(err, err_bytes, -EBUSY,
			       "cannot stop the witness at port %d: end that process",
			       NODE_WITNESS_PORT);
}

/* With "key" it replaces the key; the witness stops first, so that none ever runs with another key than
 * the file's.  With "start" the witness runs afterwards.  The reply has the "key", or null. */
int node_op_witness_key(struct node_call *c)
{
	const json_t *wanted = json_object_get(c->request, "key");
	struct node_key key;
	int rc;

	if (wanted != NULL &&
	    (stop_witness(c->err, sizeof(c->err)) < 0 || store(wanted, c->err, sizeof(c->err)) < 0))
		return -EIO;
	if (json_is_true(json_object_get(c->request, "start")) &&
	    node_witness_start(c->err, sizeof(c->err)) < 0)
		return -EIO;
	rc = key_file_read(WITNESS_KEY_FILE, key.data, &key.bytes, c->err, sizeof(c->err));
	rc = node_put(c, "key", rc == 0 ? config_doc_pack(key.data, key.bytes) : json_null());
	explicit_bzero(&key, sizeof(key));
	return rc;
}

static int ask(struct reconcile *r, const struct corosync_node *n, json_t *wanted, bool start,
	       json_t **key)
{
	json_t *reply;
	int rc = reconcile_call(r, n,
				json_pack("{s:s, s:O*, s:b}", "op", "witness-key", "key", wanted,
					  "start", start),
				r->ctl.timeout_ms, &reply);

	json_decref(*key);
	*key = json_incref(json_object_get(reply, "key"));
	json_decref(reply);
	return rc;
}

int reconcile_witness_key(struct reconcile *r, const struct corosync_node *model)
{
	const struct corosync_node *n = r->corosync.node, *end = n + r->corosync.n;
	json_t *right = NULL, *its = NULL;
	int rc = ask(r, model, NULL, false, &right);

	for (; rc == 0 && json_is_string(right) && n < end; n++) {
		if (!reconcile_includes(r, n) || (rc = ask(r, n, NULL, false, &its)) < 0)
			continue;
		if (!json_equal(its, right))
			R_DIFFERS(r, "%s lacks the witnesses' key", n->name);
		if (!r->ctl.dry_run)
			rc = ask(r, n, json_equal(its, right) ? NULL : right, true, &its);
	}
	json_decref(right);
	json_decref(its);
	return rc;
}

int reconcile_fetch_witness_key(struct reconcile *r)
{
	const struct corosync_node *n = r->corosync.node, *end = n + r->corosync.n;
	uint64_t end_ms = now_boot_ms() + FETCH_MS; /* a probe of the agent waits for this */
	json_t *key = NULL;
	int rc = 0;

	r->ctl.timeout_ms = FETCH_MS;
	for (; n < end && !json_is_string(key) && now_boot_ms() < end_ms; n++)
		if (n->is_member && !n->is_self)
			(void)ask(r, n, NULL, false, &key); /* the next one may answer */
	if (access(WITNESS_KEY_FILE, F_OK) < 0)
		rc = json_is_string(key) ?
			     store(key, R_ERR(r)) :
			     R_FAIL(r, "no other node has sent a key of the witnesses");
	json_decref(key);
	return rc;
}
