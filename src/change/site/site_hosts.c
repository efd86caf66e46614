/* SPDX-License-Identifier: GPL-2.0-or-later */
/* site_hosts.c - commands on this host, and by ssh on the others; see site_work.h. */
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "config_value.h"
#include "read_file.h"
#include "site_work.h"

constexpr unsigned int COMMAND_MS = 600'000; /* pcs waits for a cluster's start */
constexpr size_t OUTPUT_BYTES_MAX = 16 << 20;
constexpr int SSH_FAILED = 255; /* ssh(1) */

int site_host_read(struct site_work *w, const char *word, struct site_host *out)
{
	const size_t n = strcspn(word, "=");

	*out = (struct site_host){ .name = pool_part(&w->cluster.cib.pool, word, n),
				   .reach = word[n] == '=' ? word + n + 1 : word };
	if (!vm_name_ok(out->name) || word[0] == '-' || out->reach[0] == '\0' ||
	    out->reach[0] == '-' || out->reach[strspn(out->reach, LETTERS DIGITS "-_.:")] != '\0')
		return set_err(W_ERR(w), -EINVAL,
			       "'%.80s' is not a host: write NAME, or NAME=ADDRESS", word);
	if (same(out->name, w->self.name))
		out->reach = nullptr;
	return 0;
}

/* The end of it, which has the error, as one line. */
static const char *last_words(struct site_work *w, const char *said)
{
	const char *all =
		pool_blank(&w->cluster.cib.pool, pool_trim(&w->cluster.cib.pool, said), "\r\n");

	return all + strlen(all) - min_u64(strlen(all), 600);
}

/* `in` and `out` are as in child_run.h. */
static int run(struct site_work *w, const struct site_host *h, const char *command, int in, int out)
{
	char said[16384] = "";
	const int status = child_run(&(struct child_run){
		.argv = h->reach == nullptr ? ARGS("sh", "-c", command) :
					      ARGS("ssh", "-o", "ConnectTimeout=10", "-l", "root",
						   h->reach, command),
		.in = in,
		.out = out,
		.err = CHILD_CAPTURE,
		.text = said,
		.text_bytes = sizeof(said),
		.timeout_ms = COMMAND_MS });
	const char *why = status < 0 ? strerror(-status) : last_words(w, said);

	if (status == 0)
		return 0;
	if (h->reach != nullptr && (status < 0 || status == W_EXITCODE(SSH_FAILED, 0)))
		return W_FAIL(w,
			      "cannot run commands on %s (%s): make 'ssh root@%s' work from here",
			      h->name, why, h->reach);
	return W_FAIL(w, "on %s, '%s' has failed: %s", h->name, command, why);
}

/* A descriptor, at the start of what the command has printed; or -errno. */
static int capture(struct site_work *w, const struct site_host *h, const char *command)
{
	const int fd = memfd_create("site", MFD_CLOEXEC);

	if (fd < 0)
		return W_FAIL(w, "memfd_create: %s", strerror(errno));
	if (run(w, h, command, CHILD_NULL, fd) == 0 && lseek(fd, 0, SEEK_SET) == 0)
		return fd;
	close(fd);
	return -EIO;
}

const char *site_ask(struct site_work *w, const struct site_host *h, const char *command)
{
	const int fd = capture(w, h, command);
	const char *kept = nullptr;
	char *text = nullptr;

	if (fd < 0)
		return nullptr;
	if (read_to_end(fd, OUTPUT_BYTES_MAX, &text, &(size_t){}) == 0)
		kept = pool_trim(&w->cluster.cib.pool, text);
	else
		(void)W_FAIL(w, "on %s, '%s' prints too much", h->name, command);
	free(text);
	close(fd);
	return kept;
}

int site_type(struct site_work *w, const struct site_host *h, const char *command)
{
	ctl_tell(NEWS_CHANGE, "%s# %s", h->name, command);
	return w->ctl->dry_run ? 0 : run(w, h, command, CHILD_NULL, CHILD_CAPTURE);
}

/* Closes `in`, which may be -errno. */
static int run_with_input(struct site_work *w, const struct site_host *h, const char *command,
			  int in)
{
	const int rc = in < 0 ? in : run(w, h, command, in, CHILD_CAPTURE);

	if (in >= 0)
		close(in);
	return rc;
}

int site_pipe(struct site_work *w, const char *source, const struct site_host *h,
	      const char *command)
{
	ctl_tell(NEWS_CHANGE, "%s# %s | ssh %s %s", w->self.name, source, h->reach, command);
	return w->ctl->dry_run ? 0 : run_with_input(w, h, command, capture(w, &w->self, source));
}

int site_type_with(struct site_work *w, const struct site_host *h, const char *command,
		   struct bytes secret)
{
	int in;

	ctl_tell(NEWS_CHANGE, "%s# %s <TOKEN", h->name, command);
	if (w->ctl->dry_run)
		return 0;
	in = memfd_create("token", MFD_CLOEXEC);
	if (in >= 0 && pwrite(in, secret.data, secret.bytes, 0) != (ssize_t)secret.bytes) {
		close(in);
		in = -1;
	}
	return in < 0 ? W_FAIL(w, "out of memory") : run_with_input(w, h, command, in);
}

int site_check_host(struct site_work *w, const struct site_host *h, const char *programs)
{
	const char *rest = site_ask(
		w, h,
		W_TEXT(w, "uname -n; for p in %s; do command -v $p >/dev/null || echo $p; done",
		       programs));
	const char *name = rest == nullptr ? nullptr : pool_next(&w->cluster.cib.pool, &rest, "\n");
	const char *lacks = name == nullptr ? nullptr :
					      pool_next(&w->cluster.cib.pool, &rest, "\n");

	if (name == nullptr)
		return -EIO;
	if (h->reach != nullptr && !same(name, h->name) &&
	    corosync_nodes_find(&w->corosync, h->name) == nullptr)
		return W_FAIL(w, "%s calls itself %s: write %s=%s", h->reach, name, name, h->reach);
	if (lacks != nullptr)
		return W_FAIL(
			w,
			"%s lacks the program %s: install the packages in remus-tutorial(7) there",
			h->name, lacks);
	return 0;
}
