/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config_doc.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "config_file.h"
#include "config_quote.h"
#include "config_text.h"
#include "config_value.h"
#include "util.h"

#define TEXT_MAX ((size_t)CONFIG_FILE_BYTES_MAX)

static int split_lines(struct config_lines *lines, const char *file, const char *text, char *err,
		       size_t err_bytes)
{
	char *copy = strdup(text), *at = copy, *line, *key, *value, why[128] = "out of memory";
	int rc = copy == NULL ? -ENOMEM : 0;
	unsigned int number = 0;
	size_t bytes = strlen(text), len;

	while (rc >= 0 && (line = config_text_line(&at, copy + bytes, &len)) != NULL) {
		number++;
		rc = config_line(line, len, &key, &value, why, sizeof(why));
		if (rc > 0)
			rc = config_lines_add(lines, key, value, number);
	}
	free(copy);
	return rc >= 0 ? 0 : set_err(err, err_bytes, rc, "%s:%u: %s", file, number, why);
}

/* The parser wants the file to be called NAME.conf, so `path` takes that name's place later. */
int config_doc_load(struct vm_config **out, const char *vm, const char *path, const char *text,
		    bool with_files, char *err, size_t err_bytes)
{
	char file[VM_NAME_MAX + 8], why[1024] = "out of memory", *shown = strdup(path);
	size_t n = (size_t)snprintf(file, sizeof(file), "%s.conf", vm);
	struct config_lines lines = { 0 };
	int rc = shown == NULL ? -ENOMEM : split_lines(&lines, file, text, why, sizeof(why));

	*out = NULL;
	if (rc == 0 && strlen(text) > TEXT_MAX)
		rc = set_err(why, sizeof(why), -EINVAL, "%s: file is longer than %d bytes", file,
			     CONFIG_FILE_BYTES_MAX);
	if (rc == 0)
		rc = vm_config_load_lines(out, file, &lines, !with_files, why, sizeof(why));
	config_lines_free(&lines);
	if (*out != NULL) {
		free((*out)->path);
		(*out)->path = shown;
		return 0;
	}
	free(shown);
	if (strncmp(why, file, n) == 0)
		return set_err(err, err_bytes, rc, "%s%s", path, why + n);
	return set_err(err, err_bytes, rc, "%s", why);
}

void config_doc_free(struct config_doc *d)
{
	free(d->text);
	vm_config_free(d->cfg);
	*d = (struct config_doc){ 0 };
}

int config_doc_set(struct config_doc *d, const char *vm, const char *path, char *text, char *err,
		   size_t err_bytes)
{
	config_doc_free(d);
	d->text = text;
	if (text == NULL)
		return 0;
	return config_doc_load(&d->cfg, vm, path, text, false, err, err_bytes);
}

static int read_as(enum text_kind kind, char **text, const char *path, char *err, size_t err_bytes)
{
	size_t bytes;
	int rc = config_text_read(&(struct text_file){ path, TEXT_MAX, kind }, text, &bytes, err,
				  err_bytes);

	if (rc < 0) {
		free(*text);
		*text = NULL;
	}
	return rc;
}

int config_doc_read(char **text, const char *path, char *err, size_t err_bytes)
{
	return read_as(TEXT_COMMENTED, text, path, err, err_bytes);
}

int config_doc_read_archived(char **text, const char *path, char *err, size_t err_bytes)
{
	return read_as(TEXT_ARCHIVED, text, path, err, err_bytes);
}

bool config_doc_same(const char *a, const char *b)
{
	return a == NULL || b == NULL ? a == b : strcmp(a, b) == 0;
}

int config_doc_copy(struct config_doc *d, const char *vm, const char *path, const char *text,
		    char *err, size_t err_bytes)
{
	char *copy = text == NULL ? NULL : strdup(text);

	if (text != NULL && copy == NULL)
		return set_err(err, err_bytes, -ENOMEM, "out of memory");
	return config_doc_set(d, vm, path, copy, err, err_bytes);
}

/* ---- lines ---- */

/* Begin with `next` at the text, and zeroes. */
struct line {
	const char *next, *at;
	size_t len; /* without the line end */
	unsigned int number;
};

static bool next_line(struct line *l)
{
	if (*l->next == '\0')
		return false;
	l->at = l->next;
	l->len = strcspn(l->at, "\r\n");
	l->next = l->at + l->len;
	l->next += strncmp(l->next, "\r\n", 2) == 0 ? 2 : *l->next != '\0';
	l->number++;
	return true;
}

static const char *skip_blanks(const char *at)
{
	while (config_blank(at) > 0)
		at += config_blank(at);
	return at;
}

/* Where the value begins; NULL: the line does not give `key`. */
static const char *value_of(const struct line *l, const char *key)
{
	const char *at = skip_blanks(l->at);

	if (strncasecmp(at, key, strlen(key)) != 0)
		return NULL;
	at = skip_blanks(at + strlen(key));
	return *at == '=' ? skip_blanks(at + 1) : NULL;
}

static bool next_line_of(struct line *l, const char *key)
{
	while (next_line(l))
		if (value_of(l, key) != NULL)
			return true;
	return false;
}

unsigned int config_doc_find(const char *text, const char *key, unsigned int index)
{
	struct line l = { .next = text };

	while (next_line_of(&l, key))
		if (index-- == 0)
			return l.number;
	return 0;
}

/* The last line of `key`; 0: none. */
static unsigned int find_last(const char *text, const char *key)
{
	struct line l = { .next = text };
	unsigned int last = 0;

	while (next_line_of(&l, key))
		last = l.number;
	return last;
}

/* A text that is being written, with the line ends of the original. */
struct writer {
	FILE *f;
	char *text;
	size_t bytes;
	const char *end;
	bool open; /* the original's last line has no end */
};

static bool writer_begin(struct writer *w, const char *original)
{
	const char *end = original + strcspn(original, "\r\n");

	*w = (struct writer){ .end = *end != '\r' ? "\n" : end[1] == '\n' ? "\r\n" : "\r" };
	w->f = open_memstream(&w->text, &w->bytes);
	return w->f != NULL;
}

static void copy_line(struct writer *w, const struct line *l)
{
	(void)fwrite(l->at, 1, (size_t)(l->next - l->at), w->f); /* writer_end() checks */
	w->open = l->next == l->at + l->len;
}

static void write_line(struct writer *w, const char *head, size_t len, const char *tail)
{
	fprintf(w->f, "%s%.*s%s%s", w->open ? w->end : "", (int)len, head, tail, w->end);
	w->open = false;
}

static char *writer_end(struct writer *w)
{
	bool failed = ferror(w->f) != 0;

	if (fclose(w->f) == 0 && !failed)
		return w->text;
	free(w->text);
	return NULL;
}

char *config_doc_put(const char *text, unsigned int number, const char *key, const char *value)
{
	unsigned int last = number == 0 ? find_last(text, key) : 0;
	struct line l = { .next = text };
	struct writer w;
	char head[64];

	if (!writer_begin(&w, text))
		return NULL;
	snprintf(head, sizeof(head), "%s = ", key);
	while (next_line(&l)) {
		const char *old = value_of(&l, key);

		if (l.number != number)
			copy_line(&w, &l);
		if (value == NULL || (l.number != number && l.number != last))
			continue;
		if (old != NULL) /* aligned like that line */
			write_line(&w, l.at, (size_t)(old - l.at), value);
		else
			write_line(&w, head, strlen(head), value);
	}
	if (value != NULL && number == 0 && last == 0)
		write_line(&w, head, strlen(head), value);
	return writer_end(&w);
}

char *config_doc_take(const char *text, const char *from, const char *key)
{
	struct line l = { .next = text }, other = { .next = from };
	unsigned int last = find_last(text, key);
	struct writer w;

	if (!writer_begin(&w, text))
		return NULL;
	while (next_line(&l)) {
		if (value_of(&l, key) == NULL)
			copy_line(&w, &l);
		else if (next_line_of(&other, key))
			write_line(&w, other.at, other.len, "");
		while (l.number == last && next_line_of(&other, key))
			write_line(&w, other.at, other.len, "");
	}
	while (next_line_of(&other, key))
		write_line(&w, other.at, other.len, "");
	return writer_end(&w);
}

bool config_doc_cut_option(char *text, unsigned int number, const char *key, const char *option,
			   char *value, size_t value_bytes)
{
	char copy[CONFIG_LINE_MAX + 1], *words, *word;
	struct line l = { .next = text };
	const char *begin, *end;

	while (l.number != number)
		if (!next_line_of(&l, key))
			return false;
	if (number == 0)
		return false;
	begin = value_of(&l, key);
	end = l.at + l.len;
	snprintf(copy, sizeof(copy), "%.*s", (int)(end - begin), begin);
	words = config_uncomment(copy);
	while ((word = config_word(&words)) != NULL &&
	       strncasecmp(word, option, strlen(option)) != 0)
		continue;
	for (const char *at = begin; word != NULL && at < end; at++) {
		const char *found = skip_blanks(at), *rest;

		if (found == at || strncmp(found, word, strlen(word)) != 0)
			continue;
		rest = found + strlen(word);
		if (rest != end && config_blank(rest) == 0)
			continue;
		snprintf(value, value_bytes, "%s", word + strlen(option));
		memmove(text + (at - text), rest, strlen(rest) + 1);
		return true;
	}
	return false;
}
