/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "twin_file.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <xxhash.h>

#include "durable_file.h"
#include "json_file.h"
#include "read_file.h"
#include "util.h"

#define BYTES DURABLE_FILE_BYTES
#define DIGITS 16
#define BEFORE_SUM "{\"sum\":\""
#define BEFORE_FOLLOWS BEFORE_SUM "0123456789abcdef\",\"follows\":\""
#define HEAD BEFORE_FOLLOWS "0123456789abcdef\","
#define LEN(text) (sizeof(text) - 1)
#define SUMMED_FROM (LEN(BEFORE_SUM) + DIGITS)

struct block {
	char text[BYTES + 2];
};

/* durable_file.c has one reserve descriptor for the process.  An ordinary store does not use it. */
static pthread_mutex_t durable_lock = PTHREAD_MUTEX_INITIALIZER;

static int unlock_with(int rc)
{
	pthread_mutex_unlock(&durable_lock);
	return rc;
}

int twin_file_store_plain(const char *path, json_t *o, char *err, size_t err_bytes)
{
	pthread_mutex_lock(&durable_lock);
	return unlock_with(json_file_store(path, o, err, err_bytes));
}

int twin_file_keep_room(const char *path)
{
	pthread_mutex_lock(&durable_lock);
	return unlock_with(durable_file_keep_room(path));
}

int twin_file_sync_dir(const char *path)
{
	pthread_mutex_lock(&durable_lock);
	return unlock_with(durable_file_sync_dir(path));
}

/* ---- blocks ---- */

static bool read_block(struct block *b, const char *path, const char *suffix)
{
	return read_file_start(b->text, sizeof(b->text), "%s%s", path, suffix) == BYTES;
}

static void put_hash(char *digits, const struct block *b, size_t from)
{
	char text[DIGITS + 1];

	snprintf(text, sizeof(text), "%016llx",
		 (unsigned long long)XXH3_64bits(b->text + from, BYTES - from));
	memcpy(digits, text, DIGITS);
}

static bool is_hash(const char *digits, const struct block *b, size_t from)
{
	char right[DIGITS];

	put_hash(right, b, from);
	return memcmp(digits, right, DIGITS) == 0;
}

static bool has_sum(const struct block *b)
{
	return memcmp(b->text, BEFORE_SUM, LEN(BEFORE_SUM)) == 0;
}

static bool is_intact(const struct block *b)
{
	return has_sum(b) && is_hash(b->text + LEN(BEFORE_SUM), b, SUMMED_FROM);
}

static int compose(struct block *b, const json_t *o, const struct block *previous)
{
	const size_t brace = LEN(HEAD) - 1; /* the head's comma replaces the object's brace */
	size_t bytes;

	memset(b->text, '\n', BYTES);
	bytes = o == NULL ? 0 : json_dumpb(o, b->text + brace, BYTES - brace, JSON_COMPACT);
	if (bytes == 0 || bytes > BYTES - brace)
		return bytes == 0 ? -ENOMEM : -EFBIG;
	memcpy(b->text, HEAD, LEN(HEAD));
	put_hash(b->text + LEN(BEFORE_FOLLOWS), previous, 0);
	put_hash(b->text + LEN(BEFORE_SUM), b, SUMMED_FROM);
	return 0;
}

/* ---- storing ---- */

/* The last sync is for the name of a new PATH.new, on which the next store relies. */
static int store_slowly(const char *path, const struct block *b)
{
	int rc;

	pthread_mutex_lock(&durable_lock);
	rc = durable_file_write(path, b->text, BYTES);
	return unlock_with(rc < 0 ? rc : durable_file_sync_dir(path));
}

/* -1: it is not as durable_file.c leaves it. */
static int open_twin(const char *twin)
{
	int fd = open(twin, O_RDWR | O_NOFOLLOW | O_CLOEXEC);
	struct stat st;

	if (fd < 0 || (fstat(fd, &st) == 0 && st.st_nlink == 1 && st.st_size == BYTES))
		return fd;
	close(fd);
	return -1;
}

static int exchange(const char *twin, const char *path)
{
	if (renameat2(AT_FDCWD, twin, AT_FDCWD, path, RENAME_EXCHANGE) == 0)
		return 0;
	if ((errno != EINVAL && errno != ENOSYS && errno != EOPNOTSUPP) || rename(twin, path) < 0)
		return -errno;
	/* The file system cannot exchange names.  A lack of room concerns only the next store. */
	return twin_file_keep_room(path) == 0 ? 0 : twin_file_sync_dir(path);
}

static int store(const char *path, const json_t *o)
{
	struct block previous = { "" }, b;
	bool follows = read_block(&previous, path, "");
	char twin[PATH_MAX + 4];
	int fd, rc = compose(&b, o, &previous);

	if (rc < 0)
		return rc;
	snprintf(twin, sizeof(twin), "%s.new", path);
	fd = follows ? open_twin(twin) : -1;
	if (fd < 0)
		return store_slowly(path, &b);
	rc = write_fully(fd, b.text, BYTES);
	if (rc == 0 && fdatasync(fd) < 0)
		rc = -errno;
	if (close(fd) < 0 && rc == 0)
		rc = -errno;
	return rc < 0 ? rc : exchange(twin, path);
}

static int explain(int rc, const char *path, char *err, size_t err_bytes)
{
	return rc < 0 ? set_err(err, err_bytes, rc, "%s: cannot store: %s", path, strerror(-rc)) :
			0;
}

int twin_file_store(const char *path, json_t *o, char *err, size_t err_bytes)
{
	int rc = store(path, o);

	json_decref(o);
	return explain(rc, path, err, err_bytes);
}

int twin_file_recover(const char *path, bool *torn, char *err, size_t err_bytes)
{
	struct block b, twin;
	ssize_t n = read_file_start(b.text, sizeof(b.text), "%s", path);
	bool has_twin;

	*torn = false;
	if (n != BYTES)
		return n < 0 ? set_err(err, err_bytes, (int)n, "%s: %s", path, strerror((int)-n)) :
			       0;
	n = read_file_start(twin.text, sizeof(twin.text), "%s.new", path);
	/* Another user's file was not written by this witness. */
	if (n < 0 && n != -ENOENT && n != -EACCES)
		return set_err(err, err_bytes, (int)n, "%s.new: %s", path, strerror((int)-n));
	has_twin = n == BYTES && is_intact(&twin);
	/* It is stored again, because its writer may have died before the sync. */
	if (has_twin && is_hash(twin.text + LEN(BEFORE_FOLLOWS), &b, 0))
		return explain(store_slowly(path, &twin), path, err, err_bytes);
	if (!has_sum(&b) || is_intact(&b))
		return 0;
	*torn = has_twin;
	return has_twin ? 0 :
			  set_err(err, err_bytes, -EBADMSG, "%s: damaged: wrong checksum", path);
}
