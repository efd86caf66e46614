/* SPDX-License-Identifier: GPL-2.0-or-later */
/* config_lines.h - a definition around the lines that a test is about. */
#ifndef REMUS_TEST_CONFIG_LINES_H
#define REMUS_TEST_CONFIG_LINES_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after those four */
#include <cmocka.h>

#include <errno.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "util.h"
#include "vm_config.h"

static char dir[] = "/tmp/test_config.XXXXXX", conf[64], key[64];

/* The nodes come last: a disk may name them before. */
static int load(struct vm_config **c, const char *lines, char *err, size_t bytes)
{
	FILE *f = fopen(conf, "w");

	assert_non_null(f);
	fprintf(f, "name = web\n%s\nmemory = 256M\n%skey_file = %s\n"
		"node = alpha 192.0.2.1\nnode = beta 192.0.2.2\n", lines,
		strcasestr(lines, "nic") != NULL || strstr(lines, "tap = ") != NULL ? "" :
		"tap = web0\n", key);
	assert_int_equal(fclose(f), 0);
	return vm_config_load(c, conf, err, bytes);
}

static struct vm_config *accepted(const char *lines)
{
	struct vm_config *c = NULL;
	char err[1024] = "";

	if (load(&c, lines, err, sizeof(err)) != 0)
		fail_msg("%s", err);
	return c;
}

static inline bool has_word(const char *keys, const char *line)
{
	size_t n = strcspn(line, " ");

	for (const char *k = keys; *k != '\0'; k += strspn(k, " ")) {
		if (strcspn(k, " ") == n && strncmp(k, line, n) == 0)
			return true;
		k += strcspn(k, " ");
	}
	return false;
}

/* The lines of the given keys as they were understood: "disk = ...". */
static inline void printed(const struct vm_config *c, const char *keys, char *out, size_t bytes)
{
	char *text = NULL, *save = NULL;
	size_t n;
	FILE *f = open_memstream(&text, &n);

	assert_non_null(f);
	vm_config_print(c, f);
	assert_int_equal(fclose(f), 0);
	out[0] = '\0';
	for (char *l = strtok_r(text, "\n", &save); l != NULL;
	     l = strtok_r(NULL, "\n", &save))
		if (l[0] != '#' && has_word(keys, l))
			snprintf(out + strlen(out), bytes - strlen(out), "%s%s",
				 out[0] != '\0' ? "\n" : "", l);
	free(text);
}

/* Lines that are refused: which of the file's, and with which words. */
struct wrong_lines {
	const char *lines;
	unsigned int line;
	const char *want;
};

static inline void refused(const struct wrong_lines *w, size_t n)
{
	char err[1024], want[1024];

	for (size_t i = 0; i < n; i++) {
		struct vm_config *c = NULL;

		err[0] = '\0';
		assert_int_equal(load(&c, w[i].lines, err, sizeof(err)), -EINVAL);
		assert_null(c);
		snprintf(want, sizeof(want), "%s:%u: %s", conf, w[i].line, w[i].want);
		assert_string_equal(err, want);
	}
}

/* Lines, and as what they are printed, which reads the same. */
struct right_lines {
	const char *line, *want;
};

static inline void understood(const struct right_lines *r, size_t n, const char *keys)
{
	char a[1024], b[1024];

	for (size_t i = 0; i < n; i++) {
		struct vm_config *c = accepted(r[i].line);

		printed(c, keys, a, sizeof(a));
		assert_string_equal(a, r[i].want);
		vm_config_free(c);
		c = accepted(a);
		printed(c, keys, b, sizeof(b));
		assert_string_equal(a, b);
		vm_config_free(c);
	}
}

static int make_dir(void **state)
{
	FILE *f;

	(void)state;
	if (mkdtemp(dir) == NULL)
		return -1;
	snprintf(conf, sizeof(conf), "%s/web.conf", dir);
	snprintf(key, sizeof(key), "%s/key", dir);
	umask(077);
	f = fopen(key, "w");
	if (f == NULL)
		return -1;
	fputs("0123456789abcdef0123456789abcdef", f);
	return fclose(f);
}

static int drop_dir(void **state)
{
	(void)state;
	unlink(conf);
	unlink(key);
	return rmdir(dir);
}

#endif
