/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "qemu_roms.h"

#include <errno.h>
#include <stdlib.h>
#include <zstd.h>

#include "qemu_stream.h"

/* A skippable frame begins with such a number and its length, both little-endian. */
#define MAGIC "\x52\x2a\x4d\x18"
#define HEAD_BYTES 8

static bool is_ours(const uint8_t *frame, size_t bytes)
{
	return bytes >= HEAD_BYTES && memcmp(frame, MAGIC, 4) == 0;
}

static size_t bios_bytes(const uint8_t *packed, size_t bytes)
{
	size_t n;

	if (bytes == 0 || is_ours(packed, bytes))
		return 0;
	n = ZSTD_findFrameCompressedSize(packed, bytes);
	return ZSTD_isError(n) ? 0 : n;
}

int qemu_roms_put(uint8_t **packed, size_t *packed_bytes, const struct named_list *roms)
{
	size_t at = bios_bytes(*packed, *packed_bytes), room = ZSTD_compressBound(roms->bytes), n;
	uint32_t length;
	uint8_t *out;

	if (roms->bytes == 0) {
		*packed_bytes = at;
		return 0;
	}
	out = malloc(at + HEAD_BYTES + room);
	if (out == NULL)
		return -ENOMEM;
	n = ZSTD_compress(out + at + HEAD_BYTES, room, roms->data, roms->bytes,
			  ZSTD_CLEVEL_DEFAULT);
	if (ZSTD_isError(n)) {
		free(out);
		return -ENOMEM; /* there is no other cause */
	}
	if (at > 0)
		memcpy(out, *packed, at);
	length = htole32((uint32_t)n);
	memcpy(mempcpy(out + at, MAGIC, 4), &length, 4);
	free(*packed);
	*packed = out;
	*packed_bytes = at + HEAD_BYTES + n;
	return 0;
}

int qemu_roms_get(const void *state, size_t bytes, struct named_list *out)
{
	const uint8_t *packed;
	size_t at, n;

	if (!qemu_firmware_get(state, bytes, &packed, &n))
		return 0;
	at = bios_bytes(packed, n);
	if (!is_ours(packed + at, n - at))
		return 0;
	at += HEAD_BYTES;
	n = ZSTD_decompress(out->data + out->bytes, out->room - out->bytes, packed + at, n - at);
	if (ZSTD_isError(n))
		return -EBADMSG;
	out->bytes += n;
	return 0;
}
