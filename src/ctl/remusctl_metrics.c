/* SPDX-License-Identifier: GPL-2.0-or-later */
/* remusctl_metrics.c - `remusctl metrics`: remus-metrics(8). */
#include <errno.h>
#include <getopt.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "config_value.h"
#include "metrics/metrics_ask.h"
#include "metrics/metrics_http.h"
#include "metrics/metrics_text.h"
#include "remusctl.h"
#include "signals.h"
#include "util.h"

/* 9100 to 9999, which Prometheus keeps for exporters, are given away. */
#define LISTEN_PORT "10770"
#define LISTEN_DEFAULT "127.0.0.1:" LISTEN_PORT
#define ASK_MS 1000
#define ASK_MS_MAX 60000
/* Who asks again so soon gets the same answer. */
#define FRESH_MS 1000

struct metrics {
	struct ctl ctl;
	enum metrics_format format;
	const char *listen; /* NULL: to standard output */
	bool listen_word;   /* an address may follow */
	bool help;
	struct metrics_vm *vms; /* of the last scrape */
	size_t n;
	uint64_t asked_ns;
};

static void usage(void)
{
	puts("usage: remusctl metrics [--listen [ADDRESS:PORT]] [options]\n\n"
	     "Print the metrics of all VMs on this node for Prometheus, or serve them\n"
	     "at http://" LISTEN_DEFAULT "/metrics\n\n"
	     "      --listen [A:P]   serve them, there or at another address\n"
	     "      --format F       openmetrics (default), or prometheus for its older format\n"
	     "  -t, --timeout T      how long to wait for each remusd (1s)\n"
	     "      --config-dir DIR configuration directory (" REMUS_CONFDIR ")\n\n"
	     "Example: remusctl metrics | grep remus_protected\n"
	     "See remus-metrics(8).");
}

/* ---- the command line ---- */

static int take_timeout(struct metrics *m, const char *text, char *err, size_t err_bytes)
{
	if (ctl_parse_timeout(text, ASK_MS_MAX, &m->ctl.timeout_ms) < 0)
		return set_err(err, err_bytes, -EINVAL,
			       "--timeout must be a time up to 60s, such as 500ms, not '%s'", text);
	return 0;
}

static int take_format(struct metrics *m, const char *text, char *err, size_t err_bytes)
{
	if (strcmp(text, "openmetrics") == 0)
		m->format = METRICS_OPENMETRICS;
	else if (strcmp(text, "prometheus") == 0)
		m->format = METRICS_PROMETHEUS;
	else
		return set_err(err, err_bytes, -EINVAL,
			       "--format must be openmetrics or prometheus, not '%s'", text);
	return 0;
}

static int take_option(struct metrics *m, int opt, char **argv, char *err, size_t err_bytes)
{
	switch (opt) {
	case 'l':
		m->listen_word = optarg == NULL;
		m->listen = optarg == NULL ? LISTEN_DEFAULT : optarg;
		return 0;
	case 'f': return take_format(m, optarg, err, err_bytes);
	case 't': return take_timeout(m, optarg, err, err_bytes);
	case 'C': m->ctl.config_dir = optarg; return 0;
	case 'h': m->help = true; return 0;
	}
	return set_err(err, err_bytes, -EINVAL,
		       "unknown option or missing value: '%s' (remusctl metrics "
		       "--help)", argv[optind - 1]);
}

static int parse(struct metrics *m, char *err, size_t err_bytes)
{
	static const struct option longs[] = {
		{ "listen", optional_argument, NULL, 'l' },
		{ "format", required_argument, NULL, 'f' },
		{ "timeout", required_argument, NULL, 't' },
		{ "config-dir", required_argument, NULL, 'C' },
		{ "help", no_argument, NULL, 'h' },
		{ NULL, 0, NULL, 0 },
	};
	char **argv = cli.more - 1; /* the command itself */
	int argc = cli.n_more + 1, opt, rc = 0;

	opterr = 0;
	optind = 0; /* options before the command have moved it */
	while (rc == 0 && (opt = getopt_long(argc, argv, "t:h", longs, NULL)) != -1)
		rc = take_option(m, opt, argv, err, err_bytes);
	/* getopt gives an optional value only after '='. */
	if (rc == 0 && m->listen_word && optind < argc)
		m->listen = argv[optind++];
	if (rc == 0 && optind < argc)
		rc = set_err(err, err_bytes, -EINVAL,
			     "metrics does not take '%s': it covers all VMs (remusctl metrics "
			     "--help)", argv[optind]);
	return rc;
}

/* ---- what it tells ---- */

/* As metrics_ask(). */
static int ask(struct metrics *m, char *err, size_t err_bytes)
{
	struct metrics_vm *vms;
	size_t n;
	int rc = metrics_ask(&m->ctl, &vms, &n, err, err_bytes);

	if (rc < 0)
		return rc;
	metrics_free(m->vms, m->n);
	m->vms = vms;
	m->n = n;
	m->asked_ns = now_mono_ns();
	return rc;
}

static char *render(void *ctx, enum metrics_format format)
{
	struct metrics *m = ctx;
	char *text = NULL, err[512];
	size_t bytes;
	FILE *f;

	if ((m->asked_ns == 0 || now_mono_ns() - m->asked_ns >= (uint64_t)FRESH_MS * 1000000u) &&
	    ask(m, err, sizeof(err)) < 0) {
		ctl_warn("%s", err);
		return NULL;
	}
	f = open_memstream(&text, &bytes);
	if (f == NULL)
		return NULL;
	metrics_write(f, m->vms, m->n, format);
	if (fclose(f) != 0) {
		free(text);
		return NULL;
	}
	return text;
}

static volatile sig_atomic_t ended;

static void on_signal(int sig)
{
	(void)sig;
	ended = 1;
}

static enum ctl_exit serve(struct metrics *m, char *err, size_t err_bytes)
{
	struct sigaction end = { .sa_handler = on_signal };
	size_t len = strlen(m->listen);
	struct vm_node where;
	char text[160];

	snprintf(text, sizeof(text), "%s", m->listen);
	if (parse_address(text, &where) < 0) {
		set_err(err, err_bytes, -EINVAL, "--listen takes an address and a port, such as "
			LISTEN_DEFAULT " or [::]:" LISTEN_PORT ", not '%s'", m->listen);
		return CTL_USAGE;
	}
	/* Without a port it would be remusd's. */
	if (len < 5 || strcmp(m->listen + len - 5, ":7070") != 0)
		if (strstr(where.address, ":7070") != NULL) {
			snprintf(text, sizeof(text), "%.*s:" LISTEN_PORT,
				 (int)(strlen(where.address) - 5), where.address);
			parse_address(text, &where);
		}
	sigaction(SIGTERM, &end, NULL);
	sigaction(SIGINT, &end, NULL);
	signals_block_stray();
	return metrics_serve(&where, render, m, &ended, err, err_bytes) < 0 ? CTL_REFUSED
									     : CTL_DONE;
}

enum ctl_exit ctl_metrics(const struct ctl *ctl, char *err, size_t err_bytes)
{
	struct metrics m = { .ctl = *ctl };
	enum ctl_exit x = CTL_DONE;
	int rc;

	m.ctl.timeout_ms = ASK_MS;
	if (parse(&m, err, err_bytes) < 0)
		return CTL_USAGE;
	if (m.help)
		usage();
	else if (m.listen != NULL)
		x = serve(&m, err, err_bytes);
	else if ((rc = ask(&m, err, err_bytes)) < 0)
		x = CTL_USAGE;
	else {
		metrics_write(stdout, m.vms, m.n, m.format);
		x = rc > 0 ? CTL_REFUSED : CTL_DONE;
	}
	metrics_free(m.vms, m.n);
	return x;
}
