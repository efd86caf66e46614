/* SPDX-License-Identifier: GPL-2.0-or-later */
/* test_xen_old.c - a process that was forked reads the image as it was by then, while each
 * page of it changes again and again. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "xen_old.h"

#define NPAGES 300
#define ROUNDS (getenv("REMUS_VALGRIND") != NULL ? 10 : 200) /* a fork is slow there */

static uint8_t *image;

static void fill(gfn_t page, uint8_t with)
{
	memset(image + page * REMUS_PAGE_SIZE, with, REMUS_PAGE_SIZE);
}

/* In the writer: 0, each page is whole and of `round`. */
static int reads(const struct xen_old *o, uint8_t round)
{
	static uint8_t out[7 * REMUS_PAGE_SIZE];
	gfn_t page = 0;

	while (page < NPAGES) {
		uint64_t n = NPAGES - page < 7 ? NPAGES - page : 7;

		xen_old_read(o, page, n, out);
		for (size_t i = 0; i < n * REMUS_PAGE_SIZE; i++)
			if (out[i] != round)
				return 1;
		page += n;
	}
	return 0;
}

static void it_reads_what_was(void **state)
{
	struct xen_old *o;

	(void)state;
	assert_int_equal(xen_old_new(&o, image, NPAGES), 0);
	for (int round = 0; round < ROUNDS; round++) {
		int status = 0;
		pid_t pid;

		for (gfn_t page = 0; page < NPAGES; page++)
			fill(page, (uint8_t)round);
		xen_old_begin(o);
		pid = fork();
		assert_true(pid >= 0);
		if (pid == 0)
			_exit(reads(o, (uint8_t)round));
		for (gfn_t page = 0; waitpid(pid, &status, WNOHANG) == 0;
		     page = (page + 7) % NPAGES) {
			xen_old_keep(o, page);
			fill(page, (uint8_t)(round + 1 + page % 3));
		}
		assert_int_equal(status, 0);
		xen_old_end(o);
	}
	xen_old_keep(o, 0); /* nobody reads: nothing is put aside */
	xen_old_free(o);
	xen_old_free(NULL);
}

static int set_up(void **state)
{
	(void)state;
	image = mmap(NULL, NPAGES * REMUS_PAGE_SIZE, PROT_READ | PROT_WRITE,
		     MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	return image == MAP_FAILED;
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(it_reads_what_was),
	};

	return cmocka_run_group_tests(tests, set_up, NULL);
}
