/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * qemu_files.h - what remusd and QEMU share: the RAM file and the state file.
 *
 * Neither has a name, so that nothing stays behind, however the two end; unless
 * the memory is kept.  From then on it has one for good, since the kernel gives no
 * second one to a file that has lost its last (linkat(2), ENOENT): qemu_files_free()
 * removes it.
 */
#ifndef REMUS_QEMU_FILES_H
#define REMUS_QEMU_FILES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Of device state; with firmware and tail it is still one that can be sent. */
#define QEMU_STATE_MAX ((size_t)40 << 20)

struct qemu_files {
	int ram_fd, state_fd; /* -1: none */
	uint8_t *ram;	      /* mapped shared; its pages are reserved by
				 qemu_process_start(): do not touch before */
	size_t ram_bytes;
	int dir_fd; /* above 0: ram_dir in another mount namespace, where the RAM file was made */
	char *named;	      /* the RAM file, if it has a name */
	bool stays;	      /* under which it is to outlive us */
	void *state; /* what qemu_state_read() read last */
	size_t state_cap;
};

/* `kept`: the RAM file that qemu_files_keep() named, which stays; NULL: a blank one
 * in ram_dir.  0, or -errno with a line in `err`; then nothing is left. */
int qemu_files_create(struct qemu_files *f, const char *ram_dir,
		      const char *name, uint64_t ram_bytes, const char *kept,
		      char *err, size_t err_bytes);
/* The same with a RAM file that has no name.  It takes `ram_fd`, which may be -errno.  0 or -errno. */
int qemu_files_take(struct qemu_files *f, int ram_fd, uint64_t ram_bytes);
/* The RAM file has a name in ram_dir, which goes into `path` (PATH_MAX bytes), and
 * stays.  0 or -errno with a line. */
int qemu_files_keep(struct qemu_files *f, const char *ram_dir,
		    const char *name, char *path, char *err, size_t err_bytes);
/* Drops this process's page tables of the memory.  Its content stays, and so does `ram`. */
void qemu_files_unmap_pages(struct qemu_files *f);
void qemu_files_free(struct qemu_files *f);
/* The same for the loop, by ram_free_beside(). */
void qemu_files_free_beside(struct qemu_files *f);

/* The state file's content into f->state, with room for so many bytes behind it.
 * Bytes, or -errno: -EMSGSIZE beyond `most`, -ENODATA when it is empty. */
int64_t qemu_state_read(struct qemu_files *f, size_t most, size_t room);

#endif
