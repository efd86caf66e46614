/* SPDX-License-Identifier: GPL-2.0-or-later */
/* replay.c - main() for a fuzz target without libFuzzer: each argument is the file of one input. */
#include <sys/stat.h>

#include "fuzz_check.h"

/* Only the targets that write their own seeds have it (fuzz_input.h). */
int LLVMFuzzerInitialize(int *argc, char ***argv) __attribute__((weak));

/* The input has no byte to spare, so that the sanitizer sees a read past its end. */
static void replay(const char *path)
{
	FILE *f = fopen(path, "rb");
	struct stat st;
	uint8_t *data;
	size_t bytes;

	CHECK(puts(path) >= 0 && fflush(stdout) == 0);
	CHECK(f != NULL && fstat(fileno(f), &st) == 0);
	bytes = (size_t)st.st_size;
	data = malloc(bytes);
	CHECK(data != NULL && fread(data, 1, bytes, f) == bytes && fclose(f) == 0);
	CHECK(LLVMFuzzerTestOneInput(data, bytes) == 0);
	free(data);
}

int main(int argc, char **argv)
{
	if (LLVMFuzzerInitialize != NULL)
		CHECK(LLVMFuzzerInitialize(&argc, &argv) == 0);
	for (int i = 1; i < argc; i++)
		replay(argv[i]);
	return 0;
}
