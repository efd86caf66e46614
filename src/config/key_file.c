/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "key_file.h"

#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/posix_acl.h>
#include <linux/posix_acl_xattr.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "hex.h"
#include "util.h"

#define ACL_ENTRIES_MAX 16
#define KEY_FILE_HINT ": make one with 'head -c 32 /dev/urandom', the same for \
both nodes"

static bool opens_to_others(const struct posix_acl_xattr_entry *e)
{
	uint32_t id = le32toh(e->e_id);

	switch (le16toh(e->e_tag)) {
	case ACL_USER_OBJ:
	case ACL_MASK:
		return false;
	case ACL_USER:
		return id != 0 && id != geteuid() && le16toh(e->e_perm) != 0;
	default:
		return le16toh(e->e_perm) != 0;
	}
}

/* A file with an access control list shows the list's mask where the mode has
 * the group's bits (acl(5)).  systemd hands out LoadCredential= like this: the
 * file is root's, and a list lets the service's user read it; stat says 0440,
 * although no group may.  True if the list lets in root and the caller alone. */
static bool acl_is_ours(int fd)
{
	struct {
		struct posix_acl_xattr_header header;
		struct posix_acl_xattr_entry entry[ACL_ENTRIES_MAX];
	} acl;
	ssize_t bytes = fgetxattr(fd, "system.posix_acl_access", &acl,
				  sizeof(acl));
	size_t n;

	if (bytes < (ssize_t)sizeof(acl.header) ||
	    le32toh(acl.header.a_version) != POSIX_ACL_XATTR_VERSION)
		return false; /* none, or longer than any of systemd's */
	n = ((size_t)bytes - sizeof(acl.header)) / sizeof(acl.entry[0]);
	for (size_t i = 0; i < n; i++)
		if (opens_to_others(&acl.entry[i]))
			return false;
	return n > 0;
}

/* fstat of what is open, so that the file that was judged is the one read. */
static int check_stat(const char *path, int fd, char *err, size_t err_bytes)
{
	struct stat st;

	if (fstat(fd, &st) < 0)
		return set_err(err, err_bytes, -EIO, "key_file '%s': %s", path,
			       strerror(errno));
	if (!S_ISREG(st.st_mode))
		return set_err(err, err_bytes, -EINVAL,
			       "key_file '%s' is not a regular file", path);
	if (st.st_uid != 0 && st.st_uid != geteuid())
		return set_err(err, err_bytes, -EINVAL,
			       "key_file '%s' belongs to user %u; it must "
			       "belong to root",
			       path, (unsigned int)st.st_uid);
	if ((st.st_mode & 077) != 0 &&
	    ((st.st_mode & 07) != 0 || !acl_is_ours(fd)))
		return set_err(err, err_bytes, -EINVAL,
			       "key_file '%s' has mode %04o, open to group or others; chmod it "
			       "to 0600, and replace the key if anybody may have read it",
			       path, (unsigned int)st.st_mode & 07777);
	return 0;
}

/* Who saves a key as text gets a line's end behind it, and may have asked for 64
 * bytes in hexadecimal digits.  A file that has the right size is the key as it
 * stands, whatever is in it: both nodes, of any version, see the same bytes. */
static ssize_t from_text(uint8_t *buf, ssize_t n)
{
	uint8_t key[VM_KEY_BYTES_MAX + 1];

	while (n > 0 && (buf[n - 1] == '\n' || buf[n - 1] == '\r'))
		n--;
	if (n <= VM_KEY_BYTES_MAX || n % 2 != 0 || !hex_decode(key, (size_t)n / 2, buf))
		return n;
	memcpy(buf, key, (size_t)n / 2);
	explicit_bzero(key, sizeof(key));
	return n / 2;
}

int key_file_read(const char *path, uint8_t key[VM_KEY_BYTES_MAX],
		  size_t *key_bytes, char *err, size_t err_bytes)
{
	uint8_t buf[2 * VM_KEY_BYTES_MAX + 3]; /* in digits, CR, LF, one more */
	ssize_t n;
	int fd, rc;

	fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	if (fd < 0) {
		rc = -errno;
		return set_err(err, err_bytes, rc, "key_file '%s': %s%s", path,
			       strerror(-rc), rc == -ENOENT ? KEY_FILE_HINT
							    : "");
	}
	rc = check_stat(path, fd, err, err_bytes);
	n = rc < 0 ? 0 : read(fd, buf, sizeof(buf));
	if (n > VM_KEY_BYTES_MAX)
		n = from_text(buf, n);
	if (rc == 0 && n < 0)
		rc = set_err(err, err_bytes, -EIO, "key_file '%s': %s", path,
			     strerror(errno));
	else if (rc == 0 && (n < VM_KEY_BYTES_MIN || n > VM_KEY_BYTES_MAX))
		rc = set_err(err, err_bytes, -EINVAL,
			     "key_file '%s' holds %s bytes; it must hold %d "
			     "to %d random bytes" KEY_FILE_HINT,
			     path,
			     n < VM_KEY_BYTES_MIN ? "too few" : "too many",
			     VM_KEY_BYTES_MIN, VM_KEY_BYTES_MAX);
	close(fd);
	if (rc == 0) {
		memcpy(key, buf, (size_t)n);
		*key_bytes = (size_t)n;
	}
	explicit_bzero(buf, sizeof(buf));
	return rc;
}

int key_file_read_pair(const char *path, struct key_pair *keys, char *err, size_t err_bytes)
{
	char other[PATH_MAX + sizeof(KEY_FILE_OTHER)];
	int rc;

	memset(keys, 0, sizeof(*keys));
	rc = key_file_read(path, keys->key, &keys->key_bytes, err, err_bytes);
	if (rc < 0)
		return rc;
	snprintf(other, sizeof(other), "%s" KEY_FILE_OTHER, path);
	rc = key_file_read(other, keys->other, &keys->other_bytes, err, err_bytes);
	return rc == -ENOENT ? 0 : rc;
}
