/* SPDX-License-Identifier: GPL-2.0-or-later */
/* alert_send.h - one message to one recipient. */
#ifndef REMUS_ALERT_SEND_H
#define REMUS_ALERT_SEND_H

#include <jansson.h>

#include "alert.h"

#define ALERT_SEND_MS 10000
#define ALERT_SENDMAIL "/usr/sbin/sendmail"

/* What a webhook gets; remus-metrics(8) has its members.  `text` is one line.  NULL: out of memory. */
json_t *alert_message(enum alert what, const char *vm, const char *node, const char *text);
/* For remusctl only.  Blocks for at most ALERT_SEND_MS.  0 once the webhook or sendmail has accepted it, or -errno with a
 * line. */
int alert_send(const char *to, const json_t *message, char *err, size_t err_bytes);
/* `remusctl alert post`: the call of a webhook is a new process without keys or rights, for it reads
 * what a server sends. */
_Noreturn void alert_post(void);

#endif
