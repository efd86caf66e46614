/* SPDX-License-Identifier: GPL-2.0-or-later */
/* alert_send.c - see alert_send.h. */
#include "alert_send.h"

#include <fcntl.h>
#include <gnutls/gnutls.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <sysexits.h>
#include <time.h>
#include <unistd.h>

#include "alert_format.h"
#include "child_run.h"
#include "util.h"

#define SUBJECT_MAX 200
#define MAIL_BYTES 4096
#define SAID_BYTES 320
#define WAIT_S_MAX 600

#define FAIL(f, rc, ...) set_err((f)->why, sizeof((f)->why), rc, __VA_ARGS__)

json_t *alert_message(enum alert what, const char *vm, const char *node, const char *text)
{
	char when[32], id[128], line[ALERT_TEXT_BYTES];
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

const char *alert_remusctl(char *path)
{
	char exe[PATH_MAX - 16] = "";
	const bool is_known = readlink("/proc/self/exe", exe, sizeof(exe) - 1) > 0;

	snprintf(path, PATH_MAX, "%s/remusctl", is_known ? dirname(exe) : REMUS_SBINDIR);
	return path;
}

/* The exit status, with the first line of the output in `said`; or -errno with `f`. */
static int run(struct child_run r, const char *input, const char *what, char said[SAID_BYTES],
	       struct alert_failure *f)
{
	int status;

	r.in = memfd_create("alert", MFD_CLOEXEC);
	r.out = r.err = CHILD_CAPTURE;
	r.text = said;
	r.text_bytes = SAID_BYTES;
	r.timeout_ms = ALERT_SEND_MS;
	*said = '\0';
	if (r.in < 0 || dprintf(r.in, "%s", input) < 0 || lseek(r.in, 0, SEEK_SET) < 0)
		status = -errno;
	else
		status = child_run(&r);
	if (r.in >= 0)
		close(r.in);
	said[strcspn(said, "\n")] = '\0';
	replace_unprintable(said, strlen(said));
	if (status == -ETIMEDOUT)
		return FAIL(f, status, "%s has failed: no answer within %d s", what,
			    ALERT_SEND_MS / 1000);
	if (status < 0)
		return FAIL(f, status, "cannot run %s: %s", r.argv[0], strerror(-status));
	if (WIFSIGNALED(status))
		return FAIL(f, -EIO, "%s has failed: %s", what, strsignal(WTERMSIG(status)));
	return WEXITSTATUS(status);
}

/* ---- mail ---- */

/* The event's time as RFC 5322, 3.3, has it: in English, whatever the locale is. */
static void mail_date(const json_t *m, char *out, size_t out_bytes)
{
	static const char months[] = "JanFebMarAprMayJunJulAugSepOctNovDec";
	const time_t now = time(NULL);
	struct tm tm = { 0 };

	if (strptime(alert_member(m, "time"), "%FT%TZ", &tm) == NULL)
		gmtime_r(&now, &tm);
	snprintf(out, out_bytes, "%d %.3s %d %02d:%02d:%02d +0000", tm.tm_mday,
		 &months[3 * (size_t)tm.tm_mon], tm.tm_year + 1900, tm.tm_hour, tm.tm_min,
		 tm.tm_sec);
}

/* sendmail adds From, because it knows the host's mail domain. */
static void write_mail(char out[MAIL_BYTES], const char *to, const json_t *m)
{
	const char *vm = alert_member(m, "vm"), *text = alert_member(m, "text");
	char date[64], subject[SUBJECT_MAX + 1], advice[256] = "";

	mail_date(m, date, sizeof(date));
	snprintf(subject, sizeof(subject), "%s", text);
	for (char *at = subject; (at = strstr(at, "=?")) != NULL;)
		at[1] = ' '; /* it would begin an encoded word (RFC 2047) */
	if (*vm != '\0')
		snprintf(advice, sizeof(advice),
			 "\nFor the state and the next step, run on %s:\n  remusctl status %s\n",
			 alert_member(m, "node"), vm);
	snprintf(
		out, MAIL_BYTES,
		"To: %s\nSubject: %s\nDate: %s\nMessage-ID: <%s>\nAuto-Submitted: auto-generated\n"
		"X-Remus-Event: %s\nMIME-Version: 1.0\nContent-Type: text/plain; charset=us-ascii\n\n"
		"%s\n\nTime: %s\n%s",
		to, subject, date, alert_member(m, "id"), alert_member(m, "event"), text,
		alert_member(m, "time"), advice);
}

/* Our units set NoNewPrivileges, under which a mail server's set-uid and set-gid programs get no rights.
 * So systemd runs sendmail, and leaves the delivering process alive that sendmail may fork.  The mail is a
 * property of the unit (systemd.exec(5)), because SELinux can deny D-Bus the descriptors of --pipe. */
static int sendmail_by_systemd(char *mail, char said[SAID_BYTES], struct alert_failure *f)
{
	const gnutls_datum_t plain = { (unsigned char *)mail, (unsigned int)strlen(mail) };
	char data[2 * MAIL_BYTES];
	gnutls_datum_t base64;
	int rc;

	if (gnutls_base64_encode2(&plain, &base64) < 0)
		return FAIL(f, -ENOMEM, "out of memory");
	snprintf(data, sizeof(data), "--property=StandardInputData=%.*s", (int)base64.size,
		 (const char *)base64.data);
	gnutls_free(base64.data);
	rc = run((struct child_run){ .argv = ARGS("systemd-run", "--quiet", "--wait", "--collect",
						  "--property=KillMode=process",
						  "--property=SyslogIdentifier=remus-alert",
						  "--property=StandardInput=data", data,
						  ALERT_SENDMAIL, "-t", "-i") },
		 "", "sendmail", said, f);
	if (rc > 0 && *said == '\0')
		snprintf(said, SAID_BYTES, "see 'journalctl -t remus-alert'");
	return rc;
}

static int mail(const char *to, const json_t *message, struct alert_failure *f)
{
	const bool confined = prctl(PR_GET_NO_NEW_PRIVS, 0, 0, 0, 0) == 1 &&
			      access("/run/systemd/system", F_OK) == 0; /* sd_booted(3) */
	char text[MAIL_BYTES], said[SAID_BYTES] = "";
	int rc;

	if (access(ALERT_SENDMAIL, X_OK) < 0)
		return FAIL(f, -ENOENT,
			    "there is no " ALERT_SENDMAIL
			    ": install a mail server such as Postfix, or use a webhook");
	write_mail(text, to, message);
	if (confined)
		rc = sendmail_by_systemd(text, said, f);
	else
		rc = run((struct child_run){ .argv = ARGS(ALERT_SENDMAIL, "-t", "-i") }, text,
			 "sendmail", said, f);
	if (rc <= 0)
		return rc;
	/* sysexits.h.  The other statuses may come from a relay or a name server that is down. */
	f->is_final = rc == EX_DATAERR || rc == EX_NOUSER || rc == EX_NOPERM;
	return FAIL(f, -EIO, "sendmail has failed with the status %d: %s", rc,
		    *said != '\0' ? said : "see the mail server's log");
}

/* ---- a webhook ---- */

/* The URL is a secret, and so is no argument. */
static int call(const char *url, const json_t *message, struct alert_failure *f)
{
	json_t *j = json_pack("{s:s, s:O}", "to", url, "message", message);
	char program[PATH_MAX], said[SAID_BYTES], *cause, *input = json_dumps(j, 0);
	int rc;

	json_decref(j);
	if (input == NULL)
		return FAIL(f, -ENOMEM, "out of memory");
	rc = run((struct child_run){ .argv = ARGS("remusctl", "alert", "post"),
				     .program = alert_remusctl(program) },
		 input, "HTTP", said, f);
	free(input);
	if (rc <= 0)
		return rc;
	f->is_final = rc == EX_NOPERM;
	f->wait_s = (unsigned int)min_u64(strtoull(said, &cause, 10), WAIT_S_MAX);
	return FAIL(f, -EIO, "HTTP has failed: %s", cause + strspn(cause, " "));
}

int alert_send(const char *to, const json_t *message, struct alert_failure *f)
{
	*f = (struct alert_failure){ .is_final = false };
	return (recipient_is_webhook(to) ? call : mail)(to, message, f);
}
