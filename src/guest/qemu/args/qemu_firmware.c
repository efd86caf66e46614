/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "qemu_firmware.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <zstd.h>

#include "page.h"
#include "qemu_process.h"
#include "read_file.h"
#include "util.h"

#define DEFAULT_NAME "bios-256k.bin" /* of machine type q35 */
#define SIZE_UNIT 65536 /* x86_bios_rom_init() takes no other size */

/* The last one counts, as in QEMU. */
const char *qemu_firmware_name(char *const *args)
{
	const char *name = DEFAULT_NAME;

	for (; args != NULL && *args != NULL; args++)
		if (args[1] != NULL && (strcmp(*args, "-bios") == 0 ||
					strcmp(*args, "--bios") == 0))
			name = args[1];
	return name;
}

char *qemu_firmware_find(const char *binary, const char *name, char *err, size_t err_bytes)
{
	char dirs[4096], path[PATH_MAX], *save = NULL;
	int rc;

	if (access(name, R_OK) == 0)
		return strdup(name);
	rc = qemu_data_dirs(binary, dirs, sizeof(dirs));
	if (rc < 0) {
		set_err(err, err_bytes, rc, "%s -L help: %s", binary,
			strerror(-rc));
		return NULL;
	}
	for (char *dir = strtok_r(dirs, "\r\n", &save); dir != NULL;
	     dir = strtok_r(NULL, "\r\n", &save)) {
		if (snprintf(path, sizeof(path), "%s/%s", dir, name) <
			    (int)sizeof(path) &&
		    access(path, R_OK) == 0)
			return strdup(path);
	}
	set_err(err, err_bytes, -ENOENT, "%s is in none of the directories that %s -L help lists",
		name, binary);
	return NULL;
}

static int read_all(int fd, uint8_t *data, size_t bytes)
{
	ssize_t n = read_fully(fd, data, bytes);

	return n < 0 ? (int)n : (size_t)n < bytes ? -EIO : 0;
}

int qemu_firmware_read(const char *path, uint8_t **out, size_t *bytes)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC), rc = 0;
	struct stat st;

	if (fd < 0)
		return -errno;
	if (fstat(fd, &st) < 0)
		rc = -errno;
	else if (!S_ISREG(st.st_mode) || st.st_size <= 0 ||
		 st.st_size % SIZE_UNIT != 0 ||
		 (uint64_t)st.st_size > QEMU_FIRMWARE_MAX)
		rc = -EINVAL;
	*out = rc < 0 ? NULL : malloc((size_t)st.st_size);
	if (rc == 0)
		rc = *out == NULL ? -ENOMEM :
				    read_all(fd, *out, (size_t)st.st_size);
	close(fd);
	if (rc < 0) {
		free(*out);
		*out = NULL;
		return rc;
	}
	*bytes = (size_t)st.st_size;
	return 0;
}

int qemu_firmware_pack(const uint8_t *data, size_t bytes, uint8_t **out,
		       size_t *out_bytes)
{
	size_t room = ZSTD_compressBound(bytes), n;

	*out = malloc(room);
	if (*out == NULL)
		return -ENOMEM;
	n = ZSTD_compress(*out, room, data, bytes, ZSTD_CLEVEL_DEFAULT);
	if (!ZSTD_isError(n)) {
		*out_bytes = n;
		return 0;
	}
	free(*out);
	*out = NULL;
	return -ENOMEM; /* there is no other cause */
}

int qemu_firmware_unpack(const uint8_t *packed, size_t bytes, uint8_t **out,
			 size_t *out_bytes)
{
	/* Unknown or wrong: a number beyond any size. */
	unsigned long long n = ZSTD_getFrameContentSize(packed, bytes);

	*out = NULL;
	if (n == 0 || n > QEMU_FIRMWARE_MAX || n % REMUS_PAGE_SIZE != 0)
		return -EBADMSG;
	*out = malloc((size_t)n);
	if (*out == NULL)
		return -ENOMEM;
	if (ZSTD_decompress(*out, (size_t)n, packed, bytes) == n) {
		*out_bytes = (size_t)n;
		return 0;
	}
	free(*out);
	*out = NULL;
	return -EBADMSG;
}
