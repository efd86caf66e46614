/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * unit.c - starts remusd.  Under systemd it runs as remusd@NAME.service, which has its confinement,
 * its place in the host's shutdown and its OOM settings.
 *
 * The agent only starts the unit.  It stops remusd through its channel, which needs no systemd.  The
 * unit's side of F_UNIT and F_RESTARTING is src/remusd-unit.
 */
#include "agent_priv.h"

/* How long systemd may take for a reply, and for a start, which can wait for the unit's stop. */
#define SYSTEMD_S 5
#define UNIT_START_S 15

#define SILENT "systemd does not answer"

/* The last two come with why. */
enum unit_start { UNIT_RUNS, UNIT_FAILED, UNIT_UNUSABLE };

bool ra_has_systemd(struct agent *a)
{
	return ra_path_exists(a, "/run/systemd/system"); /* sd_booted(3) */
}

static const char *unit(struct agent *a)
{
	return ra_text(a, "remusd@%s.service", a->name);
}

/* NULL: no answer. */
static const char *property(struct agent *a, const char *name)
{
	const struct agent_program show = {
		.argv = WORDS("systemctl", "show", "--value", ra_text(a, "--property=%s", name),
			      unit(a)),
		.timeout_s = SYSTEMD_S,
	};
	const char *value;

	return ra_run(a, show, &value) == 0 ? value : NULL;
}

static bool write_unit_file(struct agent *a, const char *state, const char *more)
{
	return ra_write(a, F_UNIT,
			ra_text(a, "REMUSD_AGENT=%s\nREMUSD_RESOURCE=%s%s", state, a->resource,
				more));
}

/* From here on the unit does not start while the VM is Pacemaker's resource.  That includes a start
 * that systemd carries out late. */
void ra_close_unit(struct agent *a)
{
	if (ra_has_systemd(a) && !write_unit_file(a, "stopped", ""))
		ra_remove(a, F_UNIT);
}

/* The unit is ordered before pacemaker.service, so an ordinary start would wait for a stop of
 * Pacemaker, which waits for this agent (systemd.unit(5), Before=).  During the host's shutdown it
 * would be refused.  pacemaker.service itself is ordered after all that the unit needs. */
static bool request_start(struct agent *a)
{
	const struct agent_program start = {
		.argv = WORDS("systemctl", "start", "--job-mode=ignore-dependencies", unit(a)),
		.timeout_s = UNIT_START_S,
		.errors = true,
	};
	const char *output;

	return ra_run(a, start, &output) == 0 ||
	       ra_because(a, "%s", output[0] != '\0' ? output : SILENT);
}

static bool may_use_unit(struct agent *a)
{
	const char *command = property(a, "ExecStart");

	if (command == NULL)
		return ra_because(a, SILENT);
	if (strstr(command, "REMUSD_OPTIONS") == NULL)
		return ra_because(a, "the unit is missing or masked, or its ExecStart= lacks "
				     "$REMUSD_OPTIONS");
	return write_unit_file(a, "started",
			       ra_text(a, "\nREMUSD_OPTIONS=-c %s --node %s",
				       ra_path(a, F_EFFECTIVE), a->self));
}

/* remusd leaves its reason as the unit's status text, unless it crashes. */
static enum unit_start unit_failure(struct agent *a)
{
	const char *text = property(a, "StatusText");

	a->why = text != NULL && text[0] != '\0' ?
			 text :
			 ra_text(a, "%s has failed: see journalctl -u %s", unit(a), unit(a));
	return UNIT_FAILED;
}

static enum unit_start start_unit(struct agent *a)
{
	if (!may_use_unit(a) || (!request_start(a) && ra_nothing_here(a)))
		return UNIT_UNUSABLE;
	for (; !ra_status_within(a, 1); ra_sleep(a, 100)) {
		const char *state = property(a, "ActiveState");

		if (state == NULL || state[0] == '\0') {
			a->why = SILENT;
			if (ra_nothing_here(a))
				return UNIT_UNUSABLE;
		} else if (same(state, "failed")) {
			return unit_failure(a);
		} else if (same(state, "inactive") && !request_start(a)) {
			/* systemd had not yet noticed the end of the previous remusd. */
			return UNIT_UNUSABLE;
		}
	}
	return UNIT_RUNS;
}

/* Without its unit a VM is less safe, but a preserved guest must resume in any case (S10). */
bool ra_run_remusd(struct agent *a)
{
	const struct agent_program remusd = {
		.argv = WORDS("remusd", "-c", ra_path(a, F_EFFECTIVE), "--node", a->self, a->name),
		.errors = true,
		.daemon = true,
	};
	const char *output;

	if (ra_has_systemd(a)) {
		enum unit_start result = start_unit(a);

		if (result != UNIT_UNUSABLE)
			return result == UNIT_RUNS;
		ra_log(a, LOG_WARNING,
		       "starting remusd outside %s, without confinement or OOM protection: %s (fix "
		       "that, then remusctl keep %s)",
		       unit(a), a->why, a->name);
		ra_close_unit(a);
	}
	if (ra_run(a, remusd, &output) == 0)
		return true;
	a->why = "remusd has failed without a message";
	EACH_ITEM(line, a->pool, output, "\n")
		a->why = line;
	return false;
}

bool ra_await_remusd(struct agent *a, int64_t end)
{
	while (!ra_status(a))
		if (!ra_wait(a, end, POLL_MS)) {
			(void)ra_fail_until_cleanup(
				a, OCF_ERR_GENERIC,
				ra_text(a,
					"remusd of %s was started, but does not answer: "
					"see its messages in the system log",
					a->name)); /* the caller returns the code */
			return false;
		}
	ra_remove(a, F_RESTARTING);
	return true;
}

/* The definition is good.  What else is missing may come, such as memory or an address that this
 * node gets late; and Pacemaker does not try a failed start again. */
bool ra_start_remusd(struct agent *a)
{
	int64_t end = ra_now(a) + a->timeout_s - 5;

	while (!ra_run_remusd(a))
		if (!ra_wait(a, end, 1000)) {
			(void)ra_fail_until_cleanup(a, OCF_ERR_GENERIC,
						    a->why); /* the caller returns the code */
			return false;
		}
	return ra_await_remusd(a, end);
}
