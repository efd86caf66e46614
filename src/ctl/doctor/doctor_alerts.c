/* SPDX-License-Identifier: GPL-2.0-or-later */
/* doctor_alerts.c - would anybody hear of a failure? */
#include <unistd.h>

#include "alert_queue.h"
#include "alert_send.h"
#include "doctor_gather.h"
#include "recipients.h"
#include "util.h"

#define FINDING(level, ...) doctor_finding(level, "alerts", __VA_ARGS__)

static struct doctor_finding judge(const struct doctor *d, const struct doctor_vms *vms)
{
	char why[PATH_MAX + 256];
	unsigned int overdue = 0;
	struct recipients r;
	int rc = recipients_read(&r, d->config_dir, why, sizeof(why));

	if (rc == -EACCES && !d->root)
		return FINDING(DOCTOR_NOTE, "run this as root", "the recipients are not checked");
	if (rc < 0 && rc != -ENOENT)
		return FINDING(DOCTOR_WARN, "set them again with 'remusctl alert'", "%s", why);
	if (r.n == 0)
		return FINDING(DOCTOR_WARN,
			       "run 'remusctl alert ADDRESS', or give it a webhook's URL",
			       "nobody is told of a failover or a loss of protection");
	for (unsigned int i = 0; i < r.n; i++)
		if (!recipient_is_webhook(r.to[i]) && access(ALERT_SENDMAIL, X_OK) < 0)
			return FINDING(DOCTOR_WARN, "install a mail server such as Postfix",
				       "there is no " ALERT_SENDMAIL " for %s", r.to[i]);
	for (size_t i = 0; i < vms->n; i++)
		overdue += alert_queue_overdue(vms->vm[i]->run_dir, vms->vm[i]->name);
	if (overdue > 0)
		return FINDING(DOCTOR_WARN, "see 'remusctl alert test'", "%u %s not be sent yet",
			       overdue, overdue == 1 ? "alert could" : "alerts could");
	return FINDING(DOCTOR_OK, "", "%u %s", r.n, r.n == 1 ? "recipient" : "recipients");
}

void doctor_check_alerts(const struct doctor *d)
{
	struct doctor_vms vms;

	doctor_vms_load(d, &vms);
	if (vms.n > 0)
		doctor_report(d, judge(d, &vms));
	doctor_vms_free(&vms);
}
