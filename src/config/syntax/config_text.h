/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * config_text.h - what editors make of a text file: byte-order marks, UTF-16,
 * and the line ends of Windows and of old Macs.
 */
#ifndef REMUS_CONFIG_TEXT_H
#define REMUS_CONFIG_TEXT_H

#include <stddef.h>

/* `*text`: `*bytes` bytes from malloc(), as the file has them.  Becomes UTF-8 without a byte-order
 * mark, and with a NUL after it.  A file without a mark must be UTF-8.  0, or -errno with the cause and
 * its line.  After -EILSEQ the text can still be used, and has the invalid bytes unchanged. */
int config_text_decode(char **text, size_t *bytes, unsigned int *line, char *why, size_t why_bytes);

/* Cuts the first line, which ends in LF, CR LF or CR, off [*at, end); the byte
 * behind it becomes NUL, for which *end has to be writable.  *len: without the
 * line's end.  NULL: no line is left. */
char *config_text_line(char **at, char *end, size_t *len);

#endif
