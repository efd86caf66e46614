/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * definition_text.h - lines KEY = VALUE, as in remus.conf(5) and in the agent's files.  Pure.
 *
 * The agent does not parse a definition: it must also serve a remusd of another version, and a file
 * that is wrong.  `keys` are separated by blanks, and no result ends with a newline.
 */
#ifndef REMUS_DEFINITION_TEXT_H
#define REMUS_DEFINITION_TEXT_H

#include "agent/text_pool.h"

/* The value of the next line of *rest with this key; NULL: there is none. */
const char *definition_next(struct text_pool *p, const char **rest, const char *key);
/* NOLINTBEGIN(bugprone-macro-parentheses): the argument is a name to declare */
#define EACH_ENTRY(entry, pool, text, key)              \
	for (const char *entry##_rest = (text), *entry; \
	     (entry = definition_next(pool, &entry##_rest, key)) != NULL;)
/* NOLINTEND(bugprone-macro-parentheses) */
/* That of the first one, or NULL. */
const char *definition_find(struct text_pool *p, const char *text, const char *key);
/* The same with "" for none. */
const char *definition_value(struct text_pool *p, const char *text, const char *key);

const char *definition_only(struct text_pool *p, const char *text, const char *keys);
const char *definition_without(struct text_pool *p, const char *text, const char *keys);
/* The first line with this key gets the value, and keeps its place; without one, it is added. */
const char *definition_with(struct text_pool *p, const char *text, const char *key,
			    const char *value);
/* `lines` take the place of all lines with their keys.  Those stay as comments, so that a message
 * names the right line. */
const char *definition_override(struct text_pool *p, const char *text, const char *lines);
/* The value of a node line, with another port. */
const char *definition_with_port(struct text_pool *p, const char *node, const char *port);

/* The names in the node lines, but `except`, with blanks between them. */
const char *definition_nodes(struct text_pool *p, const char *text, const char *except);
/* More than two nodes. */
bool definition_has_many(struct text_pool *p, const char *text);
/* Of those that the guest writes to. */
bool definition_shares_disks(struct text_pool *p, const char *text);

#endif
