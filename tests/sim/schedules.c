/* SPDX-License-Identifier: GPL-2.0-or-later */
/* schedules.c - see schedules.h. */
#include "schedules.h"

#include <getopt.h>
#include <inttypes.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#define JOBS_MAX 64u

struct options {
	uint64_t schedules, seed, jobs;
	unsigned int rule; /* that is broken */
	bool keep_going;   /* after a violation */
};

static void fail(const struct schedules *s, const struct options *o,
		 uint64_t seed, const char *violation)
{
	fprintf(stderr, "%s: seed %" PRIu64 ": %s\n", s->name, seed, violation);
	fprintf(stderr, "%s: to see it: %s --replay %" PRIu64 " --verbose%s%s\n",
		s->name, s->name, seed, o->rule == 0 ? "" : " --break ",
		o->rule == 0 ? "" : s->rules[o->rule]);
}

/* Every jobs-th schedule.  1: one was violated. */
static int run_some(const struct schedules *s, const struct options *o,
		    uint64_t job, void *counts)
{
	int rc = 0;

	for (uint64_t i = job; i < o->schedules && (rc == 0 || o->keep_going); i += o->jobs) {
		const char *violation = s->run(o->seed + i, counts);

		if (violation[0] != '\0') {
			fail(s, o, o->seed + i, violation);
			rc = 1;
		}
	}
	return rc;
}

static int run_jobs(const struct schedules *s, const struct options *o,
		    char *counts)
{
	int status, worst = 0;

	for (uint64_t i = 0; i < o->jobs; i++) {
		pid_t pid = fork();

		if (pid < 0) {
			perror(s->name);
			exit(2);
		}
		if (pid == 0)
			_exit(run_some(s, o, i, counts + i * s->counts_bytes));
	}
	while (wait(&status) > 0) {
		if (!WIFEXITED(status) || WEXITSTATUS(status) > 1)
			worst = 2;
		else if (WEXITSTATUS(status) > worst)
			worst = WEXITSTATUS(status);
	}
	return worst;
}

static int run_all(const struct schedules *s, const struct options *o)
{
	size_t words = s->counts_bytes / sizeof(uint64_t);
	/* Shared with the jobs. */
	uint64_t *n = mmap(NULL, o->jobs * s->counts_bytes,
			   PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS,
			   -1, 0);
	int rc;

	if (n == MAP_FAILED) {
		perror(s->name);
		return 2;
	}
	fflush(stdout);
	rc = o->jobs > 1 ? run_jobs(s, o, (char *)n) : run_some(s, o, 0, n);
	for (size_t i = words; i < o->jobs * words; i++)
		n[i % words] += n[i];
	s->print(n);
	printf(" violations=%d\n", rc);
	return rc;
}

static void usage(const struct schedules *s, FILE *f)
{
	fprintf(f, "usage: %s [--schedules N] [--seed S] [--jobs J] [--keep-going] "
		   "[--break RULE]\n"
		   "       %s --replay SEED [--verbose] [--break RULE]\n"
		   "%s\nRules:", s->name, s->name, s->about);
	for (unsigned int i = 1; i < s->nrules; i++)
		fprintf(f, " %s", s->rules[i]);
	fputc('\n', f);
}

static const struct option long_options[] = {
	{ "schedules", required_argument, NULL, 'n' },
	{ "seed", required_argument, NULL, 's' },
	{ "jobs", required_argument, NULL, 'j' },
	{ "replay", required_argument, NULL, 'r' },
	{ "break", required_argument, NULL, 'b' },
	{ "keep-going", no_argument, NULL, 'k' },
	{ "verbose", no_argument, NULL, 'v' },
	{ "help", no_argument, NULL, 'h' },
	{ NULL, 0, NULL, 0 },
};

static bool number(uint64_t *out)
{
	char *end;

	*out = strtoull(optarg, &end, 10);
	return *optarg >= '0' && *optarg <= '9' && *end == '\0';
}

static bool find_rule(const struct schedules *s, unsigned int *rule)
{
	for (*rule = 1; *rule < s->nrules; ++*rule)
		if (strcmp(s->rules[*rule], optarg) == 0) {
			s->break_rule(*rule);
			return true;
		}
	return false;
}

static bool option(const struct schedules *s, int c, struct options *o)
{
	switch (c) {
	case 'n': return number(&o->schedules);
	case 's': return number(&o->seed);
	case 'j': return number(&o->jobs) && o->jobs >= 1 && o->jobs <= JOBS_MAX;
	case 'r': o->schedules = 1; return number(&o->seed);
	case 'b': return find_rule(s, &o->rule);
	case 'k': o->keep_going = true; return true;
	case 'v': s->tell(); return true;
	case 'h': usage(s, stdout); exit(0);
	default: return false;
	}
}

int schedules_main(const struct schedules *s, int argc, char **argv)
{
	struct options o = { .schedules = 10000, .seed = 1, .jobs = 1 };
	bool ok = true;
	int c;

	while (ok && (c = getopt_long(argc, argv, "", long_options, NULL)) != -1)
		ok = option(s, c, &o);
	if (!ok || optind != argc) {
		usage(s, stderr);
		return 2;
	}
	return run_all(s, &o);
}
