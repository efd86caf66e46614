/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster_key.h"

#include <gnutls/crypto.h>
#include <sys/stat.h>

#include "corosync_nodes.h"
#include "read_file.h"
#include "util.h"

#define REMEDY                                                                                    \
	"run 'pcs cluster authkey corosync', or 'corosync-keygen' here and 'scp -p " COROSYNC_KEY \
	" NODE:/etc/corosync' for each other node"

/* `bytes` may be -errno.  The secret is wiped. */
static int derive(char secret[COROSYNC_SECRET_MAX + 1], ssize_t bytes, const char *label,
		  uint8_t key[VM_KEY_BYTES_MAX], size_t *key_bytes)
{
	int rc = bytes < 0 ? (int)bytes : bytes < VM_KEY_BYTES_MIN ? -ENODATA : 0;

	if (rc == 0 && gnutls_hmac_fast(GNUTLS_MAC_SHA256, secret, (size_t)bytes, label,
					strlen(label), key) < 0)
		rc = -EIO;
	explicit_bzero(secret, COROSYNC_SECRET_MAX + 1);
	*key_bytes = rc == 0 ? gnutls_hmac_get_len(GNUTLS_MAC_SHA256) : 0;
	return rc;
}

int key_derive(const char *path, const char *label, uint8_t key[VM_KEY_BYTES_MAX],
	       size_t *key_bytes, char *err, size_t err_bytes)
{
	char secret[COROSYNC_SECRET_MAX + 1];
	int rc = derive(secret, read_file_start(secret, sizeof(secret), "%s", path), label, key,
			key_bytes);

	return rc == 0 ? 0 :
			 set_err(err, err_bytes, rc, "cannot derive a key from %s: %s", path,
				 strerror(-rc));
}

/* 0, -EPERM or another -errno. */
static int check_private(const char *path)
{
	struct stat st;

	if (stat(path, &st) < 0)
		return -errno;
	return st.st_uid == 0 && (st.st_mode & 077) == 0 ? 0 : -EPERM;
}

/* Anybody may read an ordinary corosync.conf, and pcs makes it so again.  So a file comes before `key`. */
static int derive_from_cluster(bool only_private, const char *label, uint8_t key[VM_KEY_BYTES_MAX],
			       size_t *key_bytes, char *err, size_t err_bytes)
{
	struct corosync_nodes c;
	const char *path;
	int rc;

	*key_bytes = 0;
	corosync_nodes_read(&c);
	path = c.keyfile[0] != '\0' && check_private(c.keyfile) != -ENOENT ? c.keyfile :
									     COROSYNC_KEY;
	rc = check_private(path);
	if (rc == -ENOENT && c.key[0] != '\0') {
		if (check_private(COROSYNC_CONF) == 0 &&
		    derive(c.key, (ssize_t)strlen(c.key), label, key, key_bytes) == 0)
			return 0;
		return set_err(err, err_bytes, rc,
			       "others than root can read the key in " COROSYNC_CONF
			       ": 'chmod 600' that file on all nodes, or " REMEDY);
	}
	if (rc == -ENOENT)
		return set_err(err, err_bytes, rc,
			       "the nodes share no secret, for there is no " COROSYNC_KEY
			       ": " REMEDY "; corosync need not use it");
	if (rc == -EPERM && only_private)
		return set_err(
			err, err_bytes, rc,
			"%s is open to others than root: replace it on all nodes, as with 'pcs cluster authkey corosync'",
			path);
	return key_derive(path, label, key, key_bytes, err, err_bytes);
}

int key_derive_from_cluster(const char *label, uint8_t key[VM_KEY_BYTES_MAX], size_t *key_bytes,
			    char *err, size_t err_bytes)
{
	return derive_from_cluster(false, label, key, key_bytes, err, err_bytes);
}

int cluster_key(const char *vm, uint8_t key[VM_KEY_BYTES_MAX], size_t *key_bytes, char *err,
		size_t err_bytes)
{
	char label[VM_NAME_MAX + 32] = "remus-ha node key 1";

	if (vm != NULL)
		snprintf(label, sizeof(label), "remus-ha VM key 1 %s", vm);
	return derive_from_cluster(true, label, key, key_bytes, err, err_bytes);
}
