/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * qemu_words.h - QEMU's command line while it grows: one text, NUL after each word.
 * Pure.
 */
#ifndef REMUS_QEMU_WORDS_H
#define REMUS_QEMU_WORDS_H

#include <stddef.h>
#include <stdio.h>

struct qemu_words {
	FILE *f; /* a word may also be written here, up to qemu_word_end() */
	size_t n;
};

void qemu_word(struct qemu_words *w, const char *s);
void qemu_word_end(struct qemu_words *w);
/* A value in a list "key=value,...": a comma is written twice there. */
void qemu_word_value(struct qemu_words *w, const char *value);
/* Two words: an option and its value. */
void qemu_option(struct qemu_words *w, const char *name, const char *fmt, ...)
	__attribute__((format(printf, 3, 4)));

#endif
