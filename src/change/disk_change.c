/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "disk_change.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "config_value.h"
#include "status_replica.h"
#include "store_new.h"
#include "util.h"

#define POLL_NS (50 * NS_PER_MS)
#define VALUE_BYTES (CONFIG_LINE_MAX + 1)

struct job {
	struct config_change *change;
	const struct ctl *ctl;
	char *err;
	size_t err_bytes;
};

static const struct vm_config *config(const struct job *j)
{
	return config_change_config(j->change);
}

/* ---- asking remusd ---- */

static bool may_ask_again(uint64_t end_ns)
{
	usleep(POLL_NS / 1000);
	return now_mono_ns() < end_ns;
}

static uint64_t deadline(const struct job *j)
{
	return now_mono_ns() + (uint64_t)j->ctl->timeout_ms * NS_PER_MS;
}

/* A step of vm_stored.h; `flag` is its option, or NULL. */
static enum ctl_exit until_done(const struct job *j, const char *node, const char *step,
				const char *flag, uint64_t end_ns)
{
	bool begin = true;

	do {
		json_t *reply = NULL;
		json_t *request =
			json_pack("{s:s, s:s, s:b}", "cmd", "disks", "step", step, "begin", begin);
		enum ctl_exit x;
		bool done;

		if (flag != NULL)
			json_object_set_new(request, flag, json_true());
		x = config_change_ask(j->change, node, request, &reply, j->err, j->err_bytes);
		done = remusd_reply_of(reply).done;
		json_decref(reply);
		if (x != CTL_DONE || done)
			return x;
		begin = false;
	} while (may_ask_again(end_ns));
	set_err(j->err, j->err_bytes, -ETIMEDOUT,
		"%s has not finished with the disks: see 'remusctl status %s' there, and run this "
		"command again",
		node, j->ctl->vm);
	return CTL_OUTCOME_UNKNOWN;
}

/* The primary comes last: its first store needs the backup's. */
static enum ctl_exit follow(const struct job *j, bool create)
{
	const char *primary = config_change_primary(j->change);
	enum ctl_exit x = CTL_DONE;

	for (unsigned int i = 0; x == CTL_DONE && i < config_change_nodes(j->change); i++) {
		const char *node = config_change_node(j->change, i);

		if (config_change_status(j->change, i) != NULL &&
		    (primary == NULL || strcmp(node, primary) != 0))
			x = until_done(j, node, "follow", create ? "create" : NULL, deadline(j));
	}
	return x != CTL_DONE || primary == NULL ?
		       x :
		       until_done(j, primary, "follow", NULL, deadline(j));
}

static enum ctl_exit await_protection(const struct job *j, const char *primary)
{
	uint64_t end_ns = deadline(j);
	bool runs;

	do {
		json_t *status = NULL;
		enum ctl_exit x = config_change_ask(j->change, primary,
						    json_pack("{s:s}", "cmd", "status"), &status,
						    j->err, j->err_bytes);
		bool protected = status_is_replicated(status);

		runs = status_view(status).runs_guest;
		json_decref(status);
		if (x != CTL_DONE || protected)
			return x;
	} while (runs && may_ask_again(end_ns));
	set_err(j->err, j->err_bytes, -ENOTCONN,
		"a disk is attached only while the VM is protected: see 'remusctl status %s'",
		j->ctl->vm);
	return CTL_REFUSED;
}

/* ---- lines ---- */

static enum ctl_exit commit(const struct job *j)
{
	return config_change_commit(j->change, j->err, j->err_bytes);
}

/* Above the others, so that a line which is added by hand gets the next one. */
int disk_change_free_number(const struct vm_config *c)
{
	int number = vm_config_default_number(c, c->disks);

	while (number >= VM_DISKS_MAX || vm_config_stored(c, number) != NULL)
		number--;
	return number;
}

/* Has disk[index] keep its number. */
static enum ctl_exit pin(const struct job *j, unsigned int index)
{
	const struct vm_config *c = config(j);
	char written[VALUE_BYTES], value[VALUE_BYTES + 32];

	if (c->disk[index].readonly || c->disk[index].numbered)
		return CTL_DONE;
	snprintf(value, sizeof(value), "%s number=%d",
		 config_lines_value(&c->lines, "disk", index, written, sizeof(written)),
		 c->disk[index].number);
	return config_change_rewrite(j->change, "disk", index, value, j->err, j->err_bytes);
}

/* ---- the changes ---- */

static enum ctl_exit withdraw(const struct job *j)
{
	enum ctl_exit x = config_change_remove(j->change, "new_disk", 0, j->err, j->err_bytes);

	if (x == CTL_DONE)
		x = commit(j);
	return x == CTL_DONE ? follow(j, false) : x;
}

/* Nothing has been written, so the line goes again.  If that fails, status shows it. */
static enum ctl_exit give_up(const struct job *j, enum ctl_exit x)
{
	char ignored[8];

	if (x == CTL_REFUSED)
		(void)withdraw(&(struct job){ j->change, j->ctl, ignored, sizeof(ignored) });
	return x;
}

static enum ctl_exit copy(const struct job *j, const char *primary, bool named)
{
	enum ctl_exit x = until_done(j, primary, "check", NULL, deadline(j));
	char *refusal;

	if (x == CTL_DONE)
		x = follow(j, true);
	if (x != CTL_DONE)
		return give_up(j, x);
	x = await_protection(j, primary);
	if (x == CTL_DONE)
		x = until_done(j, primary, "copy", named ? "named" : NULL, UINT64_MAX);
	refusal = x == CTL_REFUSED ? strstr(j->err, NEW_REFUSED) : NULL;
	if (refusal == NULL)
		return x;
	memmove(refusal, refusal + strlen(NEW_REFUSED), strlen(refusal) - strlen(NEW_REFUSED) + 1);
	return give_up(j, x);
}

enum ctl_exit disk_change_add(struct config_change *c, const struct ctl *ctl, const char *value,
			      const char *source, char *err, size_t err_bytes)
{
	const struct job j = { c, ctl, err, err_bytes };
	char primary[VM_NAME_MAX + 1];
	enum ctl_exit x;

	snprintf(primary, sizeof(primary), "%s",
		 config_change_primary(c) != NULL ? config_change_primary(c) : "no node");
	if (source != NULL && strcmp(source, primary) != 0) {
		set_err(err, err_bytes, -EINVAL,
			"the guest runs on %s, and only that node can be the source: move it to %s "
			"first",
			primary, source);
		return CTL_REFUSED;
	}
	x = await_protection(&j, primary);
	if (x == CTL_DONE)
		x = config_change_replace(c, "new_disk", 0, value, err, err_bytes);
	if (x == CTL_DONE)
		x = commit(&j);
	if (x == CTL_DONE)
		x = copy(&j, primary, source != NULL);
	if (x == CTL_DONE)
		x = config_change_remove(c, "new_disk", 0, err, err_bytes);
	if (x == CTL_DONE)
		x = config_change_add(c, "disk", value, err, err_bytes);
	return x == CTL_DONE ? commit(&j) : x;
}

enum ctl_exit disk_change_remove(struct config_change *c, const struct ctl *ctl, unsigned int index,
				 char *err, size_t err_bytes)
{
	const struct job j = { c, ctl, err, err_bytes };
	enum ctl_exit x = CTL_DONE;

	for (unsigned int i = index + 1; x == CTL_DONE && i < config(&j)->disks; i++)
		x = pin(&j, i);
	return x == CTL_DONE ? config_change_remove(c, "disk", index, err, err_bytes) : x;
}

enum ctl_exit disk_change_withdraw(struct config_change *c, const struct ctl *ctl, char *err,
				   size_t err_bytes)
{
	return withdraw(&(struct job){ c, ctl, err, err_bytes });
}

enum ctl_exit disk_change_await(struct config_change *c, const struct ctl *ctl, char *err,
				size_t err_bytes)
{
	return follow(&(struct job){ c, ctl, err, err_bytes }, false);
}
