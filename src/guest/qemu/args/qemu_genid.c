/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "qemu_genid.h"

#include <string.h>

#include "hex.h"
#include "util.h"

#define TEXT_BYTES 36

static bool has_dash_before(unsigned int byte)
{
	return byte == 4 || byte == 6 || byte == 8 || byte == 10;
}

static bool is_device(const char *option, const char *value)
{
	return (strcmp(option, "-device") == 0 || strcmp(option, "--device") == 0) &&
	       strcspn(value, ",") == 7 && strncmp(value, "vmgenid", 7) == 0;
}

bool qemu_genid_is_set(const struct qemu_genid *id)
{
	return !is_all_zero(id->byte, sizeof(id->byte));
}

static struct qemu_genid parse(const char *text)
{
	struct qemu_genid id, none = { 0 };

	if (strcspn(text, ",") != TEXT_BYTES)
		return none;
	for (unsigned int i = 0; i < QEMU_GENID_BYTES; i++, text += 2) {
		if (has_dash_before(i) && *text++ != '-')
			return none;
		if (!hex_decode(&id.byte[i], 1, text))
			return none;
	}
	return id;
}

/* The last one counts, as in QEMU. */
static const char *guid_of(const char *value)
{
	const char *guid = "auto";

	while ((value = strstr(value, ",guid=")) != NULL)
		guid = value += strlen(",guid=");
	return guid;
}

struct qemu_genid qemu_genid_choose(char *const *args, uint64_t restored,
				    const struct qemu_genid *random)
{
	struct qemu_genid id = { 0 };

	for (; args != NULL && args[0] != NULL && args[1] != NULL; args++) {
		const char *guid = is_device(args[0], args[1]) ? guid_of(args[1]) : NULL;

		if (guid != NULL && strcspn(guid, ",") == 4 && strncmp(guid, "auto", 4) == 0)
			return *random;
		if (guid != NULL)
			id = parse(guid);
	}
	if (qemu_genid_is_set(&id))
		for (unsigned int i = 0; i < sizeof(restored); i++)
			id.byte[QEMU_GENID_BYTES - 1 - i] ^= (uint8_t)(restored >> 8 * i);
	return id;
}

void qemu_genid_word(struct qemu_words *w, const char *option, const char *value,
		     const struct qemu_genid *id)
{
	fputs(value, w->f);
	if (id != NULL && qemu_genid_is_set(id) && is_device(option, value)) {
		fputs(",guid=", w->f);
		for (unsigned int i = 0; i < QEMU_GENID_BYTES; i++)
			fprintf(w->f, "%s%02x", has_dash_before(i) ? "-" : "", id->byte[i]);
	}
	qemu_word_end(w);
}
