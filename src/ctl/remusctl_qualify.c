/* SPDX-License-Identifier: GPL-2.0-or-later */
/* remusctl_qualify.c - the command qualify: see qualify.h. */
#include <errno.h>
#include <getopt.h>
#include <limits.h>
#include <netdb.h>
#include <netinet/in.h>
#include <signal.h>
#include <time.h>
#include <unistd.h>

#include "config_value.h"
#include "qualify/qualify.h"
#include "remusctl.h"
#include "util.h"

#define PORT_DEFAULT "7068"
#define PAUSES_DEFAULT 1000
#define TAKEOVERS_DEFAULT 200
#define TIMEOUT_S_DEFAULT 30

struct options {
	const char *peer, *rsh, *port;
	bool help, site;
};

static void print_point(enum verdict v, const char *point, const char *text)
{
	static const char *const words[] = { "ok", "FAIL", "skipped" };
	static const enum paint paints[] = { PAINT_GOOD, PAINT_BAD, PAINT_BUSY };

	screen_put(stdout, words[v], 9, paints[v]);
	printf("%-19s %s\n", point, text);
	(void)fflush(stdout); /* main() looks at the error */
}

static void usage(void)
{
	puts("usage: remusctl qualify PEER [options]\n\n"
	     "Prove with a test guest that this host and PEER can protect a VM.  PEER is the\n"
	     "other host's name or address on the replication link.\n\n"
	     "      --rsh COMMAND   runs its arguments as root on the peer (ssh PEER)\n"
	     "      --port N        a free TCP port on both hosts (" PORT_DEFAULT ")\n"
	     "      --pauses N      audit so many pauses with each tracker (1000)\n"
	     "      --accel NAME    kvm or tcg (kvm, if both hosts have it)\n"
	     "      --admit         also try busy devices, and allow this QEMU short pauses\n"
	     "      --takeovers N   of the guest with those devices (200)\n"
	     "  -t, --timeout S     wait at most S seconds for each step (30)\n\n"
	     "Example:\n  remusctl qualify 10.0.0.2\n\nMore is in remusctl(8).");
}

static int take_number(struct qualify *q, const char *option, uint64_t max, unsigned int *out)
{
	uint64_t n;

	if (parse_uint(optarg, 1, max, &n) < 0)
		return set_err(q->err, sizeof(q->err), -EINVAL,
			       "--%s must be a number from 1 to %llu, not '%s'", option,
			       (unsigned long long)max, optarg);
	*out = (unsigned int)n;
	return 0;
}

static int take_option(struct qualify *q, struct options *o, int opt, const char *word)
{
	unsigned int port;

	switch (opt) {
	case 'r':
		o->rsh = optarg;
		return 0;
	case 'p':
		o->port = optarg;
		return take_number(q, "port", UINT16_MAX, &port);
	case 'n':
		return take_number(q, "pauses", 1000000, &q->pauses);
	case 'A':
		q->admits = true;
		return 0;
	case 'T':
		return take_number(q, "takeovers", 1000000, &q->takeovers);
	case 't':
		return take_number(q, "timeout", 3600, &q->timeout_s);
	case 'a':
		q->accel = optarg;
		if (strcmp(optarg, "kvm") == 0 || strcmp(optarg, "tcg") == 0)
			return 0;
		return set_err(q->err, sizeof(q->err), -EINVAL,
			       "--accel must be kvm or tcg, not '%s'", optarg);
	case 's':
		o->site = true;
		return 0;
	case 'h':
		o->help = true;
		return 0;
	default:
		return set_err(
			q->err, sizeof(q->err), -EINVAL,
			"unknown option, or one without its value: '%s' (remusctl qualify --help)",
			word);
	}
}

static int parse(struct qualify *q, struct options *o, int argc, char **argv)
{
	static const struct option longs[] = {
		{ "rsh", required_argument, NULL, 'r' },
		{ "port", required_argument, NULL, 'p' },
		{ "pauses", required_argument, NULL, 'n' },
		{ "accel", required_argument, NULL, 'a' },
		{ "timeout", required_argument, NULL, 't' },
		{ "admit", no_argument, NULL, 'A' },
		{ "takeovers", required_argument, NULL, 'T' },
		{ "site", no_argument, NULL, 's' },
		{ "help", no_argument, NULL, 'h' },
		{ NULL, 0, NULL, 0 },
	};
	int opt, rc = 0;

	opterr = 0;
	optind = 0; /* options before the command have moved it */
	while (rc == 0 && (opt = getopt_long(argc, argv, "t:h", longs, NULL)) != -1)
		rc = take_option(q, o, opt, argv[optind - 1]);
	if (rc < 0 || o->help || o->site)
		return rc;
	if (optind + 1 != argc || argv[optind][0] == '-')
		return set_err(
			q->err, sizeof(q->err), -EINVAL,
			"qualify takes the other host's name or address on the replication link");
	o->peer = argv[optind];
	return 0;
}

/* ---- the two hosts ---- */

static int put_address(struct qualify_site *s, const struct sockaddr *a, socklen_t bytes,
		       const char *port)
{
	char host[INET6_ADDRSTRLEN];
	int r = getnameinfo(a, bytes, host, sizeof(host), NULL, 0, NI_NUMERICHOST);

	if (r == 0)
		snprintf(s->address, sizeof(s->address),
			 a->sa_family == AF_INET6 ? "[%s]:%s" : "%s:%.5s", host, port);
	return r == 0 ? 0 : -EAFNOSUPPORT;
}

/* Ours is the one that the route to the peer has.  Connecting a datagram socket sends nothing. */
static int find_addresses(struct qualify *q, const struct options *o)
{
	const struct addrinfo hints = { .ai_socktype = SOCK_DGRAM, .ai_flags = AI_NUMERICSERV };
	struct sockaddr_storage own = { 0 };
	socklen_t own_bytes = sizeof(own);
	struct addrinfo *peer;
	int fd, rc, r = getaddrinfo(o->peer, o->port, &hints, &peer);

	if (r != 0)
		return set_err(q->err, sizeof(q->err), -EINVAL, "%s: %s", o->peer, gai_strerror(r));
	fd = socket(peer->ai_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	if (fd < 0 || connect(fd, peer->ai_addr, peer->ai_addrlen) < 0 ||
	    getsockname(fd, (struct sockaddr *)&own, &own_bytes) < 0)
		rc = -errno;
	else
		rc = put_address(&q->site[HERE], (struct sockaddr *)&own, own_bytes, o->port);
	if (rc == 0)
		rc = put_address(&q->site[THERE], peer->ai_addr, peer->ai_addrlen, o->port);
	if (fd >= 0)
		close(fd);
	freeaddrinfo(peer);
	if (rc < 0)
		return set_err(q->err, sizeof(q->err), rc, "%s: %s", o->peer, strerror(-rc));
	if (strcmp(q->site[HERE].address, q->site[THERE].address) == 0)
		return set_err(q->err, sizeof(q->err), -EINVAL,
			       "%s is this host: name the other one", o->peer);
	return 0;
}

static int open_sites(struct qualify *q, const struct options *o)
{
	char self[PATH_MAX] = "", script[PATH_MAX], timeout[16];
	const char *const here[] = { self, "qualify", "--site", "-t", timeout, NULL };
	const char *const ssh[] = { "ssh",    o->peer, "remusctl", "qualify",
				    "--site", "-t",    timeout,	   NULL };
	const char *const rsh[] = { "sh", "-c", script, NULL };
	int rc;

	if (readlink("/proc/self/exe", self, sizeof(self) - 1) < 0)
		return set_err(q->err, sizeof(q->err), -errno, "/proc/self/exe: %s",
			       strerror(errno));
	snprintf(timeout, sizeof(timeout), "%u", q->timeout_s);
	snprintf(script, sizeof(script), "exec %s remusctl qualify --site -t %s",
		 o->rsh != NULL ? o->rsh : "", timeout);
	rc = qualify_open(q, HERE, here);
	if (rc < 0)
		return rc;
	rc = qualify_open(q, THERE, o->rsh != NULL ? rsh : ssh);
	if (rc == -ENOTCONN)
		return set_err(
			q->err, sizeof(q->err), rc,
			"cannot run 'remusctl qualify' on %s: it needs a login as root by ssh, or "
			"--rsh, and remus-ha there",
			o->peer);
	return rc;
}

static bool has_kvm(const struct qualify *q, int site)
{
	return json_is_true(json_object_get(q->site[site].hello, "kvm"));
}

static void print_hosts(const struct qualify *q)
{
	static const char *const facts[] = { "remus-ha", "system", "kernel", "CPU", "QEMU" };
	time_t now = time(NULL);
	struct tm tm;
	char date[32];

	(void)strftime(date, sizeof(date), "%Y-%m-%d %H:%M UTC", gmtime_r(&now, &tm));
	printf("remusctl qualify, %s, %s\n", date,
	       strcmp(q->accel, "kvm") == 0 ? "under KVM" : "in emulation: KVM is NOT tested");
	for (int i = 0; i < SITES; i++) {
		printf("\n%s\n", qualify_host(q, i));
		for (size_t k = 0; k < ARRAY_LEN(facts); k++)
			printf("  %-9s %s\n", facts[k], qualify_fact(q, i, facts[k]));
	}
	putchar('\n');
	(void)fflush(stdout); /* main() looks at the error */
}

static enum ctl_exit run(struct qualify *q, const struct options *o)
{
	if (find_addresses(q, o) < 0)
		return CTL_USAGE;
	(void)signal(SIGPIPE, SIG_IGN); /* a site that is gone is reported */
	if (open_sites(q, o) < 0)
		return CTL_REFUSED;
	if (q->accel == NULL)
		q->accel = has_kvm(q, HERE) && has_kvm(q, THERE) ? "kvm" : "tcg";
	print_hosts(q);
	q->on_point = print_point;
	qualify_points(q);
	printf("\n%u passed, %u failed, %u skipped\n", q->passed, q->failed, q->skipped);
	q->err[0] = '\0';
	return q->failed == 0 ? CTL_DONE : CTL_REFUSED;
}

enum ctl_exit ctl_qualify(const struct ctl *ctl, char *err, size_t err_bytes)
{
	static struct qualify q;
	struct options o = { .port = PORT_DEFAULT };
	struct ctl own = *ctl;
	enum ctl_exit x;

	q.pauses = PAUSES_DEFAULT;
	q.takeovers = TAKEOVERS_DEFAULT;
	q.timeout_s = TIMEOUT_S_DEFAULT;
	if (parse(&q, &o, cli.n_more + 1, cli.more - 1) < 0)
		return set_err(err, err_bytes, CTL_USAGE, "%s", q.err);
	if (o.help) {
		usage();
		return CTL_DONE;
	}
	own.timeout_ms = (int)q.timeout_s * 1000;
	if (o.site)
		return qualify_serve(&own, stdout, err, err_bytes);
	x = run(&q, &o);
	qualify_close(&q);
	return x == CTL_DONE ? x : (enum ctl_exit)set_err(err, err_bytes, x, "%s", q.err);
}
