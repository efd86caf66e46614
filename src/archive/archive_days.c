/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "archive_days.h"

#include <fnmatch.h>
#include <libgen.h>

#include "archive.h"
#include "config_value.h"
#include "read_file.h"
#include "util.h"

#define DAY "-[0-9][0-9][0-9][0-9]-[0-9][0-9]-[0-9][0-9]"
constexpr size_t DAY_BYTES = sizeof("-YYYY-MM-DD") - 1;

static const char *day_of(const char *path)
{
	return path + strlen(path) - DAY_BYTES;
}

static int note(json_t *newest, const char *path, const char *name)
{
	char vm[NAME_MAX + 1];
	const char *had;

	snprintf(vm, sizeof(vm), "%.*s", (int)(day_of(name) - name), name);
	had = json_string_value(json_object_get(newest, vm));
	if (!vm_name_ok(vm) || (had != nullptr && strcmp(day_of(had), day_of(path)) >= 0))
		return 0;
	return json_object_set_new(newest, vm, json_string_nocheck(path)) < 0 ? -ENOMEM : 0;
}

/* NOLINTNEXTLINE(misc-no-recursion): `depth` bounds it */
static int search(const char *dir, unsigned int depth, json_t *newest)
{
	DIR_AUTO DIR *d = opendir(dir);
	char path[PATH_MAX];
	int rc = 0;

	if (d == nullptr)
		return -errno;
	for (const struct dirent *e; rc == 0 && (errno = 0, e = readdir(d)) != nullptr;) {
		if (e->d_name[0] == '.')
			continue;
		if (fnmatch("?*" DAY, e->d_name, 0) == 0 &&
		    archive_is(archive_path(path, dir, e->d_name)))
			rc = note(newest, path, e->d_name);
		else if (depth > 0)
			rc = search(archive_path(path, dir, e->d_name), depth - 1, newest);
		if (rc == -ENOTDIR || rc == -EACCES) /* a file, or lost+found on a share */
			rc = 0;
	}
	return rc < 0 ? rc : -errno;
}

int archive_find_newest(const char *dir, json_t *newest, char *err, size_t err_bytes)
{
	const int rc = search(dir, 1, newest);

	return rc == 0 ? 0 :
			 set_err(err, err_bytes, rc, "cannot search %s: %s", dir, strerror(-rc));
}

bool archive_is_retired(const char *archive, const char *vm)
{
	char dir[PATH_MAX], id[64], ignored[8]; /* the restore reports a bad index */
	json_t *index = nullptr;
	bool is_retired;

	snprintf(dir, sizeof(dir), "%s", archive);
	is_retired =
		read_file_start(id, sizeof(id), ARCHIVE_MARKER, dirname(dir), vm) > 0 &&
		archive_read_index(&index, archive, vm, ignored, sizeof(ignored)) == 0 &&
		strncmp(id, show_str(index, "schedule"), strlen(show_str(index, "schedule"))) != 0;
	json_decref(index);
	return is_retired;
}
