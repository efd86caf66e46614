/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * fuzz_node_message.c - any bytes as each request and each reply of remus-node(8).  No operation runs.
 *
 * A refusal has a reason.  What is accepted is within its bounds, and is accepted again once it is packed.
 */
#include <string.h>

#include "fuzz_input.h"
#include "node/node_basics.h"
#include "service/operations.h"

static void check_members(const struct message_type *type, const char *message)
{
	for (const struct message_member *m = type->members; m->name != nullptr; m++) {
		const void *at = message + m->offset;

		if (m->kind == MESSAGE_COUNT || m->kind == MESSAGE_INT)
			CHECK(*(const int64_t *)at >= m->min && *(const int64_t *)at <= m->max);
		else if (m->kind == MESSAGE_LINE)
			CHECK(strpbrk(*(const char *const *)at, "\n\r\033") == nullptr);
		else if (m->kind == MESSAGE_TEXT ||
			 (m->kind == MESSAGE_PACKED && m->presence == MESSAGE_NEEDED))
			CHECK(*(const char *const *)at != nullptr);
	}
}

static void try_as(const struct message_type *type, json_t *object)
{
	void *message = calloc(1, type->bytes);
	char err[512] = "";
	json_t *again;

	CHECK(message != nullptr);
	if (message_unpack(type, object, MESSAGE_WHOLE, message, err, sizeof(err)) == 0) {
		accepted |= type->members[0].name != nullptr;
		check_members(type, message);
		again = message_json(type, message);
		CHECK(again != nullptr && message_check(type, again, err, sizeof(err)) == 0);
		json_decref(again);
	} else {
		CHECK(err[0] != '\0');
	}
	message_free(message);
	message_view(type, object, message);
	free(message);
}

static void each_type(void (*visit)(const struct message_type *type, json_t *object),
		      json_t *object)
{
	for (const struct node_operation *const *o = node_operations; *o != nullptr; o++) {
		visit((*o)->messages->request, object);
		visit((*o)->messages->reply, object);
	}
	visit(&request_head_type, object);
	visit(&reply_head_type, object);
	visit(&remusd_status_type, object);
	visit(&remusd_census_type, object);
	visit(&remusd_reply_type, object);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	json_t *object = json_loadb((const char *)data, size, JSON_REJECT_DUPLICATES, nullptr);

	accepted = false;
	if (object != nullptr)
		each_type(try_as, object);
	json_decref(object);
	return 0;
}

/* NOLINTNEXTLINE(misc-no-recursion): as deep as the declarations */
static json_t *example_of(const struct message_type *type)
{
	json_t *object = json_object(), *value;

	for (const struct message_member *m = type->members; m->name != nullptr; m++) {
		if (m->kind <= MESSAGE_MAYBE)
			value = json_true();
		else if (m->kind <= MESSAGE_INT)
			value = json_integer(m->max);
		else if (m->kind == MESSAGE_WORD)
			value = json_stringn(m->words, strcspn(m->words, " "));
		else if (m->kind <= MESSAGE_BYTES)
			value = json_string("YWJj");
		else if (m->kind == MESSAGE_RECORD)
			value = example_of(m->type);
		else if (m->kind == MESSAGE_LIST)
			value = json_pack("[o]", example_of(m->type));
		else if (m->kind == MESSAGE_MAP)
			value = json_pack("{s:o}", "a", example_of(m->type));
		else if (m->kind == MESSAGE_OBJECT || m->kind == MESSAGE_LINE_MAP)
			value = json_pack("{s:s}", "a", "b");
		else
			value = m->kind == MESSAGE_INTS ? json_pack("[i]", 1) :
							  json_pack("[s]", "a");
		json_object_set_new(object, m->name, value);
	}
	return object;
}

static void seed_example(const struct message_type *type, json_t *)
{
	json_t *example = example_of(type);
	char *text = json_dumps(example, JSON_COMPACT);

	if (json_object_size(example) > 0) {
		seed_text(text);
		seed_end();
	}
	free(text);
	json_decref(example);
}

static void make_seeds(void)
{
	each_type(seed_example, nullptr);
}
