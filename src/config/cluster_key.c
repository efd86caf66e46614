/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster_key.h"

#include <gnutls/crypto.h>
#include <sys/stat.h>

#include "read_file.h"
#include "util.h"

#define SECRET_BYTES_MAX 4096 /* corosync-keygen(8) makes no more */

int key_derive(const char *path, const char *label, uint8_t key[VM_KEY_BYTES_MAX],
	       size_t *key_bytes, char *err, size_t err_bytes)
{
	char secret[SECRET_BYTES_MAX + 1];
	ssize_t n = read_file_start(secret, sizeof(secret), "%s", path);
	int rc = n < 0 ? (int)n : n < VM_KEY_BYTES_MIN ? -ENODATA : 0;

	if (rc == 0 &&
	    gnutls_hmac_fast(GNUTLS_MAC_SHA256, secret, (size_t)n, label, strlen(label), key) < 0)
		rc = -EIO;
	explicit_bzero(secret, sizeof(secret));
	*key_bytes = rc == 0 ? gnutls_hmac_get_len(GNUTLS_MAC_SHA256) : 0;
	return rc == 0 ? 0 :
			 set_err(err, err_bytes, rc, "cannot derive a key from %s: %s", path,
				 strerror(-rc));
}

int cluster_key(const char *vm, uint8_t key[VM_KEY_BYTES_MAX], size_t *key_bytes, char *err,
		size_t err_bytes)
{
	char label[VM_NAME_MAX + 32] = "remus-ha node key 1";
	struct stat st;

	*key_bytes = 0;
	if (stat(COROSYNC_KEY, &st) < 0)
		return set_err(err, err_bytes, -errno,
			       COROSYNC_KEY ": %s: create it with 'pcs cluster authkey corosync'",
			       strerror(errno));
	if (st.st_uid != 0 || (st.st_mode & 077) != 0)
		return set_err(
			err, err_bytes, -EPERM,
			COROSYNC_KEY
			" is open to others than root: replace it with 'pcs cluster authkey corosync'");
	if (vm != NULL)
		snprintf(label, sizeof(label), "remus-ha VM key 1 %s", vm);
	return key_derive(COROSYNC_KEY, label, key, key_bytes, err, err_bytes);
}
