/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * fuzz_input.h - taking an input apart, and the seed corpus of a target that writes its own.
 *
 * With REMUS_FUZZ_SEEDS=DIR in the environment the target calls its make_seeds(), and exits.  The
 * seeds come from the product's encoders where it has some, so they follow a change of the format.
 */
#ifndef REMUS_FUZZ_INPUT_H
#define REMUS_FUZZ_INPUT_H

#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#include "fuzz_check.h"

struct input {
	const uint8_t *at;
	size_t left;
};

/* Zeroes after the end. */
static inline void input_bytes(struct input *in, void *to, size_t bytes)
{
	size_t n = bytes < in->left ? bytes : in->left;

	if (n > 0)
		memcpy(to, in->at, n);
	memset((uint8_t *)to + n, 0, bytes - n);
	in->at += n;
	in->left -= n;
}

/* Little-endian, of at most 8 bytes. */
static inline uint64_t input_number(struct input *in, size_t bytes)
{
	uint64_t v = 0;
	uint8_t b[8];

	input_bytes(in, b, bytes);
	while (bytes-- > 0)
		v = v << 8 | b[bytes];
	return v;
}

/* A length of 2 bytes and so many bytes, as far as there are some.  The copy is for free(), and
 * has no byte to spare: the sanitizer sees a read past its end. */
static inline uint8_t *input_chunk(struct input *in, size_t *bytes)
{
	uint8_t *copy;

	*bytes = input_number(in, 2);
	*bytes = *bytes < in->left ? *bytes : in->left;
	copy = malloc(*bytes); /* NOLINT(*.UnixAPI): glibc and the sanitizer allocate 0 bytes */
	CHECK(copy != NULL);
	input_bytes(in, copy, *bytes);
	return copy;
}

/* The parts of a large image that an input holds, one after the other. */
struct image_part {
	size_t at, bytes; /* bytes 0: the end of the list */
};

static inline void input_image(struct input *in, void *image, const struct image_part *p)
{
	for (; p->bytes > 0; p++)
		input_bytes(in, (uint8_t *)image + p->at, p->bytes);
}

/* ---- seeds ---- */

static void make_seeds(void);

/* Set by a target when it has accepted an input all the way.  Every seed must be accepted: a
 * corpus that is refused at the first check tests nothing. */
static bool accepted;

static struct {
	const char *dir;
	unsigned int written;
	uint8_t data[65536];
	size_t bytes;
} seed;

static inline void seed_bytes(const void *data, size_t bytes)
{
	CHECK(bytes <= sizeof(seed.data) - seed.bytes);
	memcpy(seed.data + seed.bytes, data, bytes);
	seed.bytes += bytes;
}

static inline void seed_text(const char *text)
{
	seed_bytes(text, strlen(text));
}

static inline void seed_number(uint64_t v, size_t bytes)
{
	for (size_t i = 0; i < bytes; i++)
		seed_bytes(&(uint8_t){ (uint8_t)(v >> 8 * i) }, 1);
}

static inline void seed_chunk(const void *data, size_t bytes)
{
	seed_number(bytes, 2);
	seed_bytes(data, bytes);
}

static inline void seed_image(const void *image, const struct image_part *p)
{
	for (; p->bytes > 0; p++)
		seed_bytes((const uint8_t *)image + p->at, p->bytes);
}

static inline void seed_end(void)
{
	char path[PATH_MAX];
	FILE *f;

	snprintf(path, sizeof(path), "%s/seed-%u", seed.dir, ++seed.written);
	f = fopen(path, "wb");
	if (f == NULL || fwrite(seed.data, 1, seed.bytes, f) != seed.bytes || fclose(f) != 0) {
		perror(path);
		exit(1);
	}
	accepted = false;
	LLVMFuzzerTestOneInput(seed.data, seed.bytes);
	if (!accepted) {
		fprintf(stderr, "%s is refused: adapt make_seeds() to the format\n", path);
		exit(1);
	}
	seed.bytes = 0;
}

int LLVMFuzzerInitialize(int *argc, char ***argv);

int LLVMFuzzerInitialize(int *argc, char ***argv)
{
	(void)argc;
	(void)argv;
	seed.dir = getenv("REMUS_FUZZ_SEEDS");
	if (seed.dir == NULL)
		return 0;
	make_seeds();
	exit(0);
}

static inline bool is_printable(const char *text)
{
	for (; *text != '\0'; text++)
		if (*text < ' ' || *text > '~')
			return false;
	return true;
}

#endif
