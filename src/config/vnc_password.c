/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vnc_password.c - see vnc_password.h. */
#include "vnc_password.h"

#include <stdlib.h>
#include <sys/stat.h>

#include "config_text.h"
#include "read_file.h"
#include "util.h"

#define FILE_BYTES_MAX 65536

int vnc_password_read(const char *path, char out[VNC_PASSWORD_BYTES], char *err, size_t err_bytes)
{
	struct stat st;
	ssize_t n = stat(path, &st) < 0 ? -errno : S_ISREG(st.st_mode) ? 0 : -EINVAL;
	char why[128], *text;
	unsigned int line;
	size_t bytes;
	int rc;

	if (n == 0 && (st.st_mode & S_IROTH) != 0)
		return set_err(err, err_bytes, -EPERM, "every user can read %s: chmod 600 it",
			       path);
	text = malloc(FILE_BYTES_MAX);
	if (n == 0)
		n = text == NULL ? -ENOMEM : read_file_start(text, FILE_BYTES_MAX, "%s", path);
	if (n < 0) {
		free(text);
		return set_err(err, err_bytes, (int)n, "%s: %s", path,
			       n == -EINVAL ? "it is no ordinary file" : strerror((int)-n));
	}
	bytes = (size_t)n;
	rc = config_text_decode(&text, &bytes, TEXT_PLAIN, &line, why, sizeof(why));
	if (rc == -EINVAL && line > 1) /* only the first line is read */
		rc = 0;
	snprintf(out, VNC_PASSWORD_BYTES, "%.*s", rc == 0 ? (int)strcspn(text, "\r\n") : 0, text);
	explicit_bzero(text, bytes);
	free(text);
	if (rc < 0)
		return set_err(err, err_bytes, -EINVAL, "%s:1: %s", path, why);
	return out[0] != '\0' ?
		       0 :
		       set_err(err, err_bytes, -EINVAL,
			       "%s has no password: write it in the first line, in UTF-8", path);
}

bool vnc_password_cut(char password[VNC_PASSWORD_BYTES])
{
	const size_t used = strnlen(password, 8);
	size_t n = used;

	while (n > 0 && ((unsigned char)password[n] & 0xc0) == 0x80)
		n--;
	password[n] = '\0';
	return n == used;
}
