/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tpm_image.h"

#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "util.h"

#define MAGIC UINT64_C(0x737774706d6c696e)
#define SECTIONS 15 /* the first has the permanent state */
#define FIRST_OFFSET 4096
#define SECOND_OFFSET (TPM_IMAGE_BYTES - TPM_STATE_MAX)

#define FOREIGN "has no TPM state, and is not blank: name a blank disk for a new TPM"
#define DAMAGED "has a damaged TPM state: restore it from a snapshot"

/* Little-endian. */
struct header {
	uint64_t magic;
	uint8_t version, padding;
	uint16_t bytes;
	struct {
		uint32_t offset, bytes, room;
	} __attribute__((packed)) section[SECTIONS];
} __attribute__((packed));

/* How a state begins, big-endian: swtpm's header (swtpm_nvstore.c), one tagged value (tlv.h), and
 * in that libtpms' header (PERSISTENT_ALL_Marshal() in NVMarshal.c). */
struct state_start {
	uint8_t version, min_version;
	uint16_t header_bytes, flags;
	uint32_t bytes;
	uint16_t tag;
	uint32_t value_bytes;
	uint16_t tpm_version;
	uint32_t tpm_magic;
} __attribute__((packed));

#define STATE_VERSION 2
#define STATE_ENCRYPTED 1
#define TPM2_MAGIC 0xab364723

/* False: `data` is no state of swtpm's. */
static bool read_start(const uint8_t *data, struct state_start *out)
{
	memcpy(out, data, sizeof(*out));
	return out->version == STATE_VERSION &&
	       be16toh(out->header_bytes) == offsetof(struct state_start, tag);
}

const char *tpm_image_locate(const uint8_t header[TPM_IMAGE_HEADER_BYTES], struct tpm_extent *out)
{
	struct state_start start;
	struct header h;

	*out = (struct tpm_extent){ 0 };
	memcpy(&h, header, sizeof(h));
	if (read_start(header, &start)) {
		out->bytes = be32toh(start.bytes);
	} else if (le64toh(h.magic) != MAGIC) {
		return is_all_zero(header, TPM_IMAGE_HEADER_BYTES) ? NULL : FOREIGN;
	} else if (h.version != 1) {
		return "has a newer format than swtpm 0.10 writes: update remus-ha";
	} else if (h.section[0].offset == 0 && h.section[0].bytes == 0) {
		return NULL;
	} else {
		out->offset = le32toh(h.section[0].offset);
		out->bytes = le32toh(h.section[0].bytes);
	}
	if (out->bytes < sizeof(start) || out->bytes > TPM_STATE_MAX ||
	    out->offset > TPM_IMAGE_BYTES - out->bytes)
		return DAMAGED;
	return NULL;
}

const char *tpm_image_parse(const uint8_t image[TPM_IMAGE_BYTES], struct tpm_extent *out)
{
	const char *why = tpm_image_locate(image, out);
	struct state_start start;

	if (why != NULL)
		return why;
	if (is_all_zero(image, TPM_IMAGE_HEADER_BYTES)) /* as with many file systems */
		return is_all_zero(image, TPM_IMAGE_BYTES) ? NULL : FOREIGN;
	if (out->bytes == 0)
		return NULL;
	if (!read_start(image + out->offset, &start) || be32toh(start.bytes) != out->bytes)
		return DAMAGED;
	if (be16toh(start.flags) & STATE_ENCRYPTED)
		return "has an encrypted TPM state, which remusd cannot use: see TPM in "
		       "remus.conf(5)";
	if (be32toh(start.tpm_magic) != TPM2_MAGIC)
		return "has the state of a TPM 1.2, or a damaged one: only TPM 2.0 is supported";
	return NULL;
}

uint32_t tpm_image_next_offset(struct tpm_extent current)
{
	return current.bytes != 0 && current.offset < FIRST_OFFSET + TPM_STATE_MAX ? SECOND_OFFSET :
										     FIRST_OFFSET;
}

void tpm_image_make_header(uint8_t header[TPM_IMAGE_HEADER_BYTES], struct tpm_extent state)
{
	struct header h = { .magic = htole64(MAGIC), .version = 1, .bytes = htole16(sizeof(h)) };

	h.section[0].offset = htole32(state.offset);
	h.section[0].bytes = h.section[0].room = htole32(state.bytes);
	memset(header, 0, TPM_IMAGE_HEADER_BYTES);
	memcpy(header, &h, sizeof(h));
}

static int check_open(int fd, uint8_t *image, const char **why)
{
	struct tpm_extent state;
	struct stat st;
	ssize_t n;

	if (fstat(fd, &st) < 0)
		return -errno;
	n = pread(fd, image, TPM_IMAGE_BYTES, 0);
	if (n < 0)
		return -errno;
	if (st.st_mode & (S_ISREG(st.st_mode) ? S_IRWXG | S_IRWXO : S_IRWXO)) {
		*why = "holds the TPM's secrets, and other users have access to it: chmod 600";
		return -EMEDIUMTYPE;
	}
	if (n < TPM_IMAGE_BYTES) {
		*why = "is too small for a TPM's state: truncate -s 1M enlarges it";
		return n == 0 || is_all_zero(image, (size_t)n) ? -ENODATA : -EMEDIUMTYPE;
	}
	*why = tpm_image_parse(image, &state);
	return *why == NULL ? 0 : -EMEDIUMTYPE;
}

int tpm_image_check(const char *path, char *err, size_t err_bytes)
{
	uint8_t *image = malloc(TPM_IMAGE_BYTES);
	int fd = image == NULL ? -1 : open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	const char *why = NULL;
	int rc = fd < 0 ? -errno : check_open(fd, image, &why);

	if (fd >= 0) {
		close(fd);
		explicit_bzero(image, TPM_IMAGE_BYTES);
	}
	free(image);
	if (why != NULL)
		return set_err(err, err_bytes, rc, "disk %s %s", path, why);
	if (rc < 0)
		return set_err(err, err_bytes, rc, "cannot read disk %s: %s", path, strerror(-rc));
	return 0;
}
