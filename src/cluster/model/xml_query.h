/* SPDX-License-Identifier: GPL-2.0-or-later */
/* xml_query.h - XPath on what Pacemaker's tools print.  A name is a variable, never a part of the
 * path, so that it stays text. */
#ifndef REMUS_XML_QUERY_H
#define REMUS_XML_QUERY_H

#include <libxml/xpath.h>

#include "text_pool.h"

struct xml_query {
	const char *path;
	const char *resource, *node, *word; /* $resource, $node and $word; NULL if not used */
};

/* NULL: it is no XML, or NULL itself.  For xmlFreeDoc(). */
xmlDoc *xml_parse(const char *text);

/* All that is found, up to a NULL; it lives as long as the pool.  A NULL document is empty. */
xmlNode *const *xml_find(struct text_pool *p, xmlDoc *doc, struct xml_query q);
/* NOLINTBEGIN(bugprone-macro-parentheses): the argument is a name to declare */
#define EACH_FOUND(element, pool, doc, ...)                                                 \
	for (xmlNode *const *                                                               \
		     element##_at = xml_find(pool, doc, (struct xml_query){ __VA_ARGS__ }), \
		    *element;                                                               \
	     (element = *element##_at) != NULL; element##_at++)
/* NOLINTEND(bugprone-macro-parentheses) */
/* NULL: there is none. */
xmlNode *xml_first(struct text_pool *p, xmlDoc *doc, struct xml_query q);
/* The texts of all that is found, with blanks between them. */
const char *xml_texts(struct text_pool *p, xmlDoc *doc, struct xml_query q);

/* NULL: there is no such attribute, or `element` is NULL. */
const char *xml_attribute(struct text_pool *p, const xmlNode *element, const char *name);
/* The same with "" for none. */
const char *xml_word(struct text_pool *p, const xmlNode *element, const char *name);
bool xml_is(const xmlNode *element, const char *name);
/* The next element below `root` in the document's order; NULL after the last. */
xmlNode *xml_next(xmlNode *element, const xmlNode *root);

const char *xml_text(struct text_pool *p, xmlNode *element); /* as XML */
void xml_set(struct text_pool *p, xmlNode *element, const char *name, const char *value);
/* `id` may be NULL. */
xmlNode *xml_append(struct text_pool *p, xmlNode *parent, const char *name, const char *id);

/* As crm_is_true() in Pacemaker's lib/common/strings.c, 2.1.5 to 3.0.  NULL is false. */
bool xml_is_true(const char *value);
/* Of an option whose default is true. */
bool xml_is_false(const char *value);

#endif
