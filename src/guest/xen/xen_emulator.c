/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "xen_emulator.h"

#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <jansson.h>
#include <limits.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "read_file.h"
#include "unix_connect.h"
#include "util.h"

#define ANSWER_S 10
#define EMULATOR_QEMU 2 /* the one of QEMU's own project */
#define HEAD_BYTES 16	/* of a record, and which emulator, and its index */

/*
 * ---- QMP ----
 *
 * Without qmp.h, which needs a qb_loop.  libqb has one signal pipe for a process, and closes it with
 * any loop (qb_loop_signals_destroy(), 2.0).  In the helper those numbers are other descriptors.
 */

static int read_answer(int fd, json_t **value, char *why, size_t why_bytes)
{
	for (int returns = 0; returns < 2;) {
		json_t *m = json_loadfd(fd, JSON_DISABLE_EOF_CHECK, NULL);
		const char *error = json_string_value(
			json_object_get(json_object_get(m, "error"), "desc"));
		int rc = m == NULL     ? set_err(why, why_bytes, -EIO, "no answer") :
			 error != NULL ? set_err(why, why_bytes, -EREMOTEIO, "%s", error) : 0;

		if (rc == 0 && json_object_get(m, "return") != NULL && ++returns == 2 && value != NULL)
			*value = json_incref(json_object_get(m, "return"));
		json_decref(m);
		if (rc < 0)
			return rc;
	}
	return 0;
}

/* On a connection of its own: QEMU serves one at a time, and libxl needs it too. */
static int command(const char *path, const char *name, const char *arguments, json_t **value,
		   char *err, size_t err_bytes)
{
	const struct timeval patience = { .tv_sec = ANSWER_S };
	char text[256], why[160] = "";
	int fd = unix_connect(path, SOCK_STREAM), rc = fd;

	snprintf(text, sizeof(text), "{\"execute\":\"qmp_capabilities\"}\n"
		 "{\"execute\":\"%s\",\"arguments\":{%s}}\n", name, arguments);
	if (fd >= 0) {
		if (fcntl(fd, F_SETFL, 0) < 0 ||
		    setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof(patience)) < 0 ||
		    send(fd, text, strlen(text), MSG_NOSIGNAL) < 0)
			rc = -errno;
		else
			rc = read_answer(fd, value, why, sizeof(why));
		close(fd);
	}
	return rc == 0 ? 0 : set_err(err, err_bytes, rc, "the device model fails at %s (%s): %s",
				     name, path, why[0] != '\0' ? why : strerror(-rc));
}

int xen_emulator_log_dirty(const char *path, bool on, char *err,
			   size_t err_bytes)
{
	return command(path, "xen-set-global-dirty-log", on ? "\"enable\":true" : "\"enable\":false",
		       NULL, err, err_bytes);
}

int xen_emulator_version(const char *path, unsigned int *major, unsigned int *minor, char *err,
			 size_t err_bytes)
{
	json_t *all = NULL;
	int rc = command(path, "query-version", "", &all, err, err_bytes);
	const json_t *qemu = json_object_get(all, "qemu");

	*major = (unsigned int)json_integer_value(json_object_get(qemu, "major"));
	*minor = (unsigned int)json_integer_value(json_object_get(qemu, "minor"));
	json_decref(all);
	return rc == 0 && *major == 0 ?
		       set_err(err, err_bytes, -EBADMSG, "the device model reports no version") : rc;
}

/* The numbers are QEMU's defaults after a migration. */
int xen_emulator_announce(const char *path, char *err, size_t err_bytes)
{
	return command(path, "announce-self", "\"initial\":50,\"max\":550,\"rounds\":5,\"step\":100",
		       NULL, err, err_bytes);
}

/* libxl's other descriptors are those of CDs, and have "opaque" (libxl_disk.c). */
int xen_emulator_close_saved(const char *path, char *err, size_t err_bytes)
{
	json_t *sets = NULL, *set;
	int rc = command(path, "query-fdsets", "", &sets, err, err_bytes);
	char id[48];
	size_t i;

	json_array_foreach(sets, i, set) {
		const json_t *first = json_array_get(json_object_get(set, "fds"), 0);

		snprintf(id, sizeof(id), "\"fdset-id\":%" JSON_INTEGER_FORMAT,
			 json_integer_value(json_object_get(set, "fdset-id")));
		if (rc == 0 && first != NULL && json_object_get(first, "opaque") == NULL)
			rc = command(path, "remove-fd", id, NULL, err, err_bytes);
	}
	json_decref(sets);
	return rc;
}

/* ---- its log ---- */

/* By name, not through /proc: a device model that its guest has taken over chooses its descriptors. */
int xen_emulator_trim_log(pid_t pid, const char *prefix, char *err, size_t err_bytes)
{
	char link[40], path[PATH_MAX] = "";
	struct stat st;

	snprintf(link, sizeof(link), "/proc/%d/fd/2", pid);
	if (readlink(link, path, sizeof(path) - 1) < 0)
		return set_err(err, err_bytes, -errno, "cannot find the device model's log, %s: %s",
			       link, strerror(errno));
	if (strncmp(path, prefix, strlen(prefix)) != 0 || strchr(path + strlen(prefix), '/') != NULL)
		return 0;
	if (lstat(path, &st) == 0 ?
		    st.st_size <= XEN_LOG_BYTES || truncate(path, XEN_LOG_KEPT_BYTES) == 0 :
		    errno == ENOENT) /* somebody has removed it */
		return 0;
	return set_err(err, err_bytes, -errno, "cannot shorten %s: %s", path, strerror(errno));
}

/* ---- records ---- */

static int add_head(struct xen_bytes *out, uint32_t type, size_t bytes)
{
	uint32_t head[HEAD_BYTES / 4] = {
		htole32(type), htole32((uint32_t)bytes + 8),
		htole32(EMULATOR_QEMU), 0,
	};

	return xen_bytes_add(out, head, sizeof(head));
}

static int add_padding(struct xen_bytes *out, size_t bytes)
{
	static const uint8_t zeros[8];

	return xen_bytes_add(out, zeros, (8 - bytes % 8) % 8);
}

int xen_emulator_add_xenstore(struct xen_bytes *out,
			      const struct xen_bytes *pairs)
{
	int rc;

	if (pairs->bytes == 0)
		return 0;
	rc = add_head(out, XL_EMULATOR_XENSTORE_DATA, pairs->bytes);
	if (rc == 0)
		rc = xen_bytes_add(out, pairs->data, pairs->bytes);
	return rc < 0 ? rc : add_padding(out, pairs->bytes);
}

/* What the file has, which is `bytes`, no more and no less. */
static int add_file(struct xen_bytes *out, int fd, size_t bytes)
{
	uint8_t part[4096];
	size_t left = bytes;

	while (left > 0) {
		ssize_t n = read_fully(fd, part, min_u64(left, sizeof(part)));
		int rc;

		if (n <= 0)
			return n < 0 ? (int)n : -EBADMSG;
		rc = xen_bytes_add(out, part, (size_t)n);
		if (rc < 0)
			return rc;
		left -= (size_t)n;
	}
	return add_padding(out, bytes);
}

int xen_emulator_add_context(struct xen_bytes *out, const char *path, char *err,
			     size_t err_bytes)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC), rc = 0;
	struct stat st;

	if (fd < 0 || fstat(fd, &st) < 0)
		rc = -errno;
	else if (st.st_size == 0)
		rc = -EBADMSG;
	else if (st.st_size > (off_t)XEN_RECORDS_MAX / 2)
		rc = -E2BIG;
	if (rc == 0)
		rc = add_head(out, XL_EMULATOR_CONTEXT, (size_t)st.st_size);
	if (rc == 0)
		rc = add_file(out, fd, (size_t)st.st_size);
	if (fd >= 0)
		close(fd);
	return rc == 0 ? 0 : set_err(err, err_bytes, rc,
				     "cannot read the device model's state, %s: %s", path,
				     strerror(-rc));
}
