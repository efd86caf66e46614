/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vm_config_common.h"

#include <stdio.h>
#include <string.h>

#include "util.h"

#define PREFIX "\ncommon "
#define NOTHING "plain"

constexpr size_t WHAT_BYTES = 128;
constexpr size_t VALUE_BYTES = 400;

static const struct {
	const char *key;
	bool may_be_passing;
} whole_keys[] = {
	{ "durable", false }, { "kernel", false },  { "initrd", false }, { "append", false },
	{ "arbiter", true },  { "takeover", true }, { "alone", true },
};

struct span {
	const char *at;
	size_t len;
};

static bool begins(struct span s, const char *start)
{
	return s.len >= strlen(start) && memcmp(s.at, start, strlen(start)) == 0;
}

/* Advances *text past the next line of `key`.  False: there is none. */
static bool next_value(const char **text, const char *key, struct span *value)
{
	const size_t key_len = strlen(key);

	while (**text != '\0') {
		const struct span line = { *text, strcspn(*text, "\n") };

		*text += line.len + (line.at[line.len] == '\n');
		if (!begins(line, key))
			continue;
		*value = (struct span){ line.at + key_len, line.len - key_len };
		if (value->len == 0)
			return true;
		if (begins(*value, " = ")) {
			*value = (struct span){ value->at + 3, value->len - 3 };
			return true;
		}
	}
	return false;
}

/* Empty if there is none. */
static struct span first_value(const char *text, const char *key)
{
	struct span value;

	return next_value(&text, key, &value) ? value : (struct span){ "", 0 };
}

/* The word that begins with `start`, which begins with a space; or an empty span. */
static struct span word_of(struct span value, const char *start)
{
	const char *at = memmem(value.at, value.len, start, strlen(start));

	return at == nullptr ? (struct span){ "", 0 } :
			       (struct span){ at + 1, strcspn(at + 1, " \n") };
}

static void put(char *out, const char *key, struct span name, const char *value)
{
	char what[WHAT_BYTES], line[sizeof(PREFIX) + WHAT_BYTES + VALUE_BYTES + 4];
	const size_t used = strlen(out);
	size_t len;

	snprintf(what, sizeof(what), "%s%s%.*s", key, name.len > 0 ? " " : "", (int)name.len,
		 name.at);
	snprintf(line, sizeof(line), "%s%s = %.*s", PREFIX + 1, what, (int)VALUE_BYTES,
		 value[0] != '\0' ? value : NOTHING);
	len = strlen(line);
	replace_unprintable(line, len);
	if (used + len + 1 < CONFIG_COMMON_BYTES)
		snprintf(out + used, CONFIG_COMMON_BYTES - used, "%s\n", line);
}

static void put_words(char *out, const char *key, struct span name, struct span value,
		      const char *const *starts)
{
	char words[VALUE_BYTES] = "";

	for (; *starts != nullptr; starts++) {
		const struct span word = word_of(value, *starts);
		const size_t used = strlen(words);

		if (word.len > 0)
			snprintf(words + used, sizeof(words) - used, "%s%.*s", used > 0 ? " " : "",
				 (int)word.len, word.at);
	}
	put(out, key, name, words);
}

static void put_nics(char *out, const char *values)
{
	static const char *const starts[] = { " bridge=", " vlan=",   " isolated=",
					      " link=",	  " filter=", nullptr };
	const struct span bridge = first_value(values, "bridge");
	char words[VALUE_BYTES] = "";
	struct span value;

	if (bridge.len > 0)
		snprintf(words, sizeof(words), "bridge=%.*s", (int)bridge.len, bridge.at);
	if (first_value(values, "tap").len > 0)
		put(out, "nic", first_value(values, "mac"), words);
	while (next_value(&values, "nic", &value)) {
		const struct span mac = word_of(value, " mac=");
		const size_t skip = strlen("mac=");

		if (mac.len > skip)
			put_words(out, "nic", (struct span){ mac.at + skip, mac.len - skip }, value,
				  starts);
	}
}

/* A disk is known by its paths, which precede its format. */
static void put_disks(char *out, const char *values)
{
	static const char *const starts[] = { " shared", " revert=", nullptr };
	struct span value;

	while (next_value(&values, "disk", &value)) {
		const struct span format = word_of(value, " format=");
		size_t paths;

		if (format.len == 0)
			continue;
		paths = (size_t)(format.at - value.at) - 1;
		value = (struct span){ format.at, value.len - paths - 1 };
		if (word_of(value, " readonly").len == 0 && paths < WHAT_BYTES - sizeof("disk "))
			put_words(out, "disk", (struct span){ format.at - 1 - paths, paths }, value,
				  starts);
	}
}

void config_common(const char *values, char out[CONFIG_COMMON_BYTES])
{
	const struct span unnamed = { "", 0 }, display = first_value(values, "display");

	snprintf(out, CONFIG_COMMON_BYTES, "\n");
	put_nics(out, values);
	put_disks(out, values);
	if (begins(display, "vnc:"))
		put(out, "display", unnamed,
		    word_of(display, " password_file=").len > 0 ? "with a password" : "open");
	for (size_t i = 0; i < ARRAY_LEN(whole_keys); i++) {
		const char *text = values;
		char whole[VALUE_BYTES];
		struct span value;

		if (!next_value(&text, whole_keys[i].key, &value))
			continue;
		snprintf(whole, sizeof(whole), "%.*s", (int)value.len, value.at);
		put(out, whole_keys[i].key, unnamed, value.len > 0 ? whole : "unset");
	}
}

bool config_common_is_in(const char *text)
{
	return strstr(text, PREFIX) != nullptr;
}

static bool may_be_passing(const char *what)
{
	for (size_t i = 0; i < ARRAY_LEN(whole_keys); i++)
		if (strcmp(whole_keys[i].key, what) == 0)
			return whole_keys[i].may_be_passing;
	return false;
}

/* `line` begins with PREFIX. */
static bool line_differs(const char *line, const char *theirs, struct config_mismatch *out)
{
	const char *what = line + strlen(PREFIX), *end = what + strcspn(what, "\n");
	const char *equals = memmem(what, (size_t)(end - what), " = ", 3), *value;
	size_t len;

	if (equals == nullptr)
		return false;
	value = equals + 3;
	theirs = memmem(theirs, strlen(theirs), line, (size_t)(value - line));
	if (theirs == nullptr)
		return false;
	theirs += value - line;
	len = strcspn(theirs, "\n");
	if (len == (size_t)(end - value) && memcmp(value, theirs, len) == 0)
		return false;
	snprintf(out->what, sizeof(out->what), "%.*s", (int)(equals - what), what);
	snprintf(out->ours, sizeof(out->ours), "%.*s", (int)(end - value), value);
	snprintf(out->theirs, sizeof(out->theirs), "%.*s", (int)len, theirs);
	out->may_be_passing = may_be_passing(out->what);
	return true;
}

bool config_common_differs(const char *ours, const char *theirs, struct config_mismatch *out)
{
	for (ours = strstr(ours, PREFIX); ours != nullptr; ours = strstr(ours + 1, PREFIX))
		if (line_differs(ours, theirs, out))
			return true;
	return false;
}
