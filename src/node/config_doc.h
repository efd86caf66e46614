/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * config_doc.h - a configuration as its text and its meaning, and edits of single lines that keep
 * comments, layout and line ends.
 */
#ifndef REMUS_CONFIG_DOC_H
#define REMUS_CONFIG_DOC_H

#include "vm_config.h"

struct config_doc {
	char *text;	       /* NULL: there is no such file */
	struct vm_config *cfg; /* NULL: nor is there a valid one */
};

/* Takes `text`, which may be NULL, and frees what `d` had.  `path` is for messages.  0; or -errno
 * with a line, and then d->cfg is NULL. */
int config_doc_set(struct config_doc *d, const char *vm, const char *path, char *text, char *err,
		   size_t err_bytes);
/* The same with a copy of `text`. */
int config_doc_copy(struct config_doc *d, const char *vm, const char *path, const char *text,
		    char *err, size_t err_bytes);
void config_doc_free(struct config_doc *d);
/* As vm_config_load() if `with_files`, else as vm_config_load_text(), but from a text. */
int config_doc_load(struct vm_config **out, const char *vm, const char *path, const char *text,
		    bool with_files, char *err, size_t err_bytes);

/* A file's text without its byte-order mark; UTF-16 becomes UTF-8.  0, or -errno with a line. */
int config_doc_read(char **text, const char *path, char *err, size_t err_bytes);
/* The same, but bytes that are not UTF-8 pass: versions up to 0.5.0 have archived such files. */
int config_doc_read_archived(char **text, const char *path, char *err, size_t err_bytes);

/* Two texts, of which each may be NULL. */
bool config_doc_same(const char *a, const char *b);

/* ---- edits: each returns a new text, or NULL without memory ---- */

/* The number of the line that gives `key` for the index-th time; 0: none. */
unsigned int config_doc_find(const char *text, const char *key, unsigned int index);
/* `key = value` in place of line `number`; if `value` is NULL, nothing.  With `number` 0 it comes
 * after the last line of `key`, or at the end. */
char *config_doc_put(const char *text, unsigned int number, const char *key, const char *value);
/* `text` with the lines of `key` that `from` has, in the places of its own. */
char *config_doc_take(const char *text, const char *from, const char *key);

/* In place: cuts the word that begins with `option` out of line `number`, which gives `key`.  `value` gets
 * the rest of that word.  False: there is no such word. */
bool config_doc_cut_option(char *text, unsigned int number, const char *key, const char *option,
			   char *value, size_t value_bytes);

#endif
