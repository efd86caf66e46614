/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * config_quote.h - comments behind a value, and quotes around it.  Pure.
 *
 * A '#' begins a comment at the beginning of a value and after a blank, but not
 * between quotes.  A quote is one where a word begins, if it has a partner
 * where one ends; any other is a letter.  Typographic quotes and no-break
 * spaces, which text from a web page or a word processor has, count as what they
 * look like.
 */
#ifndef REMUS_CONFIG_QUOTE_H
#define REMUS_CONFIG_QUOTE_H

#include <stdbool.h>
#include <stddef.h>

/* Blank, tab or no-break space at `s`: its bytes, else 0. */
size_t config_blank(const char *s);

/* Cuts a comment and the blanks around `value` off, in place; blanks between words
 * become spaces. */
char *config_uncomment(char *value);

/* What stands between the quotes around all of *value, in place.  1: there were
 * some; 0: there are none, or more than one pair; -EINVAL: one begins or ends
 * *value without a partner. */
int config_unquote(char **value);

/* Cuts the next word off *at; quotes hold blanks together, and are not part of
 * it.  NULL: there is none. */
char *config_word(char **at);

/* The reverse: writes `text` bare, or in the first quotes with which it reads back the same, as a
 * `whole` value or as one word of several.  False: no quotes will do, or `buf` is too small. */
bool config_quote(const char *text, bool whole, char *buf, size_t bytes);

#endif
