/* SPDX-License-Identifier: GPL-2.0-or-later */
/* fitness.c - see fitness.h. */
#include "fitness.h"

#include <errno.h>
#include <qb/qblog.h>
#include <stdio.h>
#include <string.h>

#include "env.h"
#include "util.h"

#define PRIMARY (1u << ROLE_PRIMARY)
#define BACKUP (1u << ROLE_BACKUP)

/* The loop itself makes the checks of a second, and a remusd whose loop stands still loses its link.
 * An age of 0 is for a verdict that comes with each checkpoint. */
static const struct row {
	const char *name;
	unsigned int roles;
	uint32_t max_age_s;
	const char *if_overdue;
	bool spoils_replica; /* on the primary it speaks against a switchover */
} rows[FITNESS_CHECKS] = {
	[FITNESS_ACTIVATION] = { "standby", BACKUP, 1, NULL, false },
	[FITNESS_HARDWARE] = { "hardware", PRIMARY | BACKUP, 1, NULL, true },
	[FITNESS_TRACKER] = { "tracker", PRIMARY, 0, NULL, true },
	[FITNESS_MEMORY] = { "memory", PRIMARY, 0, NULL, true },
	[FITNESS_DISKS] = { "disks", PRIMARY | BACKUP, 120, "the disk store does not respond",
			    false },
	[FITNESS_VERIFY] = { "verify", PRIMARY | BACKUP, 1, NULL, true },
	[FITNESS_IMAGES] = { "images", PRIMARY, 60, NULL, true },
	[FITNESS_SETTINGS] = { "settings", PRIMARY, 1, NULL, true },
	[FITNESS_NETWORK] = { "network", BACKUP, 1, NULL, false },
	[FITNESS_FENCING] = { "fencing", PRIMARY, 1, NULL, false },
	[FITNESS_RESERVE] = { "reserve", BACKUP, 1, NULL, false },
	[FITNESS_QEMU] = { "qemu", BACKUP, 180, NULL, false }, /* each trial starts one */
	[FITNESS_TRIAL] = { "trial", BACKUP, 180, "no trial ends in time: see the log of remusd",
			    false },
	[FITNESS_SHARED] = { "shared", BACKUP, 30, "a shared disk does not respond on this node",
			     false },
	[FITNESS_KEY] = { "key", PRIMARY | BACKUP, 5, NULL, false },
	[FITNESS_AUDIT] = { "audit", PRIMARY, 1800, "see MEMORY AUDIT in remusctl(8)", false },
	[FITNESS_WITNESSES] = { "witnesses", BACKUP, 5, NULL, false },
};

/* Only bytes that the wire takes, so that both nodes show the same text. */
static void make_line(char line[FITNESS_LINE_BYTES], const char *node, const char *why)
{
	line[0] = '\0';
	if (why[0] != '\0')
		snprintf(line, FITNESS_LINE_BYTES, "%.*s: %.*s", WIRE_NAME_MAX, node, WIRE_TEXT_MAX,
			 why);
	replace_unprintable(line, strlen(line));
}

static void update(const struct env *env, char line[FITNESS_LINE_BYTES], const char *node,
		   const char *why)
{
	char now[FITNESS_LINE_BYTES];

	make_line(now, node, why);
	if (strcmp(now, line) == 0)
		return;
	if (now[0] != '\0')
		qb_log(LOG_ERR, "%s: check failed on %s", env->cfg->name, now);
	else
		qb_log(LOG_NOTICE, "%s: resolved on %s", env->cfg->name, line);
	snprintf(line, FITNESS_LINE_BYTES, "%s", now);
}

void fitness_set(struct env *env, enum fitness_check check, const char *why)
{
	fitness_set_aged(env, check, why, 0);
}

void fitness_set_as(struct env *env, enum fitness_check check, enum unfit_kind kind,
		    const char *why)
{
	fitness_set(env, check, why);
	if (why[0] != '\0')
		env->fitness.kind[check] = kind;
}

void fitness_set_aged(struct env *env, enum fitness_check check, const char *why, uint64_t age_ms)
{
	const struct row *row = &rows[check];
	uint64_t now = now_boot_ms();
	char overdue[WIRE_TEXT_MAX];

	if (why[0] == '\0' && row->if_overdue != NULL && age_ms > row->max_age_s * UINT64_C(1000)) {
		snprintf(overdue, sizeof(overdue), "the check '%s' is more than %u s old: %s",
			 row->name, row->max_age_s, row->if_overdue);
		why = overdue;
	}
	env->fitness.checked_ms[check] = now - min_u64(age_ms, now);
	env->fitness.kind[check] = why[0] != '\0' ? UNFIT_FOR_TAKEOVER : UNFIT_NOT;
	update(env, env->fitness.line[check], env_self(env)->name, why);
}

static uint64_t age_of(const struct env *env, enum fitness_check check)
{
	uint64_t checked_ms = env->fitness.checked_ms[check];

	return checked_ms == 0 || rows[check].max_age_s == 0 ? 0 : now_boot_ms() - checked_ms;
}

void fitness_expire(struct env *env, enum fitness_check check)
{
	if (env->fitness.line[check][0] == '\0')
		fitness_set_aged(env, check, "", age_of(env, check));
}

json_t *fitness_to_json(const struct env *env, enum vm_role role)
{
	json_t *all = json_object();

	for (enum fitness_check i = 0; i < FITNESS_CHECKS; i++)
		if ((rows[i].roles & 1u << role) != 0)
			json_object_set_new(all, rows[i].name,
					    json_pack("{s:b, s:I, s:i}", "passes",
						      env->fitness.line[i][0] == '\0', "age_s",
						      (json_int_t)(age_of(env, i) / 1000),
						      "max_age_s", (int)rows[i].max_age_s));
	return all;
}

/* The primary's disks were changed under it, which explains a failed verification on both nodes. */
static bool primary_is_at_fault(const struct env *env, enum vm_role role,
				const struct fitness_link *l)
{
	return (role == ROLE_PRIMARY ? env->fitness.kind[FITNESS_DISKS] : l->received_kind) ==
	       UNFIT_DISKS_CHANGED;
}

struct failed_check {
	enum unfit_kind kind;
	const char *line, *node;
};

static struct failed_check own_failure(const struct env *env, enum vm_role role,
				       const struct fitness_link *l)
{
	for (int i = 0; i < FITNESS_CHECKS; i++) {
		if ((rows[i].roles & 1u << role) == 0)
			continue;
		if (i == FITNESS_VERIFY && primary_is_at_fault(env, role, l))
			continue;
		if (env->fitness.line[i][0] != '\0')
			return (struct failed_check){ env->fitness.kind[i], env->fitness.line[i],
						      env_self(env)->name };
	}
	return (struct failed_check){ UNFIT_NOT, "", "" };
}

void fitness_link_reset(struct fitness_link *l)
{
	*l = (struct fitness_link){};
}

void fitness_send(const struct env *env, enum vm_role role, struct fitness_link *l, struct conn *c)
{
	struct failed_check own = own_failure(env, role, l);
	struct wire_fitness m = { .kind = (uint8_t)own.kind };
	const char *why = own.line;
	uint8_t frame[WIRE_SMALL_MAX];

	if (why[0] != '\0')
		why += strlen(env_self(env)->name) + strlen(": ");
	if (c == NULL || strcmp(why, l->sent) == 0)
		return;
	snprintf(m.text, sizeof(m.text), "%s", why);
	if (conn_send(c, frame, wire_put_fitness(frame, &m)) == 0)
		snprintf(l->sent, sizeof(l->sent), "%s", m.text);
}

int fitness_receive(const struct env *env, struct fitness_link *l, const uint8_t *payload,
		    size_t len)
{
	struct wire_fitness m;

	if (wire_get_fitness(payload, len, &m) < 0)
		return -EBADMSG;
	update(env, l->received, env_peer(env)->name, m.text);
	if (m.kind == UNFIT_NOT)
		l->received_kind = m.text[0] == '\0' ? UNFIT_NOT : UNFIT_FOR_TAKEOVER;
	else
		l->received_kind = m.kind < UNFIT_KINDS ? m.kind : UNFIT_FOR_TAKEOVER;
	return 0;
}

static struct failed_check reported_failure(const struct env *env, enum vm_role role,
					    const struct fitness_link *l)
{
	struct failed_check own = own_failure(env, role, l);

	if (unfit_for_switchover(own.kind) || l->received_kind == UNFIT_NOT)
		return own;
	return (struct failed_check){ l->received_kind, l->received, env_peer(env)->name };
}

const char *fitness_unfit(const struct env *env, enum vm_role role, const struct fitness_link *l)
{
	return reported_failure(env, role, l).line;
}

bool fitness_refuses_guest(const struct env *env, const struct fitness_link *l)
{
	return unfit_for_switchover(own_failure(env, ROLE_BACKUP, l).kind);
}

const char *fitness_obstacle(const struct env *env, const struct fitness_link *l)
{
	const char *theirs = unfit_for_switchover(l->received_kind) ? l->received : "";

	/* The backup may not know of that yet. */
	if (primary_is_at_fault(env, ROLE_PRIMARY, l) && l->received_kind == UNFIT_DISKS_DIFFER)
		theirs = "";
	for (enum fitness_check check = 0; theirs[0] == '\0' && check < FITNESS_CHECKS; check++) {
		if (!rows[check].spoils_replica)
			continue;
		if (check == FITNESS_VERIFY && primary_is_at_fault(env, ROLE_PRIMARY, l))
			continue;
		if (unfit_for_switchover(env->fitness.kind[check]))
			return env->fitness.line[check];
	}
	return theirs;
}

void fitness_view(const struct env *env, enum vm_role role, const struct fitness_link *l,
		  struct vm_status *st)
{
	struct failed_check failed = reported_failure(env, role, l);

	st->unfit = failed.line;
	st->unfit_node = failed.node;
	st->unfit_kind = failed.kind;
	if ((st->unfit[0] != '\0' || l->untried) && st->state == STATE_PROTECTED)
		st->state = STATE_SYNCING;
	if (st->reason == NULL || st->reason[0] == '\0')
		st->reason = st->unfit[0] != '\0' ? st->unfit : env->fitness.line[FITNESS_NETWORK];
	if (st->reason[0] == '\0' && l->untried)
		st->reason =
			"the backup has yet to load a checkpoint on trial, or to try its network";
}
