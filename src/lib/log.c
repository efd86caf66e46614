/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "log.h"

#include <dlfcn.h>
#include <qb/qbdefs.h>
#include <qb/qblog.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <syslog.h>
#include <unistd.h>

#define SITES_MAX 4096 /* more than there are messages */

static char ident_copy[128];
static char last_failure[512];
static bool started;
static uint32_t chosen_targets;
static uint8_t least_of_ours, least_of_libqb; /* the priorities that are logged */

/* Our own messages are ours to show; libqb's chatter about its sockets is
 * wanted only by who looks for a fault in it. */
static void choose(int target, int verbosity)
{
	qb_log_filter_ctl(target, QB_LOG_FILTER_CLEAR_ALL,
			  QB_LOG_FILTER_FILE, "*", LOG_TRACE);
	least_of_libqb = verbosity > 1 ? LOG_TRACE : LOG_WARNING;
	qb_log_filter_ctl(target, QB_LOG_FILTER_ADD, QB_LOG_FILTER_FILE, "*", least_of_libqb);
	qb_log_ctl(target, QB_LOG_CONF_ENABLED, QB_TRUE);
	chosen_targets = UINT32_C(1) << target;
	least_of_ours = verbosity > 1 ? LOG_TRACE : verbosity > 0 ? LOG_DEBUG : LOG_INFO;
}

/* ---- call sites ---- */

static struct site {
	_Atomic(const char *) format; /* set last */
	struct qb_log_callsite cs;
} sites[SITES_MAX];
static atomic_uint sites_used;

static struct qb_log_callsite *find_site(const char *format, uint8_t priority)
{
	unsigned int used = sites_used, i;

	for (i = 0; i < used && i < SITES_MAX; i++)
		if (sites[i].format == format && sites[i].cs.priority == priority)
			return &sites[i].cs;
	if (used >= SITES_MAX || (i = sites_used++) >= SITES_MAX)
		return NULL;
	sites[i].cs = (struct qb_log_callsite){
		.function = "", .filename = "", .format = format, .priority = priority
	};
	sites[i].format = format;
	return &sites[i].cs;
}

/*
 * qb_log() calls this instead of libqb's function, which allocates at a message's first use and
 * crashes if that fails (lib/log_dcs.c): just when there is a lack of memory to report.  Formats
 * are literals.  libqb's own messages come here too; their file names have no folder.
 */
__attribute__((visibility("default"))) struct qb_log_callsite *
qb_log_callsite_get2(const char *message_id, const char *function, const char *filename,
		     const char *format, uint8_t priority, uint32_t lineno, uint32_t tags)
{
	struct qb_log_callsite *cs = started ? find_site(format, priority) : NULL;
	uint8_t least = strchr(filename, '/') != NULL ? least_of_ours : least_of_libqb;
	uint32_t targets = priority <= least ? chosen_targets : 0;

	if (cs == NULL) {
		__typeof__(qb_log_callsite_get2) *libqbs = dlsym(RTLD_NEXT, __func__);

		return libqbs(message_id, function, filename, format, priority, lineno, tags);
	}
	if (cs->targets != targets)
		cs->targets = targets;
	return cs;
}

/* ---- the journal ---- */

bool log_is_journal(const char *stream, int fd)
{
	unsigned long long dev, ino;
	struct stat st;
	char rest;

	return stream != NULL && sscanf(stream, "%llu:%llu%c", &dev, &ino, &rest) == 2 &&
	       fstat(fd, &st) == 0 && st.st_dev == dev && st.st_ino == ino;
}

/* It has the time and the name already, and takes each line's priority from its prefix. */
static void put_journal(int priority, const char *text)
{
	size_t n;

	do {
		n = strcspn(text, "\n");
		fprintf(stderr, "<%d>%.*s\n", priority, (int)n, text);
		text += n;
	} while (*text++ != '\0' && *text != '\0');
}

static void to_journal(int32_t target, struct qb_log_callsite *cs, struct timespec *when,
		       const char *text)
{
	(void)target;
	(void)when;
	put_journal(cs->priority > LOG_DEBUG ? LOG_DEBUG : cs->priority, text);
}

const char *log_last_failure(void)
{
	return last_failure;
}

void log_failure(const char *ident, const char *text)
{
	snprintf(last_failure, sizeof(last_failure), "%s: %s", ident, text);
	last_failure[strcspn(last_failure, "\n")] = '\0';
	if (log_is_journal(getenv("JOURNAL_STREAM"), STDERR_FILENO))
		put_journal(LOG_ERR, text);
	else
		fprintf(stderr, "%s: %s\n", ident, text);
}

/* ---- where to ---- */

static int foreground_target(void)
{
	int t = -1;

	if (log_is_journal(getenv("JOURNAL_STREAM"), STDERR_FILENO))
		t = qb_log_custom_open(to_journal, NULL, NULL, NULL);
	if (t >= 0)
		return t;
	/* %T has milliseconds, which is what an epoch is measured in. */
	qb_log_format_set(QB_LOG_STDERR, "%T %N: %p: %b");
	return QB_LOG_STDERR;
}

void log_init(const char *ident, bool foreground, int verbosity)
{
	log_fini();
	snprintf(ident_copy, sizeof(ident_copy), "%s", ident);
	qb_log_init(ident_copy, LOG_DAEMON, LOG_EMERG);
	started = true;
	qb_log_ctl(QB_LOG_SYSLOG, QB_LOG_CONF_ENABLED, QB_FALSE);
	if (!foreground) {
		qb_log_format_set(QB_LOG_SYSLOG, "%b");
		choose(QB_LOG_SYSLOG, verbosity);
		return;
	}
	choose(foreground_target(), verbosity);
}

void log_fini(void)
{
	if (started)
		qb_log_fini();
	started = false;
}
