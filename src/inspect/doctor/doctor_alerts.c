/* SPDX-License-Identifier: GPL-2.0-or-later */
/* doctor_alerts.c - would anybody hear of a failure? */
#include <stdio.h>
#include <unistd.h>

#include "alert_queue.h"
#include "alert_record.h"
#include "alert_send.h"
#include "doctor_gather.h"
#include "recipients.h"
#include "util.h"

#define FINDING(level, ...) doctor_finding(level, "alerts", __VA_ARGS__)

#define TEST "'remusctl alert test'"

/* DOCTOR_OK: nothing is known against it.  Two webhooks may have one host, so the number is named. */
static struct doctor_finding judge_one(const struct doctor *d, const struct doctor_vms *vms,
				       const char *to, unsigned int number)
{
	char buffer[RECIPIENT_BYTES], name[160];
	unsigned int overdue = 0;
	struct alert_record r;
	int rc = alert_record_read(&r, d->config_dir, to);

	snprintf(name, sizeof(name), "%.128s (recipient %u)", recipient_name(to, buffer), number);
	if (!recipient_is_webhook(to) && access(ALERT_SENDMAIL, X_OK) < 0)
		return FINDING(DOCTOR_WARN, "install a mail server such as Postfix",
			       "there is no " ALERT_SENDMAIL " for %s", to);
	for (size_t i = 0; i < vms->n; i++)
		overdue += alert_queue_overdue(vms->vm[i]->run_dir, vms->vm[i]->name, to);
	if (overdue > 0)
		return FINDING(DOCTOR_WARN, "see " TEST, "%u %s not be sent yet to %s%s%s", overdue,
			       overdue == 1 ? "alert could" : "alerts could", name,
			       r.failure[0] != '\0' ? ": " : "", r.failure);
	if (rc < 0)
		return FINDING(DOCTOR_UNKNOWN, "run " TEST " as root",
			       "cannot read how the last alert to %s went: %s", name,
			       strerror(-rc));
	if (r.is_final)
		return FINDING(DOCTOR_WARN,
			       "fix that and run " TEST
			       ", or set other recipients with 'remusctl alert'",
			       "%s refuses alerts: %s", name, r.failure);
	if (r.failure[0] != '\0')
		return FINDING(DOCTOR_WARN, "fix that, and run " TEST,
			       "the last message to %s has failed: %s", name, r.failure);
	if (r.lost[0] != '\0')
		return FINDING(DOCTOR_NOTE,
			       "'journalctl -t remus-alert' has its text; " TEST
			       " clears this note",
			       "%s accepts alerts again, but has missed %s", name, r.lost);
	return FINDING(DOCTOR_OK, "", "%s", name);
}

static void check(const struct doctor *d, const struct doctor_vms *vms)
{
	char why[PATH_MAX + 256];
	struct recipients r;
	int rc = recipients_read(&r, d->config_dir, why, sizeof(why));
	bool is_fine = rc == 0 && r.n > 0;

	if (rc == -EACCES && !d->root)
		doctor_report(d, FINDING(DOCTOR_NOTE, "run this as root",
					 "the recipients are not checked"));
	else if (rc < 0 && rc != -ENOENT)
		doctor_report(d, FINDING(DOCTOR_WARN, "set them again with 'remusctl alert'", "%s",
					 why));
	else if (r.n == 0)
		doctor_report(d, FINDING(DOCTOR_WARN,
					 "run 'remusctl alert ADDRESS', or give it a webhook's URL",
					 "nobody is told of a failover or a loss of protection"));
	for (unsigned int i = 0; i < r.n; i++) {
		const struct doctor_finding f = judge_one(d, vms, r.to[i], i + 1);

		if (f.level == DOCTOR_OK)
			continue;
		doctor_report(d, f);
		is_fine = false;
	}
	if (is_fine)
		doctor_report(d, FINDING(DOCTOR_OK, "", "%u %s", r.n,
					 r.n == 1 ? "recipient" : "recipients"));
}

void doctor_check_alerts(const struct doctor *d)
{
	struct doctor_vms vms;

	doctor_vms_load(d, &vms);
	if (vms.n > 0)
		check(d, &vms);
	doctor_vms_free(&vms);
}
