/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * writer_ctl.c - commands and watches the guest of writer_guest.c through its RAM file.
 *
 *	writer_ctl FILE fill MB WORDS [STRIDE]	write WORDS of every page, or of every STRIDEth
 *	writer_ctl FILE scatter MB WORDS SPINS	from now on write WORDS of random pages
 *	writer_ctl FILE spins MB WORDS RATE PID	print the SPINS for RATE pages in a second of the
 *						processor time of QEMU, which is PID
 *	writer_ctl FILE sum MB			print a number that scatters do not change
 *	writer_ctl FILE halt
 *	writer_ctl FILE watch MS		only watch
 *
 * MB is the part of the memory that an order applies to; 0 is all of it.  fill and watch print
 * the steps a second, the longest stall in microseconds, and the milliseconds that they took.
 * A stall is measured on the host's clock, between samples that show the same step.
 */
#include <err.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "writer.h"

#define SAMPLE_US 400
#define PATIENCE_US 60000000
#define TRIAL_US 100000
#define TRIALS 4

struct watch {
	uint64_t began_us, first_step, step, step_us, longest_us;
};

static volatile struct writer_mailbox *box;
static uint64_t ram_pages;

static uint64_t clock_us(clockid_t clock)
{
	struct timespec t;

	if (clock_gettime(clock, &t) < 0)
		err(1, "cannot read a clock");
	return (uint64_t)t.tv_sec * 1000000 + (uint64_t)t.tv_nsec / 1000;
}

static struct watch watch_begin(void)
{
	uint64_t step = box->steps, now = clock_us(CLOCK_MONOTONIC);

	return (struct watch){ .began_us = now, .first_step = step, .step = step, .step_us = now };
}

/* The clock is read on the side of the step that keeps our own delays out of a stall. */
static void watch_sample(struct watch *w)
{
	uint64_t now, step;

	usleep(SAMPLE_US);
	now = clock_us(CLOCK_MONOTONIC);
	step = box->steps;
	if (step != w->step) {
		w->step = step;
		w->step_us = clock_us(CLOCK_MONOTONIC);
	} else if (now - w->step_us > w->longest_us) {
		w->longest_us = now - w->step_us;
	}
}

/* On average a stall begins half a sample before it is seen, and ends half a sample after. */
static void watch_print(const struct watch *w)
{
	uint64_t us = clock_us(CLOCK_MONOTONIC) - w->began_us;

	printf("%" PRIu64 " %" PRIu64 " %" PRIu64 "\n", (w->step - w->first_step) * 1000000 / us,
	       w->longest_us > 0 ? w->longest_us + SAMPLE_US : 0, us / 1000);
}

static struct watch command(struct writer_order order, uint64_t mb)
{
	struct watch w = watch_begin();

	order.pages = mb != 0 ? mb << 8 : ram_pages - WRITER_FIRST_PAGE;
	if (order.pages > ram_pages - WRITER_FIRST_PAGE)
		errx(1, "the guest has no %" PRIu64 " MB to write to", mb);
	/* QEMU's q35 keeps 2 GiB below the hole if the RAM has 2.75 or more (pc_q35_init()). */
	order.low_pages = ram_pages >= 0xb0000 ? 0x80000 : ram_pages;
	box->order = order;
	box->given++;
	while (box->done != box->given) {
		watch_sample(&w);
		if (w.longest_us > PATIENCE_US)
			errx(1, "the guest does not run");
	}
	return w;
}

/* Microseconds of processor time for a step. */
static double step_cost(struct writer_order order, uint64_t mb, clockid_t clock)
{
	uint64_t began, step;

	command(order, mb);
	began = clock_us(clock);
	step = box->steps;
	while (clock_us(clock) - began < TRIAL_US)
		usleep(TRIAL_US / 4);
	if (box->steps == step)
		errx(1, "the guest does not run");
	return (double)(clock_us(clock) - began) / (double)(box->steps - step);
}

static uint64_t spins_for(uint64_t mb, uint64_t words, uint64_t rate, pid_t qemu)
{
	struct writer_order order = { .verb = WRITER_SCATTER, .words = words, .spins = 10000 };
	clockid_t clock;
	double spin_us;

	if (rate == 0 || clock_getcpuclockid(qemu, &clock) != 0)
		errx(1, "spins needs a rate and QEMU's pid");
	spin_us = step_cost(order, mb, clock) / (double)order.spins;
	for (int i = 0; i < TRIALS; i++) {
		double spins = (double)order.spins +
			       (1e6 / (double)rate - step_cost(order, mb, clock)) / spin_us;

		order.spins = spins > 0 ? (uint64_t)spins : 0;
	}
	return order.spins;
}

static void open_mailbox(const char *path)
{
	int fd = open(path, O_RDWR | O_CLOEXEC);
	struct stat st;

	if (fd < 0 || fstat(fd, &st) < 0)
		err(1, "%s", path);
	ram_pages = (uint64_t)st.st_size / 4096;
	if (ram_pages <= WRITER_FIRST_PAGE)
		errx(1, "%s is too small for the guest's RAM", path);
	box = mmap(NULL, sizeof(*box), PROT_READ | PROT_WRITE, MAP_SHARED, fd, WRITER_MAILBOX);
	if (box == MAP_FAILED)
		err(1, "%s", path);
	close(fd);
}

static bool is(int argc, char **argv, const char *verb, int numbers)
{
	return argc == 3 + numbers && strcmp(argv[2], verb) == 0;
}

int main(int argc, char **argv)
{
	uint64_t n[4] = { 0 };
	struct watch w;

	if (argc < 3 || argc > 7)
		errx(2, "usage: writer_ctl FILE VERB [NUMBER...]");
	for (int i = 3; i < argc; i++)
		n[i - 3] = strtoull(argv[i], NULL, 10);
	open_mailbox(argv[1]);
	if (is(argc, argv, "fill", 2) || is(argc, argv, "fill", 3)) {
		w = command((struct writer_order){ .verb = WRITER_FILL,
						   .words = n[1],
						   .stride = n[2] != 0 ? n[2] : 1 },
			    n[0]);
		watch_print(&w);
	} else if (is(argc, argv, "scatter", 3)) {
		command((struct writer_order){ .verb = WRITER_SCATTER,
					       .words = n[1],
					       .spins = n[2] },
			n[0]);
	} else if (is(argc, argv, "spins", 4)) {
		printf("%" PRIu64 "\n", spins_for(n[0], n[1], n[2], (pid_t)n[3]));
	} else if (is(argc, argv, "sum", 1)) {
		command((struct writer_order){ .verb = WRITER_SUM }, n[0]);
		printf("%" PRIx64 "\n", box->excess);
	} else if (is(argc, argv, "halt", 0)) {
		command((struct writer_order){ .verb = WRITER_HALT }, 0);
	} else if (is(argc, argv, "watch", 1)) {
		for (w = watch_begin(); clock_us(CLOCK_MONOTONIC) - w.began_us < n[0] * 1000;)
			watch_sample(&w);
		watch_print(&w);
	} else {
		errx(2, "unknown verb, or wrong count of numbers: %s", argv[2]);
	}
	return 0;
}
