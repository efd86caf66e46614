/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * remote_restore.c - a restore that is typed on one node, for the disks of another.
 *
 *	(file ─▶ put... ─▶ close)... ─▶ run
 *
 * That node keeps the files in a directory that goes with the connection, and then does what the command
 * would do there.  So its own disks decide which data go where, and none changes before all has arrived.
 */
#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "archive/remote_disks.h"
#include "restore.h"
#include "util.h"

#define STEP_MS 600000 /* a step may end with a sync */

static int call(struct restore *r, struct node_exchange x)
{
	return remote_call(r->remote, x, STEP_MS, ERR(r)) == CTL_DONE ? 0 : -EIO;
}

/* The context's own line is written. */
static int send_chunk(void *ctx, uint64_t at, const uint8_t *data, size_t bytes, char *, size_t)
{
	const struct restore_put_request q = { .at = at, .data = { data, bytes } };

	return is_all_zero(data, bytes) ? 0 : call(ctx, op_restore_put(&q, NULL));
}

/* The age of a file helps to tell its disk. */
static int send_file(struct restore *r, const char *name, const char *path)
{
	struct image_reader from = { .name = path };
	const int fd = open(path, O_RDONLY | O_CLOEXEC);
	struct stat st = { 0 };
	int rc;

	if (fd < 0 || fstat(fd, &st) < 0)
		rc = set_err(ERR(r), -errno, "%s: %s", path, strerror(errno));
	else
		rc = image_open_file(&from, fd, ERR(r));
	if (rc == 0)
		rc = call(r, op_restore_file(&(struct restore_file_request){ .name = name }, NULL));
	if (rc == 0)
		rc = image_walk(&from, "sending", send_chunk, r, ERR(r));
	if (rc == 0) {
		const struct restore_close_request q = { .bytes = from.bytes,
							 .mtime_s = st.st_mtim.tv_sec,
							 .mtime_ns = (uint64_t)st.st_mtim.tv_nsec };

		rc = call(r, op_restore_close(&q, NULL));
	}
	image_close(&from);
	if (fd >= 0)
		close(fd);
	return rc;
}

static enum ctl_exit run(struct restore *r, const char *input)
{
	const struct ctl *ctl = r->ctl;
	MESSAGE_AUTO struct restore_run_request q = { .input = input,
						      .shown = r->args.input,
						      .disk = r->args.disk,
						      .without = ctl->without,
						      .dry_run = ctl->dry_run,
						      .timeout_ms = (uint64_t)ctl->timeout_ms };
	MESSAGE_AUTO struct restore_run_reply reply = {};
	enum ctl_exit x;

	q.maps = message_own(&q, json_array());
	for (unsigned int i = 0; i < r->args.maps; i++)
		if (json_array_append_new(q.maps, base64_of_text(r->args.map[i])) < 0)
			return set_err(ERR(r), CTL_REFUSED, "out of memory");
	x = remote_call(r->remote, op_restore_run(&q, &reply), INT_MAX, ERR(r));
	if (x == CTL_DONE && (json_array_extend(r->plan, reply.disks) < 0 ||
			      json_array_extend(r->notes, reply.notes) < 0))
		x = set_err(ERR(r), CTL_OUTCOME_UNKNOWN, "out of memory");
	return x;
}

enum ctl_exit remote_restore(struct restore *r, json_t *files, const char *input)
{
	const char *name;
	json_t *packed;

	json_object_foreach(files, name, packed) {
		size_t bytes;
		char *path = base64_decoded(packed, &bytes);
		const int rc = path != NULL ? send_file(r, name, path) :
					      set_err(ERR(r), -ENOMEM, "out of memory");

		free(path);
		if (rc < 0)
			return CTL_REFUSED;
	}
	return run(r, input);
}

/* ---- the node with the disks ---- */

static struct {
	enum { EXPECTS_FILES, HAS_FILES, HAS_RUN } state;
	struct workplace work;
	struct target_file to;
	char path[PATH_MAX]; /* of `to`; "": that is closed */
} receiving;

static int path_of(struct node_call *c, const char *name, char path[PATH_MAX])
{
	if (strchr(name, '/') != NULL || name[0] == '.' || strlen(name) > DISK_NAME_BYTES)
		return NODE_FAIL(c, -EINVAL, "'%.40s' is no name of a file", name);
	snprintf(path, PATH_MAX, "%s%s%s", receiving.work.path, name[0] != '\0' ? "/" : "", name);
	return 0;
}

static int out_of_order(struct node_call *c)
{
	return NODE_FAIL(c, -EINVAL, "that step of a restore is out of order");
}

static int serve_restore_file(struct node_call *c, const struct restore_file_request *q,
			      struct nothing *)
{
	char path[PATH_MAX];
	int fd, rc = 0;

	if (receiving.path[0] != '\0' || receiving.state == HAS_RUN)
		return out_of_order(c);
	if (receiving.state == EXPECTS_FILES)
		rc = workplace_open(&receiving.work, NULL, NODE_ERR(c));
	if (rc < 0)
		return rc;
	receiving.state = HAS_FILES;
	rc = path_of(c, q->name, path);
	if (rc < 0)
		return rc;
	fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	if (fd < 0)
		return NODE_FAIL(c, -errno, "%s: %s", path, strerror(errno));
	memcpy(receiving.path, path, sizeof(path));
	target_file_init(&receiving.to, fd, receiving.path, c->conf.cfg);
	return 0;
}
NODE_DEFINE(restore_file, "restore", "file", NODE_CONFIG);

static int serve_restore_put(struct node_call *c, const struct restore_put_request *q,
			     struct nothing *)
{
	if (receiving.path[0] == '\0')
		return out_of_order(c);
	return target_file_put(&receiving.to, q->at, q->data.data, q->data.bytes, NODE_ERR(c));
}
NODE_DEFINE(restore_put, "restore", "put", NODE_CONFIG);

static int serve_restore_close(struct node_call *c, const struct restore_close_request *q,
			       struct nothing *)
{
	const struct timespec times[2] = { { .tv_nsec = UTIME_OMIT },
					   { .tv_sec = q->mtime_s, .tv_nsec = (long)q->mtime_ns } };
	int rc;

	if (receiving.path[0] == '\0')
		return out_of_order(c);
	rc = target_file_end(&receiving.to, q->bytes, NODE_ERR(c));
	if (rc == 0 && futimens(receiving.to.fd, times) < 0)
		rc = NODE_FAIL(c, -errno, "%s: %s", receiving.path, strerror(errno));
	close(receiving.to.fd);
	receiving.path[0] = '\0';
	return rc;
}
NODE_DEFINE(restore_close, "restore", "close", NODE_CONFIG);

/* The administrator knows the input by the name that was typed. */
static void rename_in(char *text, size_t room, const char *input, const char *shown)
{
	char rest[PATH_MAX], *at = strstr(text, input);

	if (at == NULL)
		return;
	snprintf(rest, sizeof(rest), "%s", at + strlen(input));
	snprintf(at, room - (size_t)(at - text), "%s%s", shown, rest);
}

static int run_with(struct node_call *c, const struct ctl *ctl, const struct restore_args *args,
		    const char *shown, struct restore_run_reply *reply)
{
	struct restore r = { .ctl = ctl,
			     .args = *args,
			     .for_node = true,
			     .err = c->err,
			     .err_bytes = sizeof(c->err) };
	int rc = node_result(c, restore_run(&r));
	json_t *line = json_array_get(r.plan, 0);
	char clean[PATH_MAX];

	if (rc < 0)
		rename_in(NODE_ERR(c), args->input, shown);
	else if (strcmp(restore_line_of(line).from, args->input) == 0 &&
		 json_object_set_new(line, "from",
				     json_string(text_clean(shown, clean, sizeof(clean)))) < 0)
		rc = NODE_FAIL(c, -ENOMEM, "out of memory");
	reply->disks = message_own(reply, json_incref(r.plan));
	reply->notes = message_own(reply, json_incref(r.notes));
	restore_free(&r);
	return rc;
}

static int serve_restore_run(struct node_call *c, const struct restore_run_request *q,
			     struct restore_run_reply *reply)
{
	char path[PATH_MAX], *map[CTL_MAPS_MAX] = { NULL };
	struct restore_args args = { .input = path, .disk = q->disk };
	struct ctl ctl = c->ctl;
	int rc;

	if (receiving.path[0] != '\0' || receiving.state != HAS_FILES)
		return out_of_order(c);
	rc = path_of(c, q->input, path);
	ctl.without = q->without[0] != '\0' ? q->without : NULL;
	ctl.dry_run = q->dry_run;
	ctl.timeout_ms = (int)q->timeout_ms;
	if (json_array_size(q->maps) > CTL_MAPS_MAX)
		rc = NODE_FAIL(c, -EBADMSG, "the member 'maps' has more than %d elements",
			       CTL_MAPS_MAX);
	for (; rc == 0 && args.maps < json_array_size(q->maps); args.maps++) {
		args.map[args.maps] = map[args.maps] =
			base64_decoded(json_array_get(q->maps, args.maps), NULL);
		rc = map[args.maps] != NULL ?
			     0 :
			     NODE_FAIL(c, -EBADMSG, "the member 'maps' is not base64");
	}
	if (rc == 0)
		rc = run_with(c, &ctl, &args, q->shown, reply);
	for (unsigned int i = 0; i < args.maps; i++)
		free(map[i]);
	workplace_close(&receiving.work);
	receiving.state = HAS_RUN;
	return rc;
}
NODE_DEFINE(restore_run, "restore", "run", NODE_CONFIG);
