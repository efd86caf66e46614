/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * bench_audit.c - what the memory audit costs a guest; see the table audit in README.
 *
 *   bench_audit USED_MB WINDOWS GUEST_MB...     a line of JSON for each size; 0: no audit
 */
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "audit.h"
#include "page_memory.h"
#include "page_view.h"
#include "util.h"

#define WINDOW_NS (250 * NS_PER_MS)
#define WINDOWS_MAX 1000
#define MB_PAGES 256

static struct page_memory memory;
static struct page_view view;
static _Atomic uint64_t work __attribute__((aligned(64)));
static atomic_bool over __attribute__((aligned(64)));

static void *guest(void *arg)
{
	volatile uint64_t *words = (uint64_t *)(void *)memory.pages;
	uint64_t n = memory.npages * REMUS_PAGE_SIZE / sizeof(*words), x = 88172645463325252u;

	while (!over) {
		for (int i = 0; i < 1024; i++) {
			x ^= x << 13;
			x ^= x >> 7;
			x ^= x << 17;
			words[x % n] += 1;
		}
		work++;
	}
	return arg;
}

static void sleep_until(uint64_t ns)
{
	struct timespec t = { (time_t)(ns / 1000000000u), (long)(ns % 1000000000u) };

	clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &t, NULL);
}

/* The guest's speed in one window, with a slice every step_ns; 0: with none. */
static double window(uint64_t step_ns)
{
	static gfn_t first;
	uint64_t began = now_mono_ns(), before = work;
	uint32_t digests[WIRE_AUDIT_PAGES];

	for (uint64_t at = 0; step_ns != 0 && at < WINDOW_NS; at += step_ns) {
		sleep_until(began + at);
		if (page_view_digests(&view, first, WIRE_AUDIT_PAGES, digests) < 0)
			abort();
		first = (first + WIRE_AUDIT_PAGES) % memory.npages;
	}
	sleep_until(began + WINDOW_NS);
	return (double)(work - before) / (double)(now_mono_ns() - began);
}

static int by_value(const void *a, const void *b)
{
	double x = *(const double *)a, y = *(const double *)b;

	return (x > y) - (x < y);
}

static void measure(uint64_t mb, size_t windows)
{
	uint64_t step_ns = mb == 0 ? 0 : audit_step_ns(mb * MB_PAGES), cpu_ns = 0;
	uint64_t steps = mb * MB_PAGES / WIRE_AUDIT_PAGES;
	double ratio[WINDOWS_MAX], before = window(0);

	for (size_t i = 0; i < windows; i++) {
		uint64_t began = now_thread_ns();
		double with = window(step_ns), after;

		cpu_ns += now_thread_ns() - began;
		after = window(0);
		ratio[i] = 2 * with / (before + after);
		before = after;
	}
	qsort(ratio, windows, sizeof(*ratio), by_value);
	printf("{\"mb\": %.0f, \"pass\": %.0f, \"cpu\": %.2f, \"guest\": %.4f}\n", (double)mb,
	       (double)(steps * step_ns) / 1e9,
	       100.0 * (double)cpu_ns / (double)(windows * WINDOW_NS), ratio[windows / 2]);
}

int main(int argc, char **argv)
{
	uint64_t used_mb = argc > 3 ? strtoull(argv[1], NULL, 10) : 0;
	size_t windows = argc > 3 ? strtoul(argv[2], NULL, 10) : 0;
	pthread_t thread;

	if (used_mb == 0 || windows == 0 || windows > WINDOWS_MAX) {
		fprintf(stderr, "usage: bench_audit USED_MB WINDOWS GUEST_MB...\n");
		return 2;
	}
	if (page_memory_init(&memory, used_mb * MB_PAGES) < 0) {
		fprintf(stderr, "bench_audit: cannot allocate %s MB\n", argv[1]);
		return 1;
	}
	memset(memory.pages, 0x5a, memory.npages * REMUS_PAGE_SIZE);
	page_view_open(&view, memory.pages);
	if (pthread_create(&thread, NULL, guest, NULL) != 0) {
		fprintf(stderr, "bench_audit: cannot start a thread\n");
		return 1;
	}
	for (int i = 3; i < argc; i++)
		measure(strtoull(argv[i], NULL, 10), windows);
	over = true;
	pthread_join(thread, NULL);
	page_view_close(&view);
	page_memory_free(&memory);
	return 0;
}
