/* SPDX-License-Identifier: GPL-2.0-or-later */
/* recipients.h - who gets this node's alerts: the file `alerts` beside the VMs' configurations. */
#ifndef REMUS_RECIPIENTS_H
#define REMUS_RECIPIENTS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define RECIPIENTS_MAX 8
#define RECIPIENT_BYTES 900 /* a header's line has at most 998 (RFC 5322) */

struct recipients {
	unsigned int n;
	char to[RECIPIENTS_MAX][RECIPIENT_BYTES];
};

bool recipient_is_webhook(const char *to);
/* Without a webhook's password and path, which are secrets. */
const char *recipient_name(const char *to, char name[RECIPIENT_BYTES]);
/* It stands for the recipient in the names of files. */
uint64_t recipient_hash(const char *to);

enum webhook_format {
	WEBHOOK_JSON = 0, /* the message as it is */
	WEBHOOK_SLACK,
	WEBHOOK_TEAMS,
	WEBHOOK_FLOW, /* Power Automate or Logic Apps, which may post to Teams */
	WEBHOOK_GOOGLE_CHAT,
	WEBHOOK_NTFY,
};

/* The one that a final "#format=NAME" asks for, or else that of the URL's host. */
enum webhook_format webhook_format(const char *url);
/* Does the URL's query have it? */
bool webhook_has_parameter(const char *url, const char *name);

/* These return 0, or -errno with a line. */

/* A mail address or a URL of HTTP; a duplicate is ignored. */
int recipients_add(struct recipients *r, const char *to, char *err, size_t err_bytes);
/* After an invalid line, `out` has the valid ones.  -ENOENT: there is no file. */
int recipients_read(struct recipients *out, const char *config_dir, char *err, size_t err_bytes);
int recipients_write(const struct recipients *r, const char *config_dir, char *err,
		     size_t err_bytes);

#endif
