/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "chunks.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

/* Kept for the next epochs instead of being given back to the system. */
#define SPARES 48u

struct chunks {
	struct chunks_config config;
	struct chunks_use use;
	struct chunk *spares; /* of memory */
	unsigned int nspares;
	struct chunk *slots; /* of the spill file, free again */
	struct chunk *erased; /* the same, without data */
	uint64_t spill_end;
};

const char *chunks_state_to_str(enum chunks_state s)
{
	static const char *const names[] = {
		[CHUNKS_OPEN] = "open",
		[CHUNKS_SPILL] = "spill",
		[CHUNKS_WAIT] = "wait",
	};

	return names[s];
}

struct chunks *chunks_new(const struct chunks_config *c)
{
	struct chunks *p = calloc(1, sizeof(*p));

	assert(c->memory_bytes >= 2 * CHUNK_BYTES);
	if (p != NULL)
		p->config = *c;
	return p;
}

static void free_list(struct chunk *c)
{
	struct chunk *next;

	for (; c != NULL; c = next) {
		next = c->next;
		free(c->memory);
		free(c);
	}
}

void chunks_free(struct chunks *p)
{
	if (p == NULL)
		return;
	assert(p->use.memory_bytes == 0 && p->use.spill_bytes == 0);
	free_list(p->spares);
	free_list(p->slots);
	free_list(p->erased);
	free(p);
}

enum chunks_state chunks_state(const struct chunks *p)
{
	if (p->use.memory_bytes + CHUNK_BYTES <= p->config.memory_bytes)
		return CHUNKS_OPEN;
	if (!p->use.spill_failed &&
	    p->use.spill_bytes + CHUNK_BYTES <= p->config.spill_bytes)
		return CHUNKS_SPILL;
	return p->use.valve ? CHUNKS_OPEN : CHUNKS_WAIT;
}

static struct chunk *pop(struct chunk **list)
{
	struct chunk *c = *list;

	if (c != NULL)
		*list = c->next;
	return c;
}

static struct chunk *take_memory(struct chunks *p)
{
	struct chunk *c = pop(&p->spares);

	if (c != NULL) {
		p->nspares--;
	} else {
		c = calloc(1, sizeof(*c));
		if (c != NULL && (c->memory = malloc(CHUNK_BYTES)) == NULL) {
			free(c);
			c = NULL;
		}
	}
	if (c != NULL)
		p->use.memory_bytes += CHUNK_BYTES;
	return c;
}

static struct chunk *take_slot(struct chunks *p)
{
	struct chunk *c = pop(p->slots != NULL ? &p->slots : &p->erased);

	if (c == NULL) {
		c = calloc(1, sizeof(*c));
		if (c == NULL)
			return NULL;
		c->at = p->spill_end;
		p->spill_end += CHUNK_BYTES;
	}
	p->use.spill_bytes += CHUNK_BYTES;
	return c;
}

struct chunk *chunks_take(struct chunks *p)
{
	enum chunks_state s = chunks_state(p);
	struct chunk *c = NULL;

	if (p->use.memory_bytes + CHUNK_BYTES <= p->config.memory_bytes)
		p->use.spill_failed = false; /* tried again when this is used up */
	if (s == CHUNKS_OPEN)
		c = take_memory(p);
	else if (s == CHUNKS_SPILL)
		c = take_slot(p);
	if (c != NULL) {
		c->next = NULL;
		c->used = 0;
	}
	return c;
}

void chunks_give(struct chunks *p, struct chunk *c)
{
	if (c->memory == NULL) {
		p->use.spill_bytes -= CHUNK_BYTES;
		c->next = p->slots;
		p->slots = c;
		return;
	}
	p->use.memory_bytes -= CHUNK_BYTES;
	if (p->nspares < SPARES) {
		c->next = p->spares;
		p->spares = c;
		p->nspares++;
		return;
	}
	free(c->memory);
	free(c);
}

struct chunk *chunks_take_stale(struct chunks *p)
{
	struct chunk *erased = p->erased, *c = nullptr;

	p->erased = nullptr; /* so that take_slot() goes on into what the earlier user has left */
	if (p->use.spill_bytes == 0 && (p->slots != nullptr || p->spill_end < p->config.stale_bytes))
		c = take_slot(p);
	p->erased = erased;
	return c;
}

void chunks_give_erased(struct chunks *p, struct chunk *c)
{
	p->use.spill_bytes -= CHUNK_BYTES;
	c->next = p->erased;
	p->erased = c;
}

void chunks_charge(struct chunks *p, int64_t bytes)
{
	p->use.memory_bytes += (uint64_t)bytes;
}

void chunks_valve(struct chunks *p, bool open)
{
	p->use.valve = open;
}

int chunks_write(struct chunks *p, const struct chunk *c, size_t offset,
		 const void *buf, size_t bytes)
{
	int rc;

	assert(offset <= CHUNK_BYTES && bytes <= CHUNK_BYTES - offset);
	if (c->memory != NULL) {
		memcpy(c->memory + offset, buf, bytes);
		return 0;
	}
	rc = store_file_write(&p->config.spill, c->at + offset, buf, bytes);
	if (rc != 0)
		p->use.spill_failed = true;
	return rc;
}

int chunks_read_spilled(const struct chunks *p, uint64_t at, void *buf,
			size_t bytes)
{
	return store_file_read(&p->config.spill, at, buf, bytes);
}

void chunks_use(const struct chunks *p, struct chunks_use *out)
{
	*out = p->use;
}
