/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vm_config_kinds.c - values of remus.conf(5) that are a text, a word or a
 * number; vm_config_names.c has those with parts.
 */
#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "config_quote.h"
#include "config_value.h"
#include "qemu_args.h"
#include "util.h"
#include "vm_config_parse.h"

static void *member(struct parse *p, const struct key *k)
{
	return (char *)p->c + k->offset;
}

static const void *look(const struct vm_config *c, const struct key *k)
{
	return (const char *)c + k->offset;
}

/* ---- text ---- */

int config_keep(char **slot, const char *value)
{
	free(*slot);
	*slot = strdup(value);
	return *slot == NULL ? -ENOMEM : 0;
}

static int set_string(struct parse *p, const struct key *k, char *value)
{
	return config_keep(member(p, k), value);
}

/* Whatever may be in it: quotes around what would be read otherwise. */
void config_show_text(const char *text, char *buf, size_t bytes)
{
	config_quote(text, true, buf, bytes);
}

static bool show_text(const struct vm_config *c, const struct key *k,
		      unsigned int i, char *buf, size_t bytes)
{
	const char *text = *(char *const *)look(c, k);

	if (i > 0 || text == NULL)
		return false;
	config_show_text(text, buf, bytes);
	return true;
}

static bool show_letter(const struct vm_config *c, const struct key *k,
			unsigned int i, char *buf, size_t bytes)
{
	const char *text = *(char *const *)look(c, k);

	if (i > 0 || text == NULL)
		return false;
	snprintf(buf, bytes, "%s", text);
	return true;
}

/* The guest's kernel has no comments, and quotes of its own:
 * "dyndbg=file a.c +p".  So all of it is for the kernel. */
static int set_append(struct parse *p, const struct key *k, char *value)
{
	char copy[CONFIG_LINE_MAX + 1], *text = copy;
	size_t len;

	snprintf(copy, sizeof(copy), "%s", value);
	text = config_uncomment(copy);
	len = (size_t)(text - copy) + strlen(text);
	if (value[len] != '\0')
		config_note(p,
			    "%s includes '%s', which is not treated as a comment: put a comment "
			    "on its own line", k->name,
			    value + len + strspn(value + len, " \t"));
	if (config_unquote(&text) != 0)
		config_note(p,
			    "%s is passed to the guest's kernel with its quotes: remove them, "
			    "unless they are intended", k->name);
	return set_string(p, k, value);
}

/* A name with " #" in it is taken when there is such a file.  A skim does not look, for the file
 * system may hang. */
static int as_path(struct parse *p, const struct key *k, char **value)
{
	if (**value != '/')
		return config_meant(p, k, value);
	if (p->skims || access(*value, F_OK) < 0)
		*value = config_uncomment(*value);
	return 0;
}

int config_set_path(struct parse *p, const struct key *k, char *value, char **slot)
{
	int rc = as_path(p, k, &value);

	if (rc < 0)
		return rc;
	if (value[0] != '/')
		return config_bad(p, p->line,
				  "%s must be an absolute path, not '%s'",
				  k->name, value);
	return config_keep(slot, value);
}

static int set_path(struct parse *p, const struct key *k, char *value)
{
	return config_set_path(p, k, value, member(p, k));
}

static int set_program(struct parse *p, const struct key *k, char *value)
{
	int rc = as_path(p, k, &value);

	return rc < 0 ? rc : set_string(p, k, value);
}

static int set_ifname(struct parse *p, const struct key *k, char *value)
{
	if (!ifname_ok(value))
		return config_bad(p, p->line,
				  "%s '%s' is not a valid network interface name (at most 15 "
				  "bytes, no '/')",
				  k->name, value);
	return set_string(p, k, value);
}

static bool is_machine(const char *value)
{
	static const char *const prefixes[] = { "pc-q35-", "pc-i440fx-" };

	for (size_t i = 0; i < ARRAY_LEN(prefixes); i++) {
		size_t n = strlen(prefixes[i]);

		if (strncmp(value, prefixes[i], n) == 0 && value[n] != '\0')
			return true;
	}
	return strcmp(value, "q35") == 0 || strcmp(value, "pc") == 0;
}

/* It becomes a word of QEMU's command line: letters, digits, dots, dashes. */
static int set_machine(struct parse *p, const struct key *k, char *value)
{
	char *c = value;

	while (isalnum((unsigned char)*c) || *c == '.' || *c == '-') {
		*c = (char)tolower((unsigned char)*c);
		c++;
	}
	if (*c != '\0' || c - value >= VM_MACHINE_BYTES || !is_machine(value))
		return config_bad(p, p->line,
				  "%s must be q35, pc or one of their versions, such as "
				  "pc-q35-7.2 (qemu-system-x86_64 -machine help lists them), not "
				  "'%s'",
				  k->name, value);
	return set_string(p, k, value);
}

/* It becomes the value of QEMU's -cpu, which is case-sensitive. */
static int set_cpu(struct parse *p, const struct key *k, char *value)
{
	if (value[strspn(value, "0123456789")] == '\0')
		return config_bad(p, p->line,
				  "cpu names a CPU model: write cpus = %s for the number of vCPUs",
				  value);
	if (!qemu_arg_is_cpu(value))
		return config_bad(p, p->line,
				  "cpu must be host or a model, and then features after commas, "
				  "without spaces, such as Haswell-v4,pcid=off; not '%s'",
				  value);
	return set_string(p, k, value);
}

/* ---- one of a few words ---- */

/* In any letter case: its number among "|a|b|", and in `word` how it is
 * written; -1. */
static int choose(const char *choices, const char *value, char word[32])
{
	size_t len = strlen(value), n;

	for (int i = 0; *++choices != '\0'; i++, choices += n) {
		n = strcspn(choices, "|");
		if (n != len || n >= 32 || strncasecmp(choices, value, n) != 0)
			continue;
		snprintf(word, 32, "%.*s", (int)n, choices);
		return i;
	}
	return -1;
}

static int bad_choice(struct parse *p, const struct key *k, const char *value)
{
	return config_bad(p, p->line, "%s must be one of %.*s, not '%s'", k->name,
			  (int)strlen(k->choices) - 2, k->choices + 1, value);
}

static int set_choice(struct parse *p, const struct key *k, char *value)
{
	char word[32];

	if (choose(k->choices, value, word) < 0)
		return bad_choice(p, k, value);
	return set_string(p, k, word);
}

static const char accels[] = "|auto|kvm|tcg|"; /* as in enum vm_accel */

static int set_accel(struct parse *p, const struct key *k, char *value)
{
	char word[32];
	int i = choose(accels, value, word);

	if (i < 0)
		return config_bad(p, p->line,
				  "accel must be one of auto|kvm|tcg, not '%s'",
				  value);
	*(enum vm_accel *)member(p, k) = (enum vm_accel)i;
	return 0;
}

static bool show_accel(const struct vm_config *c, const struct key *k,
		       unsigned int i, char *buf, size_t bytes)
{
	static const char *const names[] = { "auto", "kvm", "tcg" };

	(void)k;
	snprintf(buf, bytes, "%s", names[c->accel]);
	return i == 0;
}

static int set_compression(struct parse *p, const struct key *k, char *value)
{
	char word[32];

	if (choose("|" COMPRESSION_NAMES "|", value, word) < 0 ||
	    compression_from_str(word, member(p, k)) < 0)
		return config_bad(p, p->line,
				  "compression must be one of " COMPRESSION_NAMES ", not '%s'",
				  value);
	return 0;
}

static bool show_compression(const struct vm_config *c, const struct key *k,
			     unsigned int i, char *buf, size_t bytes)
{
	(void)k;
	snprintf(buf, bytes, "%s", compression_to_str(c->compression));
	return i == 0;
}

/* A bool: the first of two choices, or the second. */
static int set_either(struct parse *p, const struct key *k, char *value)
{
	char word[32];
	int i = choose(k->choices, value, word);

	if (i < 0)
		return bad_choice(p, k, value);
	*(bool *)member(p, k) = i == 0;
	return 0;
}

static bool show_either(const struct vm_config *c, const struct key *k,
			unsigned int i, char *buf, size_t bytes)
{
	const char *word = k->choices + 1;

	if (!*(const bool *)look(c, k))
		word += strcspn(word, "|") + 1;
	snprintf(buf, bytes, "%.*s", (int)strcspn(word, "|"), word);
	return i == 0;
}

/* ---- numbers ---- */

static int set_u32(struct parse *p, const struct key *k, char *value)
{
	uint64_t v;

	if (parse_uint(value, k->min, k->max, &v) < 0)
		return config_bad(p, p->line,
				  "%s must be a number from %llu to %llu, not '%s'",
				  k->name, (unsigned long long)k->min,
				  (unsigned long long)k->max, value);
	*(uint32_t *)member(p, k) = (uint32_t)v;
	return 0;
}

static bool show_u32(const struct vm_config *c, const struct key *k,
		     unsigned int i, char *buf, size_t bytes)
{
	uint32_t v = *(const uint32_t *)look(c, k);

	snprintf(buf, bytes, "%u", v);
	return i == 0 && v >= k->min; /* 0: without a default, and not given */
}

static int set_time(struct parse *p, const struct key *k, char *value)
{
	uint32_t min = (uint32_t)k->min, max = (uint32_t)k->max;
	char hint[48];

	if (parse_ms(value, min, max, member(p, k)) < 0)
		return config_bad(p, p->line,
				  "%s must be a time from %ums to %ums, not '%s'%s",
				  k->name, min, max, value,
				  time_hint(value, min, max, hint));
	return 0;
}

static bool show_time(const struct vm_config *c, const struct key *k,
		      unsigned int i, char *buf, size_t bytes)
{
	uint32_t ms = *(const uint32_t *)look(c, k);
	bool s = ms > 0 && ms % 1000 == 0;

	snprintf(buf, bytes, "%u%s", s ? ms / 1000 : ms, s ? "s" : "ms");
	return i == 0;
}

int parse_interval(const char *text, uint32_t *ms, bool *adapts)
{
	*adapts = strcasecmp(text, "auto") == 0;
	if (!*adapts)
		return parse_ms(text, VM_INTERVAL_MS_MIN, VM_INTERVAL_MS_MAX, ms);
	*ms = VM_INTERVAL_AUTO_MS;
	return 0;
}

static int set_interval(struct parse *p, const struct key *k, char *value)
{
	if (strcasecmp(value, "auto") != 0)
		return set_time(p, k, value);
	return parse_interval(value, &p->c->interval_ms, &p->c->interval_auto);
}

static bool show_interval(const struct vm_config *c, const struct key *k, unsigned int i,
			  char *buf, size_t bytes)
{
	if (!c->interval_auto)
		return show_time(c, k, i, buf, bytes);
	snprintf(buf, bytes, "auto");
	return i == 0;
}

static int set_size(struct parse *p, const struct key *k, char *value)
{
	char lo[24], hi[24], hint[48];
	uint64_t v;

	if (parse_bytes(value, &v) < 0 || v < k->min || v > k->max)
		return config_bad(p, p->line,
				  "%s must be a size from %s to %s, not '%s'%s",
				  k->name, size_str(k->min, lo),
				  size_str(k->max, hi), value,
				  size_hint(value, k->min, k->max, hint));
	*(uint64_t *)member(p, k) = v;
	return 0;
}

static bool show_size(const struct vm_config *c, const struct key *k,
		      unsigned int i, char *buf, size_t bytes)
{
	char size[24];

	snprintf(buf, bytes, "%s", size_str(*(const uint64_t *)look(c, k),
					    size));
	return i == 0;
}

/* ---- or "auto", which leaves the member at 0 ---- */

static int set_size_auto(struct parse *p, const struct key *k, char *value)
{
	return strcasecmp(value, "auto") == 0 ? 0 : set_size(p, k, value);
}

static bool show_size_auto(const struct vm_config *c, const struct key *k, unsigned int i,
			   char *buf, size_t bytes)
{
	snprintf(buf, bytes, "auto");
	return *(const uint64_t *)look(c, k) == 0 ? i == 0 : show_size(c, k, i, buf, bytes);
}

static int set_u32_auto(struct parse *p, const struct key *k, char *value)
{
	return strcasecmp(value, "auto") == 0 ? 0 : set_u32(p, k, value);
}

static bool show_u32_auto(const struct vm_config *c, const struct key *k, unsigned int i,
			  char *buf, size_t bytes)
{
	snprintf(buf, bytes, "auto");
	return *(const uint32_t *)look(c, k) == 0 ? i == 0 : show_u32(c, k, i, buf, bytes);
}

/* ---- the table ---- */

static int set_path_or_none(struct parse *p, const struct key *k, char *value)
{
	return strcasecmp(config_uncomment(strdupa(value)), "none") == 0 ? 0 : set_path(p, k, value);
}

const struct kind kind_path_or_none = { set_path_or_none, show_text, .letter = true };
const struct kind kind_append = { set_append, show_letter, .letter = true };
const struct kind kind_path = { set_path, show_text, .letter = true };
const struct kind kind_program = { set_program, show_text, .letter = true };
const struct kind kind_choice = { set_choice, show_text, false };
const struct kind kind_cpu = { set_cpu, show_text, false };
const struct kind kind_machine = { set_machine, show_text, false };
const struct kind kind_ifname = { set_ifname, show_text, false };
const struct kind kind_accel = { set_accel, show_accel, false };
const struct kind kind_compression = { set_compression, show_compression,
				       false };
const struct kind kind_either = { set_either, show_either, false };
const struct kind kind_u32 = { set_u32, show_u32, false };
const struct kind kind_time = { set_time, show_time, false };
const struct kind kind_interval = { set_interval, show_interval, false };
const struct kind kind_size = { set_size, show_size, false };
const struct kind kind_size_auto = { set_size_auto, show_size_auto, false };
const struct kind kind_u32_auto = { set_u32_auto, show_u32_auto, false };
