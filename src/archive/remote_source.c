/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * remote_source.c - another node's disks as the source of a snapshot, without a copy on either node.
 *
 * That node's process for the connection is the reader there, and each "step" is one of its calls:
 *
 *	begin ─▶ (open ─▶ (data | read)... ─▶ done)... ─▶ end
 */
#include <inttypes.h>
#include <stdlib.h>
#include <sys/resource.h>

#include "archive/restore/restore.h"
#include "remote_disks.h"
#include "snapshot_source.h"
#include "util.h"

/* The job gives up on a node that hangs. */
static int call(struct source *s, struct node_exchange x, char *err, size_t err_bytes)
{
	return remote_call(s->remote, x, INT_MAX, err, err_bytes) == CTL_DONE ? 0 : -EIO;
}

enum ctl_exit remote_source_begin(struct source *s, char *err, size_t err_bytes)
{
	const struct ctl *ctl = s->ctl;
	const struct snapshot_args *args = s->args;
	MESSAGE_AUTO struct source_begin_request q = { .all = args->disk == NULL,
						       .quiesce = args->quiesce,
						       .timeout_ms = (uint64_t)ctl->timeout_ms,
						       .timeout_given = ctl->timeout_given,
						       .stall_s = job_stall_s(args->stall_s) };
	MESSAGE_AUTO struct source_begin_reply r = {};
	enum ctl_exit x;

	q.disks = message_own(&q, json_array());
	for (const struct image *i = s->v->of; i < s->v->of + s->v->n; i++) {
		const struct source_disk disk = { .number = (uint64_t)i->disk->number,
						  .path = i->disk->path_on[0] };

		if (json_array_append_new(q.disks, source_disk_json(&disk)) < 0)
			return set_err(err, err_bytes, CTL_REFUSED, "out of memory");
	}
	x = remote_call(s->remote, op_source_begin(&q, &r), INT_MAX, err, err_bytes);
	if (x == CTL_DONE && json_array_size(r.ids) != s->v->n)
		x = set_err(err, err_bytes, CTL_REFUSED,
			    "the other node's 'ids' do not match the disks");
	s->kind = x == CTL_DONE ? SOURCE_REMOTE : SOURCE_NONE;
	s->current = true;
	s->time = (time_t)r.time;
	snprintf(s->node, sizeof(s->node), "%s", r.node);
	for (unsigned int i = 0; i < s->v->n; i++)
		s->id[i] = (uint64_t)json_integer_value(json_array_get(r.ids, i));
	return x;
}

static int find_data(void *ctx, uint64_t at, uint64_t *begin, uint64_t *end, char *err,
		     size_t err_bytes)
{
	MESSAGE_AUTO struct source_data_reply r = {};
	const int rc = call(ctx, op_source_data(&(struct source_data_request){ .at = at }, &r), err,
			    err_bytes);

	*begin = r.begin;
	*end = r.end;
	if (rc == 0 && (r.begin < at || r.end < r.begin))
		return set_err(err, err_bytes, -EBADMSG,
			       "the other node's list of data is out of order");
	return rc;
}

static int read_chunk(void *ctx, uint64_t at, void *buf, size_t bytes, char *err, size_t err_bytes)
{
	const struct source_read_request q = { .at = at, .bytes = bytes };
	MESSAGE_AUTO struct source_read_reply r = {};

	if (call(ctx, op_source_read(&q, &r), err, err_bytes) < 0)
		return -EIO;
	if (r.data.bytes != bytes)
		return set_err(err, err_bytes, -EBADMSG,
			       "the other node has sent a part of another size");
	memcpy(buf, r.data.data, bytes);
	return 0;
}

int remote_source_open(struct source *s, bool as_qcow2, struct image_reader *r, char *err,
		       size_t err_bytes)
{
	static const struct image_ops ops = { .find_data = find_data, .read = read_chunk };
	const struct source_open_request q = { .image = (uint64_t)(s->reading - s->v->of),
					       .qcow2 = as_qcow2,
					       .last = s->in_order };
	MESSAGE_AUTO struct source_open_reply reply = {};

	if (call(s, op_source_open(&q, &reply), err, err_bytes) < 0)
		return -EIO;
	return image_open_ops(r, &ops, reply.bytes, err, err_bytes);
}

int remote_source_done(struct source *s, char *err, size_t err_bytes)
{
	const struct source_done_request q = { .image = (uint64_t)(s->reading - s->v->of) };

	job_waits_for(JOB_DISKS);
	return call(s, op_source_done(&q, NULL), err, err_bytes);
}

int remote_source_end(struct source *s, char *err, size_t err_bytes)
{
	return call(s, op_source_end(NULL, NULL), err, err_bytes);
}

/* ---- the node with the disks ---- */

/* It ends with the connection's process at the latest. */
static struct {
	bool has_begun;
	struct ctl ctl;
	struct snapshot_args args;
	struct config_doc conf;
	struct images v;
	struct source source;
	struct image_reader reader; /* open while it has buffers */
} serving;

/* False: the two nodes' files differ in these disks. */
static bool choose_disks(const struct source_begin_request *q, const struct vm_config *cfg,
			 struct images *v)
{
	const size_t n = json_array_size(q->disks);
	bool fits = n > 0 && n <= VM_DISKS_MAX && (!q->all || n == cfg->stored);

	for (; fits && v->n < n; v->n++) {
		MESSAGE_AUTO struct source_disk wanted = {};
		const struct vm_disk *d = NULL;
		char ignored[8]; /* only null has passed the boundary */

		if (message_unpack(&source_disk_type, json_array_get(q->disks, v->n), MESSAGE_WHOLE,
				   &wanted, ignored, sizeof(ignored)) == 0)
			d = restore_disk_at(cfg, wanted.path);
		fits = d != NULL && (uint64_t)d->number == wanted.number;
		v->of[v->n].disk = d;
	}
	return fits;
}

static int finish(struct node_call *c, enum ctl_exit x)
{
	image_close(&serving.reader);
	serving.has_begun = false;
	return node_result(c, source_end(&serving.source, x, NODE_ERR(c)));
}

static int serve_source_begin(struct node_call *c, const struct source_begin_request *q,
			      struct source_begin_reply *r)
{
	struct source *s = &serving.source;
	struct images *v = &serving.v;
	enum ctl_exit x;

	if (serving.conf.cfg != NULL)
		return NODE_FAIL(c, -EBUSY, "this connection has had its snapshot");
	serving.conf = c->conf;
	c->conf = (struct config_doc){ 0 };
	if (!choose_disks(q, serving.conf.cfg, v))
		return NODE_FAIL(c, -ENOENT, "the VM has other disks here: see 'remusctl check %s'",
				 c->files->vm);
	serving.ctl = c->ctl;
	serving.ctl.cmd = "snapshot";
	serving.ctl.timeout_given = q->timeout_given;
	serving.ctl.timeout_ms = (int)min_u64(q->timeout_ms, (uint64_t)c->ctl.timeout_ms);
	serving.args.disk = q->all ? NULL : v->of[0].disk->path_on[0];
	serving.args.quiesce = q->quiesce;
	serving.args.stall_s = (unsigned int)q->stall_s;
	*s = (struct source){
		.ctl = &serving.ctl, .args = &serving.args, .cfg = serving.conf.cfg, .v = v
	};
	(void)setpriority(PRIO_PROCESS, 0, 19); /* guests go first; it works at any priority */
	x = source_begin_here(s, NODE_ERR(c));
	if (x != CTL_DONE)
		return finish(c, x);
	serving.has_begun = true;
	r->time = (uint64_t)s->time;
	r->node = s->node;
	r->ids = message_own(r, json_array());
	for (unsigned int i = 0; i < v->n; i++)
		json_array_append_new(r->ids, json_integer((json_int_t)s->id[i]));
	return 0;
}
NODE_DEFINE(source_begin, "source", "begin", NODE_CONFIG);

static int check_begun(struct node_call *c)
{
	return serving.has_begun ? 0 : NODE_FAIL(c, -EINVAL, "no snapshot has begun");
}

static int check_image(struct node_call *c, uint64_t image)
{
	if (check_begun(c) < 0)
		return -EINVAL;
	if (image >= serving.v.n)
		return NODE_FAIL(c, -EINVAL, "the member 'image' must be below %u", serving.v.n);
	return 0;
}

static int check_open(struct node_call *c)
{
	return serving.reader.buffers != NULL ? 0 : NODE_FAIL(c, -EINVAL, "no image is open");
}

static int serve_source_open(struct node_call *c, const struct source_open_request *q,
			     struct source_open_reply *reply)
{
	const struct image *i = &serving.v.of[q->image];
	struct image_reader *r = &serving.reader;
	int rc = check_image(c, q->image);

	if (rc < 0)
		return rc;
	image_close(r);
	if (q->qcow2)
		rc = source_open_qcow2(&serving.source, i, r, NODE_ERR(c));
	else
		rc = source_open(&serving.source, i, q->last, r, NODE_ERR(c));
	reply->bytes = r->bytes;
	if (rc < 0)
		image_close(r);
	return rc;
}
NODE_DEFINE(source_open, "source", "open", 0);

static int serve_source_data(struct node_call *c, const struct source_data_request *q,
			     struct source_data_reply *r)
{
	if (check_open(c) < 0)
		return -EINVAL;
	if (image_find_data(&serving.reader, q->at, &r->begin, &r->end, NODE_ERR(c)) < 0)
		return finish(c, CTL_REFUSED);
	return 0;
}
NODE_DEFINE(source_data, "source", "data", 0);

static int serve_source_read(struct node_call *c, const struct source_read_request *q,
			     struct source_read_reply *reply)
{
	struct image_reader *r = &serving.reader;
	int rc = check_open(c);

	if (rc < 0)
		return rc;
	rc = image_read(r, q->at, r->buffers, q->bytes, NODE_ERR(c));
	if (rc == 0 && r->passed != NULL)
		rc = r->passed(r->ctx, q->at + q->bytes, NODE_ERR(c));
	if (rc < 0)
		return finish(c, CTL_REFUSED);
	reply->data = (struct bytes){ r->buffers, q->bytes };
	return 0;
}
NODE_DEFINE(source_read, "source", "read", 0);

static int serve_source_done(struct node_call *c, const struct source_done_request *q,
			     struct nothing *)
{
	if (check_image(c, q->image) < 0)
		return -EINVAL;
	if (source_done_with(&serving.source, &serving.v.of[q->image], NODE_ERR(c)) < 0)
		return finish(c, CTL_REFUSED);
	return 0;
}
NODE_DEFINE(source_done, "source", "done", 0);

static int serve_source_end(struct node_call *c, const struct nothing *, struct nothing *)
{
	return check_begun(c) < 0 ? -EINVAL : finish(c, CTL_DONE);
}
NODE_DEFINE(source_end, "source", "end", 0);
