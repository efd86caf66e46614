/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * remusd_ask.c - one question to a machine's remusd, and what to do when there
 * is no answer.
 */
#include <errno.h>
#include <limits.h>
#include <string.h>
#include <unistd.h>

#include "config_names.h"
#include "ipc.h"
#include "near_name.h"
#include "node/remote/remote.h"
#include "remusd_ask.h"
#include "util.h"

static enum ctl_exit exit_of_connect(int rc)
{
	if (rc == -EACCES)
		return CTL_REFUSED;
	/* Also after a timeout: connected to nothing yet, so nothing was asked. */
	return ipc_is_shortage(rc) ? CTL_CANNOT_ASK : CTL_NO_ANSWER;
}

static enum ctl_exit exit_of_call(int rc)
{
	if (rc == 0)
		return CTL_DONE;
	return rc == -EMSGSIZE ? CTL_USAGE : CTL_OUTCOME_UNKNOWN;
}

/* A definition that is called nearly like `vm`. */
static bool find_near(const struct ctl *ctl, const char *vm, char near[256])
{
	CONFIG_NAMES(names, ctl->config_dir);
	bool found = false;

	for (int i = 0; !found && i < names.n; i++) {
		snprintf(near, 256, "%s", names.of[i]->d_name);
		found = near_name(vm, near);
	}
	return found;
}

/* A stopped remusd and a mistyped name look the same to who only connects. */
static void next_step(const struct ctl *ctl, const char *vm, int rc, char *err,
		      size_t err_bytes)
{
	size_t n = strlen(err);
	char path[PATH_MAX], near[256];

	snprintf(path, sizeof(path), "%s/%s.conf", ctl->config_dir, vm);
	err += n;
	err_bytes -= n;
	switch (rc) {
	case -ENOENT:
		if (access(path, F_OK) == 0)
			snprintf(err, err_bytes,
				 ": start it with 'systemctl start remusd@%s', or let Pacemaker do "
				 "it if it manages the VM", vm);
		else if (find_near(ctl, vm, near))
			snprintf(err, err_bytes, ", and there is no %s: did "
				 "you mean %s?", path, near);
		else
			snprintf(err, err_bytes,
				 ", and there is no %s: 'remusctl list' shows the VMs", path);
		break;
	case -ETIMEDOUT:
		snprintf(err, err_bytes, ": see 'journalctl -t remusd'");
		break;
	case -EACCES:
		snprintf(err, err_bytes,
			 ": run this as root, or as a member of the group in the VM's "
			 "configuration");
		break;
	default:
		break;
	}
}

enum ctl_exit ctl_ask(const struct ctl *ctl, const char *vm,
		      const json_t *request, int timeout_ms, json_t **reply,
		      char *err, size_t err_bytes)
{
	uint64_t begin = now_mono_ns(), used_ms;
	struct ipc_client *c;
	size_t n;
	int rc;

	*reply = NULL;
	if (ctl->remote != NULL)
		return remote_ask(ctl->remote, request, timeout_ms, reply, err, err_bytes);
	rc = ipc_connect(&c, vm, timeout_ms, err, err_bytes);
	if (rc < 0) {
		next_step(ctl, vm, rc, err, err_bytes);
		return exit_of_connect(rc);
	}
	used_ms = (now_mono_ns() - begin) / 1000000u;
	timeout_ms = used_ms < (uint64_t)timeout_ms
			     ? timeout_ms - (int)used_ms
			     : 0;
	rc = ipc_call(c, request, timeout_ms, reply, err, err_bytes);
	ipc_disconnect(c);
	json_clean(*reply);
	if (exit_of_call(rc) == CTL_OUTCOME_UNKNOWN) {
		n = strlen(err);
		snprintf(err + n, err_bytes - n, ": see 'remusctl status %s'",
			 vm);
	}
	return exit_of_call(rc);
}

enum ctl_exit ctl_request(const struct ctl *ctl, json_t *request, json_t **reply, char *err,
			  size_t err_bytes)
{
	enum ctl_exit x;

	if (request == NULL) {
		set_err(err, err_bytes, -ENOMEM, "out of memory");
		return CTL_REFUSED;
	}
	x = ctl_ask(ctl, ctl->vm, request, ctl->timeout_ms, reply, err,
		    err_bytes);
	json_decref(request);
	if (x == CTL_DONE && !remusd_reply_of(*reply).ok) {
		set_err(err, err_bytes, -EIO, "%s",
			remusd_reply_of(*reply).error);
		if (remusd_reply_of(*reply).unknown_command)
			set_err(err, err_bytes, -EIO,
				"its remusd is too old to support %s: 'systemctl restart "
				"remusd@%s' starts the new one, and preserves the guest; under "
				"Pacemaker, use 'remusctl keep %s'",
				ctl->cmd, ctl->vm, ctl->vm);
		x = CTL_REFUSED;
	}
	return x;
}
