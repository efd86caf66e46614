/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A definition in the forms in which editors save it and people write it: each
 * is read as the plain one, or its difference is told.  What vm_config_print()
 * writes is what was understood, so it is what is compared.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after those four */
#include <cmocka.h>

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "config_quote.h"
#include "config_value.h"
#include "near_name.h"
#include "util.h"
#include "vm_config.h"

static char dir[] = "/tmp/test_config_forms.XXXXXX", conf[64], key[64];

static const char plain[] =
	"# the web server\n"
	"name = web\nmemory = 256M\ncpus = 2\ntap = web0\nbridge = br0\n"
	"node = alpha 192.0.2.1:7070\nnode = beta 192.0.2.2:7070\n"
	"interval = 25ms\ncompression = fast\n";

static void put(const char *path, const void *data, size_t bytes)
{
	FILE *f = fopen(path, "w");

	assert_non_null(f);
	assert_int_equal(fwrite(data, 1, bytes, f), bytes);
	assert_int_equal(fclose(f), 0);
	assert_int_equal(chmod(path, 0600), 0);
}

/* The definition as it was understood, or why it was not; *notes: 1 if there
 * are some. */
static char *understood(const void *data, size_t bytes, int *notes)
{
	char err[1024] = "", *text = NULL;
	struct vm_config *c;
	size_t n;
	FILE *f;

	put(conf, data, bytes);
	if (vm_config_load(&c, conf, err, sizeof(err)) < 0)
		return strdup(err);
	if (notes != NULL)
		*notes = c->notes != NULL;
	f = open_memstream(&text, &n);
	assert_non_null(f);
	vm_config_print(c, f);
	assert_int_equal(fclose(f), 0);
	vm_config_free(c);
	return text;
}

/* `text`, in which KEY is the key's path. */
static char *with_key(const char *text)
{
	char *out = NULL;

	assert_true(asprintf(&out, "%skey_file = %s\n", text, key) > 0);
	return out;
}

static void same_as_plain(const void *data, size_t bytes, const char *what)
{
	char *want = with_key(plain), *a = understood(want, strlen(want), NULL);
	char *b = understood(data, bytes, NULL);

	if (strcmp(a, b) != 0)
		fail_msg("%s: got\n%s\nnot\n%s", what, b, a);
	free(want);
	free(a);
	free(b);
}

/* ---- what editors make of it ---- */

/* Each byte of ASCII as `width` bytes, `at` which of them it is. */
static void wide(const char *mark, size_t mark_bytes, size_t at)
{
	char *text = with_key(plain), *out;
	size_t n = strlen(text);

	out = calloc(1, mark_bytes + 2 * n);
	assert_non_null(out);
	memcpy(out, mark, mark_bytes);
	for (size_t i = 0; i < n; i++)
		out[mark_bytes + 2 * i + at] = text[i];
	same_as_plain(out, mark_bytes + 2 * n, "UTF-16");
	free(out);
	free(text);
}

static void utf16_and_marks(void **state)
{
	char *text = with_key(plain), *marked = NULL;

	(void)state;
	wide("\xff\xfe", 2, 0);
	wide("\xfe\xff", 2, 1);
	assert_true(asprintf(&marked, "\xef\xbb\xbf%s", text) > 0);
	same_as_plain(marked, strlen(marked), "byte-order mark");
	free(marked);
	free(text);
}

static void other_encodings_are_refused_by_cause(void **state)
{
	static const struct {
		const char *bytes;
		size_t n;
		const char *want;
	} bad[] = {
		{ "\xff\xfe" "a", 3, "not valid UTF-16LE" },
		{ "\xff\xfe\x00\xd8", 4, "not valid UTF-16LE" },
		{ "\xff\xfe\x00\xd8" "a\0", 6, "not valid UTF-16LE" },
		{ "\xff\xfe\x00\xdc" "a\0", 6, "not valid UTF-16LE" },
		{ "#\0\n\0", 4, ":1: the line has a NUL byte, as in UTF-16 without a byte-order mark" },
		{ "# \xfc\r\n# b\rb#b\xfcro\n", 16, ":3: the line is not valid UTF-8" },
		{ "\xef\xbb\xbf\n\xc3", 5, ":2: the line is not valid UTF-8" },
		{ "\xff\xfe" "a\0\0\0b\0", 8, "has a NUL byte" },
	};

	(void)state;
	for (size_t i = 0; i < ARRAY_LEN(bad); i++) {
		char *text = understood(bad[i].bytes, bad[i].n, NULL);

		if (strstr(text, bad[i].want) == NULL)
			fail_msg("%zu: %s", i, text);
		free(text);
	}
}

/* Every line's end becomes `end`. */
static void line_ends(const char *end, const char *other)
{
	char *text = with_key(plain), *out = NULL;
	unsigned int line = 0;
	size_t n;
	FILE *f = open_memstream(&out, &n);

	assert_non_null(f);
	for (const char *p = text; *p != '\0'; p++) {
		if (*p == '\n')
			fputs(line++ % 2 == 0 ? end : other, f);
		else
			fputc(*p, f);
	}
	assert_int_equal(fclose(f), 0);
	same_as_plain(out, n, "line ends");
	free(out);
	free(text);
}

static void line_ends_of_all_systems(void **state)
{
	char *text;

	(void)state;
	line_ends("\r\n", "\r\n");
	line_ends("\r", "\r");
	line_ends("\r\n", "\n");
	text = with_key(plain);
	same_as_plain(text, strlen(text) - 1, "no end at the last line");
	free(text);
	text = understood("name = web\r\n\r\ncolour = red\r\n", 28, NULL);
	assert_non_null(strstr(text, "web.conf:3: unknown key"));
	free(text);
}

/* ---- what people write ---- */

/* A line of `plain` by its number, and other ways to write the same. */
static const struct {
	unsigned int line;
	const char *text;
	int notes;
} forms[] = {
	{ 2, "NAME=web", 0 },
	{ 2, "name = \"web\"", 1 },
	{ 2, "name\u00a0= web\u00a0", 0 },
	{ 3, "Memory = 256m", 0 },
	{ 3, "memory = 256 MiB", 0 },
	{ 3, "memory = 262144K   # a quarter", 0 },
	{ 3, "memory = 268435456", 0 },
	{ 4, "cpus = 2 # it's enough", 0 },
	{ 5, "tap = 'web0'# no", -1 },
	{ 5, "tap = \u201cweb0\u201d", 1 },
	{ 5, "tap = 'web0' # \"quoted\"", 1 },
	{ 6, "bridge = br0\t#", 0 },
	{ 7, "node = alpha\u00a0192.0.2.1", 0 },
	{ 7, "node = \"alpha 192.0.2.1:7070\"", 1 },
	{ 7, "node = alpha 192.0.2.1 # on the left", 0 },
	{ 9, "interval = 25", 0 },
	{ 9, "interval = 25 MS", 0 },
	{ 10, "compression = Fast", 0 },
};

static char *with_line(const char *text, unsigned int at, const char *line)
{
	char *out = NULL;
	unsigned int n = 1;
	size_t bytes;
	FILE *f = open_memstream(&out, &bytes);

	assert_non_null(f);
	for (; *text != '\0'; n++) {
		size_t len = strcspn(text, "\n") + 1;

		if (n == at)
			fprintf(f, "%s\n", line);
		else
			fwrite(text, 1, len, f);
		text += len;
	}
	assert_int_equal(fclose(f), 0);
	return out;
}

static void values_as_people_write_them(void **state)
{
	char *want = with_key(plain), *a = understood(want, strlen(want), NULL);

	(void)state;
	for (size_t i = 0; i < ARRAY_LEN(forms); i++) {
		char *text = with_line(want, forms[i].line, forms[i].text);
		int notes = -1;
		char *b = understood(text, strlen(text), &notes);

		if ((strcmp(a, b) == 0) != (forms[i].notes >= 0) ||
		    notes != forms[i].notes)
			fail_msg("%s: %d notes,\n%s", forms[i].text, notes, b);
		free(text);
		free(b);
	}
	free(want);
	free(a);
}

/* What is somebody else's text stays as it stands, and the reader is told. */
static void some_text_is_to_the_letter(void **state)
{
	static const struct {
		const char *line;
		int notes;
	} kept[] = {
		{ "append = console=ttyS0 quiet", 0 },
		{ "append = console=ttyS0 # quiet", 1 },
		{ "append = \"console=ttyS0 quiet\"", 1 },
		{ "append = \"dyndbg=file a.c +p\" quiet", 0 },
		{ "append = dyndbg=\"file a.c # +p\"", 1 },
		{ "append = a=#b", 0 },
		{ "on_change = /bin/say #ops \"it's", 1 },
		{ "on_change = /bin/say # x", 1 },
		{ "on_change = /bin/say #ops", 0 },
	};

	(void)state;
	for (size_t i = 0; i < ARRAY_LEN(kept); i++) {
		char *text = NULL, *got;
		int notes = -1;

		assert_true(asprintf(&text, "%skernel = %s\nkey_file = %s\n%s\n",
				     plain, key, key, kept[i].line) > 0);
		got = understood(text, strlen(text), &notes);
		if (strstr(got, kept[i].line) == NULL ||
		    notes != kept[i].notes)
			fail_msg("%s: %d notes,\n%s", kept[i].line, notes, got);
		free(text);
		free(got);
	}
}

/* A state_dir of such a name may hold a ticket; a new one is not made. */
static void a_path_with_a_hash_is_taken_where_there_is_one(void **state)
{
	char *text = NULL, *got, odd[128], line[256];

	(void)state;
	snprintf(odd, sizeof(odd), "%s/state #1", dir);
	assert_true(asprintf(&text, "%skey_file = %s\nstate_dir = %s\n", plain,
			     key, odd) > 0);
	got = understood(text, strlen(text), NULL);
	snprintf(line, sizeof(line), "state_dir = %s/state\n", dir);
	assert_non_null(strstr(got, line));
	free(got);
	assert_int_equal(mkdir(odd, 0700), 0);
	got = understood(text, strlen(text), NULL);
	snprintf(line, sizeof(line), "state_dir = \"%s\"\n", odd);
	assert_non_null(strstr(got, line));
	free(text);
	text = got; /* which reads the same again */
	got = understood(text, strlen(text), NULL);
	assert_string_equal(got, text);
	free(text);
	free(got);
	assert_int_equal(rmdir(odd), 0);
}

static void a_port_behind_bare_ipv6_is_asked_about(void **state)
{
	char *text = with_key(plain), *a, *b;

	(void)state;
	a = with_line(text, 7, "node = alpha 2001:db8::1:7070");
	b = understood(a, strlen(a), NULL);
	if (strstr(b,
		   ":7: node alpha: the last number may be a port or part of the address: write "
		   "[2001:db8::1]:7070, or [2001:db8::1:7070]:7070") == NULL)
		fail_msg("%s", b);
	free(a);
	free(b);
	a = with_line(text, 7, "node = alpha 2001:db8::1:6670");
	b = understood(a, strlen(a), NULL);
	assert_non_null(strstr(b, "node = alpha [2001:db8::1:6670]:7070\n"));
	free(a);
	free(b);
	free(text);
}

/* ---- properties ---- */

static uint32_t seed;

static uint32_t draw(uint32_t n)
{
	seed = seed * 1664525u + 1013904223u;
	return (seed >> 8) % n;
}

/* Whatever is accepted and printed reads the same again. */
static void what_is_printed_reads_the_same(void **state)
{
	static const char *const bits[] = {
		"append = ", "qemu_arg = ", "on_change = ", "console = ",
		"-cpu ", "-smbios ", "/log ", "/log", "max", "a=b", " ", " ",
		"#", "\"", "'", "\u201c", "\u201d", "\u00a0", "\t", "x", "\n",
		"group = 7", "mac = 52:54:00:AB:CD:EF", "cache = 1g",
	};
	unsigned int accepted = 0;

	(void)state;
	for (seed = 1; seed < 1500 * 7919u; seed += 7919) {
		uint32_t first = seed;
		char text[2048], *a, *b;
		int n = snprintf(text, sizeof(text),
				 "%skernel = %s\nkey_file = %s\n", plain, key,
				 key);

		for (uint32_t i = draw(12); i > 0; i--)
			n += snprintf(text + n, sizeof(text) - (size_t)n, "%s",
				      bits[draw(ARRAY_LEN(bits))]);
		a = understood(text, (size_t)n, NULL);
		if (strncmp(a, "name = ", 7) == 0) {
			accepted++;
			b = understood(a, strlen(a), NULL);
			if (strcmp(a, b) != 0)
				fail_msg("seed %u:\n%s\ngave\n%s\nthen\n%s",
					 first, text, a, b);
			free(b);
		}
		free(a);
		seed = first;
	}
	assert_true(accepted > 100);
}

static void quotes_and_comments(void **state)
{
	static const struct {
		const char *in, *out;
		int rc;
	} rows[] = {
		{ "a b", "a b", 0 },	      { " a # b", "a", 0 },
		{ "# b", "", 0 },	      { "a#b", "a#b", 0 },
		{ "'a # b' # c", "a # b", 1 },{ "\"\"", "", 1 },
		{ "\"a\" \"b\"", "\"a\" \"b\"", 0 },
		{ "'a", "'a", -EINVAL },      { "a'", "a'", -EINVAL },
		{ "it's", "it's", 0 },	      { "\"", "\"", -EINVAL },
		{ "\u201ea # b\u201c", "a # b", 1 },
	};

	(void)state;
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		char buf[64], *s;

		snprintf(buf, sizeof(buf), "%s", rows[i].in);
		s = config_uncomment(buf);
		assert_int_equal(config_unquote(&s), rows[i].rc);
		assert_string_equal(s, rows[i].out);
	}
}

static void near_names(void **state)
{
	(void)state;
	assert_true(near_name("memroy", "memory"));
	assert_true(near_name("Key-File", "key_file"));
	assert_true(near_name("shutdowntimout", "shutdown_timeout"));
	assert_true(near_name("wbe", "web"));
	assert_false(near_name("colour", "console"));
	assert_false(near_name("mail", "web"));
	assert_false(near_name("", "a"));
}

static int make_dir(void **state)
{
	(void)state;
	if (mkdtemp(dir) == NULL)
		return -1;
	snprintf(conf, sizeof(conf), "%s/web.conf", dir);
	snprintf(key, sizeof(key), "%s/key", dir);
	put(key, "0123456789abcdef0123456789abcdef", 32);
	return 0;
}

static int drop_dir(void **state)
{
	(void)state;
	unlink(conf);
	unlink(key);
	return rmdir(dir);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(utf16_and_marks),
		cmocka_unit_test(other_encodings_are_refused_by_cause),
		cmocka_unit_test(line_ends_of_all_systems),
		cmocka_unit_test(values_as_people_write_them),
		cmocka_unit_test(some_text_is_to_the_letter),
		cmocka_unit_test(a_path_with_a_hash_is_taken_where_there_is_one),
		cmocka_unit_test(a_port_behind_bare_ipv6_is_asked_about),
		cmocka_unit_test(what_is_printed_reads_the_same),
		cmocka_unit_test(quotes_and_comments),
		cmocka_unit_test(near_names),
	};

	return cmocka_run_group_tests(tests, make_dir, drop_dir);
}
