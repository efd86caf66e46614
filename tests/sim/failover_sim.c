/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * failover_sim.c - many schedules, each drawn from a seed; see sim.h.
 *
 * failover_sim [--schedules N] [--failovers N] [--seed S] [--verbose]
 *		[--break RULE] [--cpu NAME]
 *
 * Schedule i of a run has the seed S + i.  Exit code 0: nothing was violated;
 * 1: something was; 2: wrong usage.
 */
#include <getopt.h>
#include <inttypes.h>
#include <qb/qblog.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "sim.h"

#define EVENTS_MAX 20000000u

struct options {
	uint64_t schedules, failovers, seed;
	const char *rule;
};

static void run_schedule(uint64_t seed, struct counts *n)
{
	uint64_t limit = n->events + EVENTS_MAX;

	world_reset(seed, n);
	host_reset();
	net_reset();
	nodes_reset();
	store_reset();
	outside_reset();
	if (world.k.witnesses)
		witnesses_start();
	operator_reset();
	while (world.violation[0] == '\0' && !operator_done())
		if (!world_step() || n->events > limit)
			violate("liveness: the world spins or stands still");
	nodes_reset();
	store_reset();
	net_reset();
	witnesses_reset();
	world_clear();
	requests_clear();
	n->schedules++;
	n->digest += world.digest;
}

static void print_counts(FILE *f, const struct counts *n)
{
	fprintf(f,
		"schedules=%" PRIu64 " crashes=%" PRIu64 " failovers=%" PRIu64
		" handovers=%" PRIu64 " boots=%" PRIu64 " epochs=%" PRIu64
		" frames=%" PRIu64 " resyncs_partial=%" PRIu64
		" resyncs_full=%" PRIu64 " disk_boots=%" PRIu64
		" disk_takeovers=%" PRIu64 " store_deaths=%" PRIu64
		" moves=%" PRIu64 " moves_failed=%" PRIu64
		" witness_takeovers=%" PRIu64 " witness_crashes=%" PRIu64
		" wrong_deaths=%" PRIu64,
		n->schedules, n->crashes, n->failovers, n->handovers, n->boots,
		n->epochs, n->frames, n->partial, n->full, n->disk_boots,
		n->disk_takeovers, n->store_deaths, n->moves, n->moves_failed,
		n->witness_takeovers, n->witness_crashes, n->wrong_deaths);
}

static void fail(const struct options *o)
{
	fprintf(stderr, "failover_sim: seed %" PRIu64 ": %s\n", world.seed,
		world.violation);
	fprintf(stderr,
		"failover_sim: to see it: failover_sim --verbose --schedules 1 "
		"--seed %" PRIu64 "%s%s\n",
		world.seed, o->rule == NULL ? "" : " --break ",
		o->rule == NULL ? "" : o->rule);
}

static int run_all(const struct options *o)
{
	struct counts n = { 0 };
	bool tty = isatty(STDERR_FILENO) && !world.verbose;
	int rc = 0;

	for (uint64_t i = 0;
	     rc == 0 && (i < o->schedules || n.failovers < o->failovers); i++) {
		run_schedule(o->seed + i, &n);
		rc = world.violation[0] != '\0';
		if (tty && (i % 16 == 0 || rc != 0)) {
			fputs("\r\033[K", stderr);
			if (rc == 0)
				print_counts(stderr, &n);
		}
	}
	if (tty)
		fputs("\r\033[K", stderr);
	if (rc != 0)
		fail(o);
	printf("failover_sim: ");
	print_counts(stdout, &n);
	printf(" digest=%016" PRIx64 " violations=%d\n", n.digest, rc);
	return rc;
}

static void usage(FILE *f)
{
	fprintf(f,
		"usage: failover_sim [--schedules N] [--failovers N] "
		"[--seed S] [--verbose]\n"
		"                    [--break RULE] [--cpu NAME]\n"
		"Two nodes, a network, an operator and, for even seeds, three witnesses\n"
		"in virtual time: random crash points,\n"
		"as many schedules as asked for and until there were so many "
		"failovers.\n"
		"Rules: %s\nCPUs:",
		break_names());
	for (size_t i = 0; host_cpu_name(i) != NULL; i++)
		fprintf(f, " %s", host_cpu_name(i));
	fputc('\n', f);
}

static void log_to_stderr(void)
{
	qb_log_init("sim", LOG_USER, LOG_TRACE);
	qb_log_ctl(QB_LOG_SYSLOG, QB_LOG_CONF_ENABLED, QB_FALSE);
	qb_log_filter_ctl(QB_LOG_STDERR, QB_LOG_FILTER_ADD,
			  QB_LOG_FILTER_FILE, "*", LOG_TRACE);
	qb_log_format_set(QB_LOG_STDERR, "             [%p] %b");
	qb_log_ctl(QB_LOG_STDERR, QB_LOG_CONF_ENABLED, QB_TRUE);
}

static const struct option long_options[] = {
	{ "schedules", required_argument, NULL, 'n' },
	{ "failovers", required_argument, NULL, 'f' },
	{ "seed", required_argument, NULL, 's' },
	{ "break", required_argument, NULL, 'b' },
	{ "cpu", required_argument, NULL, 'c' },
	{ "verbose", no_argument, NULL, 'v' },
	{ "help", no_argument, NULL, 'h' },
	{ NULL, 0, NULL, 0 },
};

static bool number(const char *text, uint64_t *out)
{
	char *end;

	*out = strtoull(text, &end, 10);
	return *text >= '0' && *text <= '9' && *end == '\0';
}

/* 0: run; 1: help was shown; 2: wrong */
static int parse(int argc, char **argv, struct options *o)
{
	bool ok = host_use_cpu(NULL);
	int c;

	while (ok && (c = getopt_long(argc, argv, "", long_options, NULL)) !=
			     -1) {
		switch (c) {
		case 'n': ok = number(optarg, &o->schedules); break;
		case 'f': ok = number(optarg, &o->failovers); break;
		case 's': ok = number(optarg, &o->seed); break;
		case 'b':
			o->rule = optarg;
			ok = break_rule(optarg) == 0;
			break;
		case 'c': ok = host_use_cpu(optarg); break;
		case 'v': world.verbose = true; break;
		case 'h': usage(stdout); return 1;
		default: ok = false;
		}
	}
	if (ok && optind == argc)
		return 0;
	usage(stderr);
	return 2;
}

int main(int argc, char **argv)
{
	struct options o = { .schedules = 300, .seed = 1 };
	int rc = parse(argc, argv, &o);

	if (rc != 0)
		return rc == 1 ? 0 : rc;
	rc = host_init();
	if (rc < 0) {
		fprintf(stderr, "failover_sim: cannot create a directory in $TMPDIR: %s\n",
			strerror(-rc));
		return 2;
	}
	if (world.verbose)
		log_to_stderr();
	rc = run_all(&o);
	if (world.verbose)
		qb_log_fini();
	guests_free();
	return rc;
}
