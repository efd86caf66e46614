/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "qemu_extras.h"

#include <endian.h>
#include <string.h>

#include "qemu_stream.h"
#include "util.h"

#define GENID_AT 1
#define DIGEST_AT (GENID_AT + QEMU_GENID_BYTES)
#define LENGTH_AT (DIGEST_AT + 8)

bool qemu_extras_put(uint8_t out[QEMU_EXTRAS_BYTES], const struct qemu_extras *x)
{
	uint64_t digest = htobe64(x->uefi_digest);
	uint32_t length = htobe32(x->uefi_bytes);

	if (!x->asleep && !qemu_genid_is_set(&x->genid) && x->uefi_digest == 0)
		return false;
	out[0] = x->asleep;
	memcpy(out + GENID_AT, x->genid.byte, QEMU_GENID_BYTES);
	memcpy(out + DIGEST_AT, &digest, sizeof(digest));
	memcpy(out + LENGTH_AT, &length, sizeof(length));
	return true;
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
}
