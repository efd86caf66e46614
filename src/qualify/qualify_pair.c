/* SPDX-License-Identifier: GPL-2.0-or-later */
/* qualify_pair.c - see qualify.h. */
#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/random.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "child_run.h"
#include "qualify.h"
#include "util.h"

#define LOOK_MS 100
#define READINGS 3

static const char *const nodes[SITES] = { "here", "there" };

static void sleep_ms(unsigned int ms)
{
	nanosleep(&(struct timespec){ ms / 1000, (long)(ms % 1000 * NS_PER_MS) }, NULL);
}

/* ---- the sites ---- */

const char *qualify_host(const struct qualify *q, int site)
{
	const char *name = site_reply_of(q->site[site].hello).host;

	return name[0] != '\0' ? name : q->site[site].address;
}

/* A login script may print lines of its own.  The site has a timeout too, and may need two. */
static int exchange(struct qualify *q, struct qualify_site *s, const json_t *request,
		    json_t **reply)
{
	uint64_t end = now_mono_ns() + 3000 * NS_PER_MS * q->timeout_s;
	char *text = json_dumps(request, JSON_COMPACT), *line = NULL;
	int rc = text == NULL ? -ENOMEM : write_fully(s->fd, text, strlen(text));

	free(text);
	if (rc == 0)
		rc = write_fully(s->fd, "\n", 1);
	for (*reply = NULL; rc == 0 && *reply == NULL;) {
		rc = line_buffer_await(&s->lines, s->fd, end, &line);
		if (rc == 0 && line[0] == '{')
			*reply = json_loads(line, 0, NULL);
	}
	return rc;
}

const char *qualify_fact(const struct qualify *q, int site, const char *name)
{
	const char *text;

	return json_unpack(q->site[site].hello, "{s:s}", name, &text) == 0 ? text : "unknown";
}

int qualify_call(struct qualify *q, int site, json_t *request, json_t **reply)
{
	json_t *got = NULL;
	char why[256];
	int rc = q->lost ? -ENOTCONN : exchange(q, &q->site[site], request, &got);

	json_decref(request);
	if (rc < 0 && !q->lost)
		set_err(q->err, sizeof(q->err), rc, "remusctl on %s does not respond: %s",
			qualify_host(q, site), strerror(-rc));
	q->lost = rc < 0;
	if (rc < 0)
		return -ENOTCONN;
	json_clean(got);
	if (message_check(&site_reply_type, got, why, sizeof(why)) < 0)
		rc = set_err(q->err, sizeof(q->err), -EBADMSG, "%s sent an invalid reply: %s",
			     qualify_host(q, site), why);
	else if (!site_reply_of(got).ok)
		rc = set_err(q->err, sizeof(q->err), -EIO, "%s: %s", qualify_host(q, site),
			     site_reply_of(got).error);
	if (rc == 0 && reply != NULL)
		*reply = got;
	else
		json_decref(got);
	return rc;
}

int qualify_ask(struct qualify *q, int site, json_t *request, json_t **reply)
{
	return qualify_call(q, site, json_pack("{s:s, s:o}", "op", "ask", "request", request),
			    reply);
}

int qualify_command(struct qualify *q, int site, const char *cmd, json_t **reply)
{
	return qualify_ask(q, site, json_pack("{s:s}", "cmd", cmd), reply);
}

int qualify_open(struct qualify *q, int site, const char *const *argv)
{
	struct qualify_site *s = &q->site[site];
	int pair[2], rc;
	pid_t pid;

	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair) < 0)
		return set_err(q->err, sizeof(q->err), -errno, "socketpair: %s", strerror(errno));
	pid = child_spawn(&(struct child_run){ .argv = argv, .in = pair[1], .out = pair[1] });
	close(pair[1]);
	if (pid < 0) {
		close(pair[0]);
		return set_err(q->err, sizeof(q->err), pid, "%s: %s", argv[0], strerror(-pid));
	}
	s->pid = pid;
	s->fd = pair[0];
	s->lines = LINE_BUFFER_OF(s->input);
	rc = qualify_call(q, site, json_pack("{s:s}", "op", "hello"), &s->hello);
	if (rc == 0 && (long long)site_reply_of(s->hello).protocol != QUALIFY_PROTOCOL)
		return set_err(q->err, sizeof(q->err), -EPROTO,
			       "%s has remus-ha %s: install the same version on both hosts",
			       qualify_host(q, site), qualify_fact(q, site, "remus-ha"));
	return rc;
}

/* A site ends with its input.  One that does not respond may not notice that. */
void qualify_close(struct qualify *q)
{
	for (struct qualify_site *s = q->site; s < q->site + SITES; s++) {
		if (s->pid == 0)
			continue;
		close(s->fd);
		if (q->lost)
			kill(s->pid, SIGKILL);
		waitpid(s->pid, NULL, 0);
		json_decref(s->hello);
	}
}

/* ---- the guest ---- */

static int random_hex(struct qualify *q, char *text, size_t digits)
{
	if (getrandom(text, digits, 0) != (ssize_t)digits)
		return set_err(q->err, sizeof(q->err), -EIO, "getrandom: %s", strerror(errno));
	for (size_t i = 0; i < digits; i++)
		text[i] = "0123456789abcdef"[text[i] & 15];
	text[digits] = '\0';
	return 0;
}

int qualify_boot(struct qualify *q, const char *lines, enum qualify_guest guest)
{
	bool audit = guest == QUALIFY_AUDITED, devices = guest == QUALIFY_DEVICES;
	char name[32] = "qualify-", key[65], config[1024];
	int rc = random_hex(q, name + strlen(name), 8);

	if (rc == 0)
		rc = random_hex(q, key, sizeof(key) - 1);
	snprintf(config, sizeof(config),
		 "name = %s\n%saccel = %s\n"
		 "link_timeout = 10s\nshutdown_timeout = 0\nnode = %s %s\nnode = %s %s\n%s",
		 name, devices ? "" : "memory = " QUALIFY_MEMORY "\nnic = none\n", q->accel,
		 nodes[HERE], q->site[HERE].address, nodes[THERE], q->site[THERE].address, lines);
	for (int i = 0; rc == 0 && i < SITES; i++)
		rc = qualify_call(q, i, json_pack("{s:s}", "op", "kill"), NULL);
	for (int i = 0; rc == 0 && i < SITES; i++)
		rc = qualify_call(q, i,
				  json_pack("{s:s, s:s, s:s, s:s, s:s, s:b, s:b}", "op", "up",
					    "name", name, "node", nodes[i], "key", key, "config",
					    config, "audit", audit, "devices", devices),
				  NULL);
	if (rc < 0)
		return rc;
	if (qualify_command(q, q->primary, "start", NULL) < 0)
		return q->lost ? -ENOTCONN : -ENOTSUP;
	rc = qualify_command(q, q->primary, "protect", NULL);
	/* A tracker that misses pages may never bring protection: its audit has the cause. */
	return rc < 0 || audit ? rc : qualify_await_protection(q);
}

int qualify_rejoin(struct qualify *q)
{
	int rc = qualify_call(q, !q->primary,
			      json_pack("{s:s, s:s}", "op", "again", "node", nodes[!q->primary]),
			      NULL);

	if (rc == 0)
		rc = qualify_command(q, q->primary, "protect", NULL);
	return rc < 0 ? rc : qualify_await_protection(q);
}

int qualify_await_protection(struct qualify *q)
{
	uint64_t end = now_mono_ns() + 1000 * NS_PER_MS * q->timeout_s;
	json_t *s;
	int rc;

	while ((rc = qualify_command(q, q->primary, "status", &s)) == 0) {
		bool done = status_view(s).is_protected;

		if (!done && now_mono_ns() >= end)
			rc = set_err(q->err, sizeof(q->err), -ETIMEDOUT,
				     "the guest is not protected after %u s: %s", q->timeout_s,
				     site_reply_of(s).reason);
		json_decref(s);
		if (done || rc < 0)
			break;
		sleep_ms(LOOK_MS);
	}
	return rc;
}

static int read_once(struct qualify *q, struct reading *out)
{
	json_t *reply;
	int rc;

	out->asked_ns = now_mono_ns();
	rc = qualify_call(q, q->primary, json_pack("{s:s}", "op", "board"), &reply);
	out->answered_ns = now_mono_ns();
	if (rc < 0)
		return rc;
	for (size_t i = 0; i < BOARD_WORDS; i++)
		out->word[i] = (uint32_t)json_integer_value(
			json_array_get(json_object_get(reply, "words"), i));
	json_decref(reply);
	return 0;
}

/* The quickest of a few tells the time best. */
int qualify_read(struct qualify *q, unsigned int ms, struct reading *out)
{
	struct reading r;
	int rc;

	sleep_ms(ms);
	rc = read_once(q, out);
	for (int i = 1; rc == 0 && i < READINGS; i++) {
		rc = read_once(q, &r);
		if (rc == 0 && r.answered_ns - r.asked_ns < out->answered_ns - out->asked_ns)
			*out = r;
	}
	return rc;
}
