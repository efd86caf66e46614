/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * log.h - where qb_log() goes: to stderr in the foreground, to syslog
 * otherwise.
 */
#ifndef REMUS_LOG_H
#define REMUS_LOG_H

#include <stdbool.h>

/* Call once, first of all in main(), and again to change the target after a
 * fork.  `ident` names program and VM ("remusd(web)") and stands before every
 * line; it is copied.  verbosity 0: LOG_INFO and more important; 1: LOG_DEBUG;
 * 2: LOG_TRACE of libqb too.
 *
 * When stderr is systemd's journal, a line has neither time nor ident, which the
 * journal adds, but its priority as sd-daemon(3) has it: "<4>text". */
void log_init(const char *ident, bool foreground, int verbosity);
/* Optional.  libqb allocates here, and crashes if that fails (qb_log_dcs_fini()). */
void log_fini(void);

/* Why the program ends, for who started it: "ident: text" on stderr, whatever is logged where. */
void log_failure(const char *ident, const char *text);
/* The first line of the latest of these, with its "ident: "; "" if there was none. */
const char *log_last_failure(void);

/* Is `fd` the journal's?  `stream` is the variable JOURNAL_STREAM, "DEVICE:INODE" of the
 * descriptor that systemd opened (systemd.exec(5)); NULL and nonsense: no.  A descriptor
 * that was redirected since is another file. */
bool log_is_journal(const char *stream, int fd);

#endif
