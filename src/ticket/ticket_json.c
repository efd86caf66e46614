/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "ticket_json.h"

#include <errno.h>
#include <jansson.h>
#include <limits.h>
#include <stdckdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "json_file.h"
#include "util.h"

/* Ours have a few hundred. */
#define FILE_BYTES_MAX 65536
#define MARK_END ".removed"

static const char *const state_names[] = { "none", "protected", "alone" };

static int name_from(char *out, const json_t *o, const char *key)
{
	const char *s = json_string_value(json_object_get(o, key));

	if (s == NULL || strlen(s) > VM_NAME_MAX)
		return -EBADMSG;
	memcpy(out, s, strlen(s) + 1);
	return 0;
}

static int ticket_from_json(struct ticket *t, const json_t *o)
{
	const json_t *gen = json_object_get(o, "generation");
	const char *state = json_string_value(json_object_get(o, "state"));
	size_t i;

	memset(t, 0, sizeof(*t));
	if (!json_is_integer(gen) || json_integer_value(gen) < 0 || state == NULL)
		return -EBADMSG;
	t->generation = (uint64_t)json_integer_value(gen);
	for (i = 0; i < ARRAY_LEN(state_names); i++)
		if (strcmp(state, state_names[i]) == 0)
			break;
	if (i == ARRAY_LEN(state_names))
		return -EBADMSG;
	t->state = (enum ticket_state)i;
	t->witnessed = json_is_true(json_object_get(o, "witnessed"));
	if (name_from(t->holder, o, "holder") < 0 || name_from(t->backup, o, "backup") < 0)
		return -EBADMSG;
	if ((t->generation == 0 && t->state != TICKET_NONE) ||
	    (t->state == TICKET_NONE) != (t->holder[0] == '\0') ||
	    (t->state == TICKET_PROTECTED) != (t->backup[0] != '\0'))
		return -EBADMSG;
	return 0;
}

static int load(struct ticket *t, const char *path, char *err, size_t err_bytes)
{
	struct stat st;
	json_error_t je;
	json_t *o;
	int rc;

	memset(t, 0, sizeof(*t));
	if (stat(path, &st) < 0) {
		if (errno == ENOENT)
			return 0;
		rc = -errno;
		return set_err(err, err_bytes, rc, "%s: %s", path, strerror(-rc));
	}
	if (!S_ISREG(st.st_mode) || st.st_size > FILE_BYTES_MAX)
		return set_err(err, err_bytes, -EBADMSG,
			       "%s: not a ticket: not a regular file, or too long", path);
	o = json_load_file(path, JSON_REJECT_DUPLICATES, &je);
	if (o == NULL)
		return set_err(err, err_bytes, -EBADMSG, "%s:%d: not a ticket: %s", path, je.line,
			       je.text);
	rc = ticket_from_json(t, o);
	json_decref(o);
	if (rc < 0)
		return set_err(err, err_bytes, rc,
			       "%s: not a ticket: expected generation, state, "
			       "holder and backup",
			       path);
	return 0;
}

int ticket_load(struct ticket *t, const char *path, char *err, size_t err_bytes)
{
	char mark_path[PATH_MAX];
	struct ticket mark;
	int rc = load(t, path, err, err_bytes);

	if (rc < 0 || t->generation != 0)
		return rc;
	snprintf(mark_path, sizeof(mark_path), "%s" MARK_END, path);
	rc = load(&mark, mark_path, err, err_bytes);
	t->vm_id = generation_vm_id(mark.generation);
	return rc;
}

int ticket_mark_removed(uint64_t next_vm_id, const char *path, char *err, size_t err_bytes)
{
	struct ticket mark = {};
	char mark_path[PATH_MAX];

	snprintf(mark_path, sizeof(mark_path), "%s" MARK_END, path);
	if (ckd_mul(&mark.generation, next_vm_id, GENERATIONS_PER_VM))
		mark.generation = UINT64_MAX;
	return ticket_store(&mark, mark_path, err, err_bytes);
}

int ticket_store(const struct ticket *t, const char *path, char *err, size_t err_bytes)
{
	if (t->generation > TICKET_GENERATION_MAX)
		return set_err(err, err_bytes, -ERANGE, "%s: generation %llu is out of range", path,
			       (unsigned long long)t->generation);
	return json_file_store(path,
			       json_pack("{s:I, s:s, s:s, s:s, s:o*}", "generation",
					 (json_int_t)t->generation, "state", state_names[t->state],
					 "holder", t->holder, "backup", t->backup, "witnessed",
					 t->witnessed ? json_true() : NULL),
			       err, err_bytes);
}
