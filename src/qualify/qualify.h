/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * qualify.h - what the parts of `remusctl qualify` share.
 *
 *   remusctl_qualify.c   options, the hosts' table, the summary
 *   qualify_pair.c       the two sites (qualify_site.h), and a guest between them
 *   qualify_points.c     what is tried
 */
#ifndef REMUS_QUALIFY_H
#define REMUS_QUALIFY_H

#include <sys/types.h>

#include "line_buffer.h"
#include "qualify_judge.h"
#include "qualify_site.h"
#include "vm_config.h"

enum verdict { PASSED, FAILED, SKIPPED };
enum { HERE, THERE, SITES };
enum qualify_guest { QUALIFY_PLAIN, QUALIFY_AUDITED, QUALIFY_DEVICES };

struct qualify_site {
	pid_t pid; /* 0: none */
	int fd;
	char input[QUALIFY_LINE_BYTES];
	struct line_buffer lines;
	json_t *hello;
	char address[sizeof(((struct vm_node *)NULL)->address)];
};

struct qualify {
	void (*on_point)(enum verdict v, const char *point, const char *text);
	struct qualify_site site[SITES];
	const char *accel;
	unsigned int pauses, takeovers, timeout_s;
	bool admits;
	int primary;
	bool lost; /* a site: nothing more can be tried */
	unsigned int passed, failed, skipped;
	char err[1024];
};

/* ---- qualify_pair.c: 0, or -errno with a line in q->err ---- */

int qualify_open(struct qualify *q, int site, const char *const *argv);
void qualify_close(struct qualify *q);
const char *qualify_host(const struct qualify *q, int site);
const char *qualify_fact(const struct qualify *q, int site, const char *name); /* of its hello */
/* Takes `request`.  *reply, unless NULL, is a new reference after a success. */
int qualify_call(struct qualify *q, int site, json_t *request, json_t **reply);
/* The same for a request to the site's remusd. */
int qualify_ask(struct qualify *q, int site, json_t *request, json_t **reply);
int qualify_command(struct qualify *q, int site, const char *cmd, json_t **reply);

/* A new guest, with these further lines, on q->primary.  It is protected, or if audited on its
 * way there.  -ENOTSUP: it does not boot. */
int qualify_boot(struct qualify *q, const char *lines, enum qualify_guest guest);
/* After a takeover: the other site becomes the backup again. */
int qualify_rejoin(struct qualify *q);
/* Until the primary says "protected", or why it is not. */
int qualify_await_protection(struct qualify *q);
/* Of the guest on q->primary, after it has run for `ms` more. */
int qualify_read(struct qualify *q, unsigned int ms, struct reading *out);

/* ---- qualify_points.c ---- */

/* Calls q->on_point() for each, and counts them. */
void qualify_points(struct qualify *q);

#endif
