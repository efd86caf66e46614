/* SPDX-License-Identifier: GPL-2.0-or-later */
/* alert_send.h - one message to one recipient. */
#ifndef REMUS_ALERT_SEND_H
#define REMUS_ALERT_SEND_H

#include <jansson.h>
#include <stdbool.h>

#include "alert.h"

#define ALERT_SEND_MS 10000
#define ALERT_SENDMAIL "/usr/sbin/sendmail"
#define ALERT_WHY_BYTES 400
#define ALERT_TEXT_BYTES 768 /* a mail's line has at most 998 (RFC 5322) */

struct alert_failure {
	bool is_final;	     /* the recipient has refused the message, and would do so again */
	unsigned int wait_s; /* it asks for so long a pause; or 0 */
	char why[ALERT_WHY_BYTES];
};

/* What a webhook gets; remus-metrics(8) has its members.  `text` is one line.  NULL: out of memory. */
json_t *alert_message(enum alert what, const char *vm, const char *node, const char *text);
/* The remusctl beside this program, in a build as in a package; `path` has PATH_MAX bytes. */
const char *alert_remusctl(char *path);
/* Not for remusd.  Blocks for at most ALERT_SEND_MS.  0 once the webhook or sendmail has accepted it,
 * or -errno with `f`. */
int alert_send(const char *to, const json_t *message, struct alert_failure *f);
/* `remusctl alert post`: the call of a webhook is a new process without keys or rights, for it reads
 * what a server sends.  After a failure it prints "WAIT_S CAUSE", and exits with EX_NOPERM for a final
 * refusal, else with EX_TEMPFAIL. */
_Noreturn void alert_post(void);

#endif
