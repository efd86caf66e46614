/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * proxmox_lines.c - a line "key: value" as Proxmox reads it (parse_vm_config() and check_type() in
 * QemuServer.pm), and what a paste does to such lines.
 *
 * Proxmox ignores a value of the wrong type, with a warning.  It never writes one, so here it is
 * a slip of the editor's, and refused.
 */
#include <ctype.h>
#include <errno.h>
#include <string.h>
#include <strings.h>

#include "proxmox.h"
#include "proxmox_priv.h"
#include "util.h"

#define KEY_BYTES 32

static const char *const booleans[] = {
	"acpi",	  "allow-ksm", "autostart", "freeze",	"keephugepages",
	"kvm",	  "localtime", "numa",	    "onboot",	"protection",
	"reboot", "tablet",    "tdf",	    "template", NULL,
};
static const char *const numbers[] = { "balloon", "cores", "smp", "sockets", "vcpus", NULL };
/* Their values may hold anything. */
static const char *const texts[] = { "args", "cipassword", "sshkeys", NULL };
/* A second value of one of these is another VM's. */
static const char *const identities[] = { "name", "smbios1", "vmgenid", "meta", "digest", NULL };

static bool among(const char *const *list, const char *key)
{
	while (*list != NULL && strcmp(*list, key) != 0)
		list++;
	return *list != NULL;
}

int pve_boolean(const char *text)
{
	static const char *const spellings[] = {
		"0", "1", "off", "on", "no", "yes", "false", "true",
	};

	for (size_t i = 0; i < ARRAY_LEN(spellings); i++)
		if (strcasecmp(spellings[i], text) == 0)
			return (int)(i % 2);
	return -1;
}

/* ---- pastes ---- */

/* The length of "[NAME]", "[/NAME]" or "[NAME=...]" at `s`; 0: there is none. */
static size_t tag_bytes(const char *s, const char *name)
{
	size_t n = 1 + (s[1] == '/');

	if (s[0] != '[' || strncasecmp(s + n, name, strlen(name)) != 0)
		return 0;
	n += strlen(name);
	if (s[n] == '=')
		n += strcspn(s + n, "[]\n");
	return s[n] == ']' ? n + 1 : 0;
}

/* A snapshot may be called "code" too, but it follows a key and has no closing tag. */
static void remove_tag(char *text, const char *name)
{
	char closing[16];
	bool closed;

	snprintf(closing, sizeof(closing), "[/%s]", name);
	closed = strcasestr(text, closing) != NULL;
	for (char *s = text; *s != '\0' && (closed || *s != ':'); s++)
		memset(s, ' ', tag_bytes(s, name));
}

void proxmox_remove_tags(char *text)
{
	static const char *const names[] = { "code", "icode", "quote", "spoiler" };

	for (size_t i = 0; i < ARRAY_LEN(names); i++)
		remove_tag(text, names[i]);
}

bool pve_is_decoration(const char *line)
{
	const char *mark = strpbrk(line, "#$`"), *colon = strstr(line, ": ");

	if (mark != NULL)
		return colon == NULL || colon > mark;
	while (*line != '\0' && !isalpha((unsigned char)*line))
		line++;
	return *line == '\0';
}

/* Where a known key and ": " begin in `value`; NULL. */
static char *joined_key(char *value)
{
	char *colon = strstr(value, ": "), key[KEY_BYTES];

	for (char *s = value + 1; colon != NULL && s < colon; s++) {
		if (colon - s >= KEY_BYTES)
			continue;
		snprintf(key, sizeof(key), "%.*s", (int)(colon - s), s);
		if (pve_is_key(key))
			return s;
	}
	return NULL;
}

static void trim(char *value, const char *characters)
{
	for (size_t n = strlen(value); n > 0 && strchr(characters, value[n - 1]) != NULL; n--)
		value[n - 1] = '\0';
}

/* ---- one key ---- */

/* Booleans become "0" or "1". */
static const char *typed(struct pve *p, const char *key, const char *value)
{
	if (among(booleans, key) && pve_boolean(value) >= 0)
		return pve_boolean(value) == 1 ? "1" : "0";
	if (among(booleans, key))
		import_refuse(p->m, "%s: %s: write 1 or 0", key, value);
	else if (among(numbers, key) &&
		 (value[strspn(value, "0123456789")] != '\0' || strlen(value) > 9))
		import_refuse(p->m, "%s: %s: write a whole number", key, value);
	return value;
}

/* The last value of a key counts. */
static int keep(struct pve *p, const char *key, const char *value, char *err, size_t err_bytes)
{
	size_t i = 0;

	if (value[0] == '\0') {
		import_left_out(p->m, "%s: it has no value", key);
		return 0;
	}
	value = typed(p, key, value);
	key = strcmp(key, "cdrom") == 0 ? "ide2" : key;
	while (i < p->n && strcmp(p->line[i].key, key) != 0)
		i++;
	if (i == PVE_KEYS_MAX)
		return set_err(err, err_bytes, -EINVAL, "it has more than %d keys", PVE_KEYS_MAX);
	if (i < p->n && strcmp(p->line[i].value, value) != 0) {
		p->several = p->several || ++p->repeats > 1 || among(identities, key);
		import_left_out(p->m, "the earlier line of %s: the last one applies, as in Proxmox",
				key);
	}
	p->n += i == p->n;
	p->line[i].key = key;
	p->line[i].value = value;
	return 0;
}

int pve_add_line(struct pve *p, const char *key, char *value, char *err, size_t err_bytes)
{
	char *comment = strstr(value, " #"), *second, *colon;
	int rc;

	if (among(texts, key) || !pve_is_key(key))
		return keep(p, key, value, err, err_bytes);
	if (comment != NULL) {
		import_about(p->m, comment + 2);
		*comment = '\0';
		trim(value, " \t");
	}
	second = joined_key(value);
	if (second == NULL)
		return keep(p, key, value, err, err_bytes);
	/* The second key moves over its colon, to make room for the end of the first value. */
	colon = strstr(second, ": ");
	memmove(second + 1, second, (size_t)(colon - second));
	*second++ = colon[1] = '\0';
	trim(value, " \t>"); /* nano marks a line that it cuts with '>' */
	import_changed(p->m,
		       "the line of %s has that of %s in it: they are read as two; compare them "
		       "with 'qm config', because the first may be cut",
		       key, second);
	rc = keep(p, key, value, err, err_bytes);
	return rc < 0 ? rc : keep(p, second, colon + 2, err, err_bytes);
}
