/* SPDX-License-Identifier: GPL-2.0-or-later */
/* reconcile_key.c - the nodes' witnesses have one key.  It was derived from corosync's secret, and stays
 * when that changes. */
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <unistd.h>

#include "config_value.h"
#include "key_file.h"
#include "node/node_witness.h"
#include "port_owner.h"
#include "private_file.h"
#include "process_fd.h"
#include "reconcile.h"
#include "util.h"
#include "witness_list.h"

#define FETCH_MS 2000
#define EXIT_MS 5000

static int store(struct bytes key, char *err, size_t err_bytes)
{
	if (key.bytes < VM_KEY_BYTES_MIN || key.bytes > VM_KEY_BYTES_MAX)
		return set_err(err, err_bytes, -EINVAL, "the witnesses' key has a wrong length");
	return private_file_write(WITNESS_KEY_FILE, key.data, key.bytes, err, err_bytes);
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

/* The witness stops first, so that none ever runs with another key than the file's. */
static int serve_witness_key(struct node_call *c, const struct witness_key_request *q,
			     struct witness_key_reply *r)
{
	struct node_key key;

	if (q->key.data != NULL &&
	    (stop_witness(NODE_ERR(c)) < 0 || store(q->key, NODE_ERR(c)) < 0))
		return -EIO;
	if (q->start && node_witness_start(NODE_ERR(c)) < 0)
		return -EIO;
	if (key_file_read(WITNESS_KEY_FILE, key.data, &key.bytes, NODE_ERR(c)) == 0)
		r->key = (struct bytes){ message_copy(r, key.data, key.bytes), key.bytes };
	explicit_bzero(&key, sizeof(key));
	return 0;
}
NODE_DEFINE(witness_key, "witness-key", nullptr, NODE_CLUSTER);

static int ask(struct reconcile *r, const struct corosync_node *n, struct witness_key_reply *reply)
{
	return reconcile_call(r, n, op_witness_key(&(struct witness_key_request){}, reply),
			      r->ctl.timeout_ms);
}

int reconcile_witness_key(struct reconcile *r, const struct corosync_node *model)
{
	const struct corosync_node *n = r->corosync.node, *end = n + r->corosync.n;
	MESSAGE_AUTO struct witness_key_reply right = {}, its = {};
	int rc = ask(r, model, &right);

	for (; rc == 0 && right.key.data != NULL && n < end; n++) {
		struct witness_key_request q = { .start = true };

		if (!reconcile_includes(r, n) || (rc = ask(r, n, &its)) < 0)
			continue;
		if (its.key.data == NULL || its.key.bytes != right.key.bytes ||
		    memcmp(its.key.data, right.key.data, its.key.bytes) != 0) {
			R_DIFFERS(r, "%s lacks the witnesses' key", n->name);
			q.key = right.key;
		}
		if (!r->ctl.dry_run)
			rc = reconcile_call(r, n, op_witness_key(&q, NULL), r->ctl.timeout_ms);
	}
	return rc;
}

int reconcile_fetch_witness_key(struct reconcile *r)
{
	const struct corosync_node *n = r->corosync.node, *end = n + r->corosync.n;
	uint64_t end_ms = now_boot_ms() + FETCH_MS; /* a probe of the agent waits for this */
	MESSAGE_AUTO struct witness_key_reply got = {};

	r->ctl.timeout_ms = FETCH_MS;
	for (; n < end && got.key.data == NULL && now_boot_ms() < end_ms; n++)
		if (n->is_member && !n->is_self)
			(void)ask(r, n, &got); /* the next one may answer */
	if (access(WITNESS_KEY_FILE, F_OK) == 0)
		return 0;
	return got.key.data != NULL ? store(got.key, R_ERR(r)) :
				      R_FAIL(r, "no other node has sent a key of the witnesses");
}
