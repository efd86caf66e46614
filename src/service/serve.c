/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * serve.c - remus-node(8).
 *
 *	listener ─┬─ a process for each connection ── TLS, unprivileged
 *	          ├─ a process that gives the VMs the site's settings
 *	          ├─ a process that settles interrupted changes, while there are any
 *	          '─ a process for each look at whether the VMs serve, if anybody gets alerts
 *
 * The listener reads neither the network nor a key, so a connection's processes know one key.
 * admission.h bounds the processes that callers without a key can cause.
 */
#include <errno.h>
#include <fcntl.h>
#include <getopt.h>
#include <netdb.h>
#include <netinet/in.h>
#include <poll.h>
#include <qb/qblog.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "admission.h"
#include "background.h"
#include "change/site/site.h"
#include "child_run.h"
#include "cluster_key.h"
#include "config_value.h"
#include "core_dump.h"
#include "inspect/lookout/lookout.h"
#include "log.h"
#include "node/node_group.h"
#include "node/node_witness.h"
#include "operations.h"
#include "read_file.h"
#include "signals.h"
#include "util.h"
#include "version.h"

#define CONNECTIONS_MAX ADMISSION_PLACES_MAX
#define PER_HOST_MAX 16
#define HANDSHAKE_MS 10000
#define SEND_MS 30000
#define SETTLE_EVERY_MS 2000
#define LOG_EVERY_MS 1000
#define LOOK_MS_MAX 100000

/* A place's word in shared memory is its connection's serial number, until the connection's process
 * makes it PROVEN or the listener makes it DISPLACED.  Only the first of them succeeds, so no process
 * that serves requests is displaced. */
#define DISPLACED UINT64_C(0)
#define PROVEN UINT64_MAX
#define WORDS_BYTES (CONNECTIONS_MAX * sizeof(uint64_t))

struct server {
	const struct ctl *ctl;
	int listener, dir;
	struct admission admission;
	pid_t pid[CONNECTIONS_MAX]; /* by its places; 0: free */
	uint64_t serial[CONNECTIONS_MAX], last_serial;
	_Atomic uint64_t *word;
	uint64_t log_at_ms;
	unsigned int unlogged;
	pid_t settler, lookout;
	uint64_t settle_at_ms, look_at_ms;
	pid_t site_pid;
	struct site_keeper site;
};

/* False: the other side was first. */
static bool decide_place(const struct server *s, int place, uint64_t outcome)
{
	uint64_t expected = s->serial[place];

	return atomic_compare_exchange_strong(&s->word[place], &expected, outcome);
}

/* ---- a connection ---- */

static int authenticate(struct node_link **link, struct node_session *s, struct apart *apart,
			int fd, enum node_key_kind kind, char *err, size_t err_bytes)
{
	struct node_key key;
	char why[512];
	bool has_key = (kind == NODE_KEY_CLUSTER ?
				cluster_key(NULL, key.data, &key.bytes, why, sizeof(why)) :
				node_files_key(&s->files, kind == NODE_KEY_SECOND, &key, why,
					       sizeof(why))) == 0;
	int rc;

	/* With a random key, the caller does not learn which VMs are here. */
	if (!has_key) {
		key.bytes = sizeof(key.data);
		if (getrandom(key.data, key.bytes, 0) != (ssize_t)key.bytes)
			return set_err(err, err_bytes, -EIO, "getrandom: %s", strerror(errno));
	}
	rc = node_link_accept(link, apart, fd, s->files.vm, &key, HANDSHAKE_MS, err, err_bytes);
	s->of_cluster = rc == 0 && kind == NODE_KEY_CLUSTER;
	explicit_bzero(&key, sizeof(key));
	return rc < 0 && !has_key ? set_err(err, err_bytes, rc, "%s", why) : rc;
}

static void log_request(const struct node_session *s, const char *host, const json_t *request,
			const json_t *reply)
{
	const struct reply_head result = reply_head_of(reply);
	const char *op = request_head_of(request).op;
	char clean[64];

	text_clean(op, clean, sizeof(clean));
	if (!result.ok && strcmp(op, "remusd") != 0)
		qb_log(LOG_WARNING, "%s: %s from %s: %s", s->files.vm, clean, host, result.error);
	else if (strcmp(op, "commit") == 0 || strcmp(op, "remove") == 0)
		qb_log(LOG_NOTICE, "%s: %s from %s: done", s->files.vm, clean, host);
}

static void answer(struct node_session *s, struct node_link *link, const char *host)
{
	char err[300];
	json_t *request;
	int rc;

	while ((rc = node_link_receive(link, &request, -1, err, sizeof(err))) == 0) {
		json_t *reply = node_session_do(s, node_operations, request);

		log_request(s, host, request, reply);
		rc = node_link_send(link, reply, SEND_MS, err, sizeof(err));
		json_decref(request);
		json_decref(reply);
		if (rc < 0)
			break;
	}
	if (rc != -ESHUTDOWN)
		qb_log(LOG_WARNING, "%s: lost %s: %s", s->files.vm, host, err);
}

static void serve_connection(const struct server *server, int place, int fd, const char *host)
{
	struct node_session s = { .owner = false };
	struct node_link *link = NULL;
	struct apart *apart = NULL;
	struct node_greeting g;
	char err[600] = "";
	int rc = node_link_greeting(fd, &g, HANDSHAKE_MS, err, sizeof(err));

	if (rc == 0)
		rc = apart_new(&apart, "remus-node-tls", err, sizeof(err));
	if (rc == 0) {
		node_files_init(&s.files, server->ctl->config_dir, g.vm);
		rc = authenticate(&link, &s, apart, fd, g.key, err, sizeof(err));
	}
	close(fd);
	if (rc == 0 && !decide_place(server, place, PROVEN))
		rc = set_err(err, sizeof(err), -EBUSY, "another caller has got its place");
	if (rc == 0) {
		answer(&s, link, host);
		node_session_end(&s);
	} else {
		qb_log(LOG_INFO, "refused %s: %s", host, err);
	}
	node_link_close(link);
	apart_free(apart);
}

/* ---- interrupted changes ---- */

static bool vm_of_change(const char *file, char vm[NAME_MAX + 1])
{
	const char *end = strrchr(file, '.');

	if (file[0] != '.' || end == file || strcmp(end, ".change") != 0)
		return false;
	snprintf(vm, NAME_MAX + 1, "%.*s", (int)(end - file - 1), file + 1);
	return vm_name_ok(vm);
}

/* A change whose command is alive holds this node's lock. */
static void settle(const struct ctl *server, const char *vm)
{
	struct ctl ctl = *server;
	struct node_group *g = NULL;
	struct node_files f;
	char err[1024];
	int rc;

	ctl.vm = vm;
	node_files_init(&f, ctl.config_dir, vm);
	rc = node_files_lock(&f, 0, err, sizeof(err));
	node_files_unlock(&f);
	if (rc == -EBUSY || access(f.change, F_OK) < 0)
		return;
	if (rc < 0 || node_group_open(&g, &ctl, GROUP_SETTLE, NULL, err, sizeof(err)) != CTL_DONE)
		qb_log(LOG_WARNING, "%s: cannot settle an interrupted change: %s", vm, err);
	else if (g->absent == 0)
		qb_log(LOG_NOTICE, "%s: an interrupted change is settled", vm);
	node_group_close(g);
}

/* Counts the recorded changes, and with `act` settles them. */
static unsigned int each_change(const struct ctl *ctl, bool act)
{
	DIR_AUTO DIR *dir = opendir(ctl->config_dir);
	char vm[NAME_MAX + 1];
	unsigned int n = 0;
	struct dirent *e;

	while (dir != NULL && (e = readdir(dir)) != NULL) {
		if (!vm_of_change(e->d_name, vm))
			continue;
		n++;
		if (act)
			settle(ctl, vm);
	}
	return n;
}

/* ---- the listener ---- */

struct work {
	const struct server *server;
	enum { WORK_SERVE, WORK_SITE, WORK_SETTLE, WORK_LOOK } kind;
	int place, fd; /* these three are of a connection */
	const char *host;
};

static int work(void *ctx)
{
	const struct work *w = ctx;

	close(w->server->listener);
	close(w->server->dir);
	/* The processes that parse the network must not reach the words. */
	if (madvise((void *)w->server->word, WORDS_BYTES, MADV_DONTFORK) < 0) {
		qb_log(LOG_ERR, "madvise: %s", strerror(errno));
		return 1;
	}
	switch (w->kind) {
	case WORK_SERVE:
		serve_connection(w->server, w->place, w->fd, w->host);
		break;
	case WORK_SITE:
		return !site_keep(w->server->ctl);
	case WORK_SETTLE:
		(void)each_change(w->server->ctl, true);
		break;
	case WORK_LOOK:
		lookout_look(w->server->ctl->config_dir);
		break;
	}
	return 0;
}

static pid_t start_child(struct work w)
{
	pid_t pid = child_call(work, &w, SIGKILL);

	if (pid < 0)
		qb_log(LOG_ERR, "cannot fork: %s", strerror(-pid));
	return pid;
}

static void note_proof(struct server *s, int place)
{
	if (s->pid[place] != 0 && !s->admission.place[place].is_proven &&
	    atomic_load(&s->word[place]) == PROVEN)
		admission_prove(&s->admission, place, now_mono_ns());
}

static void free_place(struct server *s, int place)
{
	note_proof(s, place);
	admission_leave(&s->admission, place, now_mono_ns());
	s->pid[place] = 0;
}

static void reap(struct server *s)
{
	int status;
	pid_t pid;

	while ((pid = waitpid(-1, &status, WNOHANG)) > 0) {
		if (pid == s->site_pid) {
			s->site_pid = 0;
			site_keeper_ended(&s->site, status == 0);
		}
		if (pid == s->settler)
			s->settler = 0;
		if (pid == s->lookout)
			s->lookout = 0;
		for (int i = 0; i < CONNECTIONS_MAX; i++)
			if (s->pid[i] == pid)
				free_place(s, i);
	}
}

static void log_refused(struct server *s, const char *host, const char *why)
{
	if (now_boot_ms() < s->log_at_ms) {
		s->unlogged++;
		return;
	}
	qb_log(LOG_WARNING, "refused %s: %s (%u more not logged)", host, why, s->unlogged);
	s->log_at_ms = now_boot_ms() + LOG_EVERY_MS;
	s->unlogged = 0;
}

/* A free place, or -1 with the cause. */
static int admit(struct server *s, struct in6_addr from, const char **why)
{
	int place;

	do {
		for (int i = 0; i < CONNECTIONS_MAX; i++)
			note_proof(s, i);
		place = admission_ask(&s->admission, from, now_mono_ns(), why);
		if (place < 0 || s->pid[place] == 0)
			return place;
	} while (!decide_place(s, place, DISPLACED));
	(void)kill(s->pid[place], SIGKILL); /* it is not reaped yet, so it exists */
	free_place(s, place);
	return place;
}

static void accept_one(struct server *s)
{
	struct sockaddr_storage addr;
	socklen_t bytes = sizeof(addr);
	int place, fd = accept4(s->listener, (struct sockaddr *)&addr, &bytes,
				SOCK_NONBLOCK | SOCK_CLOEXEC);
	char text[INET6_ADDRSTRLEN + 20] = "?";
	const char *host = text, *why;
	struct in6_addr from;
	pid_t pid;

	if (fd < 0)
		return;
	(void)getnameinfo((struct sockaddr *)&addr, bytes, text, sizeof(text), NULL, 0,
			  NI_NUMERICHOST);
	host += strncmp(text, "::ffff:", 7) == 0 ? 7 : 0;
	from = admission_address((struct sockaddr *)&addr);
	place = admit(s, from, &why);
	if (place < 0) {
		log_refused(s, host, why);
		close(fd);
		return;
	}
	s->serial[place] = ++s->last_serial;
	atomic_store(&s->word[place], s->serial[place]);
	pid = start_child((struct work){ s, WORK_SERVE, place, fd, host });
	close(fd);
	if (pid < 0)
		return;
	s->pid[place] = pid;
	admission_take(&s->admission, place, from, now_mono_ns());
}

static void start_settler(struct server *s)
{
	if (s->settler > 0 || now_boot_ms() < s->settle_at_ms)
		return;
	s->settle_at_ms = now_boot_ms() + SETTLE_EVERY_MS;
	if (each_change(s->ctl, false) > 0)
		s->settler = start_child((struct work){ .server = s, .kind = WORK_SETTLE });
}

static void start_site_keeper(struct server *s)
{
	if (s->site_pid > 0 || !site_keeper_is_due(&s->site, s->ctl->config_dir))
		return;
	s->site_pid = start_child((struct work){ .server = s, .kind = WORK_SITE });
	if (s->site_pid < 0)
		site_keeper_ended(&s->site, false);
}

/* A look that hangs must not be the last one. */
static void start_lookout(struct server *s)
{
	const uint64_t now_ms = now_boot_ms();

	if (s->lookout > 0 && now_ms >= s->look_at_ms + LOOK_MS_MAX) {
		qb_log(LOG_WARNING, "a look at whether the VMs serve hangs, and is given up");
		(void)kill(s->lookout, SIGKILL); /* it is not reaped yet, so it exists */
		s->look_at_ms = now_ms;
	}
	if (s->lookout > 0 || now_ms < s->look_at_ms || faccessat(s->dir, "alerts", F_OK, 0) < 0)
		return;
	s->look_at_ms = now_ms + LOOKOUT_EVERY_MS;
	s->lookout = start_child((struct work){ .server = s, .kind = WORK_LOOK });
}

/* On all addresses: those of the VMs' node lines change, and a new VM has none here yet. */
static int listen_on(int family)
{
	struct sockaddr_in6 any6 = { .sin6_family = AF_INET6, .sin6_port = htons(NODE_PORT) };
	struct sockaddr_in any4 = { .sin_family = AF_INET, .sin_port = htons(NODE_PORT) };
	int rc, fd = socket(family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	bool six = family == AF_INET6;

	if (fd < 0)
		return -errno;
	if (setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &(int){ 1 }, sizeof(int)) == 0 &&
	    (!six || setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &(int){ 0 }, sizeof(int)) == 0) &&
	    bind(fd, six ? (struct sockaddr *)&any6 : (struct sockaddr *)&any4,
		 six ? sizeof(any6) : sizeof(any4)) == 0 &&
	    listen(fd, CONNECTIONS_MAX) == 0)
		return fd;
	rc = -errno;
	close(fd);
	return rc;
}

/* `parent`: of background(); or -1. */
static enum ctl_exit serve(const struct ctl *ctl, int parent, char *err, size_t err_bytes)
{
	struct server s = { .ctl = ctl,
			    .listener = listen_on(AF_INET6),
			    .admission = { .places = CONNECTIONS_MAX,
					   .per_address = PER_HOST_MAX } };

	if (s.listener == -EAFNOSUPPORT)
		s.listener = listen_on(AF_INET);
	if (s.listener < 0) {
		set_err(err, err_bytes, s.listener, "cannot listen on TCP port %d: %s", NODE_PORT,
			strerror(-s.listener));
		return CTL_REFUSED;
	}
	s.dir = open(ctl->config_dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (s.dir < 0 || flock(s.dir, LOCK_SH) < 0) {
		set_err(err, err_bytes, -errno, "%s: %s", ctl->config_dir, strerror(errno));
		return CTL_USAGE;
	}
	s.word = mmap(NULL, WORDS_BYTES, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	if (s.word == MAP_FAILED)
		return set_err(err, err_bytes, CTL_CANNOT_ASK, "mmap: %s", strerror(errno));
	signals_block_stray();
	log_init("remus-node", parent < 0, 0);
	if (parent >= 0)
		background_report(parent, 0);
	node_witness_start_for(ctl->config_dir);
	qb_log(LOG_INFO, "listening on TCP port %d", NODE_PORT);
	for (;;) {
		struct pollfd p = { .fd = s.listener, .events = POLLIN };
		bool called;

		start_settler(&s);
		start_site_keeper(&s);
		start_lookout(&s);
		called = poll(&p, 1, SETTLE_EVERY_MS) > 0;
		reap(&s);
		if (called)
			accept_one(&s);
	}
}

static int usage(FILE *to, int status)
{
	fputs("usage: remus-node [--config-dir DIR] [--background]\n"
	      "Serves the other nodes' requests for this node's VMs; see remus-node(8).\n",
	      to);
	return status;
}

int main(int argc, char **argv)
{
	static const struct option options[] = { { "config-dir", required_argument, nullptr, 'C' },
						 { "background", no_argument, nullptr, 'B' },
						 { "version", no_argument, nullptr, 'V' },
						 { "help", no_argument, nullptr, 'h' },
						 {} };
	struct ctl ctl = { .cmd = "serve",
			   .config_dir = REMUS_CONFDIR,
			   .timeout_ms = CTL_TIMEOUT_MS_DEFAULT };
	bool detaches = false;
	char err[1024];
	enum ctl_exit x;
	int parent = -1;

	for (int option; (option = getopt_long(argc, argv, "hV", options, nullptr)) != -1;) {
		if (option == 'C')
			ctl.config_dir = optarg;
		else if (option == 'B')
			detaches = true;
		else if (option == 'V')
			return printf("remus-node %s\n", remus_version) < 0;
		else
			return option == 'h' ? usage(stdout, CTL_DONE) : usage(stderr, CTL_USAGE);
	}
	if (optind < argc)
		return usage(stderr, CTL_USAGE);
	core_dumps_forbid();
	if (detaches && (parent = background()) < 0)
		x = set_err(err, sizeof(err), CTL_REFUSED, "cannot fork: %s", strerror(-parent));
	else
		x = serve(&ctl, parent, err, sizeof(err));
	fprintf(stderr, "remus-node: %s\n", err);
	return x;
}
