/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * qualify_site.h - one host's part of `remusctl qualify`: a process that runs a remusd for the test
 * guest, on requests.  Requests and replies are lines of JSON on its standard input and output.
 *
 *   "op"     and                         the reply has, beside "ok" or "error"
 *   hello                                "protocol", "kvm", "series", and what is printed of the host
 *   up       name, node, key, config,    nothing; the previous remusd is gone, and its files
 *            audit, devices
 *   again    node                        nothing; a new remusd has the same files
 *   devices                              nothing; all of the exerciser's have gone on
 *   admit                                nothing; this QEMU's series has short pauses
 *   ask      request                     remusd's reply
 *   board                                "words", of a step that the guest took after the request
 *   audit                                "pauses", "changed", "missed"
 *   kill                                 nothing
 *
 * Its files are on a tmpfs in a mount namespace of its own, and its processes die with it.  So nothing
 * but an admission stays behind, however it ends.  It exits at the end of its input.
 */
#ifndef REMUS_QUALIFY_SITE_H
#define REMUS_QUALIFY_SITE_H

#include "command/command.h"
#include "command/message.h"

#define QUALIFY_PROTOCOL 1
/* Every host has this directory, and libqb wants it. */
#define QUALIFY_PLACE "/dev/shm"
#define QUALIFY_LINE_BYTES 70000

/* Of ctl it uses the timeout. */
enum ctl_exit qualify_serve(const struct ctl *ctl, FILE *to, char *err, size_t err_bytes);

MESSAGE(site_request, (TEXT, op, NEEDED), (TEXT, name, OPTIONAL), (TEXT, node, OPTIONAL),
	(TEXT, key, OPTIONAL), (TEXT, config, OPTIONAL));
MESSAGE(site_times, (INT, p50, OPTIONAL, 0, INT64_MAX), (INT, p99, OPTIONAL, 0, INT64_MAX));
/* Of all operations, with what is read of the replies of remusd. */
MESSAGE(site_reply, (BOOL, ok, NEEDED), (TEXT, error, OPTIONAL), (TEXT, host, OPTIONAL),
	(INT, protocol, OPTIONAL, 0, INT_MAX), (TEXT, series, OPTIONAL), (INTS, words, OPTIONAL),
	(INT, pauses, OPTIONAL, 0, INT64_MAX), (INT, changed, OPTIONAL, 0, INT64_MAX),
	(INT, missed, OPTIONAL, 0, INT64_MAX), (INT, took_us, OPTIONAL, 0, INT64_MAX),
	(TEXT, state, OPTIONAL), (TEXT, reason, OPTIONAL), (TEXT, tracker, OPTIONAL),
	(TEXT, unfit, OPTIONAL), (TEXT, pause_by_reason, OPTIONAL),
	(INT, interval_ms, OPTIONAL, 0, INT_MAX), (RECORD, ack_us, OPTIONAL, site_times),
	(RECORD, pause_us, OPTIONAL, site_times));

#endif
