/* SPDX-License-Identifier: GPL-2.0-or-later */
/* definition_text.c - see definition_text.h. */
#include "definition_text.h"

#include "decide.h"

struct line {
	const char *begin, *key, *value, *end;
	size_t key_bytes; /* 0: it is no line KEY = VALUE */
};

static bool next_line(const char **rest, struct line *l)
{
	if (**rest == '\0')
		return false;
	l->begin = *rest;
	l->end = strchrnul(l->begin, '\n');
	*rest = l->end + (*l->end != '\0');
	l->key = l->begin + strspn(l->begin, " \t");
	l->key_bytes = strcspn(l->key, "= \t\n");
	l->value = l->key + l->key_bytes;
	l->value += strspn(l->value, " \t");
	if (*l->value == '=')
		l->value += 1 + strspn(l->value + 1, " \t");
	else
		l->key_bytes = 0;
	return true;
}

static bool has_key(struct text_pool *p, const struct line *l, const char *keys)
{
	return decide_one_of(pool_part(p, l->key, l->key_bytes), keys);
}

const char *definition_next(struct text_pool *p, const char **rest, const char *key)
{
	struct line l;

	while (next_line(rest, &l))
		if (l.key_bytes == strlen(key) && memcmp(l.key, key, l.key_bytes) == 0)
			return pool_trim(p, pool_part(p, l.value, (size_t)(l.end - l.value)));
	return NULL;
}

const char *definition_find(struct text_pool *p, const char *text, const char *key)
{
	return definition_next(p, &text, key);
}

const char *definition_value(struct text_pool *p, const char *text, const char *key)
{
	const char *value = definition_find(p, text, key);

	return value != NULL ? value : "";
}

/* A line gets the prefix for its kind; NULL drops it. */
static const char *sift(struct text_pool *p, const char *text, const char *keys,
			const char *with_key, const char *without_key)
{
	struct text result = { .pool = p };
	struct line l;

	while (next_line(&text, &l)) {
		const char *prefix = has_key(p, &l, keys) ? with_key : without_key;

		if (prefix != NULL)
			text_add(&result, "\n", "%s%.*s", prefix, (int)(l.end - l.begin), l.begin);
	}
	return text_end(&result);
}

const char *definition_only(struct text_pool *p, const char *text, const char *keys)
{
	return sift(p, text, keys, "", NULL);
}

const char *definition_without(struct text_pool *p, const char *text, const char *keys)
{
	return sift(p, text, keys, NULL, "");
}

const char *definition_with(struct text_pool *p, const char *text, const char *key,
			    const char *value)
{
	const char *rest = text;
	struct line l;

	while (next_line(&rest, &l))
		if (has_key(p, &l, key))
			return pool_format(p, "%.*s%s%s", (int)(l.value - text), text, value,
					   l.end);
	return pool_format(p, "%s\n%s = %s", text, key, value);
}

const char *definition_override(struct text_pool *p, const char *text, const char *lines)
{
	struct text keys = { .pool = p };
	struct line l;

	for (const char *rest = lines; next_line(&rest, &l);)
		text_add(&keys, " ", "%.*s", (int)l.key_bytes, l.key);
	return pool_format(p, "%s\n# by the resource's parameters, and of the agent\n%s",
			   sift(p, text, text_end(&keys), "# ", ""), lines);
}

const char *definition_with_port(struct text_pool *p, const char *node, const char *port)
{
	const char *colon = strrchr(node, ':');
	size_t bytes = strlen(node);

	/* The last group of an IPv6 address without brackets is no port. */
	if (colon != NULL && colon > node && colon[1 + strspn(colon + 1, DIGITS)] == '\0' &&
	    (colon[-1] == ']' || strchr(node, ':') == colon))
		bytes = (size_t)(colon - node);
	return pool_format(p, "%.*s:%s", (int)bytes, node, port);
}

const char *definition_nodes(struct text_pool *p, const char *text, const char *except)
{
	struct text nodes = { .pool = p };

	EACH_ENTRY(entry, p, text, "node") {
		const char *name = pool_part(p, entry, strcspn(entry, BLANKS));

		if (!same(name, except))
			text_add(&nodes, " ", "%s", name);
	}
	return text_end(&nodes);
}

bool definition_has_many(struct text_pool *p, const char *text)
{
	int nodes = 0;

	while (definition_next(p, &text, "node") != NULL)
		nodes++;
	return nodes > 2;
}

bool definition_shares_disks(struct text_pool *p, const char *text)
{
	EACH_ENTRY(disk, p, text, "disk") {
		const char *options = disk + strcspn(disk, BLANKS);

		if (decide_one_of("shared", options) && !decide_one_of("readonly", options))
			return true;
	}
	return false;
}
