/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vnc_password.c - see vnc_password.h. */
#include "vnc_password.h"

#include <jansson.h>
#include <sys/stat.h>

#include "read_file.h"
#include "util.h"

#define BOM "\xef\xbb\xbf"

int vnc_password_read(const char *path, char out[VNC_PASSWORD_BYTES], char *err, size_t err_bytes)
{
	struct stat st;
	ssize_t n = stat(path, &st) < 0 ? -errno : S_ISREG(st.st_mode) ? 0 : -EINVAL;
	json_t *utf8;

	if (n == 0 && (st.st_mode & S_IROTH) != 0)
		return set_err(err, err_bytes, -EPERM, "every user can read %s: chmod 600 it",
			       path);
	if (n == 0)
		n = read_file_start(out, VNC_PASSWORD_BYTES, "%s", path);
	if (n < 0)
		return set_err(err, err_bytes, (int)n, "%s: %s", path,
			       n == -EINVAL ? "it is no ordinary file" : strerror((int)-n));
	if (strlen(out) != (size_t)n) /* UTF-16 */
		out[0] = '\0';
	if (strncmp(out, BOM, strlen(BOM)) == 0)
		memmove(out, out + strlen(BOM), strlen(out) - strlen(BOM) + 1);
	out[strcspn(out, "\r\n")] = '\0';
	utf8 = out[0] == '\0' ? NULL : json_string(out);
	json_decref(utf8);
	return utf8 != NULL ?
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
