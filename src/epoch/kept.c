/* SPDX-License-Identifier: GPL-2.0-or-later */
/* kept.c - see kept.h. */
#include "kept.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <jansson.h>
#include <qb/qblog.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "util.h"

#define FORMAT 1
#define HEAD_MAX 8192
#define OUTPUT_MAX ((size_t)SEGMENTS_MAX * (SEGMENT_BYTES_MAX + 2))

int kept_init(struct kept *k)
{
	memset(k, 0, sizeof(*k));
	k->output = segments_new();
	return k->output == NULL ? -ENOMEM : 0;
}

void kept_free(struct kept *k)
{
	free(k->state);
	segments_free(k->output);
	memset(k, 0, sizeof(*k));
}

int kept_set_state(struct kept *k, const void *state, size_t bytes)
{
	void *copy;

	if (bytes == 0 || bytes > KEPT_STATE_MAX)
		return -EMSGSIZE;
	copy = malloc(bytes);
	if (copy == NULL)
		return -ENOMEM;
	memcpy(copy, state, bytes);
	free(k->state);
	k->state = copy;
	k->state_bytes = bytes;
	return 0;
}

static int path_of(char path[PATH_MAX], const char *run_dir, const char *name,
		   const char *ending)
{
	int n = snprintf(path, PATH_MAX, "%s/%s%s", run_dir, name, ending);

	return n < 0 || n >= PATH_MAX ? -ENAMETOOLONG : 0;
}

/* ---- to the file ---- */

struct text {
	uint8_t *data;
	size_t bytes;
};

static void add(struct text *t, const void *data, size_t bytes)
{
	memcpy(t->data + t->bytes, data, bytes);
	t->bytes += bytes;
}

static void add_frame(void *ctx, const void *frame, size_t len)
{
	uint8_t head[2] = { (uint8_t)(len >> 8), (uint8_t)len };

	add(ctx, head, sizeof(head));
	add(ctx, frame, len);
}

static char *head_of(const struct kept *k, const char *name)
{
	json_t *o = json_pack("{s:i, s:s, s:b, s:b, s:I, s:I, s:I, s:s, s:I, "
			      "s:I, s:I, s:I}", "format", FORMAT, "vm", name, "ran",
			      k->ran, "protect", k->protect, "stream",
			      (json_int_t)k->stream, "epoch",
			      (json_int_t)k->epoch, "chain",
			      (json_int_t)k->chain, "ram", k->ram, "ram_bytes",
			      (json_int_t)k->ram_bytes, "state_bytes",
			      (json_int_t)k->state_bytes, "machine",
			      (json_int_t)k->machine, "committed_ns",
			      (json_int_t)k->committed_ns);
	char *text = o == NULL ? NULL : json_dumps(o, JSON_COMPACT);

	json_decref(o);
	return text;
}

/* Whole under its name, or not there; it need not outlive this boot. */
static int write_whole(const char *path, const struct text *t)
{
	char tmp[PATH_MAX + 8];
	int fd, rc;

	snprintf(tmp, sizeof(tmp), "%s.part", path);
	fd = open(tmp, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW,
		  0600);
	if (fd < 0)
		return -errno;
	rc = write_fully(fd, t->data, t->bytes);
	if (close(fd) < 0 && rc == 0)
		rc = -errno;
	if (rc == 0 && rename(tmp, path) < 0)
		rc = -errno;
	if (rc < 0)
		unlink(tmp);
	return rc;
}

int kept_store(struct kept *k, const char *run_dir, const char *name, char *err,
	       size_t err_bytes)
{
	char path[PATH_MAX], *head = head_of(k, name);
	struct text t = { 0 };
	int rc = path_of(path, run_dir, name, ".kept");

	if (head != NULL)
		t.data = malloc(strlen(head) + 1 + k->state_bytes + OUTPUT_MAX);
	if (rc == 0 && t.data == NULL)
		rc = -ENOMEM;
	if (rc == 0) {
		add(&t, head, strlen(head));
		add(&t, "\n", 1);
		add(&t, k->state, k->state_bytes);
		segments_drain(k->output, 0, add_frame, &t);
		rc = write_whole(path, &t);
	}
	free(head);
	free(t.data);
	if (rc < 0)
		return set_err(err, err_bytes, rc, "%s/%s.kept: cannot store: "
			       "%s", run_dir, name, strerror(-rc));
	return 0;
}

/* ---- from the file ---- */

static int read_all(const char *path, struct text *t)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW), rc = 0;
	struct stat st;

	if (fd < 0)
		return -errno;
	if (fstat(fd, &st) < 0)
		rc = -errno;
	else if (st.st_uid != geteuid() || (st.st_mode & 077) != 0)
		rc = -EPERM;
	else if ((uint64_t)st.st_size > HEAD_MAX + KEPT_STATE_MAX + OUTPUT_MAX)
		rc = -EFBIG;
	else if ((t->data = malloc((size_t)st.st_size + 1)) == NULL)
		rc = -ENOMEM;
	while (rc == 0 && t->bytes < (size_t)st.st_size) {
		ssize_t n = read(fd, t->data + t->bytes,
				 (size_t)st.st_size - t->bytes);

		if (n <= 0)
			rc = n < 0 ? -errno : -EBADMSG;
		else
			t->bytes += (size_t)n;
	}
	close(fd);
	return rc;
}

static int parse_head(struct kept *k, const char *text, size_t bytes,
		      const char *name)
{
	json_t *o = json_loadb(text, bytes, 0, NULL);
	json_int_t stream, epoch, chain, ram_bytes, state_bytes, machine = 0;
	json_int_t committed_ns = 0;
	const char *vm, *ram;
	int format, ran, protect, rc = -EBADMSG;

	if (o != NULL &&
	    json_unpack(o, "{s:i, s:s, s:b, s:b, s:I, s:I, s:I, s:s, s:I, s:I, "
			"s?I, s?I}", "format", &format, "vm", &vm, "ran", &ran, "protect",
			&protect, "stream", &stream, "epoch", &epoch, "chain",
			&chain, "ram", &ram, "ram_bytes", &ram_bytes,
			"state_bytes", &state_bytes, "machine", &machine,
			"committed_ns", &committed_ns) == 0 &&
	    format == FORMAT && strcmp(vm, name) == 0 &&
	    strlen(ram) < sizeof(k->ram) && epoch > 0 && state_bytes > 0 &&
	    (uint64_t)state_bytes <= KEPT_STATE_MAX) {
		k->ran = ran != 0;
		k->protect = protect != 0;
		k->stream = (uint64_t)stream;
		k->epoch = (uint64_t)epoch;
		k->chain = (uint64_t)chain;
		k->ram_bytes = (uint64_t)ram_bytes;
		k->state_bytes = (size_t)state_bytes;
		k->machine = (uint64_t)machine;
		k->committed_ns = (uint64_t)committed_ns;
		strcpy(k->ram, ram);
		rc = 0;
	}
	json_decref(o);
	return rc;
}

static int parse_output(struct kept *k, const uint8_t *p, size_t bytes)
{
	while (bytes > 0) {
		size_t len;

		if (bytes < 2)
			return -EBADMSG;
		len = (size_t)p[0] << 8 | p[1];
		if (len > bytes - 2)
			return -EBADMSG;
		segments_put(k->output, p + 2, len, 0);
		p += 2 + len;
		bytes -= 2 + len;
	}
	return 0;
}

static int parse(struct kept *k, const struct text *t, const char *name)
{
	const uint8_t *end = t->bytes == 0 ? NULL :
		memchr(t->data, '\n', t->bytes < HEAD_MAX ? t->bytes : HEAD_MAX);
	size_t at, bytes;
	int rc;

	if (end == NULL)
		return -EBADMSG;
	at = (size_t)(end - t->data);
	rc = parse_head(k, (const char *)t->data, at, name);
	if (rc < 0)
		return rc;
	at++;
	bytes = k->state_bytes;
	k->state_bytes = 0;
	if (bytes > t->bytes - at)
		return -EBADMSG;
	rc = kept_set_state(k, t->data + at, bytes);
	return rc < 0 ? rc : parse_output(k, t->data + at + bytes,
					  t->bytes - at - bytes);
}

static int load(struct kept *k, const char *path, const char *name)
{
	struct text t = { 0 };
	struct stat st;
	int rc = read_all(path, &t);

	if (rc == 0)
		rc = parse(k, &t, name);
	if (rc == 0 && (lstat(k->ram, &st) < 0 || !S_ISREG(st.st_mode) ||
			st.st_uid != geteuid() ||
			(uint64_t)st.st_size != k->ram_bytes))
		rc = -ESTALE;
	free(t.data);
	return rc;
}

int kept_load(struct kept *k, const char *run_dir, const char *name, char *err,
	      size_t err_bytes)
{
	char path[PATH_MAX];
	int rc = path_of(path, run_dir, name, ".kept");

	if (rc == 0)
		rc = load(k, path, name);
	if (rc == -ENOENT) {
		rc = path_of(path, run_dir, name, ".resumed");
		if (rc == 0)
			rc = load(k, path, name);
		if (rc == -ENOENT)
			return 0;
		if (rc == 0)
			return set_err(err, err_bytes, -ESTALE,
				       "%s: remusd exited while it was resuming the preserved "
				       "guest: its memory may have changed",
				       path);
	}
	if (rc < 0)
		return set_err(err, err_bytes, rc, "%s: cannot resume from it: %s",
			       path, rc == -ESTALE ? "the memory that "
			       "belongs to it is gone" : rc == -EBADMSG ?
			       "it is damaged, or of another version" :
			       strerror(-rc));
	return 1;
}

/* ---- its life ---- */

static int rename_kept(const char *run_dir, const char *name, const char *from,
		       const char *to)
{
	char a[PATH_MAX], b[PATH_MAX];

	if (path_of(a, run_dir, name, from) < 0 ||
	    path_of(b, run_dir, name, to) < 0)
		return -ENAMETOOLONG;
	return rename(a, b) < 0 ? -errno : 0;
}

int kept_take(const char *run_dir, const char *name)
{
	return rename_kept(run_dir, name, ".kept", ".resumed");
}

void kept_put_back(const char *run_dir, const char *name)
{
	int rc = rename_kept(run_dir, name, ".resumed", ".kept");

	if (rc < 0 && rc != -ENOENT)
		qb_log(LOG_ERR, "%s: cannot rename %s/%s.resumed to %s.kept: %s: the next remusd "
		       "does not resume the guest without that", name, run_dir, name, name,
		       strerror(-rc));
}

void kept_clean(const char *ram_dir, const char *name, const char *used)
{
	char pattern[PATH_MAX];
	glob_t found;

	if (snprintf(pattern, sizeof(pattern), "%s/remus-%s.kept.*", ram_dir,
		     name) >= (int)sizeof(pattern) ||
	    glob(pattern, 0, NULL, &found) != 0)
		return;
	for (size_t i = 0; i < found.gl_pathc; i++) {
		struct stat st;

		if (strcmp(found.gl_pathv[i], used) != 0 &&
		    lstat(found.gl_pathv[i], &st) == 0 &&
		    S_ISREG(st.st_mode) && st.st_uid == geteuid())
			unlink(found.gl_pathv[i]);
	}
	globfree(&found);
}

void kept_nothing(const char *run_dir, const char *name, bool ended)
{
	char path[PATH_MAX];

	if (path_of(path, run_dir, name, ".again") < 0)
		return;
	if (ended)
		mknod(path, S_IFREG | 0600, 0);
	else
		unlink(path);
}

void kept_forget(const char *run_dir, const char *name)
{
	char path[PATH_MAX];

	if (path_of(path, run_dir, name, ".kept") == 0)
		unlink(path);
	if (path_of(path, run_dir, name, ".resumed") == 0)
		unlink(path);
}
