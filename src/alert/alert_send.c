/* SPDX-License-Identifier: GPL-2.0-or-later */
/* alert_send.c - see alert_send.h. */
#include "alert_send.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "child_run.h"
#include "jail.h"
#include "recipients.h"
#include "util.h"
#ifdef HAVE_LIBCURL
#include "curl_loop.h"
#endif

#define SUBJECT_MAX 200

json_t *alert_message(enum alert what, const char *vm, const char *node, const char *text)
{
	char when[32], id[128], line[512];
	struct timespec now;
	struct tm tm;

	clock_gettime(CLOCK_REALTIME, &now);
	if (strftime(when, sizeof(when), "%FT%TZ", gmtime_r(&now.tv_sec, &tm)) == 0)
		return NULL;
	snprintf(id, sizeof(id), "%lld.%09ld@%.64s", (long long)now.tv_sec, now.tv_nsec, node);
	snprintf(line, sizeof(line), "%s", text);
	replace_unprintable(line, strlen(line));
	return json_pack("{s:s, s:s, s:s, s:s, s:s, s:s}", "event", alert_to_str(what), "vm", vm,
			 "node", node, "time", when, "id", id, "text", line);
}

static const char *member(const json_t *message, const char *key)
{
	const char *text = json_string_value(json_object_get(message, key));

	return text != NULL ? text : "";
}

static int run(struct child_run r, const char *what, char *err, size_t err_bytes)
{
	r.out = CHILD_CAPTURE;
	r.timeout_ms = ALERT_SEND_MS;
	return child_check(r, what, err, err_bytes);
}

/* ---- mail ---- */

static int write_mail(const char *to, const json_t *m)
{
	int fd = memfd_create("mail", MFD_CLOEXEC), rc;
	const char *vm = member(m, "vm");

	if (fd < 0)
		return -errno;
	if (dprintf(fd,
		    "To: %s\nSubject: %.*s\nAuto-Submitted: auto-generated\nX-Remus-Event: %s\n\n"
		    "%s\n\nTime: %s\n",
		    to, SUBJECT_MAX, member(m, "text"), member(m, "event"), member(m, "text"),
		    member(m, "time")) > 0 &&
	    (*vm == '\0' ||
	     dprintf(fd, "\nFor the state and the next step, run on %s:\n  remusctl status %s\n",
		     member(m, "node"), vm) > 0) &&
	    lseek(fd, 0, SEEK_SET) == 0)
		return fd;
	rc = -errno;
	close(fd);
	return rc;
}

/* Our units set NoNewPrivileges, under which a mail server's set-uid and set-gid programs get no rights.
 * So systemd runs sendmail, and leaves the delivering process alive that sendmail may fork. */
static int mail(const char *to, const json_t *message, char *err, size_t err_bytes)
{
	const char *const *direct = ARGS(ALERT_SENDMAIL, "-t", "-i");
	const char *const *by_systemd = ARGS("systemd-run", "--quiet", "--pipe", "--collect",
					     "--property=KillMode=process", ALERT_SENDMAIL, "-t",
					     "-i");
	const bool confined = prctl(PR_GET_NO_NEW_PRIVS, 0, 0, 0, 0) == 1 &&
			      access("/run/systemd/system", F_OK) == 0; /* sd_booted(3) */
	int rc, fd;

	if (access(ALERT_SENDMAIL, X_OK) < 0)
		return set_err(err, err_bytes, -ENOENT,
			       "there is no " ALERT_SENDMAIL
			       ": install a mail server such as Postfix, or use a webhook");
	fd = write_mail(to, message);
	if (fd < 0)
		return set_err(err, err_bytes, fd, "cannot write the mail: %s", strerror(-fd));
	rc = run((struct child_run){ .argv = confined ? by_systemd : direct, .in = fd }, "sendmail",
		 err, err_bytes);
	close(fd);
	return rc;
}

/* ---- a webhook ---- */

static int fail(const char *why)
{
	dprintf(STDERR_FILENO, "%s\n", why);
	return 1;
}

#ifdef HAVE_LIBCURL
static size_t discard(__attribute__((unused)) char *data, size_t size, size_t n,
		      __attribute__((unused)) void *ctx)
{
	return size * n;
}

static int post(const char *url, const char *body)
{
	struct curl_slist *headers = curl_slist_append(NULL, "Content-Type: application/json");
	CURL *easy = curl_easy_init();
	char why[CURL_ERROR_SIZE] = "";
	int rc = jail_confine(why, sizeof(why));
	long status = 0;
	CURLcode r;

	if (rc < 0 && !jail_is_impossible(rc))
		return fail(why);
	why[0] = '\0';
	if (easy == NULL || headers == NULL || curl_only_http(easy) != CURLE_OK ||
	    curl_easy_setopt(easy, CURLOPT_URL, url) != CURLE_OK ||
	    curl_easy_setopt(easy, CURLOPT_HTTPHEADER, headers) != CURLE_OK ||
	    curl_easy_setopt(easy, CURLOPT_POSTFIELDS, body) != CURLE_OK ||
	    curl_easy_setopt(easy, CURLOPT_USERAGENT, "remus-ha") != CURLE_OK ||
	    curl_easy_setopt(easy, CURLOPT_WRITEFUNCTION, discard) != CURLE_OK ||
	    curl_easy_setopt(easy, CURLOPT_ERRORBUFFER, why) != CURLE_OK)
		return fail("out of memory");
	r = curl_easy_perform(easy);
	if (r == CURLE_OK)
		r = curl_easy_getinfo(easy, CURLINFO_RESPONSE_CODE, &status);
	if (r != CURLE_OK)
		return fail(why[0] != '\0' ? why : curl_easy_strerror(r));
	snprintf(why, sizeof(why), "the server answers with the status %ld", status);
	return status / 100 == 2 ? 0 : fail(why);
}
#else
static int post(__attribute__((unused)) const char *url, __attribute__((unused)) const char *body)
{
	return fail("this remusctl was built without libcurl");
}
#endif

void alert_post(void)
{
	json_t *j = json_loadfd(STDIN_FILENO, 0, NULL);
	const char *body = json_dumps(json_object_get(j, "message"), JSON_COMPACT);

	/* The exit handlers of libraries would run into the sandbox. */
	_exit(body != NULL ? post(member(j, "to"), body) : fail("cannot read the message"));
}

/* The URL is a secret, and so is no argument. */
static int call(const char *url, const json_t *message, char *err, size_t err_bytes)
{
	json_t *j = json_pack("{s:s, s:O}", "to", url, "message", message);
	int rc, fd = memfd_create("alert", MFD_CLOEXEC);

	if (fd < 0 || json_dumpfd(j, fd, 0) < 0 || lseek(fd, 0, SEEK_SET) < 0)
		rc = set_err(err, err_bytes, -ENOMEM, "out of memory or descriptors");
	else
		rc = run((struct child_run){ .argv = ARGS("remusctl", "alert", "post"),
					     .program = "/proc/self/exe",
					     .in = fd },
			 "HTTP", err, err_bytes);
	if (fd >= 0)
		close(fd);
	json_decref(j);
	return rc;
}

int alert_send(const char *to, const json_t *message, char *err, size_t err_bytes)
{
	return (recipient_is_webhook(to) ? call : mail)(to, message, err, err_bytes);
}
