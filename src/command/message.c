/* SPDX-License-Identifier: GPL-2.0-or-later */
/* message.c - see message.h. */
#include "message.h"

#include <errno.h>
#include <gnutls/gnutls.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "command/command.h"
#include "text_pool.h"
#include "util.h"

json_t *base64_of(const void *data, size_t bytes)
{
	gnutls_datum_t in = { (unsigned char *)(uintptr_t)data, (unsigned int)bytes }, out;
	json_t *j;

	if (data == NULL)
		return json_null();
	if (bytes == 0)
		return json_string("");
	if (gnutls_base64_encode2(&in, &out) < 0)
		return NULL;
	j = json_stringn((const char *)out.data, out.size);
	gnutls_free(out.data);
	return j;
}

json_t *base64_of_text(const char *text)
{
	return base64_of(text, text == NULL ? 0 : strlen(text));
}

char *base64_decoded(const json_t *j, size_t *bytes)
{
	gnutls_datum_t in = { (unsigned char *)(uintptr_t)json_string_value(j),
			      (unsigned int)json_string_length(j) };
	gnutls_datum_t out = { NULL, 0 };
	char *data;

	if (in.data == NULL || (in.size > 0 && gnutls_base64_decode2(&in, &out) < 0))
		return NULL;
	data = calloc(1, (size_t)out.size + 1);
	if (data != NULL && out.size > 0)
		memcpy(data, out.data, out.size);
	if (bytes != NULL)
		*bytes = out.size;
	gnutls_free(out.data);
	return data;
}

/* NOLINTBEGIN(misc-no-recursion): as deep as the declarations, whatever the input */

constexpr size_t LINE_BYTES = 8192;

/* ---- what a message owns ---- */

void message_free(void *message)
{
	struct message_head *head = message;

	json_decref(head->owned);
	head->owned = nullptr;
}

json_t *message_own(void *message, json_t *value)
{
	struct message_head *head = message;

	if (head->owned == nullptr)
		head->owned = json_array();
	return json_array_append_new(head->owned, value) == 0 ? value : nullptr;
}

const char *message_copy(void *message, const void *data, size_t bytes)
{
	return json_string_value(message_own(message, json_stringn_nocheck(data, bytes)));
}

const char *message_copy_text(void *message, const char *text)
{
	return text != nullptr ? message_copy(message, text, strlen(text)) : nullptr;
}

static bool is_text(enum message_kind kind)
{
	return kind == MESSAGE_TEXT || kind == MESSAGE_LINE || kind == MESSAGE_WORD;
}

void message_init(const struct message_type *type, void *message)
{
	memset(message, 0, type->bytes);
	for (const struct message_member *m = type->members; m->name != nullptr; m++) {
		void *at = (char *)message + m->offset;

		if (is_text(m->kind))
			*(const char **)at = "";
		else if (m->kind == MESSAGE_INT)
			*(int64_t *)at = m->min;
		else if (m->kind == MESSAGE_RECORD)
			message_init(m->type, at);
	}
}

/* ---- unpacking ---- */

struct reader {
	void *owner; /* nullptr: a view, which skips a member that is wrong */
	enum message_extent extent;
	char *err;
	size_t err_bytes;
};

#define WRONG(r, m, format, ...)                                               \
	set_err((r)->err, (r)->err_bytes, -EBADMSG, "the member '%s' " format, \
		(m)->name __VA_OPT__(, ) __VA_ARGS__)

/* `format` is one value of json_unpack(). */
static int take(const struct reader *r, const struct message_member *m, json_t *value,
		const char *format, void *out)
{
	json_error_t error;

	if (json_unpack_ex(value, &error, 0, format, out) == 0)
		return 0;
	return WRONG(r, m, "is wrong: %s", error.text);
}

static int read_bool(const struct reader *r, const struct message_member *m, json_t *value,
		     void *at)
{
	int flag;
	const int rc = take(r, m, value, "b", &flag);

	if (rc == 0 && m->kind == MESSAGE_BOOL)
		*(bool *)at = flag;
	else if (rc == 0)
		*(enum maybe *)at = flag ? MAYBE_YES : MAYBE_NO;
	return rc;
}

static int read_number(const struct reader *r, const struct message_member *m, json_t *value,
		       int64_t *at)
{
	json_int_t n;

	if (take(r, m, value, "I", &n) < 0)
		return -EBADMSG;
	if (n < m->min || n > m->max)
		return WRONG(r, m, "is %lld, and must be %" PRId64 " to %" PRId64, n, m->min,
			     m->max);
	*at = n;
	return 0;
}

static int read_text(const struct reader *r, const struct message_member *m, json_t *value,
		     const char **at)
{
	const char *text;

	if (m->kind == MESSAGE_LINE && r->owner != nullptr)
		json_clean(value);
	if (take(r, m, value, "s", (void *)&text) < 0)
		return -EBADMSG;
	if (m->kind == MESSAGE_WORD && !is_one_of(text, m->words))
		return WRONG(r, m, "must be one of: %s", m->words);
	*at = text;
	return 0;
}

static int read_base64(const struct reader *r, const struct message_member *m, json_t *value,
		       void *at)
{
	struct bytes got = {};
	const char *unused;
	char *data;

	if (r->owner == nullptr)
		return 0;
	if (take(r, m, value, "s", (void *)&unused) < 0)
		return -EBADMSG;
	data = base64_decoded(value, &got.bytes);
	if (data == nullptr)
		return WRONG(r, m, "is not base64");
	got.data = message_copy(r->owner, data, got.bytes);
	free(data);
	if (got.data == nullptr)
		return WRONG(r, m, "does not fit into memory");
	if (m->kind == MESSAGE_BYTES)
		*(struct bytes *)at = got;
	else if (strlen(got.data) == got.bytes)
		*(const char **)at = got.data;
	else
		return WRONG(r, m, "is no text");
	return 0;
}

static int name_outer(const struct reader *r, const struct message_member *m)
{
	char inner[512];

	snprintf(inner, sizeof(inner), "%s", r->err);
	return set_err(r->err, r->err_bytes, -EBADMSG, "in '%s', %s", m->name, inner);
}

static int check_element(const struct reader *r, const struct message_member *m, json_t *element)
{
	const char *text;
	json_int_t n;

	if (json_is_null(element) && (m->kind == MESSAGE_TEXTS || m->kind == MESSAGE_LIST))
		return 0;
	if (m->kind == MESSAGE_INTS)
		return take(r, m, element, "I", &n);
	if (m->type != nullptr)
		return message_check(m->type, element, r->err, r->err_bytes) < 0 ?
			       name_outer(r, m) :
			       0;
	if (m->kind != MESSAGE_TEXTS)
		json_clean(element);
	return take(r, m, element, "s", (void *)&text);
}

static int read_container(const struct reader *r, const struct message_member *m, json_t *value,
			  json_t **at)
{
	const bool is_object = m->kind == MESSAGE_OBJECT || m->kind == MESSAGE_LINE_MAP ||
			       m->kind == MESSAGE_MAP;
	int rc = take(r, m, value, is_object ? "{}" : "[]", nullptr);

	if (rc < 0)
		return rc;
	*at = value;
	if (r->owner == nullptr || m->kind == MESSAGE_OBJECT || m->kind == MESSAGE_ARRAY)
		return 0;
	for (size_t i = 0; rc == 0 && i < json_array_size(value); i++)
		rc = check_element(r, m, json_array_get(value, i));
	for (void *i = json_object_iter(value); rc == 0 && i != nullptr;
	     i = json_object_iter_next(value, i))
		rc = check_element(r, m, json_object_iter_value(i));
	return rc;
}

static int read_members(const struct reader *r, const struct message_type *type,
			const json_t *object, void *message);

static int read_member(const struct reader *r, const struct message_member *m, json_t *value,
		       void *at)
{
	if (value == nullptr && m->presence != MESSAGE_OPTIONAL && r->extent == MESSAGE_WHOLE)
		return WRONG(r, m, "is missing");
	if (value == nullptr || (json_is_null(value) && m->presence != MESSAGE_NEEDED))
		return 0;
	switch (m->kind) {
	case MESSAGE_BOOL:
	case MESSAGE_MAYBE:
		return read_bool(r, m, value, at);
	case MESSAGE_COUNT:
	case MESSAGE_INT:
		return read_number(r, m, value, at);
	case MESSAGE_TEXT:
	case MESSAGE_LINE:
	case MESSAGE_WORD:
		return read_text(r, m, value, (const char **)at);
	case MESSAGE_PACKED:
	case MESSAGE_BYTES:
		return read_base64(r, m, value, at);
	case MESSAGE_RECORD:
		return read_members(r, m->type, value, at) < 0 ? name_outer(r, m) : 0;
	default:
		return read_container(r, m, value, (json_t **)at);
	}
}

static int read_members(const struct reader *r, const struct message_type *type,
			const json_t *object, void *message)
{
	if (!json_is_object(object))
		return set_err(r->err, r->err_bytes, -EBADMSG, "an object is expected");
	((struct message_head *)message)->is_set = true;
	for (const struct message_member *m = type->members; m->name != nullptr; m++) {
		const int rc = read_member(r, m, json_object_get(object, m->name),
					   (char *)message + m->offset);

		if (rc < 0 && r->owner != nullptr)
			return rc;
	}
	return 0;
}

int message_unpack(const struct message_type *type, json_t *object, enum message_extent extent,
		   void *message, char *err, size_t err_bytes)
{
	const struct reader r = { message, extent, err, err_bytes };
	int rc;

	message_free(message);
	message_init(type, message);
	rc = read_members(&r, type, object, message);
	if (rc == 0 && message_own(message, json_incref(object)) == nullptr)
		rc = set_err(err, err_bytes, -EBADMSG, "it does not fit into memory");
	if (rc < 0) {
		message_free(message);
		message_init(type, message);
	}
	return rc;
}

int message_check(const struct message_type *type, json_t *object, char *err, size_t err_bytes)
{
	void *message = calloc(1, type->bytes);
	int rc;

	if (message == nullptr)
		return set_err(err, err_bytes, -EBADMSG, "it does not fit into memory");
	rc = message_unpack(type, object, MESSAGE_WHOLE, message, err, err_bytes);
	message_free(message);
	free(message);
	return rc;
}

void message_view(const struct message_type *type, const json_t *object, void *message)
{
	char ignored[8] = ""; /* the boundary has reported it */
	const struct reader r = { nullptr, MESSAGE_PARTIAL, ignored, sizeof(ignored) };

	message_init(type, message);
	(void)read_members(&r, type, object, message);
}

/* ---- packing ---- */

static bool is_absent(const struct message_member *m, const void *at)
{
	const bool is_optional = m->presence == MESSAGE_OPTIONAL;
	const char *text;

	switch (m->kind) {
	case MESSAGE_BOOL:
		return is_optional && !*(const bool *)at;
	case MESSAGE_MAYBE:
		return *(const enum maybe *)at == MAYBE_UNKNOWN;
	case MESSAGE_COUNT:
	case MESSAGE_INT:
		return is_optional && *(const int64_t *)at == m->min;
	case MESSAGE_TEXT:
	case MESSAGE_LINE:
	case MESSAGE_WORD:
	case MESSAGE_PACKED:
		text = *(const char *const *)at;
		return text == nullptr || (is_optional && is_text(m->kind) && text[0] == '\0');
	case MESSAGE_BYTES:
		return ((const struct bytes *)at)->data == nullptr;
	case MESSAGE_RECORD:
		return is_optional && !((const struct message_head *)at)->is_set;
	default:
		return *(json_t *const *)at == nullptr;
	}
}

static json_t *value_of(const struct message_member *m, const void *at)
{
	__attribute__((uninitialized)) char clean[LINE_BYTES];

	switch (m->kind) {
	case MESSAGE_BOOL:
		return json_boolean(*(const bool *)at);
	case MESSAGE_MAYBE:
		return json_boolean(*(const enum maybe *)at == MAYBE_YES);
	case MESSAGE_COUNT:
	case MESSAGE_INT:
		return json_integer(*(const int64_t *)at);
	case MESSAGE_TEXT:
	case MESSAGE_WORD:
		return json_string(*(const char *const *)at);
	case MESSAGE_LINE:
		return json_string(text_clean(*(const char *const *)at, clean, sizeof(clean)));
	case MESSAGE_PACKED:
		return base64_of_text(*(const char *const *)at);
	case MESSAGE_BYTES:
		return base64_of(((const struct bytes *)at)->data,
				 ((const struct bytes *)at)->bytes);
	case MESSAGE_RECORD:
		return message_json(m->type, at);
	default:
		return json_incref(*(json_t *const *)at);
	}
}

int message_pack(const struct message_type *type, const void *message, enum message_extent extent,
		 json_t *object, char *err, size_t err_bytes)
{
	for (const struct message_member *m = type->members; m->name != nullptr; m++) {
		const void *at = (const char *)message + m->offset;
		json_t *value = nullptr;

		if (!is_absent(m, at))
			value = value_of(m, at);
		else if (m->presence == MESSAGE_OPTIONAL || extent == MESSAGE_PARTIAL)
			continue;
		else if (m->presence == MESSAGE_NULLABLE)
			value = json_null();
		if (json_object_set_new(object, m->name, value) < 0)
			return set_err(err, err_bytes, -EINVAL,
				       "cannot send '%s': it is not UTF-8, or memory is short",
				       m->name);
	}
	return 0;
}

json_t *message_json(const struct message_type *type, const void *message)
{
	json_t *object = json_object();
	char ignored[8]; /* the caller takes it for a lack of memory */

	if (object != nullptr &&
	    message_pack(type, message, MESSAGE_WHOLE, object, ignored, sizeof(ignored)) == 0)
		return object;
	json_decref(object);
	return nullptr;
}

/* NOLINTEND(misc-no-recursion) */
