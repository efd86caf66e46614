/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * remusctl_do.c - the commands that a remusd carries out: the request, its reply
 * as text, and what comes next.
 */
#include <inttypes.h>
#include <errno.h>
#include <string.h>
#include <time.h>

#include "archive/last_inquiry.h"
#include "archive/schedule/schedule.h"
#include "change/change.h"
#include "change/config_next.h"
#include "compression.h"
#include "inspect/standing.h"
#include "command/remusd_replies.h"
#include "recover_policy.h"
#include "remusctl.h"
#include "util.h"
#include "vm_config.h"

/* With --json the reply is the output. */
static enum ctl_exit ask(const struct ctl *ctl, json_t *request,
			 json_t **reply, char *err, size_t err_bytes)
{
	enum ctl_exit x = ctl_request(ctl, request, reply, err, err_bytes);

	if (x == CTL_DONE && cli.json)
		ctl_print_json(*reply);
	return x;
}

enum ctl_exit ctl_status(const struct ctl *ctl, char *err, size_t err_bytes)
{
	json_t *reply = NULL;
	enum ctl_exit x = ask(ctl, json_pack("{s:s}", "cmd", "status"), &reply,
			      err, err_bytes);

	if (x == CTL_DONE && cli.shell)
		show_shell(stdout, reply);
	else if (x == CTL_DONE && !cli.json)
		show_status(stdout, reply);
	if (x == CTL_DONE && !cli.json && !cli.shell && ctl->remote != NULL &&
	    standing_is_spare(ctl->config_dir, ctl->vm))
		printf("  %-10s a spare\n", "this node");
	if (x == CTL_DONE && !cli.json && !cli.shell) {
		json_t *schedule = schedule_json(ctl->config_dir, ctl->vm);

		if (schedule != NULL)
			printf("  %-10s %s\n", "archives", show_str(schedule, "text"));
		json_decref(schedule);
		show_cluster_rows(stdout, reply);
	}
	json_decref(reply);
	return x;
}

/* "web: checkpoint: done, epoch 12" */
static void print_done(const struct ctl *ctl, const json_t *reply)
{
	const struct remusd_reply r = remusd_reply_of(reply);
	char took[32];

	printf("%s: %s: done", ctl->vm, ctl->cmd);
	if (json_object_get(reply, "epoch") != NULL)
		printf(", epoch %" PRIu64, r.epoch);
	if (json_object_get(reply, "took_us") != NULL)
		printf(" in %s", show_us(r.took_us, took,
					 sizeof(took)));
	if (*r.message != '\0')
		printf(": %s", r.message);
	putchar('\n');
}

void ctl_print_reply(const struct ctl *ctl, const json_t *reply)
{
	if (cli.json)
		ctl_print_json(reply);
	else
		print_done(ctl, reply);
}

static enum ctl_exit do_request(const struct ctl *ctl, json_t *request,
				char *err, size_t err_bytes)
{
	json_t *reply = NULL;
	enum ctl_exit x = ctl_request(ctl, request, &reply, err, err_bytes);

	if (x == CTL_DONE)
		ctl_print_reply(ctl, reply);
	json_decref(reply);
	return x;
}

static enum ctl_exit protect_and_wait(const struct ctl *ctl, json_t *request,
				      char *err, size_t err_bytes)
{
	json_t *reply = NULL;
	enum ctl_exit x = ctl_request(ctl, request, &reply, err, err_bytes);

	json_decref(reply);
	if (x != CTL_DONE)
		return x;
	x = protection_await(ctl, &reply, err, err_bytes);
	return ctl_report_protected(ctl, x, reply);
}

/* After a handover the guest runs nowhere until somebody says so. */
static void print_where_to_activate(const struct ctl *ctl)
{
	json_t *s = NULL;
	char err[256];

	if (ctl_request(ctl, json_pack("{s:s}", "cmd", "status"), &s, err,
			sizeof(err)) == CTL_DONE && !status_view(s).link_up)
		printf("%s: runs nowhere until 'remusctl activate %s' on %s\n",
		       ctl->vm, ctl->vm, remusd_status_of(s).peer);
	json_decref(s);
}

static enum ctl_exit request_patiently(const struct ctl *ctl, json_t *request, char *err,
				      size_t err_bytes)
{
	struct ctl patient = *ctl;

	patient.timeout_ms = ctl_long_timeout_ms(ctl);
	return do_request(&patient, request, err, err_bytes);
}

enum ctl_exit ctl_action(const struct ctl *ctl, char *err, size_t err_bytes)
{
	json_t *request = json_pack("{s:s}", "cmd", ctl->cmd);
	enum ctl_exit x;

	if (request != NULL && cli.peer_is_dead)
		json_object_set_new(request, "peer_is_dead", json_true());
	if (request != NULL && cli.peer_is_dead && !cli.unattended)
		json_object_set_new(request, "attended", json_true());
	if (request != NULL && cli.accept_data_loss)
		json_object_set_new(request, "accept_data_loss", json_true());
	if (request != NULL && cli.unattended)
		json_object_set_new(request, "unattended", json_true());
	if (request != NULL && cli.on)
		json_object_set_new(request, "on", json_true());
	if (request != NULL && cli.force)
		json_object_set_new(request, "force", json_true());
	if (request != NULL && cli.end)
		json_object_set_new(request, "end", json_true());
	if (request != NULL && cli.generation_above > 0)
		json_object_set_new(request, "generation_above",
				    json_integer((json_int_t)
						 cli.generation_above));
	if (cli.wait)
		return protect_and_wait(ctl, request, err, err_bytes);
	/* The agent has less time, and looks at the status afterwards. */
	if (cli.end || (strcmp(ctl->cmd, "start") == 0 && !cli.unattended))
		return request_patiently(ctl, request, err, err_bytes);
	x = do_request(ctl, request, err, err_bytes);
	if (x == CTL_DONE && !cli.json && strcmp(ctl->cmd, "demote") == 0)
		print_where_to_activate(ctl);
	return x;
}

enum ctl_exit ctl_start(const struct ctl *ctl, char *err, size_t err_bytes)
{
	if (!cli.unattended && !cli.accept_data_loss && ctl_is_served(ctl->config_dir) &&
	    ctl_check_forgotten(ctl, err, err_bytes) < 0)
		return CTL_REFUSED;
	config_next_take(ctl, cli.peer_is_dead);
	return ctl_action(ctl, err, err_bytes);
}

/* The other node may still go on from it. */
static void print_how_to_boot(const struct ctl *ctl)
{
	json_t *s = NULL;
	char err[256];

	if (ctl_request(ctl, json_pack("{s:s}", "cmd", "status"), &s, err, sizeof(err)) == CTL_DONE &&
	    status_view(s).ticket == SEEN_TICKET_PROTECTED)
		printf("%s: %s%s to boot it again: remusctl start %s --peer-is-dead\n", ctl->vm,
		       remusd_status_of(s).peer,
		       *remusd_status_of(s).last_writes == '\0' ?
			       " still holds its last checkpoint; only if it has not resumed that," :
			       " may start it too; only if it does not run the guest,",
		       ctl->vm);
	json_decref(s);
}

enum ctl_exit ctl_shutdown(const struct ctl *ctl, char *err, size_t err_bytes)
{
	enum ctl_exit x;

	if (screen_is(stderr))
		fprintf(stderr,
			"%s: waiting for the guest to power down; Ctrl-C does not cancel the "
			"shutdown\n",
			ctl->vm);
	x = request_patiently(ctl, json_pack("{s:s}", "cmd", "shutdown"), err, err_bytes);
	if (x == CTL_DONE && !cli.json)
		print_how_to_boot(ctl);
	return x;
}

/* One key=value into the request.  remusd checks the value too; doing it here
 * makes a mistake a usage error whether or not a remusd answers. */
static int add_setting(json_t *request, const char *word, char *err,
		       size_t err_bytes)
{
	enum compression c;
	char **programs;
	uint32_t ms;
	bool adapts;

	if (strncmp(word, "interval=", 9) == 0) {
		if (parse_interval(word + 9, &ms, &adapts) < 0)
			return set_err(err, err_bytes, -EINVAL,
				       "interval must be a time from %dms to %dms, or auto, not "
				       "'%s'", VM_INTERVAL_MS_MIN,
				       VM_INTERVAL_MS_MAX, word + 9);
		return json_object_set_new(request, "interval",
					   json_string(word + 9));
	}
	if (strncmp(word, "compression=", 12) == 0) {
		if (compression_from_str(word + 12, &c) < 0)
			return set_err(err, err_bytes, -EINVAL,
				       "compression must be one of " COMPRESSION_NAMES ", not '%s'",
				       word + 12);
		return json_object_set_new(request, "compression",
					   json_string(word + 12));
	}
	if (strncmp(word, "recover=", 8) == 0) {
		if (recover_words_read(&programs, word + 8, err, err_bytes) < 0)
			return -EINVAL;
		free_words(programs);
		return json_object_set_new(request, "recover", json_string(word + 8));
	}
	if (strncmp(word, "peer=", 5) == 0) {
		if (json_object_set_new(request, "peer", json_string(word + 5)) < 0)
			return set_err(err, err_bytes, -EINVAL, "peer must be the name of a node");
		return 0;
	}
	return set_err(err, err_bytes, -EINVAL,
		       "'%s' cannot be set: use interval=TIME, peer=NODE, recover=PROGRAMS or "
		       "compression=" COMPRESSION_NAMES, word);
}

enum ctl_exit ctl_set(const struct ctl *ctl, char *err, size_t err_bytes)
{
	json_t *request = json_pack("{s:s}", "cmd", "set");

	if (cli.n_more == 0) {
		json_decref(request);
		set_err(err, err_bytes, -EINVAL,
			"set needs interval=TIME, peer=NODE, recover=PROGRAMS or "
			"compression=" COMPRESSION_NAMES);
		return CTL_USAGE;
	}
	for (int i = 0; i < cli.n_more; i++) {
		if (add_setting(request, cli.more[i], err, err_bytes) < 0) {
			json_decref(request);
			return CTL_USAGE;
		}
	}
	return do_request(ctl, request, err, err_bytes);
}
