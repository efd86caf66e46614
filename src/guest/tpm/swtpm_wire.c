/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "swtpm_wire.h"

#include <assert.h>
#include <endian.h>
#include <errno.h>
#include <string.h>

int swtpm_read_words(int fd, uint32_t *words, size_t n, struct time_budget *b)
{
	int rc = timed_read(fd, words, n * sizeof(*words), b);

	for (size_t i = 0; i < n && rc == 0; i++)
		words[i] = be32toh(words[i]);
	return rc;
}

/* In one piece: swtpm takes what one read() returns for the whole request. */
int swtpm_write_words(int fd, const uint32_t *words, size_t n, struct time_budget *b)
{
	uint32_t wire[SWTPM_WORDS_MAX] = { 0 };

	assert(n <= SWTPM_WORDS_MAX);
	for (size_t i = 0; i < n; i++)
		wire[i] = htobe32(words[i]);
	return timed_write(fd, wire, n * sizeof(*wire), b);
}

int tpm_blob_read(int fd, struct tpm_blob *out, uint32_t bytes, struct time_budget *b)
{
	if (bytes > sizeof(out->data))
		return -EPROTO;
	out->bytes = bytes;
	return timed_read(fd, out->data, bytes, b);
}

uint32_t tpm_message_size(const struct tpm_message *m)
{
	uint32_t bytes;

	memcpy(&bytes, m->data + 2, sizeof(bytes));
	return be32toh(bytes);
}

int tpm_message_read(int fd, struct tpm_message *out, struct time_budget *b)
{
	int rc = timed_read(fd, out->data, TPM_MESSAGE_HEADER, b);

	if (rc < 0)
		return rc;
	out->bytes = tpm_message_size(out);
	if (out->bytes < TPM_MESSAGE_HEADER || out->bytes > sizeof(out->data))
		return -EPROTO;
	return timed_read(fd, out->data + TPM_MESSAGE_HEADER, out->bytes - TPM_MESSAGE_HEADER, b);
}
