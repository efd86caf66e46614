/* SPDX-License-Identifier: GPL-2.0-or-later */
/* cib.c - the configuration is a tree of XML; the status is written from the world. */
#include <libxml/parser.h>
#include <libxml/xpath.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "neighbours.h"

/* Pacemaker's digest of a timeout of 20 s. */
#define DIGEST_RECURRING "4811cef7f7f94e3a35a70be7916cb2fd"

/* The scheduler reads its own clock.  So a failure is long past, or far ahead. */
#define FAILURE_TIMEOUT_S 60
#define EXPIRED_S 1
#define FRESH_S 4000000000

#define X(s) ((const xmlChar *)(s))

#define CONFIGURATION (here->configuration.xml)

static uint64_t versions;

static xmlDoc *parse(const char *xml)
{
	xmlDoc *doc = xmlReadMemory(xml, (int)strlen(xml), NULL, NULL, XML_PARSE_NOBLANKS);

	if (doc == NULL)
		die("this is no XML: %s", xml);
	return doc;
}

static void changed(void)
{
	here->configuration.version = ++versions;
	here->configuration.epoch++;
	controller_abort();
}

static void add_vm(struct text *t, const char *vm)
{
	static const char *const timeouts[] = { "start", "stop", "promote", "demote" };

	static const char *const options[][2] = {
		{ "clone-max", "2" },
		{ "interleave", "true" },
		{ "notify", "true" },
		{ "promotable", "true" },
	};

	add(t, "<clone id='%s-clone'><meta_attributes id='%s-meta'>", vm, vm);
	for (size_t k = 0; k < ARRAY_LEN(options); k++)
		add(t, "<nvpair id='%s-meta-%s' name='%s' value='%s'/>", vm, options[k][0],
		    options[k][0], options[k][1]);
	add(t, "</meta_attributes>");
	add(t, "<primitive id='%s' class='ocf' provider='remus' type='vm'><operations>", vm);
	add(t, "<op id='%s-p' name='monitor' interval='10s' timeout='20s' role='Promoted'/>", vm);
	add(t, "<op id='%s-u' name='monitor' interval='11s' timeout='20s' role='Unpromoted'/>", vm);
	add(t, "<op id='%s-notify' name='notify' interval='0s' timeout='30s'/>", vm);
	for (size_t k = 0; k < ARRAY_LEN(timeouts); k++)
		add(t, "<op id='%s-%s' name='%s' interval='0s' timeout='60s'/>", vm, timeouts[k],
		    timeouts[k]);
	add(t, "</operations><utilization id='%s-use'/></primitive></clone>", vm);
}

void cib_begin(void)
{
	struct text text = { 0 }, *t = &text;

	clear(t);
	/* With a watchdog the scheduler fences without a device that it would have to place.  cib_text()
	 * shows the agent one. */
	add(t, "<configuration><crm_config><cluster_property_set id='options'>"
	       "<nvpair id='w' name='have-watchdog' value='true'/>"
	       "</cluster_property_set></crm_config><nodes>");
	EACH_NODE(n)
		add(t,
		    "<node id='%s' uname='%s'><instance_attributes id='%s-set'/>"
		    "<utilization id='%s-use'/></node>",
		    n->name, n->name, n->name, n->name);
	add(t, "</nodes><resources>");
	EACH_VM(v)
		add_vm(t, v->name);
	add(t, "</resources><constraints/></configuration>");
	versions++;
	EACH_NODE(n)
		n->on_disk = (struct configuration){ .xml = parse(t->s), .version = versions };
	free(t->s);
}

void cib_end(void)
{
	EACH_NODE(n) {
		xmlFreeDoc(n->on_disk.xml);
		xmlFreeDoc(n->own.configuration.xml);
	}
}

void cib_copy(struct configuration *to, const struct configuration *from)
{
	xmlDoc *xml = to->xml;

	if (to->version != from->version) {
		xmlFreeDoc(xml);
		xml = must(xmlCopyDoc(from->xml, 1));
	}
	*to = *from;
	to->xml = xml;
}

/* ---- the configuration ---- */

xmlNode *cib_find(const char *fmt, ...)
{
	static xmlXPathContext *context;
	xmlXPathObject *found;
	xmlNode *first = NULL;
	char xpath[512];
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(xpath, sizeof(xpath), fmt, ap);
	va_end(ap);
	if (context == NULL)
		context = must(xmlXPathNewContext(NULL));
	context->doc = CONFIGURATION;
	context->node = NULL;
	found = xmlXPathEval(X(xpath), context);
	if (found == NULL)
		die("this is no XPath: %s", xpath);
	if (!xmlXPathNodeSetIsEmpty(found->nodesetval))
		first = found->nodesetval->nodeTab[0];
	xmlXPathFreeObject(found);
	return first;
}

static const char *value_of(const xmlNode *x, const char *name)
{
	const xmlAttr *a = x == NULL ? NULL : xmlHasProp(x, X(name));

	if (a == NULL)
		return NULL;
	return a->children == NULL ? "" : (const char *)a->children->content;
}

/* Pairs and constraints are sorted by their IDs: the same content is the same text. */
static void insert(xmlNode *parent, xmlNode *x)
{
	bool sorted = xmlStrEqual(x->name, X("nvpair")) ||
		      xmlStrEqual(parent->name, X("constraints"));

	for (xmlNode *next = parent->children; sorted && next != NULL; next = next->next)
		if (xmlStrcmp(X(value_of(next, "id")), X(value_of(x, "id"))) > 0) {
			xmlAddPrevSibling(next, x);
			return;
		}
	xmlAddChild(parent, x);
}

/* As cibadmin --modify: elements match by their names and IDs. */
static void merge(xmlNode *parent, xmlNode *from)
{
	const char *id = value_of(from, "id");
	xmlNode *x = parent->children;

	while (x != NULL &&
	       !(xmlStrEqual(x->name, from->name) && (id == NULL || is(value_of(x, "id"), id))))
		x = x->next;
	if (x == NULL) {
		insert(parent, must(xmlDocCopyNode(from, CONFIGURATION, 1)));
		return;
	}
	for (const xmlAttr *a = from->properties; a != NULL; a = a->next)
		xmlSetProp(x, a->name, X(value_of(from, (const char *)a->name)));
	for (xmlNode *c = xmlFirstElementChild(from); c != NULL; c = xmlNextElementSibling(c))
		merge(x, c);
}

void cib_merge(xmlNode *parent, const char *xml)
{
	xmlDoc *doc = parse(xml);

	if (parent == NULL)
		die("there is no place for %s", xml);
	merge(parent, xmlDocGetRootElement(doc));
	xmlFreeDoc(doc);
	changed();
}

void cib_replace(xmlNode *x, const char *xml)
{
	xmlDoc *doc = parse(xml);

	xmlFreeNode(xmlReplaceNode(
		x, must(xmlDocCopyNode(xmlDocGetRootElement(doc), CONFIGURATION, 1))));
	xmlFreeDoc(doc);
	changed();
}

void cib_remove(xmlNode *x)
{
	if (x == NULL)
		return;
	xmlUnlinkNode(x);
	xmlFreeNode(x);
	changed();
}

const char *cib_get(const char *set, const char *name)
{
	return value_of(cib_find("//*[@id='%s']/nvpair[@name='%s']", set, name), "value");
}

bool vm_is_disabled(const struct sim_vm *v)
{
	static struct {
		uint64_t version;
		bool disabled;
	} known[VMS_MAX];
	size_t k = (size_t)(v - world.vm);

	if (known[k].version != here->configuration.version)
		known[k].disabled =
			cib_find("/*/resources/clone/*/nvpair[@id='%s-meta-target-role']",
				 v->name) != NULL;
	known[k].version = here->configuration.version;
	return known[k].disabled;
}

void cib_set(const char *set, const char *name, const char *value)
{
	char xml[256];

	if (value == NULL) {
		cib_remove(cib_find("//*[@id='%s']/nvpair[@name='%s']", set, name));
		return;
	}
	if (is(cib_get(set, name), value))
		return;
	snprintf(xml, sizeof(xml), "<nvpair id='%s-%s' name='%s' value='%s'/>", set, name, name,
		 value);
	cib_merge(cib_find("//*[@id='%s']", set), xml);
}

/* ---- node attributes ---- */

const char *attribute_get(const struct node *n, const char *name)
{
	for (size_t k = 0; k < n->attributes; k++)
		if (is(n->attribute[k].name, name))
			return n->attribute[k].value;
	return NULL;
}

/* Each change in the CIB aborts the transition (te_update_diff() in
 * daemons/controld/controld_te_callbacks.c). */
void attribute_set(struct node *n, const char *name, const char *value, bool is_private)
{
	struct attribute *a = n->attribute, *end = a + n->attributes;
	bool exists;

	while (a < end && strcmp(a->name, name) < 0)
		a++;
	exists = a < end && is(a->name, name);
	if (exists ? is(value, a->value) : value == NULL)
		return;
	if (begins(name, "master-") || strstr(name, "-state") != NULL)
		tell("%s: %s = %s", n->name, name, value == NULL ? "(none)" : value);
	if (!is_private)
		controller_abort();
	if (value == NULL) {
		memmove(a, a + 1, (size_t)(end - a - 1) * sizeof(*a));
		n->attributes--;
		return;
	}
	if (!exists) {
		if (n->attributes++ == ATTRIBUTES_MAX)
			die("too many attributes");
		memmove(a + 1, a, (size_t)(end - a) * sizeof(*a));
		snprintf(a->name, sizeof(a->name), "%s", name);
	}
	snprintf(a->value, sizeof(a->value), "%s", value);
	a->is_private = is_private;
}

/* ---- as text ---- */

static long long time_for_plan(const struct sim_vm *v, long long date_s)
{
	long long age_s = DATE_S + (long long)(world.now_ms / SECOND) - date_s;

	return v->expires && age_s < FAILURE_TIMEOUT_S ? FRESH_S : EXPIRED_S;
}

static void add_attribute(struct text *t, const struct node *n, const struct attribute *a,
			  bool for_plan)
{
	if (a->is_private || (for_plan && begins(a->name, "remus-")))
		return;
	add(t, "<nvpair id=\"%s-%s\" name=\"%s\" value=\"", n->name, a->name, a->name);
	if (for_plan && begins(a->name, "last-failure-"))
		add(t, "%lld",
		    time_for_plan(instance_of(a->name + strlen("last-failure-"), n)->vm,
				  strtoll(a->value, NULL, 10)));
	else if (for_plan && begins(a->name, "fail-count-") && strtoul(a->value, NULL, 10) > 3)
		add(t, "3"); /* the highest migration-threshold */
	else
		add(t, "%s", strpbrk(a->value, "<&\"") == NULL ? a->value : "(markup)");
	add(t, "\"/>");
}

static void add_record(struct text *t, const struct instance *i, enum slot slot, bool for_plan)
{
	const struct record *history = history_of(i);
	struct record r = history[slot];
	long long date_s = DATE_S + (long long)(r.at_ms / SECOND);
	const char *vm = i->vm->name;
	const char *digest = r.interval_ms == 0 ? DIGEST_ONCE : DIGEST_RECURRING;
	int rank = 1;

	for (const struct record *o = history; o < history + SLOTS; o++)
		rank += o->operation[0] != '\0' && o->call < r.call;
	if (for_plan)
		date_s = is_failure(&r) ? time_for_plan(i->vm, date_s) : EXPIRED_S;
	else
		rank = (int)r.call;
	if (broken == ALWAYS_PENDING && !for_plan && slot == LAST && is(r.operation, "demote"))
		r = (struct record){ .operation = "stop", .status = OP_PENDING, .rc = 193 };
	if (slot == LAST || slot == LAST_FAILURE)
		add(t, "<lrm_rsc_op id=\"%s_last_%s0\"", vm, slot == LAST ? "" : "failure_");
	else
		add(t, "<lrm_rsc_op id=\"%s_monitor_%u\"", vm, r.interval_ms);
	add(t,
	    " operation_key=\"%s_%s_%u\" operation=\"%s\" transition-key=\"1:1:%d:" DC_UUID "\""
	    " transition-magic=\"%d:%d;1:1:%d:" DC_UUID "\" on_node=\"%s\" call-id=\"%d\""
	    " rc-code=\"%d\" op-status=\"%d\" interval=\"%u\" last-rc-change=\"%lld\""
	    " op-digest=\"%s\"/>",
	    vm, r.operation, r.interval_ms, r.operation, r.expected, r.status, r.rc, r.expected,
	    i->node->name, r.status == OP_PENDING ? -1 : rank, r.rc, r.status, r.interval_ms,
	    date_s, digest);
}

static void add_history(struct text *t, const struct instance *i, bool for_plan)
{
	bool opened = false;

	for (enum slot slot = LAST; slot < SLOTS; slot++) {
		if (history_of(i)[slot].operation[0] == '\0')
			continue;
		if (!opened)
			add(t,
			    "<lrm_resource id=\"%s\" class=\"ocf\" provider=\"remus\" type=\"vm\">",
			    i->vm->name);
		opened = true;
		add_record(t, i, slot, for_plan);
	}
	if (opened)
		add(t, "</lrm_resource>");
}

void cib_open_node_state(struct text *out, const struct node *n)
{
	add(out, "<node_state id=\"%s\" uname=\"%s\" %s expected=\"%s\">", n->name, n->name,
	    is_member(n) ? "in_ccm=\"true\" crmd=\"online\" join=\"member\"" :
			   "in_ccm=\"false\" crmd=\"offline\" join=\"down\"",
	    (here->clean & node_bit(n)) != 0 ? "down" : "member");
}

static void add_node_state(struct text *t, const struct node *n, bool for_plan)
{
	cib_open_node_state(t, n);
	add(t, "<transient_attributes id=\"%s\"><instance_attributes id=\"status-%s\">", n->name,
	    n->name);
	for (size_t k = 0; k < n->attributes && is_member(n); k++)
		add_attribute(t, n, &n->attribute[k], for_plan);
	add(t, "</instance_attributes></transient_attributes><lrm id=\"%s\"><lrm_resources>",
	    n->name);
	EACH_VM(v)
		add_history(t, instance_of(v->name, n), for_plan);
	EACH_PLAIN(p)
	plain_add_history(t, p->id, n, plain_state_of(p, n));
	add(t, "</lrm_resources></lrm></node_state>");
}

static void add_configuration(struct text *t, bool for_plan)
{
	static struct text printed;
	static uint64_t version;
	const char *rest;

	if (version != here->configuration.version) {
		xmlBuffer *b = must(xmlBufferCreate());

		version = here->configuration.version;
		clear(&printed);
		xmlNodeDump(b, CONFIGURATION, xmlDocGetRootElement(CONFIGURATION), 0, 0);
		add(&printed, "%s", (const char *)xmlBufferContent(b));
		xmlBufferFree(b);
	}
	rest = must(strstr(printed.s, "</crm_config>"));
	add(t, "%.*s", (int)(rest - printed.s), printed.s);
	if (!for_plan) {
		add(t, "<cluster_property_set id=\"remus\">");
		EACH_VM(v)
			if (here->configuration.ticket[v - world.vm][0] != '\0')
				add(t,
				    "<nvpair id=\"%s-t\" name=\"remus-%s-ticket\" value=\"%s\"/>",
				    v->name, v->name, here->configuration.ticket[v - world.vm]);
		add(t, "</cluster_property_set>");
	}
	if (!for_plan) {
		const char *end = must(strstr(rest, "</resources>"));

		add(t, "%.*s<primitive id=\"power\" class=\"stonith\" type=\"fence_ipmilan\"/>",
		    (int)(end - rest), rest);
		rest = end;
	}
	add(t, "%s", rest);
}

void cib_open(struct text *out)
{
	add(out,
	    "<cib validate-with=\"none\" crm_feature_set=\"%s\" admin_epoch=\"0\" epoch=\"1\" "
	    "num_updates=\"0\" have-quorum=\"%d\">",
	    scheduler_feature_set(), has_quorum());
}

void cib_text(struct text *out, bool for_plan)
{
	cib_open(out);
	add_configuration(out, for_plan);
	add(out, "<status>");
	EACH_NODE(n)
		add_node_state(out, n, for_plan);
	if (world.geo_ticket != NULL)
		add(out, "<tickets><ticket_state id=\"site\" %s/></tickets>", world.geo_ticket);
	add(out, "</status></cib>\n");
}
