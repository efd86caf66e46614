/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * image_file.h - the files that a snapshot is written to.  They have no name until they are whole.
 *
 * An int is 0, or -errno with a line.
 */
#ifndef REMUS_IMAGE_FILE_H
#define REMUS_IMAGE_FILE_H

#include <time.h>

#include "disk_choice.h"

int image_files_make(struct images *v, char *err, size_t err_bytes);
/* It replaces no file.  `when` becomes its mtime, unless that is 0. */
int image_file_name(struct image *i, time_t when, char *err, size_t err_bytes);
void image_files_close(struct images *v);

/* A file that never takes the last space that the VM's own files may need. */
struct target_file {
	int fd;
	const char *name; /* for messages */
	bool is_beside_vm, has_grown;
	uint64_t unflushed;
};

void target_file_init(struct target_file *t, int fd, const char *name, const struct vm_config *cfg);
/* Blocks of zeroes are left out, so nothing may have been written there. */
int target_file_put(struct target_file *t, uint64_t at, const uint8_t *data, size_t bytes,
		    char *err, size_t err_bytes);
/* After a write by other means. */
int target_file_grew(struct target_file *t, uint64_t bytes, char *err, size_t err_bytes);
/* Sets its size, and syncs it. */
int target_file_end(struct target_file *t, uint64_t bytes, char *err, size_t err_bytes);

/* As rename(2), but it replaces no file.  It works without hard links, and on NFS. */
[[nodiscard]] int rename_new(const char *from, const char *to);

#endif
