/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * message.h - a JSON object between nodes is a struct, which is declared once:
 *
 *	MESSAGE(port_request, (TEXT, address, NEEDED), (INT, first, NEEDED, 1, 65535));
 *
 * That makes `struct port_request`, its description port_request_type, and two functions:
 * port_request_json() packs it, and port_request_of() reads an object that has been checked.
 *
 * Each member is (KIND, name, PRESENCE), and then the arguments of its kind:
 *
 *	BOOL			bool
 *	MAYBE			enum maybe, which tells false from absent
 *	COUNT, max		uint64_t
 *	INT, min, max		int64_t; if it is absent, min
 *	TEXT			const char *, which must be UTF-8; if it is absent, ""
 *	LINE			the same for people: cleaned by text_clean() at both ends
 *	WORD, "a b c"		a TEXT that is one of these
 *	PACKED			const char *, in any encoding; base64 in the message
 *	BYTES			struct bytes; base64 too
 *	RECORD, type		struct type
 *
 * These stay a json_t *, and each element is checked:
 *
 *	OBJECT, ARRAY		in a format that has its own reader
 *	INTS, TEXTS, LINES	an array; one of TEXTS may be null
 *	LINE_MAP		an object of LINEs
 *	LIST, type		an array of such objects, or nulls
 *	MAP, type		an object of them
 *
 * A member that is NEEDED must be there.  One that is NULLABLE must be there, and may be null.  An OPTIONAL
 * one may be missing or null, and is left out while it has that value.  Unknown members are ignored, for
 * they may be a newer node's.
 */
#ifndef REMUS_MESSAGE_H
#define REMUS_MESSAGE_H

#include <jansson.h>
#include <limits.h>
#include <stddef.h>
#include <stdint.h>

enum maybe { MAYBE_UNKNOWN, MAYBE_NO, MAYBE_YES };

struct bytes {
	const void *data; /* nullptr: absent */
	size_t bytes;
};

/* The first member of each. */
struct message_head {
	json_t *owned; /* what the members point into */
	bool is_set;   /* it was read from an object; an OPTIONAL RECORD is packed only with this */
};

enum message_kind {
	MESSAGE_BOOL,
	MESSAGE_MAYBE,
	MESSAGE_COUNT,
	MESSAGE_INT,
	MESSAGE_TEXT,
	MESSAGE_LINE,
	MESSAGE_WORD,
	MESSAGE_PACKED,
	MESSAGE_BYTES,
	MESSAGE_RECORD,
	MESSAGE_OBJECT,
	MESSAGE_ARRAY,
	MESSAGE_INTS,
	MESSAGE_TEXTS,
	MESSAGE_LINES,
	MESSAGE_LINE_MAP,
	MESSAGE_LIST,
	MESSAGE_MAP,
};

enum message_presence { MESSAGE_NEEDED, MESSAGE_NULLABLE, MESSAGE_OPTIONAL };

struct message_member {
	const char *name; /* nullptr after the last */
	size_t offset;
	enum message_presence presence;
	enum message_kind kind;
	int64_t min, max;
	const char *words;
	const struct message_type *type;
};

struct message_type {
	size_t bytes;
	const struct message_member *members;
};

/* A message that is PARTIAL needs no member, as the reply to a request that has failed. */
enum message_extent { MESSAGE_WHOLE, MESSAGE_PARTIAL };

/* Each member is absent afterwards.  `message` owns nothing. */
void message_init(const struct message_type *type, void *message);
/* Releases what it owns.  For a variable that does so at the end of its scope: MESSAGE_AUTO. */
void message_free(void *message);
#define MESSAGE_AUTO [[gnu::cleanup(message_free)]]

/* The message takes `value`, or a copy of the data.  Without memory the result is nullptr, and packing a
 * member that is NEEDED then fails. */
json_t *message_own(void *message, json_t *value);
const char *message_copy(void *message, const void *data, size_t bytes);
const char *message_copy_text(void *message, const char *text);

/* Checks `object`, and fills `message`, which keeps a reference.  0, or -EBADMSG with a line that names
 * the member; all members are then absent. */
[[nodiscard]] int message_unpack(const struct message_type *type, json_t *object,
				 enum message_extent extent, void *message, char *err,
				 size_t err_bytes);
/* Only the check. */
[[nodiscard]] int message_check(const struct message_type *type, json_t *object, char *err,
				size_t err_bytes);
/* Fills `message` with pointers into `object`, which may be nullptr.  PACKED and BYTES stay absent. */
void message_view(const struct message_type *type, const json_t *object, void *message);
/* Adds the members to `object`.  0, or -EINVAL with a line. */
[[nodiscard]] int message_pack(const struct message_type *type, const void *message,
			       enum message_extent extent, json_t *object, char *err,
			       size_t err_bytes);
/* A new object; nullptr if message_pack() fails. */
json_t *message_json(const struct message_type *type, const void *message);

/* Bytes as a JSON string in base64, since a file need not be UTF-8.  NULL becomes null. */
json_t *base64_of(const void *data, size_t bytes);
json_t *base64_of_text(const char *text);
/* From malloc(), with a NUL after it; NULL: `j` is no such string. */
char *base64_decoded(const json_t *j, size_t *bytes);

/* NOLINTBEGIN(bugprone-macro-parentheses): the arguments are names to declare */
#define MESSAGE(name, ...)                                                             \
	struct name {                                                                  \
		struct message_head head;                                              \
		MESSAGE_EACH(MESSAGE_DECLARE, name, __VA_ARGS__)                       \
	};                                                                             \
	[[maybe_unused]] static const struct message_type name##_type = {              \
		sizeof(struct name), (const struct message_member[]){ MESSAGE_EACH(    \
					     MESSAGE_DESCRIBE, name, __VA_ARGS__){} }  \
	};                                                                             \
	[[maybe_unused]] static inline json_t *name##_json(const struct name *message) \
	{                                                                              \
		return message_json(&name##_type, message);                            \
	}                                                                              \
	[[maybe_unused]] static inline struct name name##_of(const json_t *object)     \
	{                                                                              \
		struct name message;                                                   \
                                                                                       \
		message_view(&name##_type, object, &message);                          \
		return message;                                                        \
	}                                                                              \
	static_assert(offsetof(struct name, head) == 0)

#define MESSAGE_DECLARE(of, kind, name, presence, ...) MESSAGE_C_##kind(__VA_ARGS__) name;
#define MESSAGE_DESCRIBE(of, its_kind, its_name, its_presence, ...) \
	{ .name = #its_name,                                        \
	  .offset = offsetof(struct of, its_name),                  \
	  .presence = MESSAGE_##its_presence,                       \
	  .kind = MESSAGE_##its_kind,                               \
	  __VA_OPT__(MESSAGE_WITH_##its_kind(__VA_ARGS__)) },

#define MESSAGE_C_BOOL() bool
#define MESSAGE_C_MAYBE() enum maybe
#define MESSAGE_C_COUNT(most) uint64_t
#define MESSAGE_C_INT(least, most) int64_t
#define MESSAGE_C_TEXT() const char *
#define MESSAGE_C_LINE() const char *
#define MESSAGE_C_WORD(list) const char *
#define MESSAGE_C_PACKED() const char *
#define MESSAGE_C_BYTES() struct bytes
#define MESSAGE_C_RECORD(of) struct of
#define MESSAGE_C_OBJECT() json_t *
#define MESSAGE_C_ARRAY() json_t *
#define MESSAGE_C_INTS() json_t *
#define MESSAGE_C_TEXTS() json_t *
#define MESSAGE_C_LINES() json_t *
#define MESSAGE_C_LINE_MAP() json_t *
#define MESSAGE_C_LIST(of) json_t *
#define MESSAGE_C_MAP(of) json_t *

#define MESSAGE_WITH_COUNT(most) .max = (most)
#define MESSAGE_WITH_INT(least, most) .min = (least), .max = (most)
#define MESSAGE_WITH_WORD(list) .words = (list)
#define MESSAGE_WITH_RECORD(of) .type = &of##_type
#define MESSAGE_WITH_LIST(of) .type = &of##_type
#define MESSAGE_WITH_MAP(of) .type = &of##_type

/* f(of, ...) for each of up to 120 members.  A macro cannot call itself, so each scan expands one more. */
#define MESSAGE_EACH(f, of, ...) __VA_OPT__(MESSAGE_SCAN(MESSAGE_FIRST(f, of, __VA_ARGS__)))
#define MESSAGE_FIRST(f, of, member, ...)        \
	MESSAGE_CALL(f, of, MESSAGE_OPEN member) \
	__VA_OPT__(MESSAGE_NEXT MESSAGE_LATER(f, of, __VA_ARGS__))
#define MESSAGE_NEXT() MESSAGE_FIRST
#define MESSAGE_LATER ()
#define MESSAGE_CALL(f, ...) f(__VA_ARGS__)
#define MESSAGE_OPEN(...) __VA_ARGS__
#define MESSAGE_SCAN(...) MESSAGE_SCAN4(MESSAGE_SCAN4(MESSAGE_SCAN4(__VA_ARGS__)))
#define MESSAGE_SCAN4(...) MESSAGE_SCAN3(MESSAGE_SCAN3(MESSAGE_SCAN3(__VA_ARGS__)))
#define MESSAGE_SCAN3(...) MESSAGE_SCAN2(MESSAGE_SCAN2(MESSAGE_SCAN2(__VA_ARGS__)))
#define MESSAGE_SCAN2(...) MESSAGE_SCAN1(MESSAGE_SCAN1(MESSAGE_SCAN1(__VA_ARGS__)))
#define MESSAGE_SCAN1(...) __VA_ARGS__
/* NOLINTEND(bugprone-macro-parentheses) */

MESSAGE(nothing);

#endif
