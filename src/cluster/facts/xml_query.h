/* SPDX-License-Identifier: GPL-2.0-or-later */
/* xml_query.h - XPath on what Pacemaker's tools print.  A name is a variable, never a part of the
 * path, so that it stays text. */
#ifndef REMUS_XML_QUERY_H
#define REMUS_XML_QUERY_H

#include <libxml/xpath.h>

#include "agent/text_pool.h"

struct xml_query {
	const char *path;
	const char *resource, *node, *word; /* $resource, $node and $word; NULL if not used */
};

/* NULL: it is no XML.  For xmlFreeDoc(). */
xmlDoc *xml_parse(const char *text, size_t bytes);

/* Never NULL; for xmlXPathFreeNodeSet(). */
xmlNodeSet *xml_find(struct text_pool *p, xmlDoc *doc, struct xml_query q);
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

/* As crm_is_true() in Pacemaker's lib/common/strings.c, 2.1.5 to 3.0.  NULL is false. */
bool xml_is_true(const char *value);

#endif
