/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * record_file.c - struct record in NAME.agent, as lines KEY=VALUE.  The last line of a key counts.
 *
 * Hooks run beside actions, so a call writes only the members that it has changed, under a lock.
 */
#include "agent_priv.h"
#include "phases.h"
#include "util.h"

enum type { FLAG, NUMBER, TIME, WORD, NODES, STRING, SCORE, STATE, TICKET };

#define WORDS_MAX 4

static const char *const promotions[WORDS_MAX] = { [NOT_DEMOTED] = "not-demoted",
						   [RESUMED] = "resumed",
						   [TOOK_OVER] = "took-over" };
static const char *const refusals[WORDS_MAX] = { [DEMOTE_REFUSED] = "demote",
						 [STOP_REFUSED] = "stop" };
static const char *const copies[WORDS_MAX] = { [GUEST_PRESERVED] = "primary",
					       [REPLICA_PRESERVED] = "backup" };

#define FIELD(key, type, member, words) { key, type, offsetof(struct record, member), words }

static const struct field {
	const char *key;
	enum type type;
	size_t offset;
	const char *const *words; /* of an enum, WORDS_MAX of them */
} fields[] = {
	FIELD("state", STATE, told.state, NULL),
	FIELD("promotion", WORD, promotion, promotions),
	FIELD("promotion_at", TIME, promotion_s, NULL),
	FIELD("refused", WORD, hold.refusal, refusals),
	FIELD("refused_at", TIME, hold.refused_s, NULL),
	FIELD("progress_told_at", TIME, hold.progress_told_s, NULL),
	FIELD("linked_at", TIME, hold.linked_s, NULL),
	FIELD("circumstances", NUMBER, hold.circumstances, NULL),
	FIELD("preferred", FLAG, hold.has_preferred, NULL),
	FIELD("wanted", NODES, hold.wanted, NULL),
	FIELD("preserved", WORD, preserved, copies),
	FIELD("preserved_why", STRING, preserved_why, NULL),
	FIELD("score", SCORE, told.score, NULL),
	FIELD("ticket", TICKET, told.ticket, NULL),
	FIELD("witnesses", STRING, told.text[TOPIC_WITNESSES], NULL),
	FIELD("unfit_kind", STRING, told.text[TOPIC_UNFIT_KIND], NULL),
	FIELD("unfit", STRING, told.text[TOPIC_UNFIT], NULL),
	FIELD("unreachable", STRING, told.text[TOPIC_UNREACHABLE], NULL),
	FIELD("disks", STRING, told.text[TOPIC_DISKS], NULL),
	FIELD("verified", STRING, told.text[TOPIC_VERIFIED], NULL),
	FIELD("options", STRING, told.text[TOPIC_OPTIONS], NULL),
	FIELD("met", STRING, told.text[TOPIC_MET], NULL),
	FIELD("bare_since", TIME, told.unprotected_s, NULL),
	FIELD("bare_date", NUMBER, told.unprotected_date, NULL),
	FIELD("numbers", TIME, told.statistics_s, NULL),
	FIELD("has_numbers", FLAG, told.has_statistics, NULL),
	FIELD("assured", TIME, told.score_checked_s, NULL),
	FIELD("looked_at_options", TIME, told.options_checked_s, NULL),
	FIELD("looked_at_leftovers", TIME, told.leftovers_checked_s, NULL),
	FIELD("tried_peer", NUMBER, told.tried_peer, NULL),
	FIELD("peer_gone", FLAG, notes.peer_is_gone, NULL),
	FIELD("ignores_button", FLAG, notes.ignores_button, NULL),
	FIELD("reload", FLAG, notes.reload_waits, NULL),
	FIELD("handover_at", TIME, notes.handover_s, NULL),
	FIELD("replaced_at", TIME, notes.peer_replaced_s, NULL),
	FIELD("stopping", NODES, notes.stopping, NULL),
	FIELD("stopping_at", TIME, notes.stopping_s, NULL),
	FIELD("useless", NODES, notes.useless_peer, NULL),
	FIELD("useless_at", TIME, notes.useless_s, NULL),
	FIELD("following", NODES, notes.following_peer, NULL),
	FIELD("following_at", TIME, notes.following_s, NULL),
	FIELD("unlinked_at", TIME, notes.unlinked_s, NULL),
	FIELD("offer_at", TIME, notes.offer_s, NULL),
	FIELD("spares_asked_at", TIME, notes.spares_asked_s, NULL),
	FIELD("judged_at", TIME, notes.judged_s, NULL),
	FIELD("constrained", FLAG, notes.is_constrained, NULL),
	FIELD("watcher", NUMBER, watcher, NULL),
	FIELD("banned_at", TIME, banned_s, NULL),
	FIELD("lacks_room_at", TIME, lacks_room_s, NULL),
	FIELD("sought_room_at", TIME, sought_room_s, NULL),
	FIELD("shows_statistics", FLAG, writes_statistics, NULL),
	FIELD("passing", NODES, passing, NULL),
	FIELD("passing_ms", NUMBER, passing_ms, NULL),
};

static const size_t bytes_of[] = {
	[FLAG] = sizeof(bool), [NUMBER] = 8,	      [TIME] = 8,
	[WORD] = sizeof(int),  [NODES] = 8,	      [STRING] = sizeof(char *),
	[SCORE] = sizeof(int), [STATE] = sizeof(int), [TICKET] = sizeof(struct claim)
};

/* ---- values ---- */

int agent_parse_score(const char *text)
{
	return same(text, "-INFINITY") ? SCORE_NEVER : (int)strtol(text, NULL, 10);
}

const char *agent_score_text(struct text_pool *p, int score)
{
	return score == SCORE_NEVER ? "-INFINITY" : pool_format(p, "%d", score);
}

/* A later version may know more states of a guest. */
enum instance_state agent_parse_state(const char *text)
{
	for (enum instance_state state = 0; state < INSTANCE_STATES; state++)
		if (same(text, ra_state_name[state]))
			return state;
	return word_number("primary", text) == 1 ? GUEST_SYNCING : INSTANCE_UNKNOWN;
}

static void parse_value(struct agent *a, const struct field *f, const char *text, void *to)
{
	int64_t n = strtoll(text, NULL, 10);

	if (f->type == FLAG)
		*(bool *)to = true;
	else if (f->type == NUMBER || f->type == TIME)
		*(int64_t *)to = n;
	else if (f->type == NODES)
		*(node_set *)to = cluster_named(&a->cluster, text);
	else if (f->type == STRING)
		*(const char **)to = pool_copy(a->pool, text);
	else if (f->type == TICKET)
		cluster_parse_ticket(&a->cluster, text, to); /* another text is told anew */
	else if (f->type == WORD)
		*(int *)to = word_index(text, f->words, WORDS_MAX);
	else
		*(int *)to = f->type == SCORE ? agent_parse_score(text) :
						(int)agent_parse_state(text);
}

static const char *value_text(struct agent *a, const struct field *f, const void *at)
{
	if (f->type == NUMBER || f->type == TIME)
		return FORMAT(a, "%" PRId64, *(const int64_t *)at);
	if (f->type == NODES)
		return cluster_names(&a->cluster, *(const node_set *)at);
	if (f->type == STRING)
		return pool_blank(a->pool, *(const char *const *)at, "\n");
	if (f->type == TICKET)
		return ra_ticket_text(&(struct turn){ .facts = &a->facts }, at);
	if (f->type == SCORE)
		return agent_score_text(a->pool, *(const int *)at);
	if (f->type == WORD)
		return f->words[*(const int *)at];
	return f->type == STATE ? ra_state_name[*(const int *)at] : "true";
}

static bool differs(const struct field *f, const struct record *a, const struct record *b)
{
	if (f->type == TICKET)
		return !ra_same_ticket(&a->told.ticket, &b->told.ticket);
	return memcmp((const char *)a + f->offset, (const char *)b + f->offset,
		      bytes_of[f->type]) != 0;
}

static void set(struct agent *a, struct record *r, const char *key, const char *value)
{
	for (const struct field *f = fields; f < fields + ARRAY_LEN(fields); f++)
		if (same(key, f->key))
			parse_value(a, f, value, (char *)r + f->offset);
}

/* ---- the file ---- */

/* A file that is as before leaves the record alone, with the changes that could not be written. */
static void read_file(struct agent *a)
{
	const char *text = agent_text(a, FILE_RECORD);

	if (text == a->record_text) /* the pool stores equal texts once */
		return;
	a->record_text = text;
	a->on_disk = (struct record){ 0 };
	EACH_ITEM(line, a->pool, text, "\n")
		if (strchr(line, '=') != NULL)
			set(a, &a->on_disk, pool_part(a->pool, line, strcspn(line, "=")),
			    strchr(line, '=') + 1);
}

void agent_load_record(struct agent *a)
{
	if (a->record_is_current)
		return;
	read_file(a);
	a->record = a->on_disk;
	a->record_is_current = true;
}

/* NULL removes the file.  A full file system has no room for a second copy. */
static bool put(struct agent *a, const char *path, const char *text)
{
	int rc = text != NULL ? a->ops->write(a->ctx, path, text, WRITE_AT_ONCE) :
				a->ops->remove(a->ctx, path);

	if (rc < 0 && text != NULL)
		rc = a->ops->write(a->ctx, path, text, WRITE_IN_PLACE);
	if (rc < 0)
		agent_log(a, LOG_WARNING, FORMAT(a, "cannot write %s: %s", path, strerror(-rc)));
	return rc == 0;
}

static void write_file(struct agent *a, const struct record *r)
{
	struct text lines = { .pool = a->pool };
	const char *text;

	for (const struct field *f = fields; f < fields + ARRAY_LEN(fields); f++)
		if (differs(f, r, &(struct record){ 0 }))
			text_add(&lines, "", "%s=%s\n", f->key,
				 value_text(a, f, (const char *)r + f->offset));
	text = text_end(&lines);
	a->record_is_lost = !put(a, agent_path(a, FILE_RECORD),
				 text[0] != '\0' ? FORMAT(a, "format=2\n%s", text) : NULL);
	a->record_text = agent_text(a, FILE_RECORD);
}

bool agent_store_record(struct agent *a)
{
	const struct field *f = fields, *end = fields + ARRAY_LEN(fields);
	struct record before = a->on_disk, merged;

	while (f < end && !differs(f, &a->record, &before))
		f++;
	if (f == end)
		return !a->record_is_lost;
	/* A holder that hangs must not keep an action from its work. */
	(void)a->ops->lock(a->ctx, LOCK_RECORDS, agent_path(a, FILE_RECORDS), 1);
	read_file(a);
	for (merged = a->on_disk; f < end; f++)
		if (differs(f, &a->record, &before))
			memcpy((char *)&merged + f->offset, (char *)&a->record + f->offset,
			       bytes_of[f->type]);
	write_file(a, &merged);
	a->ops->unlock(a->ctx, LOCK_RECORDS);
	a->record = a->on_disk = merged;
	return !a->record_is_lost;
}
