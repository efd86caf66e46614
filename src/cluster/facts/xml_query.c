/* SPDX-License-Identifier: GPL-2.0-or-later */
/* xml_query.c - see xml_query.h. */
#include "xml_query.h"

#include <libxml/parser.h>
#include <libxml/xpathInternals.h>
#include <limits.h>
#include <strings.h>

#include "util.h"

xmlDoc *xml_parse(const char *text, size_t bytes)
{
	if (bytes > INT_MAX)
		return NULL;
	return xmlReadMemory(text, (int)bytes, NULL, NULL,
			     XML_PARSE_NONET | XML_PARSE_NOBLANKS | XML_PARSE_NOERROR |
				     XML_PARSE_NOWARNING);
}

static void define(struct text_pool *p, xmlXPathContext *context, const char *name,
		   const char *value)
{
	if (value != NULL && xmlXPathRegisterVariable(context, BAD_CAST name,
						      pool_need(p, xmlXPathNewCString(value))) != 0)
		p->give_up(p->ctx);
}

xmlNodeSet *xml_find(struct text_pool *p, xmlDoc *doc, struct xml_query q)
{
	xmlXPathContext *context = pool_need(p, xmlXPathNewContext(doc));
	xmlXPathObject *result;
	xmlNodeSet *found;

	define(p, context, "resource", q.resource);
	define(p, context, "node", q.node);
	define(p, context, "word", q.word);
	result = pool_need(p, xmlXPathEvalExpression(BAD_CAST q.path, context));
	found = result->nodesetval;
	result->nodesetval = NULL;
	xmlXPathFreeObject(result);
	xmlXPathFreeContext(context);
	return found != NULL ? found : pool_need(p, xmlXPathNodeSetCreate(NULL));
}

xmlNode *xml_first(struct text_pool *p, xmlDoc *doc, struct xml_query q)
{
	xmlNodeSet *found = xml_find(p, doc, q);
	xmlNode *first = found->nodeNr > 0 ? found->nodeTab[0] : NULL;

	xmlXPathFreeNodeSet(found);
	return first;
}

static const char *text_of(struct text_pool *p, const xmlNode *node)
{
	xmlChar *content = pool_need(p, xmlNodeGetContent(node));
	const char *text = pool_copy(p, (const char *)content);

	xmlFree(content);
	return text;
}

const char *xml_texts(struct text_pool *p, xmlDoc *doc, struct xml_query q)
{
	xmlNodeSet *found = xml_find(p, doc, q);
	struct text texts = { .pool = p };

	for (int i = 0; i < found->nodeNr; i++)
		text_add(&texts, " ", "%s", text_of(p, found->nodeTab[i]));
	xmlXPathFreeNodeSet(found);
	return text_end(&texts);
}

const char *xml_attribute(struct text_pool *p, const xmlNode *element, const char *name)
{
	const xmlAttr *attribute = element != NULL ? xmlHasProp(element, BAD_CAST name) : NULL;

	return attribute != NULL ? text_of(p, (const xmlNode *)attribute) : NULL;
}

const char *xml_word(struct text_pool *p, const xmlNode *element, const char *name)
{
	const char *value = xml_attribute(p, element, name);

	return value != NULL ? value : "";
}

bool xml_is(const xmlNode *element, const char *name)
{
	return element != NULL && element->name != NULL && same((const char *)element->name, name);
}

xmlNode *xml_next(xmlNode *element, const xmlNode *root)
{
	xmlNode *next = xmlFirstElementChild(element);

	for (; next == NULL && element != root; element = element->parent)
		next = xmlNextElementSibling(element);
	return next;
}

bool xml_is_true(const char *value)
{
	static const char *const words[] = { "true", "on", "yes", "y", "1" };

	for (size_t i = 0; value != NULL && i < ARRAY_LEN(words); i++)
		if (strcasecmp(value, words[i]) == 0)
			return true;
	return false;
}
