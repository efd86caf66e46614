/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * key_file.h - the file with a shared secret (key_file in remus.conf(5) and
 * remus-witness.conf(5)).
 */
#ifndef REMUS_KEY_FILE_H
#define REMUS_KEY_FILE_H

#include <stddef.h>
#include <stdint.h>

#include "vm_config.h"

/* The file must belong to root or to the caller, be closed to group and
 * others (an access control list may let in the caller), and hold
 * VM_KEY_BYTES_MIN..MAX bytes.  A longer file of text is taken without its line
 * end, and, if it is too long then, as hexadecimal digits.  0; -errno (-EINVAL: what it
 * is) with a line "key_file 'PATH' ...", and nothing in `key`. */
int key_file_read(const char *path, uint8_t key[VM_KEY_BYTES_MAX],
		  size_t *key_bytes, char *err, size_t err_bytes);

/* While `remusctl rekey` changes a key, the old or the new one is in a second file. */
#define KEY_FILE_OTHER ".other"

struct key_pair {
	uint8_t key[VM_KEY_BYTES_MAX], other[VM_KEY_BYTES_MAX];
	size_t key_bytes, other_bytes; /* the latter is 0 without that file */
};

/* As key_file_read(), of both files. */
int key_file_read_pair(const char *path, struct key_pair *keys, char *err, size_t err_bytes);

#endif
