/* SPDX-License-Identifier: GPL-2.0-or-later */
/* kept.c - see kept.h. */
#include "kept.h"

#include <errno.h>
#include <fcntl.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "read_file.h"
#include "util.h"

#define FORMAT 1
#define FORMAT_RETAINED 2
#define HEAD_MAX 8192
#define OUTPUT_MAX ((size_t)SEGMENTS_MAX * (SEGMENT_BYTES_MAX + 2))

/* What reading has proven.  No errno can be mistaken for one of these. */
enum finding { DAMAGED = 1, LACKS_PART, UNKNOWN_FORMAT };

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

void kept_set_lost(struct kept *k, const char *answer)
{
	const char *at = strstr(answer, "lost=");

	k->lost_disks = at != NULL ? strtoull(at + strlen("lost="), NULL, 10) : 0;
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
			      "s:I, s:I, s:I, s:I, s:I, s:I}", "format",
			      k->retained ? FORMAT_RETAINED : FORMAT, "vm", name, "ran",
			      k->ran, "protect", k->protect, "stream",
			      (json_int_t)k->stream, "epoch",
			      (json_int_t)k->epoch, "chain",
			      (json_int_t)k->chain, "ram", k->ram, "ram_bytes",
			      (json_int_t)k->ram_bytes, "state_bytes",
			      (json_int_t)k->state_bytes, "machine",
			      (json_int_t)k->machine, "committed_ns",
			      (json_int_t)k->committed_ns, "disks_epoch",
			      (json_int_t)k->disks_epoch,
			      "crashes", (json_int_t)k->crashes,
			      "lost_disks", (json_int_t)k->lost_disks);
	char *text = o == NULL ? NULL : json_dumps(o, JSON_COMPACT);

	json_decref(o);
	return text;
}

int kept_stage(struct kept *k, const struct vm_config *c, bool anywhere, char *err,
	       size_t err_bytes)
{
	char *head = head_of(k, c->name);
	struct text t = { 0 };
	int rc = -ENOMEM;

	if (head != NULL)
		t.data = malloc(strlen(head) + 1 + k->state_bytes + OUTPUT_MAX);
	if (t.data != NULL) {
		add(&t, head, strlen(head));
		add(&t, "\n", 1);
		add(&t, k->state, k->state_bytes);
		segments_drain(k->output, 0, add_frame, &t);
		rc = kept_put(c, KEPT_STAGED, t.data, t.bytes, anywhere);
	}
	free(head);
	free(t.data);
	if (rc < 0)
		return set_err(err, err_bytes, rc, "%s/%s.kept: cannot store: %s", c->run_dir,
			       c->name, strerror(-rc));
	return 0;
}

/* ---- from the file ---- */

static int read_all(const char *path, struct text *t)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC), rc = 0;
	struct stat st;
	ssize_t n;

	if (fd < 0)
		return -errno;
	if (fstat(fd, &st) < 0)
		rc = -errno;
	else if ((st.st_mode & 077) != 0)
		rc = -EPERM;
	else if ((uint64_t)st.st_size > HEAD_MAX + KEPT_STATE_MAX + OUTPUT_MAX)
		rc = -EFBIG;
	else if ((t->data = malloc((size_t)st.st_size + 1)) == NULL)
		rc = -ENOMEM;
	else if ((n = read_fully(fd, t->data, (size_t)st.st_size)) != st.st_size)
		rc = n < 0 ? (int)n : -EIO;
	else
		t->bytes = (size_t)n;
	close(fd);
	return rc;
}

/* Out of memory, jansson's parser may report a syntax error or drop a character (lex_save() in
 * its load.c).  So a line counts only if it is written again as it was read.  NULL: it is not. */
static json_t *read_line(const char *text, size_t bytes)
{
	json_t *o = json_loadb(text, bytes, 0, NULL);
	char *again = o == NULL ? NULL : json_dumps(o, JSON_COMPACT);
	bool same = again != NULL && strlen(again) == bytes && memcmp(again, text, bytes) == 0;

	free(again);
	if (same)
		return o;
	json_decref(o);
	return NULL;
}

/* 0 for a member that an earlier version did not write. */
static uint64_t number(const json_t *o, const char *key)
{
	return (uint64_t)json_integer_value(json_object_get(o, key));
}

static int take_head(struct kept *k, const json_t *o, const char *name)
{
	const char *vm = json_string_value(json_object_get(o, "vm"));
	const char *ram = json_string_value(json_object_get(o, "ram"));

	if (number(o, "format") > FORMAT_RETAINED)
		return UNKNOWN_FORMAT;
	k->retained = number(o, "format") == FORMAT_RETAINED;
	k->ran = json_is_true(json_object_get(o, "ran"));
	k->protect = json_is_true(json_object_get(o, "protect"));
	k->stream = number(o, "stream");
	k->epoch = number(o, "epoch");
	k->disks_epoch = number(o, "disks_epoch");
	k->lost_disks = number(o, "lost_disks");
	k->chain = number(o, "chain");
	k->ram_bytes = number(o, "ram_bytes");
	k->state_bytes = (size_t)number(o, "state_bytes");
	k->machine = number(o, "machine");
	k->crashes = (unsigned int)number(o, "crashes");
	k->committed_ns = number(o, "committed_ns");
	if (vm == NULL || strcmp(vm, name) != 0 || ram == NULL || strlen(ram) >= sizeof(k->ram) ||
	    k->epoch == 0 || k->ram_bytes == 0 || k->state_bytes == 0 ||
	    k->state_bytes > KEPT_STATE_MAX)
		return DAMAGED;
	strcpy(k->ram, ram);
	return 0;
}

static int parse_head(struct kept *k, const char *text, size_t bytes, const char *name)
{
	json_t *o;
	int rc;

	if (bytes < 2 || text[0] != '{' || text[bytes - 1] != '}')
		return DAMAGED;
	o = read_line(text, bytes);
	rc = o == NULL ? -EBADMSG : take_head(k, o, name);
	json_decref(o);
	return rc;
}

static int parse_output(struct kept *k, const uint8_t *p, size_t bytes)
{
	while (bytes > 0) {
		size_t len;

		if (bytes < 2)
			return DAMAGED;
		len = (size_t)p[0] << 8 | p[1];
		if (len > bytes - 2)
			return DAMAGED;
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
		return DAMAGED;
	at = (size_t)(end - t->data);
	rc = parse_head(k, (const char *)t->data, at, name);
	if (rc != 0)
		return rc;
	at++;
	bytes = k->state_bytes;
	k->state_bytes = 0;
	if (bytes > t->bytes - at)
		return DAMAGED;
	rc = kept_set_state(k, t->data + at, bytes);
	return rc < 0 ? rc : parse_output(k, t->data + at + bytes,
					  t->bytes - at - bytes);
}

/* One of the files that belong to it; `bytes` 0: of any size.  0, LACKS_PART or -errno. */
static int find_part(const char *path, int (*look)(const char *path, struct stat *st),
		     uint64_t bytes)
{
	struct stat st;

	if (look(path, &st) < 0)
		return errno == ENOENT ? LACKS_PART : -errno;
	if (!S_ISREG(st.st_mode) || st.st_uid != geteuid())
		return LACKS_PART;
	return bytes == 0 || (uint64_t)st.st_size == bytes ? 0 : LACKS_PART;
}

static int load(struct kept *k, const char *path, const struct vm_config *c)
{
	char retained[PATH_MAX];
	struct text t = { 0 };
	int rc = find_part(path, stat, 0);

	if (rc == 0)
		rc = read_all(path, &t);
	if (rc == 0)
		rc = parse(k, &t, c->name);
	free(t.data);
	if (rc == 0)
		rc = find_part(k->ram, lstat, k->ram_bytes);
	if (rc == 0 && k->retained)
		rc = find_part(kept_path(retained, c, KEPT_RETAINED), stat, 0);
	return rc;
}

int kept_load(struct kept *k, const struct vm_config *c, struct copy_facts *facts, char *err,
	      size_t err_bytes)
{
	char path[PATH_MAX];
	int rc;

	*facts = kept_facts(c);
	if (facts->empty)
		return 0;
	if (facts->torn)
		return set_err(err, err_bytes, -ESTALE,
			       "%s: remusd exited while it was resuming the preserved guest: its "
			       "memory may have changed", kept_path(path, c, KEPT_TAKEN));
	rc = load(k, kept_path(path, c, KEPT_WHOLE), c);
	facts->torn = rc == LACKS_PART || rc == DAMAGED;
	if (facts->torn)
		return set_err(err, err_bytes, -ESTALE, "%s: cannot resume from it: %s", path,
			       rc == DAMAGED ? "it is damaged" :
					       "the memory that belongs to it is gone");
	if (rc == UNKNOWN_FORMAT)
		return set_err(err, err_bytes, -EINVAL,
			       "%s: cannot resume from it: another version of remusd wrote it: "
			       "install that again, or remove the file to discard the guest", path);
	if (rc < 0)
		return set_err(err, err_bytes, rc, "%s: cannot resume from it: %s; removing the "
			       "file discards the guest", path, strerror(-rc));
	return 1;
}
