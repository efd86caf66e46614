/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "qemu_extras.h"

#include <endian.h>
#include <string.h>

#include "qemu_stream.h"
#include "util.h"

#define GENID_AT 1
#define DIGEST_AT (GENID_AT + QEMU_GENID_BYTES)
#define LENGTH_AT (DIGEST_AT + 8)
#define CACHES_MARK "uncached"
#define MARK_BYTES (sizeof(CACHES_MARK) - 1)

size_t qemu_extras_put(uint8_t *out, const struct qemu_extras *x)
{
	uint64_t digest = htobe64(x->uefi_digest);
	uint32_t length = htobe32(x->uefi_bytes), uncached = htobe32(x->uncached);
	size_t end = QEMU_EXTRAS_BYTES + (size_t)x->uefi_bytes;

	if (!x->asleep && !qemu_genid_is_set(&x->genid) && x->uefi_digest == 0 && uncached == 0)
		return 0;
	out[0] = x->asleep;
	memcpy(out + GENID_AT, x->genid.byte, QEMU_GENID_BYTES);
	memcpy(out + DIGEST_AT, &digest, sizeof(digest));
	memcpy(out + LENGTH_AT, &length, sizeof(length));
	if (uncached == 0)
		return end;
	memcpy(out + end, CACHES_MARK, MARK_BYTES);
	memcpy(out + end + MARK_BYTES, &uncached, sizeof(uncached));
	return end + MARK_BYTES + sizeof(uncached);
}

static uint32_t get_uncached(const uint8_t *p, size_t room)
{
	uint32_t uncached = 0;

	if (room >= MARK_BYTES + sizeof(uncached) && memcmp(p, CACHES_MARK, MARK_BYTES) == 0)
		memcpy(&uncached, p + MARK_BYTES, sizeof(uncached));
	return be32toh(uncached);
}

void qemu_extras_get(const void *state, size_t bytes, struct qemu_extras *out)
{
	size_t room;
	const uint8_t *p = qemu_tail_extras(state, bytes, &room);
	uint64_t digest;
	uint32_t length;

	*out = (struct qemu_extras){ 0 };
	if (p == NULL || room < QEMU_EXTRAS_BYTES)
		return;
	memcpy(&digest, p + DIGEST_AT, sizeof(digest));
	memcpy(&length, p + LENGTH_AT, sizeof(length));
	if (be32toh(length) > room - QEMU_EXTRAS_BYTES)
		return;
	out->asleep = p[0] == 1;
	memcpy(out->genid.byte, p + GENID_AT, QEMU_GENID_BYTES);
	out->uefi_digest = be64toh(digest);
	out->uefi_bytes = be32toh(length);
	out->uefi = p + QEMU_EXTRAS_BYTES;
	out->uncached = get_uncached(out->uefi + out->uefi_bytes,
				     room - QEMU_EXTRAS_BYTES - out->uefi_bytes);
}
