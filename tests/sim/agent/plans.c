/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * plans.c - the scheduler turns the CIB into a transition graph.  That costs far more than all
 * else, so each graph is kept in a file, under a hash of the CIB and of the scheduler's version.
 *
 * The file is a sequence of struct entry, each followed by a compressed graph.  Jobs append to it
 * side by side.  A graph has a line for each synapse:
 *
 *	KIND OPERATION KEY NODE RESOURCE ID PRIORITY [INPUT...] [<tab>NAME=VALUE...]
 */
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>
#include <zstd.h>

#include "../schedules.h"
#include "cluster_world.h"

#define FORMAT 1
#define FILE_BYTES_MAX ((size_t)1 << 31)
#define GRAPH_BYTES_MAX ((size_t)1 << 18)

struct entry {
	uint64_t key, bytes;
};

static struct {
	int fd;
	const char *file; /* mapped, also beyond its end */
	uint64_t version, indexed_bytes, entries, slots;
	struct place {
		uint64_t key, offset;
	} *index;
	ZSTD_DCtx *zstd;
	char packed[GRAPH_BYTES_MAX], graph[GRAPH_BYTES_MAX];
} cache;

static uint64_t hash(uint64_t state, const char *s, size_t bytes)
{
	for (size_t at = 0; at < bytes; at += sizeof(uint64_t)) {
		uint64_t word = 0;

		memcpy(&word, s + at, min_u64(sizeof(word), bytes - at));
		state ^= word;
		state = splitmix64(&state);
	}
	return state | 1; /* 0 is a free slot */
}

/* ---- a graph as lines ---- */

static const char *field(const xmlNode *x, const char *name, const char *otherwise)
{
	const xmlAttr *a = x == NULL ? NULL : xmlHasProp(x, (const xmlChar *)name);

	return a == NULL || a->children == NULL ? otherwise : (const char *)a->children->content;
}

static xmlNode *child(xmlNode *x, const char *name)
{
	x = xmlFirstElementChild(x);
	while (x != NULL && !is((const char *)x->name, name))
		x = xmlNextElementSibling(x);
	return x;
}

static void add_synapse(struct text *t, xmlNode *synapse)
{
	xmlNode *action = must(xmlFirstElementChild(child(synapse, "action_set")));
	const xmlNode *attributes = child(action, "attributes");
	const char *kind = (const char *)action->name;

	add(t, "%s %s %s %s %s %s %s", kind, field(action, "operation", "-"),
	    field(action, "operation_key", "-"), field(action, "on_node", "-"),
	    field(child(action, "primitive"), "id", "-"), field(action, "id", "0"),
	    field(synapse, "priority", "0"));
	for (xmlNode *x = xmlFirstElementChild(child(synapse, "inputs")); x != NULL;
	     x = xmlNextElementSibling(x))
		add(t, " %s", field(xmlFirstElementChild(x), "id", "0"));
	for (const xmlAttr *a = is(kind, "rsc_op") ? attributes->properties : NULL; a != NULL;
	     a = a->next)
		add(t, "\t%s=%s", a->name, field(attributes, (const char *)a->name, ""));
	add(t, "\n");
}

static void schedule(const struct text *cib, struct text *graph)
{
	xmlDoc *doc = scheduler_run(cib);

	clear(graph);
	for (xmlNode *x = xmlFirstElementChild(xmlDocGetRootElement(doc)); x != NULL;
	     x = xmlNextElementSibling(x))
		add_synapse(graph, x);
	xmlFreeDoc(doc);
	counts->plans++;
}

/* ---- the cache ---- */

static void open_cache(void)
{
	const char *path = getenv("REMUS_SIM_PLANS");
	const char *version = scheduler_library();

	cache.fd = path == NULL ? memfd_create("plans", MFD_CLOEXEC) :
				  open(path, O_RDWR | O_CREAT | O_APPEND | O_CLOEXEC, 0644);
	if (cache.fd < 0)
		die("cannot open the file of REMUS_SIM_PLANS");
	cache.file = mmap(NULL, FILE_BYTES_MAX, PROT_READ, MAP_SHARED, cache.fd, 0);
	if (cache.file == MAP_FAILED)
		die("cannot map the file of REMUS_SIM_PLANS");
	cache.slots = 1024;
	cache.index = must(calloc(cache.slots, sizeof(*cache.index)));
	cache.zstd = must(ZSTD_createDCtx());
	cache.version = hash(FORMAT, version, strlen(version));
}

static struct place *place_of(uint64_t key)
{
	size_t slot = (key >> 1) % cache.slots;

	while (cache.index[slot].key != 0 && cache.index[slot].key != key)
		slot = (slot + 1) % cache.slots;
	return &cache.index[slot];
}

static void grow_index(void)
{
	struct place *old = cache.index;
	size_t slots = cache.slots;

	cache.slots *= 4;
	cache.index = must(calloc(cache.slots, sizeof(*cache.index)));
	for (size_t k = 0; k < slots; k++)
		if (old[k].key != 0)
			*place_of(old[k].key) = old[k];
	free(old);
}

static struct entry entry_at(uint64_t offset)
{
	struct entry e;

	memcpy(&e, cache.file + offset, sizeof(e));
	return e;
}

/* Also of the entries that other jobs have added. */
static void extend_index(void)
{
	uint64_t end = (uint64_t)lseek(cache.fd, 0, SEEK_END);

	while (cache.indexed_bytes + sizeof(struct entry) <= end) {
		struct entry e = entry_at(cache.indexed_bytes);

		if (e.bytes > GRAPH_BYTES_MAX || end > FILE_BYTES_MAX)
			die("the file of REMUS_SIM_PLANS is damaged or full: remove it");
		if (cache.indexed_bytes + sizeof(e) + e.bytes > end)
			return;
		if (++cache.entries > cache.slots / 2)
			grow_index();
		*place_of(e.key) = (struct place){ e.key, cache.indexed_bytes };
		cache.indexed_bytes += sizeof(e) + e.bytes;
	}
}

static void store(uint64_t key, const struct text *graph)
{
	struct entry e = { .key = key };

	e.bytes = ZSTD_compress(cache.packed + sizeof(e), sizeof(cache.packed) - sizeof(e),
				graph->s, graph->length, 3);
	memcpy(cache.packed, &e, sizeof(e));
	if (ZSTD_isError(e.bytes) ||
	    write(cache.fd, cache.packed, sizeof(e) + e.bytes) != (ssize_t)(sizeof(e) + e.bytes))
		die("cannot store a plan: make room for the file of REMUS_SIM_PLANS, and remove it");
}

static char *load(const struct place *p)
{
	size_t bytes;

	if (p->key == 0)
		die("the file of REMUS_SIM_PLANS is damaged: remove it");
	bytes = ZSTD_decompressDCtx(cache.zstd, cache.graph, sizeof(cache.graph),
				    cache.file + p->offset + sizeof(struct entry),
				    entry_at(p->offset).bytes);
	if (ZSTD_isError(bytes))
		die("the file of REMUS_SIM_PLANS is damaged: remove it");
	return must(strndup(cache.graph, bytes));
}

static char *find_graph(const struct text *cib)
{
	static struct text graph;
	uint64_t key;

	if (cache.index == NULL)
		open_cache();
	key = hash(cache.version, cib->s, cib->length);
	if (place_of(key)->key == 0)
		extend_index();
	if (place_of(key)->key == 0) {
		schedule(cib, &graph);
		store(key, &graph);
		extend_index();
	}
	return load(place_of(key));
}

/* ---- a plan ---- */

/* For crm_simulate --xml-file. */
static void save_input(const struct text *cib)
{
	static unsigned int saved;
	const char *dir = getenv("REMUS_SIM_INPUTS");
	char path[PATH_MAX];
	FILE *f;

	if (dir == NULL)
		return;
	snprintf(path, sizeof(path), "%s/%u.xml", dir, ++saved);
	f = fopen(path, "we");
	if (f == NULL || fputs(cib->s, f) < 0 || fclose(f) != 0)
		die("cannot write %s", path);
	tell("the scheduler reads %s", path);
}

struct plan *plan_new(void)
{
	static struct text cib;

	clear(&cib);
	cib_text(&cib, true);
	return plan_for(&cib);
}

struct plan *plan_for(const struct text *cib)
{
	struct plan *p = must(malloc(sizeof(*p)));
	char *rest;

	if (verbose)
		save_input(cib);
	rest = p->text = find_graph(cib);
	for (p->synapses = 0; rest != NULL && *rest != '\0'; p->synapses++) {
		struct synapse *s = &p->synapse[p->synapses];
		char *line = strsep(&rest, "\n");

		if (p->synapses == SYNAPSES_MAX)
			die("too many synapses");
		s->kind = strsep(&line, " ");
		s->operation = strsep(&line, " ");
		s->key = strsep(&line, " ");
		s->node = strsep(&line, " ");
		s->resource = strsep(&line, " ");
		s->id = strtoul(must(line), &line, 10);
		s->priority = strtoul(line, &s->inputs, 10);
		s->attributes = strchrnul(s->inputs, '\t');
		s->state = WAITS;
	}
	return p;
}

void plan_free(struct plan *p)
{
	free(p->text);
	free(p);
}

const struct synapse *plan_next_input(const struct plan *p, char **rest)
{
	static const struct synapse absent = {
		.kind = "pseudo_event", .operation = "-", .key = "-", .node = "-", .resource = "-"
	};
	unsigned long id;

	if (**rest != ' ')
		return NULL;
	id = strtoul(*rest, rest, 10);
	for (size_t k = 0; k < p->synapses; k++)
		if (p->synapse[k].id == id)
			return &p->synapse[k];
	return &absent;
}

static void open_action(struct text *out, const struct synapse *s)
{
	add(out, "<%s id=\"%lu\" operation=\"%s\" operation_key=\"%s\"", s->kind, s->id,
	    s->operation, s->key);
	if (!is(s->node, "-"))
		add(out, " on_node=\"%s\"", s->node);
}

/* As crm_simulate --save-graph writes it, without the actions' attributes. */
void plan_text(const struct plan *p, struct text *out)
{
	add(out, "<transition_graph>");
	for (const struct synapse *s = p->synapse; s < p->synapse + p->synapses; s++) {
		const struct synapse *input;
		char *rest = s->inputs;

		add(out, "<synapse id=\"%td\"><action_set>", s - p->synapse);
		open_action(out, s);
		add(out, ">");
		if (!is(s->resource, "-"))
			add(out, "<primitive id=\"%s\"/>", s->resource);
		add(out, "</%s></action_set><inputs>", s->kind);
		while ((input = plan_next_input(p, &rest)) != NULL) {
			add(out, "<trigger>");
			open_action(out, input);
			add(out, "/></trigger>");
		}
		add(out, "</inputs></synapse>");
	}
	add(out, "</transition_graph>\n");
}
