/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "start_check.h"

#include <limits.h>
#include <qb/qblog.h>
#include <stdio.h>
#include <unistd.h>

#include "disk_fit.h"
#include "host_fit.h"
#include "kept.h"
#include "log.h"
#include "util.h"

#define PATIENCE_NS UINT64_C(5000000000)
#define LOOK_US 100000

struct check {
	const struct vm_config *c;
	bool may_be_backup;	  /* HOST_FIT_NO_BOOT is only logged */
	bool again;		  /* and that is done */
	enum host_fit_kind print; /* the other problems of this kind */
	enum start_verdict verdict;
};

static void on_finding(void *ctx, enum host_fit_kind kind, const char *line)
{
	enum start_verdict v = kind == HOST_FIT_TRANSIENT ? START_NOT_YET : START_UNFIT;
	struct check *k = ctx;
	char text[PATH_MAX + 600];

	if (kind == HOST_FIT_NO_BOOT && !k->may_be_backup)
		kind = HOST_FIT_PROBLEM;
	if (kind == HOST_FIT_NO_BOOT && !k->again)
		qb_log(LOG_ERR, "%s: will not boot here: %s", k->c->name, line);
	if (kind == HOST_FIT_CLASH && k->may_be_backup && !k->again)
		qb_log(LOG_WARNING, "%s: %s", k->c->name, line);
	if (kind == HOST_FIT_NO_BOOT || kind == HOST_FIT_NOTE || kind == HOST_FIT_CLASH)
		return;
	if (v > k->verdict)
		k->verdict = v;
	snprintf(text, sizeof(text), "%s: %s", k->c->name, line);
	if (kind == k->print)
		log_failure("remusd", text);
}

static enum start_verdict look(struct check *k, const char *dir, enum host_fit_kind print)
{
	k->print = print;
	k->verdict = START_FIT;
	host_fit(k->c, k->c->self, dir, on_finding, k);
	k->again = true;
	return k->verdict;
}

/* Transient problems are printed only when there is no other: the agent reports one line. */
static enum start_verdict judge(struct check *k, const char *dir, uint64_t patience_ns)
{
	uint64_t end = now_mono_ns() + patience_ns;

	while (look(k, dir, HOST_FIT_PROBLEM) == START_NOT_YET && now_mono_ns() < end)
		usleep(LOOK_US);
	return k->verdict == START_NOT_YET ? look(k, dir, HOST_FIT_TRANSIENT) : k->verdict;
}

enum start_verdict start_check(const struct vm_config *c, const char *dir)
{
	struct check k = { .c = c };

	return kept_waits(c) ? START_FIT : judge(&k, dir, 0);
}

static void on_warning(void *ctx, enum host_fit_kind kind, const char *line)
{
	const struct check *k = ctx;

	if (kind != HOST_FIT_NOTE)
		qb_log(LOG_WARNING, "%s: resumes, but will not boot again: %s", k->c->name, line);
}

enum start_verdict start_check_locked(const struct vm_config *c, const char *dir)
{
	const struct copy_facts facts = kept_facts(c);
	const struct discard_permit leftovers = discard_decide(COPY_PRESERVED, &facts);
	struct check k = { .c = c, .may_be_backup = true };

	/* The guest is paused meanwhile, and holds its memory: only the disks are looked at. */
	if (!discard_allowed(&leftovers, COPY_PRESERVED)) {
		disk_fit(c, c->self, true, on_warning, &k);
		return START_FIT;
	}
	kept_clean(c, &leftovers); /* memory that no guest can resume from */
	return judge(&k, dir, PATIENCE_NS);
}
