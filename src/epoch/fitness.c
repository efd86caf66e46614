/* SPDX-License-Identifier: GPL-2.0-or-later */
/* fitness.c - see fitness.h. */
#include "fitness.h"

#include <errno.h>
#include <qb/qblog.h>
#include <stdio.h>
#include <string.h>

#include "env.h"
#include "handshake.h"
#include "util.h"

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
	update(env, env->fitness.line[check], env_self(env)->name, why);
}

/* The primary's disks were changed under it, which explains a failed verification on both nodes. */
static bool primary_is_at_fault(const struct env *env, enum vm_role role,
				const struct fitness_link *l)
{
	const char *line = role == ROLE_PRIMARY ? env->fitness.line[FITNESS_DISKS] : l->received;
	const char *why = strchr(line, ' ');

	return why != NULL && strncmp(why, " disks: ", strlen(" disks: ")) == 0;
}

static const char *own_line(const struct env *env, enum vm_role role, const struct fitness_link *l)
{
	for (int i = 0; i < FITNESS_CHECKS; i++) {
		if (role == ROLE_PRIMARY && (i == FITNESS_ACTIVATION || i == FITNESS_NETWORK))
			continue;
		if (i == FITNESS_VERIFY && primary_is_at_fault(env, role, l))
			continue;
		if (env->fitness.line[i][0] != '\0')
			return env->fitness.line[i];
	}
	return "";
}

void fitness_link_reset(struct fitness_link *l, uint32_t capabilities)
{
	*l = (struct fitness_link){ .agreed = (capabilities & HANDSHAKE_CAP_FITNESS) != 0 };
}

void fitness_send(const struct env *env, enum vm_role role, struct fitness_link *l, struct conn *c)
{
	const char *why = own_line(env, role, l);
	uint8_t frame[WIRE_SMALL_MAX];
	struct wire_fitness m;

	if (why[0] != '\0')
		why += strlen(env_self(env)->name) + strlen(": ");
	if (c == NULL || !l->agreed || strcmp(why, l->sent) == 0)
		return;
	snprintf(m.text, sizeof(m.text), "%s", why);
	if (conn_send(c, frame, wire_put_fitness(frame, &m)) == 0)
		snprintf(l->sent, sizeof(l->sent), "%s", m.text);
}

int fitness_receive(const struct env *env, struct fitness_link *l, const uint8_t *payload,
		    size_t len)
{
	struct wire_fitness m;

	if (!l->agreed || wire_get_fitness(payload, len, &m) < 0)
		return -EBADMSG;
	update(env, l->received, env_peer(env)->name, m.text);
	return 0;
}

const char *fitness_unfit(const struct env *env, enum vm_role role, const struct fitness_link *l)
{
	const char *own = own_line(env, role, l);

	return own[0] != '\0' ? own : l->received;
}

const char *fitness_obstacle(const struct env *env, const struct fitness_link *l)
{
	static const enum fitness_check spoil_the_replica[] = {
		FITNESS_HARDWARE, FITNESS_TRACKER, FITNESS_MEMORY, FITNESS_VERIFY, FITNESS_IMAGES,
	};
	const char *theirs = l->received;

	/* The backup may not know of that yet, or be of 0.2.0.  The texts are vm_verify.c's. */
	if (primary_is_at_fault(env, ROLE_PRIMARY, l) &&
	    (strstr(theirs, ": the disks differ") != NULL ||
	     strstr(theirs, ": verification found") != NULL))
		theirs = "";
	for (size_t i = 0; theirs[0] == '\0' && i < ARRAY_LEN(spoil_the_replica); i++) {
		enum fitness_check check = spoil_the_replica[i];

		if (check == FITNESS_VERIFY && primary_is_at_fault(env, ROLE_PRIMARY, l))
			continue;
		if (env->fitness.line[check][0] != '\0')
			return env->fitness.line[check];
	}
	return theirs;
}

void fitness_view(const struct env *env, enum vm_role role, const struct fitness_link *l,
		  struct vm_status *st)
{
	st->unfit = fitness_unfit(env, role, l);
	if (st->unfit[0] != '\0' && st->state == STATE_PROTECTED)
		st->state = STATE_SYNCING;
	if (st->reason == NULL || st->reason[0] == '\0')
		st->reason = st->unfit[0] != '\0' ? st->unfit : env->fitness.line[FITNESS_NETWORK];
}
