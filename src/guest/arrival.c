/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "arrival.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "read_file.h"
#include "util.h"

#define INCOMING "incoming"
#define OWNER "owner"
#define STATE_BYTES_MAX ((size_t)80 << 20)

struct head {
	uint64_t device, inode;
	int32_t pid, fd;
};

static const char *path_of(const struct vm_config *c, const char *ending, char path[PATH_MAX])
{
	snprintf(path, PATH_MAX, "%s/%s.%s", c->run_dir, c->name, ending);
	return path;
}

static int remove_file(const struct vm_config *c, const char *ending)
{
	char path[PATH_MAX];

	return unlink(path_of(c, ending, path)) < 0 && errno != ENOENT ? -errno : 0;
}

int arrival_offer(const struct vm_config *c, int ram_fd, const void *state, size_t bytes)
{
	char path[PATH_MAX];
	struct stat st;
	int fd, rc;

	if (fstat(ram_fd, &st) < 0)
		return -errno;
	fd = open(path_of(c, INCOMING, path), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	if (fd < 0)
		return -errno;
	rc = write_fully(fd, &(struct head){ st.st_dev, st.st_ino, getpid(), ram_fd },
			 sizeof(struct head));
	if (rc == 0)
		rc = write_fully(fd, state, bytes);
	return close(fd) < 0 && rc == 0 ? -errno : rc;
}

bool arrival_waits(const struct vm_config *c)
{
	char path[PATH_MAX];

	return access(path_of(c, INCOMING, path), F_OK) == 0 ||
	       (errno != ENOENT && errno != EACCES && errno != ENOTDIR);
}

/* A descriptor at the device state, or -errno. */
static int read_head(const struct vm_config *c, struct head *h)
{
	char path[PATH_MAX];
	int fd = open(path_of(c, INCOMING, path), O_RDONLY | O_CLOEXEC);

	*h = (struct head){ 0 };
	if (fd < 0)
		return -errno;
	if (read_fully(fd, h, sizeof(*h)) == sizeof(*h))
		return fd;
	close(fd);
	return -EBADMSG;
}

int arrival_memory(const struct vm_config *c)
{
	struct head h;
	struct stat st;
	char path[64];
	int fd = read_head(c, &h);

	if (fd < 0)
		return fd;
	close(fd);
	snprintf(path, sizeof(path), "/proc/%d/fd/%d", h.pid, h.fd);
	fd = open(path, O_RDWR | O_NOCTTY | O_CLOEXEC);
	if (fd < 0)
		return -errno;
	if (fstat(fd, &st) == 0 && st.st_dev == h.device && st.st_ino == h.inode &&
	    (uint64_t)st.st_size == vm_config_image_bytes(c))
		return fd;
	close(fd);
	return -ESTALE;
}

int arrival_directory(const struct vm_config *c)
{
	char path[PATH_MAX];
	struct head h;
	int fd = read_head(c, &h);

	if (fd < 0)
		return fd;
	close(fd);
	snprintf(path, sizeof(path), "/proc/%d/root%s", h.pid, c->ram_dir);
	fd = open(path, O_PATH | O_DIRECTORY | O_CLOEXEC);
	return fd < 0 ? -errno : fd;
}

int arrival_state(const struct vm_config *c, char **state, size_t *bytes)
{
	struct head h;
	int rc, fd = read_head(c, &h);

	if (fd < 0)
		return fd;
	rc = read_to_end(fd, STATE_BYTES_MAX, state, bytes);
	close(fd);
	return rc;
}

int arrival_claim(const struct vm_config *c, enum arrival_owner who)
{
	const char *name = who == ARRIVAL_REMUSD ? "remusd" : "source";
	char path[PATH_MAX], winner[16] = "";

	/* The keeper mostly finds remusd's claim, and need not repeat a step in which that has died. */
	if (readlink(path_of(c, OWNER, path), winner, sizeof(winner) - 1) < 0 &&
	    ((symlink(name, path) < 0 && errno != EEXIST) ||
	     readlink(path, winner, sizeof(winner) - 1) < 0))
		return -errno;
	if (strcmp(winner, name) != 0)
		return -EEXIST;
	if (who == ARRIVAL_REMUSD)
		(void)remove_file(c, INCOMING); /* else arrival_end() does it, or reports why not */
	return 0;
}

int arrival_end(const struct vm_config *c)
{
	int rc = remove_file(c, INCOMING);

	return rc < 0 ? rc : remove_file(c, OWNER);
}
