/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * witness_main.c - remus-witness: configuration, state, listen, ready, loop,
 * reverse teardown.
 *
 * Exit codes: 0 stopped as asked; 1 could not start; 2 usage or configuration.
 */
#include <config.h>

#include <errno.h>
#include <getopt.h>
#include <qb/qbdefs.h>
#include <qb/qblog.h>
#include <qb/qbloop.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "background.h"
#include "core_dump.h"
#include "disk_check.h"
#include "log.h"
#include "resting_timer.h"
#include "signals.h"
#include "util.h"
#include "version.h"
#include "witness_http.h"
#include "witness_probe.h"
#include "witness_setup.h"
#include "witness_store.h"
#include "witness_writer.h"

#define TICK_MS 100
#define LEAVE_MS 3000
#define CONFIG_DEFAULT REMUS_CONFDIR "/witness.conf"

enum task { RUN, CHECK_CONFIG, NODE, JOIN, PRINT_KEY };

struct options {
	enum task task;
	bool foreground;
	int verbosity;
	const char *config, *key_file;
};

/* Everything that runs. */
struct daemon {
	const struct options *o;
	const struct witness_config *c;
	struct witness_config *reloaded; /* for the VMs, nodes and probes; NULL: c */
	struct store store;
	struct writer *writer;
	struct disk_check check;
	struct witness *w;
	int timer_rc;
	struct prober *prober;
	struct http *http;
	qb_loop_t *loop;
	struct loop_timer timer;
	uint64_t leave_by_ms; /* 0: it stays */
};

static void usage(FILE *to)
{
	fputs("usage: remus-witness [-f] [-v] [-c FILE] [-k KEYFILE]\n"
	      "       remus-witness [-c FILE] --check-config\n"
	      "       remus-witness --join | --print-key | [-f] --node\n"
	      "  -f, --foreground    stay in the foreground, log to stderr\n"
	      "  -v, --verbose       log more; twice: everything\n"
	      "  -c, --config FILE   default " CONFIG_DEFAULT "\n"
	      "  -k, --key KEYFILE   instead of the configuration's key_file\n"
	      "      --check-config  check the configuration and exit\n"
	      "      --join          set this machine up with the key on stdin, and start\n"
	      "      --print-key     on a node: print that key\n"
	      "      --node          start this node's own witness, unless it runs\n"
	      "  -V, --version\n"
	      "See remus-witness(8).\n",
	      to);
}

/* 0: go on; else the exit code + 1 */
static int parse(int argc, char **argv, struct options *o)
{
	static const struct option longs[] = {
		{ "foreground", no_argument, NULL, 'f' },
		{ "verbose", no_argument, NULL, 'v' },
		{ "config", required_argument, NULL, 'c' },
		{ "key", required_argument, NULL, 'k' },
		{ "check-config", no_argument, NULL, 'C' },
		{ "node", no_argument, NULL, 'N' },
		{ "join", no_argument, NULL, 'J' },
		{ "print-key", no_argument, NULL, 'P' },
		{ "version", no_argument, NULL, 'V' },
		{ "help", no_argument, NULL, 'h' },
		{ NULL, 0, NULL, 0 },
	};
	int c;

	while ((c = getopt_long(argc, argv, "fvc:k:Vh", longs, NULL)) != -1) {
		switch (c) {
		case 'f': o->foreground = true; break;
		case 'v': o->verbosity++; break;
		case 'c': o->config = optarg; break;
		case 'k': o->key_file = optarg; break;
		case 'C': o->task = CHECK_CONFIG; break;
		case 'N': o->task = NODE; break;
		case 'J': o->task = JOIN; break;
		case 'P': o->task = PRINT_KEY; break;
		case 'V': printf("remus-witness %s\n", remus_version); return 1;
		case 'h': usage(stdout); return 1;
		default: usage(stderr); return 3;
		}
	}
	if (optind != argc) {
		fprintf(stderr, "remus-witness: unexpected argument '%s'\n",
			argv[optind]);
		usage(stderr);
		return 3;
	}
	return 0;
}

/* ---- running ---- */

static void on_stored(void *ctx, const struct writer_result *r)
{
	struct daemon *d = ctx;

	witness_stored(d->w, r->vm, r->rc, r->why);
	http_resume(d->http);
}

/* A reload can remove a VM in the middle of its write. */
static int check_idle(const struct daemon *d, const char *vm, char *err, size_t err_bytes)
{
	if (writer_is_busy_with(d->writer, vm))
		return set_err(err, err_bytes, -EBUSY, "%s: its state is being stored: try again", vm);
	return 0;
}

static int load_register(void *ctx, const char *vm, struct ticket_acceptor *a,
			 char *err, size_t err_bytes)
{
	struct daemon *d = ctx;
	int rc = check_idle(d, vm, err, err_bytes);

	return rc < 0 ? rc : store_load(&d->store, vm, a, err, err_bytes);
}

static int save_register(void *ctx, const char *vm,
			 const struct ticket_acceptor *a, char *err,
			 size_t err_bytes)
{
	struct daemon *d = ctx;

	return writer_save(d->writer, vm, a, on_stored, err, err_bytes);
}

static int note_nodes(void *ctx, const char *vm, const json_t *nodes, char *err, size_t err_bytes)
{
	struct daemon *d = ctx;
	int rc;

	if (nodes != NULL)
		return writer_note(d->writer, vm, nodes, on_stored, err, err_bytes);
	rc = check_idle(d, vm, err, err_bytes);
	return rc < 0 ? rc : store_note(&d->store, vm, NULL, err, err_bytes);
}

static void report_disk(struct daemon *d, enum disk_verdict verdict, const char *why)
{
	if (verdict == DISK_FAILS)
		qb_log(LOG_ERR, "%s; nodes do not count on this witness until its disk works", why);
	else if (verdict == DISK_TOO_SLOW)
		qb_log(LOG_ERR, "the state directory needs more than %u ms for a write and sync; "
		       "nodes do not count on this witness until its disk is faster",
		       d->check.limit_ms);
	else if (verdict == DISK_RECOVERED)
		qb_log(LOG_NOTICE, "the state directory passes its check again");
	if (verdict != DISK_NO_NEWS)
		witness_disk_checked(d->w, !d->check.bad);
}

static void on_checked(void *ctx, const struct writer_result *r)
{
	struct daemon *d = ctx;

	report_disk(d, disk_check_ended(&d->check, r->rc == 0, r->took_ms, now_boot_ms()), r->why);
}

static void check_disk(struct daemon *d, uint64_t boot_ms)
{
	struct writer_result r = { 0 };

	report_disk(d, disk_check_tick(&d->check, boot_ms), "");
	if (!disk_check_begin(&d->check, witness_store_limit_ms(d->w, boot_ms), boot_ms))
		return;
	r.rc = writer_check(d->writer, on_checked, r.why, sizeof(r.why));
	if (r.rc != -EINPROGRESS)
		on_checked(d, &r);
}

/* One damaged file must not cost the other VMs their witness. */
static void recall(void *ctx, const char *vm, const json_t *nodes)
{
	struct daemon *d = ctx;
	char err[1024];

	if (witness_recall(d->w, vm, nodes, now_boot_ms(), err, sizeof(err)) < 0)
		qb_log(LOG_ERR, "%s: %s: remove this VM's files from the state directory", vm, err);
}

static int32_t on_reload(int32_t sig, void *data)
{
	struct daemon *d = data;
	struct witness_config *c;
	char err[1024];

	(void)sig;
	if (witness_config_load(&c, d->c->path, d->o->key_file, err, sizeof(err)) < 0) {
		qb_log(LOG_ERR, "%s; the previous configuration stays in force", err);
		return 0;
	}
	memcpy(c->name, d->c->name, sizeof(c->name)); /* the state is of that name */
	c->lease_max_ms = d->c->lease_max_ms;	      /* and leases and nonces were given */
	c->time_window_ms = d->c->time_window_ms;
	prober_free(d->prober);
	if (witness_reconfigure(d->w, c, now_boot_ms(), err, sizeof(err)) < 0)
		qb_log(LOG_ERR, "%s", err);
	if (prober_new(&d->prober, c, d->w, d->loop, err, sizeof(err)) < 0)
		qb_log(LOG_ERR, "no probe runs: %s: reload again", err);
	witness_config_free(d->reloaded);
	d->reloaded = c;
	qb_log(LOG_NOTICE, "%s: reloaded", c->path);
	return 0;
}

static void reload_on_sighup(struct daemon *d)
{
	qb_loop_signal_handle handle;
	sigset_t hup;

	sigemptyset(&hup);
	sigaddset(&hup, SIGHUP);
	if (qb_loop_signal_add(d->loop, QB_LOOP_MED, SIGHUP, d, on_reload, &handle) == 0)
		pthread_sigmask(SIG_UNBLOCK, &hup, NULL);
	else
		qb_log(LOG_ERR, "cannot handle SIGHUP: a new configuration needs a restart");
}

static bool may_exit(const struct daemon *d, uint64_t boot_ms)
{
	if (!witness_is_needed(d->w, boot_ms))
		return true;
	if (boot_ms < d->leave_by_ms)
		return false;
	qb_log(LOG_WARNING,
	       "a VM still counts on this witness: see 'remusctl witness VM' on its primary");
	return true;
}

static void on_tick(void *data)
{
	uint64_t boot_ms = now_boot_ms();
	struct daemon *d = data;

	witness_tick(d->w, boot_ms);
	http_tick(d->http, boot_ms);
	check_disk(d, boot_ms);
	/* A witness without ticks is no use: exit, to be restarted. */
	d->timer_rc = loop_timer_set(&d->timer, d->loop, QB_LOOP_HIGH, TICK_MS * QB_TIME_NS_IN_MSEC,
				     d, on_tick);
	if (d->timer_rc < 0 || (d->leave_by_ms != 0 && may_exit(d, boot_ms)))
		qb_loop_stop(d->loop);
}

static int32_t on_signal(int32_t sig, void *data)
{
	uint64_t boot_ms = now_boot_ms();
	struct daemon *d = data;

	qb_log(LOG_NOTICE, "signal %d: stopping", sig);
	witness_leave(d->w);
	if (d->leave_by_ms == 0)
		d->leave_by_ms = boot_ms + LEAVE_MS;
	if (may_exit(d, boot_ms))
		qb_loop_stop(d->loop);
	return 0;
}

/* The first check creates its files, which takes longer than a store, and needs free space. */
static void prepare_check(const struct store *s)
{
	char err[1024];

	if (store_check(s, err, sizeof(err)) < 0)
		qb_log(LOG_ERR, "%s", err);
}

/* No network before the state is there and understood. */
static int start(struct daemon *d, char *err, size_t err_bytes)
{
	const struct witness_disk disk = { load_register, save_register, note_nodes, d };
	int rc;

	d->loop = qb_loop_create();
	if (d->loop == NULL)
		return set_err(err, err_bytes, -ENOMEM, "out of memory");
	rc = store_open(&d->store, d->c, err, err_bytes);
	if (rc == -EADDRINUSE && d->o->task != RUN && !d->o->foreground)
		return -EALREADY;
	if (rc == 0)
		prepare_check(&d->store);
	if (rc == 0)
		rc = writer_new(&d->writer, &d->store, d->loop, d, err, err_bytes);
	if (rc == 0)
		rc = witness_new(&d->w, d->c, &disk, witness_now(), err, err_bytes);
	if (rc == 0)
		rc = store_each_noted(&d->store, recall, d, err, err_bytes);
	if (rc == 0)
		rc = prober_new(&d->prober, d->c, d->w, d->loop, err,
				err_bytes);
	if (rc == 0)
		rc = http_new(&d->http, d->c, d->w, d->loop, err, err_bytes);
	return rc;
}

static void stop(struct daemon *d)
{
	http_free(d->http);
	prober_free(d->prober);
	writer_free(d->writer);
	witness_free(d->w);
	witness_config_free(d->reloaded);
	store_close(&d->store);
	if (d->loop != NULL)
		qb_loop_destroy(d->loop);
}

static int run(const struct options *o, struct witness_config *c,
	       char *err, size_t err_bytes)
{
	struct daemon d = { .o = o, .c = c, .store = { .lock_fd = -1 } };
	qb_loop_signal_handle term, intr;
	int report = -1, rc;

	if (!o->foreground) {
		report = background();
		if (report < 0)
			return set_err(err, err_bytes, report, "cannot fork");
	}
	signals_block_stray();
	rc = o->task == NODE ? setup_confine(c, err, err_bytes) : 0;
	if (rc == 0)
		rc = start(&d, err, err_bytes);
	/* A start that fails is told by the exit code: see background.h. */
	if ((rc == 0 || rc == -EALREADY) && !o->foreground) {
		log_init("remus-witness", false, o->verbosity);
		background_report(report, 0);
	}
	if (rc == 0) {
		qb_loop_signal_add(d.loop, QB_LOOP_HIGH, SIGTERM, &d,
				   on_signal, &term);
		qb_loop_signal_add(d.loop, QB_LOOP_HIGH, SIGINT, &d,
				   on_signal, &intr);
		if (o->task != NODE)
			reload_on_sighup(&d);
		qb_log(LOG_NOTICE, "remus-witness %s: %s", remus_version,
		       c->name);
		on_tick(&d);
		if (d.timer_rc == 0)
			qb_loop_run(d.loop);
		if (d.timer_rc < 0)
			rc = set_err(err, err_bytes, -ENOMEM, "cannot set a timer: %s",
				     strerror(-d.timer_rc));
	}
	stop(&d);
	return rc == -EALREADY ? 0 : rc;
}

static int run_as_service(const struct options *o, struct witness_config *c, char *err,
			  size_t err_bytes)
{
	int rc = o->foreground ? -ENOSYS : setup_start_unit(o->task == NODE, err, err_bytes);

	if (o->task == JOIN && (rc == 0 || rc == -ENOSYS)) {
		printf("%sNext, on a node: remusctl witness VM add %s=ADDRESS\n",
		       rc == 0 ? "" : "This host has no systemd: run remus-witness at each boot.\n",
		       c->name);
		fflush(stdout);
	}
	/* Without its unit a node's witness is less confined, but its VMs need it. */
	if (o->task == NODE && rc == -EIO)
		qb_log(LOG_WARNING, "%s; starting without the unit", err);
	else if (rc != -ENOSYS)
		return rc;
	return run(o, c, err, err_bytes);
}

/* *c stays NULL if the task needs none. */
static int configure(const struct options *o, struct witness_config **c, char *err,
		     size_t err_bytes)
{
	int rc;

	if (o->task == PRINT_KEY)
		return 0;
	if (o->task == NODE)
		return setup_node(c, err, err_bytes);
	rc = o->task == JOIN ? setup_join(o->config, o->key_file, err, err_bytes) : 0;
	return rc < 0 ? rc : witness_config_load(c, o->config, o->key_file, err, err_bytes);
}

static int perform(const struct options *o, struct witness_config *c,
		   char *err, size_t err_bytes)
{
	switch (o->task) {
	case CHECK_CONFIG:
		puts("ok");
		return 0;
	case PRINT_KEY:
		return setup_print_key(o->key_file, err, err_bytes);
	case NODE:
	case JOIN:
		return run_as_service(o, c, err, err_bytes);
	case RUN:
		break;
	}
	return run(o, c, err, err_bytes);
}

int main(int argc, char **argv)
{
	struct options o = { .config = CONFIG_DEFAULT };
	struct witness_config *c = NULL;
	char err[1024] = "";
	int rc;

	core_dumps_forbid();
	rc = parse(argc, argv, &o);
	if (rc != 0)
		return rc - 1;
	log_init("remus-witness", true, o.verbosity);
	rc = configure(&o, &c, err, sizeof(err));
	if (rc < 0) {
		fprintf(stderr, "remus-witness: %s\n", err);
		witness_config_free(c);
		log_fini();
		return 2;
	}
	rc = perform(&o, c, err, sizeof(err));
	if (rc < 0)
		fprintf(stderr, "remus-witness: %s\n", err);
	witness_config_free(c);
	log_fini();
	return rc < 0 ? 1 : 0;
}
