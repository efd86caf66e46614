/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "config_value.h"
#include "disk_image.h"
#include "durable_file.h"
#include "file_sum.h"
#include "free_port.h"
#include "port_owner.h"
#include "read_file.h"
#include "remote.h"
#include "util.h"

/* ---- a port ---- */

int remote_free_port(struct node_group *g, char *err, size_t err_bytes)
{
	long long port = VM_PORT_DEFAULT;

	for (unsigned int i = 0, agree = 0; agree < g->members; i = (i + 1) % g->members) {
		const struct port_request q = { .address = g->member[i].node.address,
						.first = port };
		MESSAGE_AUTO struct port_reply r = {};

		if (node_group_call(g, &g->member[i], op_port(&q, &r), err, err_bytes) != CTL_DONE)
			return -EIO;
		if (r.port < port)
			return set_err(err, err_bytes, -EADDRINUSE, "no port is free on all nodes");
		agree = r.port == port ? agree + 1 : 1;
		port = r.port;
	}
	return (int)port;
}

static int serve_port(struct node_call *c, const struct port_request *q, struct port_reply *r)
{
	const char *address = q->address, *colon = strrchr(address, ':');
	unsigned int port = (unsigned int)q->first;
	char text[160], name[32];
	struct vm_node n;
	pid_t pid;

	for (;; port++) {
		port = free_port(c->files->dir, c->files->vm, port);
		snprintf(text, sizeof(text), "%.*s:%u", colon == NULL ? 0 : (int)(colon - address),
			 address, port);
		if (parse_address(text, &n) < 0)
			return NODE_FAIL(c, -EINVAL, "%s is no address with a port", text);
		if (port_owner(&n.addr, &pid, name, sizeof(name)) == 0)
			break;
	}
	r->port = port;
	return 0;
}
NODE_DEFINE(port, "port", nullptr, NODE_CLUSTER);

/* ---- files ---- */

enum ctl_exit remote_copy(struct node_group *g, struct node_member *m, const char *path, char *err,
			  size_t err_bytes)
{
	static char data[REMOTE_CHUNK_BYTES];
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	struct stat st = { 0 };
	ssize_t n = fd < 0 || fstat(fd, &st) < 0 ? -errno : 1;
	enum ctl_exit x = CTL_DONE;

	while (x == CTL_DONE && n > 0 && (n = read_fully(fd, data, sizeof(data))) >= 0) {
		const struct file_write_request q = { .path = path,
						      .public = (st.st_mode & S_IROTH) != 0,
						      .data = { data, (size_t)n } };

		x = node_group_call(g, m, op_file_write(&q, NULL), err, err_bytes);
	}
	if (fd >= 0)
		close(fd);
	if (n < 0)
		return set_err(err, err_bytes, CTL_REFUSED, "%s: %s", path, strerror((int)-n));
	return x;
}

/* `dir` becomes the directory of `path`.  0 or -errno. */
static int make_directories(const char *path, char dir[PATH_MAX])
{
	snprintf(dir, PATH_MAX, "/");
	if (path[0] != '/' || strncmp(path, "/dev/", 5) == 0)
		return -EINVAL;
	for (const char *slash = path; (slash = strchr(slash + 1, '/')) != NULL;) {
		snprintf(dir, PATH_MAX, "%.*s", (int)(slash - path), path);
		if (mkdir(dir, 0755) < 0 && errno != EEXIST)
			return -errno;
	}
	return 0;
}

static int failed(struct node_call *c, const char *path, int rc)
{
	return NODE_FAIL(c, rc, "%s: %s: provide it there by hand", path, strerror(-rc));
}

static int serve_file(struct node_call *c, const struct file_request *q, struct file_reply *r)
{
	char dir[PATH_MAX], sum[FILE_SUM_BYTES] = "";
	struct disk_image image;
	int rc = disk_image_peek(q->path, &image);

	if (rc == -ENOENT) {
		rc = q->directory ? make_directories(q->path, dir) : 0;
	} else if (rc == 0) {
		rc = q->sum ? file_sum(q->path, false, sum) : 0;
		r->bytes = (int64_t)image.bytes;
		r->blank = image.blank ? MAYBE_YES : MAYBE_NO;
		r->sum = message_copy_text(r, sum);
	}
	return rc < 0 ? failed(c, q->path, rc) : 0;
}
NODE_DEFINE(file, "file", nullptr, NODE_CLUSTER);

/* 0, -EEXIST if they differ, or another -errno. */
static int compare_content(int ours, int theirs)
{
	static char a[REMOTE_CHUNK_BYTES], b[REMOTE_CHUNK_BYTES];
	ssize_t n, k;

	if (lseek(ours, 0, SEEK_SET) < 0)
		return -errno;
	do {
		n = read_fully(ours, a, sizeof(a));
		k = read_fully(theirs, b, sizeof(b));
		if (n < 0 || k < 0)
			return (int)(n < 0 ? n : k);
		if (n != k || memcmp(a, b, (size_t)n) != 0)
			return -EEXIST;
	} while (n > 0);
	return 0;
}

/* Another command may have brought the same file meanwhile.  -EEXIST: it is a different one. */
static int accept_existing(int fd, const char *path)
{
	struct stat st;
	int there, rc;

	if (stat(path, &st) < 0 || !S_ISREG(st.st_mode))
		return -EEXIST;
	there = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	if (there < 0)
		return -errno;
	rc = compare_content(fd, there);
	if (rc == 0 && fsync(there) < 0)
		rc = -errno;
	close(there);
	return rc;
}

static int name_copy(int fd, const char *path, mode_t mode)
{
	char from[32];
	int rc = 0;

	snprintf(from, sizeof(from), "/proc/self/fd/%d", fd);
	if (fchmod(fd, mode) < 0 || fsync(fd) < 0)
		return -errno;
	if (linkat(AT_FDCWD, from, AT_FDCWD, path, AT_SYMLINK_FOLLOW) < 0)
		rc = -errno;
	if (rc == -EEXIST)
		rc = accept_existing(fd, path);
	return rc < 0 ? rc : durable_file_sync_dir(path);
}

static int serve_file_write(struct node_call *c, const struct file_write_request *q,
			    struct nothing *)
{
	const char *path = q->path;
	const size_t bytes = q->data.bytes;
	int *fd = &c->session->held[0], rc = 0;
	char dir[PATH_MAX];

	if (*fd <= 0 && (rc = make_directories(path, dir)) == 0 &&
	    (*fd = open(dir, O_TMPFILE | O_RDWR | O_DSYNC | O_CLOEXEC, 0600)) < 0)
		rc = -errno;
	if (rc == 0)
		rc = bytes > 0 ? write_fully(*fd, q->data.data, bytes) :
				 name_copy(*fd, path, q->public ? 0644 : 0600);
	if (rc < 0 || bytes == 0)
		node_session_release(c->session);
	if (rc == -EEXIST)
		return NODE_FAIL(c, rc, "%s exists with other content: remove it there", path);
	return rc < 0 ? failed(c, path, rc) : 0;
}
NODE_DEFINE(file_write, "file-write", nullptr, NODE_CLUSTER | NODE_LOCK);
