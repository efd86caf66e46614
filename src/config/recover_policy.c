/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "recover_policy.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "util.h"

#define PER_MINUTE_MAX 1000000

/* Without these a machine cannot be used or trusted any more. */
static bool is_forbidden(const char *name)
{
	static const char *const never[] = {
		"init", "systemd", "sshd", "sudo", "su", "login", "polkitd", "dbus-daemon",
		"java", "node", "dotnet",
	};

	for (size_t i = 0; i < ARRAY_LEN(never); i++)
		if (strcmp(name, never[i]) == 0)
			return true;
	return false;
}

/* Other names of sshd and the bus, cut as the kernel does.  A configuration of version 0.1.0 may
 * have them, and must still load. */
static bool is_ignored(const char *name)
{
	return strcmp(name, "sshd-session") == 0 || strcmp(name, "sshd-auth") == 0 ||
	       strcmp(name, "dbus-broker") == 0 || strcmp(name, "dbus-broker-lau") == 0;
}

static int option(struct recover_policy *p, const char *word, char *err, size_t err_bytes)
{
	unsigned long n;
	char *end;

	if (strcmp(word, "aborts") == 0) {
		p->aborts = true;
	} else if (strcmp(word, "asserts") == 0) {
		p->asserts = true;
	} else if (strcmp(word, "handlers") == 0) {
		p->handlers = true;
	} else if (strncmp(word, "faults=", 7) == 0) {
		n = strtoul(word + 7, &end, 10);
		if (word[7] < '0' || word[7] > '9' || *end != '\0' || n == 0 ||
		    n > PER_MINUTE_MAX)
			return set_err(err, err_bytes, -EINVAL,
				       "'%.40s': faults per minute must be a number from 1 to %d",
				       word, PER_MINUTE_MAX);
		p->per_minute = (unsigned int)n;
	} else {
		return set_err(err, err_bytes, -EINVAL,
			       "'%.40s' is unknown: the options after the program's name are "
			       "aborts, asserts, handlers and faults=N, each after a colon", word);
	}
	return 0;
}

int recover_policy_read(struct recover_policy *out, const char *word, char *err, size_t err_bytes)
{
	size_t n = strcspn(word, ":");
	char text[128], *at, *next;
	int rc = 0;

	*out = (struct recover_policy){ .per_minute = RECOVER_PER_MINUTE };
	if (n == 0 || strlen(word) >= sizeof(text) || memchr(word, '/', n) != NULL)
		return set_err(err, err_bytes, -EINVAL, "'%.40s': write a program's name as ps -o "
			       "comm shows it, without a directory", word);
	strcpy(text, word);
	/* longer names are cut by the kernel as well */
	memcpy(out->program, text, n < RECOVER_NAME_BYTES ? n : RECOVER_NAME_BYTES - 1);
	if (is_forbidden(out->program))
		return set_err(err, err_bytes, -EINVAL, "%s cannot be recovered: its own signals "
			       "or the guest's safety depend on its crashes", out->program);
	out->ignored = is_ignored(out->program);
	for (at = text[n] == ':' ? text + n + 1 : NULL; at != NULL && rc == 0; at = next) {
		next = strchr(at, ':');
		if (next != NULL)
			*next++ = '\0';
		rc = option(out, at, err, err_bytes);
	}
	return rc;
}

int recover_words_read(char ***out, const char *text, char *err, size_t err_bytes)
{
	char **words = calloc(RECOVER_PROGRAMS_MAX + 1, sizeof(*words)), *copy = strdup(text);
	char *save = NULL, *w = copy == NULL ? NULL : strtok_r(copy, " \t", &save);
	struct recover_policy p;
	size_t n = 0;
	int rc = words == NULL || copy == NULL ? -ENOMEM : 0;

	if (w != NULL && strcmp(w, "none") == 0)
		w = strtok_r(NULL, " \t", &save);
	for (; rc == 0 && w != NULL; w = strtok_r(NULL, " \t", &save)) {
		if (n == RECOVER_PROGRAMS_MAX)
			rc = set_err(err, err_bytes, -EINVAL, "more than %d programs",
				     RECOVER_PROGRAMS_MAX);
		else
			rc = recover_policy_read(&p, w, err, err_bytes);
		if (rc == 0 && (words[n++] = strdup(w)) == NULL)
			rc = -ENOMEM;
	}
	free(copy);
	if (rc == 0)
		*out = words;
	else
		free_words(words);
	return rc;
}
