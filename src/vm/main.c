/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * main.c - remusd: init, log, lock, VM, ready, loop, reverse teardown.
 *
 * Exit codes: 0 stopped as asked; 1 could not start, or failed; 2 usage or
 * configuration; 3 with --check only: it could not start yet.
 */
#include <config.h>

#include <errno.h>
#include <fcntl.h>
#include <getopt.h>
#include <limits.h>
#include <qb/qbdefs.h>
#include <qb/qblog.h>
#include <qb/qbloop.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "background.h"
#include "core_dump.h"
#include "crash.h"
#include "job.h"
#include "kept.h"
#include "log.h"
#include "loop.h"
#include "owner_lock.h"
#include "reexec.h"
#include "signals.h"
#include "start_check.h"
#include "util.h"
#include "version.h"
#include "vm.h"
#include "vm_config.h"
#include "vm_key.h"
#include "vm_notify.h"
#include "vm_watch.h"

#define RETRY_S 1 /* of a start that has failed while a guest is preserved */
#define KEEPER_LOOK_US 2000
#define KEEPER_LOOKS_QUIET 500
#define KEEPER_EXIT_MS 100

struct options {
	bool foreground, check, no_keeper;
	bool restarted; /* by an earlier remusd, which has left the foreground if it was to */
	int verbosity;
	const char *config, *node, *name;
	char **argv;
};

static void usage(FILE *to)
{
	fputs("usage: remusd [-f] [-v] [-c FILE] [--node NAME] [--check] VM\n"
	      "  -f, --foreground  stay in the foreground, log to stderr\n"
	      "  -v, --verbose     log more; twice: log every action\n"
	      "  -c, --config F    configuration file, default " REMUS_CONFDIR "/VM.conf\n"
	      "      --node NAME   this node's name, default `uname -n`\n"
	      "      --check       report what would prevent a start, and exit\n"
	      "      --no-keeper   let the guest end if remusd crashes\n"
	      "  -V, --version     print the version\n"
	      "See remusd(8).\n",
	      to);
}

/* 0: go on; else the exit code + 1 */
static int parse(int argc, char **argv, struct options *o)
{
	static const struct option longs[] = {
		{ "foreground", no_argument, NULL, 'f' },
		{ "verbose", no_argument, NULL, 'v' },
		{ "config", required_argument, NULL, 'c' },
		{ "node", required_argument, NULL, 'n' },
		{ "check", no_argument, NULL, 'k' },
		{ "no-keeper", no_argument, NULL, 'K' },
		{ "version", no_argument, NULL, 'V' },
		{ "help", no_argument, NULL, 'h' },
		{ NULL, 0, NULL, 0 },
	};
	int c;

	while ((c = getopt_long(argc, argv, "fvc:Vh", longs, NULL)) != -1) {
		switch (c) {
		case 'f': o->foreground = true; break;
		case 'v': o->verbosity++; break;
		case 'c': o->config = optarg; break;
		case 'n': o->node = optarg; break;
		case 'k': o->check = true; break;
		case 'K': o->no_keeper = true; break;
		case 'V': printf("remusd %s\n", remus_version); return 1;
		case 'h': usage(stdout); return 1;
		default: usage(stderr); return 3;
		}
	}
	if (optind + 1 != argc) {
		fputs("remusd: expected the name of one VM\n", stderr);
		usage(stderr);
		return 3;
	}
	o->name = argv[optind];
	return 0;
}

/* For `remusctl reload`: in the background the working directory is another one. */
static int make_absolute(char **path)
{
	char *absolute = realpath(*path, NULL);

	if (absolute == NULL)
		return -1;
	free(*path);
	*path = absolute;
	return 0;
}

static int load_config(const struct options *o, struct vm_config **cfg,
		       int *self, char *err, size_t err_bytes)
{
	char path[PATH_MAX];
	int rc;

	if (o->config == NULL &&
	    snprintf(path, sizeof(path), REMUS_CONFDIR "/%s.conf", o->name) >=
		    (int)sizeof(path))
		return set_err(err, err_bytes, -ENAMETOOLONG,
			       "the VM's name is too long");
	rc = vm_config_load(cfg, o->config != NULL ? o->config : path, err,
			    err_bytes);
	if (rc < 0)
		return rc;
	if (strcmp((*cfg)->name, o->name) != 0)
		return set_err(err, err_bytes, -EINVAL,
			       "%s: defines VM %s, not %s", (*cfg)->path,
			       (*cfg)->name, o->name);
	if ((*cfg)->path[0] != '/' && !o->foreground && make_absolute(&(*cfg)->path) < 0)
		return set_err(err, err_bytes, -EINVAL, "%s: %s", (*cfg)->path, strerror(errno));
	*self = vm_config_self(*cfg, o->node, err, err_bytes);
	if (*self >= 0 && !(*cfg)->paired && !o->check)
		return set_err(err, err_bytes, -EINVAL,
			       "%s: %s has %u nodes, of which Pacemaker's agent chooses two; "
			       "without Pacemaker, write pair = %s %s, or two others",
			       (*cfg)->path, (*cfg)->name, (*cfg)->nodes,
			       (*cfg)->node[0].name, (*cfg)->node[1].name);
	return *self < 0 ? *self : 0;
}

static int make_dir(const char *path, mode_t mode, char *err, size_t err_bytes)
{
	if (mkdir(path, mode) < 0 && errno != EEXIST) {
		int rc = -errno;

		return set_err(err, err_bytes, rc, "%s: %s", path,
			       strerror(-rc));
	}
	return 0;
}

/* A process that exits releases its locks one after the other. */
static int take_lock(int fd, const char *name)
{
	for (unsigned int looks = 1; owner_lock_is_orphaned(fd); looks++) {
		if (looks == KEEPER_LOOKS_QUIET)
			qb_log(LOG_WARNING, "%s: waiting for " KEEPER_NAME ", which preserves what the "
			       "crashed remusd had; a SIGKILL for it would discard that", name);
		usleep(KEEPER_LOOK_US);
	}
	return owner_lock_take(fd, KEEPER_EXIT_MS);
}

/* One remusd per VM and node.  The lock goes with the process, however it
 * ends.  Returns the descriptor. */
static int lock(const struct vm_config *cfg, char *err, size_t err_bytes)
{
	char path[PATH_MAX];
	int fd, rc;

	rc = make_dir(cfg->run_dir, 0755, err, err_bytes);
	if (rc == 0)
		rc = make_dir(cfg->state_dir, 0700, err, err_bytes);
	if (rc < 0)
		return rc;
	snprintf(path, sizeof(path), "%s/%s.lock", cfg->run_dir, cfg->name);
	fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	if (fd < 0) {
		rc = -errno;
		return set_err(err, err_bytes, rc, "%s: %s", path,
			       strerror(-rc));
	}
	fd = reexec_lock(fd);
	rc = take_lock(fd, cfg->name);
	if (rc < 0) {
		close(fd);
		if (rc == -EBUSY)
			return set_err(err, err_bytes, rc,
				       "%s: another process holds a shared lock: see lslocks", path);
		if (rc != -EADDRINUSE)
			return set_err(err, err_bytes, rc, "%s: %s", path, strerror(-rc));
		return set_err(err, err_bytes, -EADDRINUSE,
			       "%s: a remusd for %s is already running here", path,
			       cfg->name);
	}
	return fd;
}

/* Into the lock's file, for who must end us when we do not answer.  A full /run
 * is no reason not to protect a guest: without the number they find us by name.
 */
static void store_pid(int fd)
{
	char line[32];
	int n = snprintf(line, sizeof(line), "%ld\n", (long)getpid());

	if (ftruncate(fd, 0) == 0 && pwrite(fd, line, (size_t)n, 0) == n)
		return;
	qb_log(LOG_WARNING, "cannot write the PID to the lock file: %s", strerror(errno));
	if (ftruncate(fd, 0) < 0)
		qb_log(LOG_WARNING, "cannot truncate the lock file");
}

static int32_t on_signal(int32_t sig, void *data)
{
	qb_log(LOG_NOTICE, "signal %d: stopping the guest and exiting", sig);
	vm_stop(*(struct vm **)data);
	return 0;
}

/* The signals come first, because nothing may fail once a preserved guest is on its way. */
static int begin(struct vm **vm, struct vm_config *cfg, int self, qb_loop_t *loop, char *err,
		 size_t err_bytes)
{
	static const int signals[] = { SIGTERM, SIGINT };
	qb_loop_signal_handle handle[ARRAY_LEN(signals)];
	size_t n = 0;
	int rc;

	while (n < ARRAY_LEN(signals) &&
	       qb_loop_signal_add(loop, QB_LOOP_HIGH, signals[n], vm, on_signal, &handle[n]) == 0)
		n++;
	if (n == ARRAY_LEN(signals)) {
		rc = vm_new(vm, cfg, self, loop, err, err_bytes);
	} else {
		vm_config_free(cfg);
		rc = set_err(err, err_bytes, -ENOMEM, "out of memory");
	}
	while (rc < 0 && n > 0)
		qb_loop_signal_del(loop, handle[--n]);
	return rc;
}

/* 1: the next remusd is to follow. */
static int run(const struct options *o, struct vm_config *cfg, int self, qb_loop_t *loop,
	       int lock_fd, char *err, size_t err_bytes)
{
	struct vm *vm = NULL;
	int report = -1, rc;

	if (!o->foreground && !o->restarted) {
		report = background();
		if (report < 0) {
			vm_config_free(cfg);
			return set_err(err, err_bytes, report, "cannot fork");
		}
	}
	store_pid(lock_fd);
	rc = o->no_keeper ? 0 : crash_watch_begin(cfg, o->argv, lock_fd, o->foreground);
	if (rc < 0) {
		vm_config_free(cfg);
		return set_err(err, err_bytes, rc, "cannot prepare " KEEPER_NAME ": %s",
			       strerror(-rc));
	}
	rc = begin(&vm, cfg, self, loop, err, err_bytes);
	if (rc < 0)
		return rc;
	if (report >= 0) {
		log_init("remusd", false, o->verbosity);
		background_report(report, 0);
	}
	qb_log(LOG_NOTICE, "%s: remusd %s on %s", cfg->name, remus_version,
	       cfg->node[self].name);
	if (cfg->notes != NULL) /* lines, each with FILE:LINE */
		qb_log(LOG_WARNING, "%s", cfg->notes);
	vm_key_begin(vm);
	vm_watch_begin(vm);
	jobs_begin(loop);
	qb_loop_run(loop);
	jobs_end();
	vm_watch_end(vm);
	rc = vm_restarts(vm);
	vm_free(vm);
	loop_free(loop);
	return rc;
}

static int check(struct vm_config *cfg)
{
	enum start_verdict v = start_check(cfg, REMUS_CONFDIR);

	vm_config_free(cfg);
	return v == START_FIT ? 0 : v == START_NOT_YET ? 3 : 1;
}

/* `systemctl status` shows the reason, and the agent reads it there. */
static int failed(int code)
{
	notify_status(log_last_failure());
	return code;
}

/* ---- a failed start strands no preserved guest (S10) ---- */

/* Whoever waits for a start in the background gets its failure.  So does Pacemaker's agent, which
 * repeats the start itself, and may have another configuration to try. */
static bool is_unattended(const struct options *o)
{
	const char *agent = getenv("REMUSD_AGENT");

	return o->foreground && !o->check && (agent == NULL || strcmp(agent, "started") != 0);
}

static void await_retry(const char *name, const char *err)
{
	char line[1200];

	snprintf(line, sizeof(line), "cannot start yet; the preserved state waits: %s", err);
	qb_log(LOG_ERR, "%s: %s", name, line);
	notify_status(line);
	sleep(RETRY_S);
}

/* Without the configuration, only the default run_dir is known. */
static int load_patiently(const struct options *o, struct vm_config **cfg, int *self, char *err,
			  size_t err_bytes)
{
	char run_dir[] = "/run/remus";
	struct vm_config usual = { .run_dir = run_dir };
	int rc;

	snprintf(usual.name, sizeof(usual.name), "%s", o->name);
	while ((rc = load_config(o, cfg, self, err, err_bytes)) < 0 && rc != -EINVAL &&
	       rc != -ENOENT && is_unattended(o) && kept_waits(&usual)) {
		vm_config_free(*cfg);
		*cfg = NULL;
		await_retry(o->name, err);
	}
	return rc;
}

static int lock_patiently(const struct vm_config *cfg, bool patient, char *err, size_t err_bytes)
{
	int fd;

	while ((fd = lock(cfg, err, err_bytes)) < 0 && fd != -EADDRINUSE && patient)
		await_retry(cfg->name, err);
	return fd;
}

/* Returns only after a failure, and never while `patient`. */
static int restart(const char *name, int lock_fd, bool patient, char *err, size_t err_bytes)
{
	for (;;) {
		int rc = reexec(lock_fd);

		set_err(err, err_bytes, rc, "cannot restart: %s", strerror(-rc));
		if (!patient)
			return rc;
		await_retry(name, err);
	}
}

int main(int argc, char **argv)
{
	struct options o = { .argv = argv };
	struct vm_config *cfg = NULL;
	char err[1024] = "";
	int rc, self = 0, fd;
	qb_loop_t *loop;
	bool patient;

	core_dumps_forbid();
	if (argc > 0 && strcmp(argv[0], KEEPER_NAME) == 0)
		return crash_keeper(argv);
	o.restarted = reexec_init(argv);
	rc = parse(argc, argv, &o);
	if (rc != 0)
		return rc - 1;
	signals_block_stray();
	log_init("remusd", o.foreground || !o.restarted, o.verbosity);
	notify_init();
	/* Early: libqb would not survive a lack of memory here. */
	while ((rc = loop_new(&loop)) < 0) {
		set_err(err, sizeof(err), rc, "cannot create the event loop: %s", strerror(-rc));
		if (!o.restarted) {
			log_failure("remusd", err);
			return failed(1);
		}
		await_retry(o.name, err);
	}
	rc = load_patiently(&o, &cfg, &self, err, sizeof(err));
	if (rc < 0) {
		log_failure("remusd", err);
		vm_config_free(cfg);
		return failed(2);
	}
	if (o.check)
		return check(cfg);
	patient = is_unattended(&o) && kept_waits(cfg);
	fd = lock_patiently(cfg, patient, err, sizeof(err));
	patient = is_unattended(&o) && kept_waits(cfg); /* the keeper may have finished meanwhile */
	if (fd < 0) {
		vm_config_free(cfg);
		rc = fd;
	} else if (start_check_locked(cfg, REMUS_CONFDIR) != START_FIT) {
		vm_config_free(cfg);
		return failed(1);
	} else {
		rc = run(&o, cfg, self, loop, fd, err, sizeof(err));
		keeper_end();
	}
	/* -EINVAL: the configuration does not fit, which only an administrator can change. */
	if (rc < 0 && rc != -EINVAL && fd >= 0 && patient) {
		await_retry(o.name, err);
		rc = 1;
	}
	if (rc > 0)
		rc = restart(o.name, fd, patient, err, sizeof(err));
	if (rc < 0) {
		log_failure("remusd", err);
		return failed(1);
	}
	return 0;
}
