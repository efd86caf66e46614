/* SPDX-License-Identifier: GPL-2.0-or-later */
/* xml_query.c - see xml_query.h. */
#include "xml_query.h"

#include <libxml/parser.h>
#include <libxml/xpathInternals.h>
#include <limits.h>
#include <strings.h>

#include "util.h"

xmlDoc *xml_parse(const char *text)
{
	if (text == NULL || strlen(text) > INT_MAX)
		return NULL;
	return xmlReadMemory(text, (int)strlen(text), NULL, NULL,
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

xmlNode *const *xml_find(struct text_pool *p, xmlDoc *doc, struct xml_query q)
{
	static xmlNode *const nothing[] = { NULL };
	xmlXPathContext *context;
	xmlXPathObject *result;
	const void *found = nothing;

	if (doc == NULL)
		return nothing;
	context = pool_need(p, xmlXPathNewContext(doc));
	define(p, context, "resource", q.resource);
	define(p, context, "node", q.node);
	define(p, context, "word", q.word);
	result = pool_need(p, xmlXPathEvalExpression(BAD_CAST q.path, context));
	if (!xmlXPathNodeSetIsEmpty(result->nodesetval))
		found = pool_part(p, (const char *)result->nodesetval->nodeTab,
				  (size_t)result->nodesetval->nodeNr * sizeof(void *));
	xmlXPathFreeObject(result);
	xmlXPathFreeContext(context);
	return found;
}

xmlNode *xml_first(struct text_pool *p, xmlDoc *doc, struct xml_query q)
{
	return *xml_find(p, doc, q);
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
	struct text texts = { .pool = p };

	for (xmlNode *const *found = xml_find(p, doc, q); *found != NULL; found++)
		text_add(&texts, " ", "%s", text_of(p, *found));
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

const char *xml_text(struct text_pool *p, xmlNode *element)
{
	xmlBuffer *buffer = pool_need(p, xmlBufferCreate());
	const char *text;

	if (xmlNodeDump(buffer, element->doc, element, 0, 0) < 0)
		p->give_up(p->ctx);
	text = pool_copy(p, (const char *)xmlBufferContent(buffer));
	xmlBufferFree(buffer);
	return text;
}

void xml_set(struct text_pool *p, xmlNode *element, const char *name, const char *value)
{
	pool_need(p, xmlSetProp(element, BAD_CAST name, BAD_CAST value));
}

xmlNode *xml_append(struct text_pool *p, xmlNode *parent, const char *name, const char *id)
{
	xmlNode *element = pool_need(p, xmlNewChild(parent, NULL, BAD_CAST name, NULL));

	if (id != NULL)
		xml_set(p, element, "id", id);
	return element;
}

bool xml_is_false(const char *value)
{
	return value[0] != '\0' && !same(value, "default") && !xml_is_true(value);
}

bool xml_is_true(const char *value)
{
	static const char *const words[] = { "true", "on", "yes", "y", "1" };

	for (size_t i = 0; value != NULL && i < ARRAY_LEN(words); i++)
		if (strcasecmp(value, words[i]) == 0)
			return true;
	return false;
}
