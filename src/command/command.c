/* SPDX-License-Identifier: GPL-2.0-or-later */
/* command.c - see command.h. */
#include <qb/qblog.h>
#include <stdarg.h>
#include <unistd.h>

#include "command.h"
#include "util.h"

bool ctl_pause(uint64_t end_ms, unsigned int ms)
{
	if (now_boot_ms() >= end_ms)
		return false;
	usleep(ms * 1000);
	return true;
}

int ctl_long_timeout_ms(const struct ctl *ctl)
{
	return ctl->timeout_given ? ctl->timeout_ms : 3600 * 1000;
}

static void log_news(enum news kind, const char *line)
{
	if (kind == NEWS_WARNING)
		qb_log(LOG_WARNING, "%s", line);
	else
		qb_log(LOG_NOTICE, "%s", line);
}

static struct listener listener = { .hear = log_news };

void ctl_listen(const struct listener *l)
{
	listener = *l;
}

const struct listener *ctl_listener(void)
{
	return &listener;
}

static bool has_changed;

void ctl_note_change(void)
{
	has_changed = true;
}

bool ctl_has_changed(void)
{
	return has_changed;
}

void ctl_tell(enum news kind, const char *format, ...)
{
	char line[8192], clean[sizeof(line)];
	va_list ap;

	va_start(ap, format);
	vsnprintf(line, sizeof(line), format, ap);
	va_end(ap);
	has_changed |= kind == NEWS_CHANGE;
	listener.hear(kind, text_clean(line, clean, sizeof(clean)));
}

void ctl_tell_copy(const char *verb, const char *name, uint64_t at, uint64_t bytes)
{
	if (listener.copies != nullptr)
		listener.copies(verb, name, at, bytes);
}

void ctl_tell_sync(const json_t *status)
{
	if (listener.syncs != nullptr)
		listener.syncs(status);
}

void ctl_end_progress(void)
{
	if (listener.progress_ends != nullptr)
		listener.progress_ends();
}
