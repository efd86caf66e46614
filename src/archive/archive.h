/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * archive.h - a snapshot of a whole VM, in a directory: remus-disks(7).
 *
 *	VM.conf and the files beside it, VM.diskN, and archive.json with the checksum of each
 *
 * In an incremental archive a disk is a qcow2 overlay, whose backing file is that disk in the previous
 * archive.  It has the blocks whose hashes differ from those in that archive's VM.diskN.hashes.  So nothing
 * tracks writes, and the chain knows nothing of nodes, failovers or reboots.
 *
 * Format 1 is that of version 0.4.0: each file has an "xxh128".  In format 2 the index has one too, and a
 * disk has "bytes" and a "blocksum" instead (block_sums.h), and perhaps "hashes".  The index may have
 * "node", and "disk_id" for each disk there: disk_traits.h; and "schedule": schedule.h.
 *
 * An archive's files may belong to anybody, as on a NAS.  So its content is checked before root acts on it:
 * no file is a link, no image names another file, and archive_trust.c limits what a new VM may bring.
 *
 * An int is 0, or -errno with a line.
 */
#ifndef REMUS_ARCHIVE_H
#define REMUS_ARCHIVE_H

#include <limits.h>
#include <time.h>

#include "command/command.h"
#include "command/guardian.h"
#include "image_file.h"
#include "image_reader.h"
#include "snapshot_take.h"
#include "vm_config.h"

#define ARCHIVE_INDEX "archive.json"
#define ARCHIVE_FORMAT 2
#define ARCHIVE_AGAIN "use an earlier archive, or take a new one with --full"
#define ARCHIVE_HASHES ".hashes" /* after a disk's name */
/* The first file of a stream, whose index is the last.  It tells what is left of a cut one from plain images. */
#define ARCHIVE_MARK "archive.txt"
#define ARCHIVE_MARK_TEXT                                                             \
	"This is an archive of remus-ha: see remus-disks(7).\nWithout " ARCHIVE_INDEX \
	", it is incomplete.\n"
#define ARCHIVE_SCRATCH "scratch"	   /* only while it is written */
#define DISK_NAME_BYTES (VM_NAME_MAX + 16) /* "VM.diskN" */
/* What follows the VM's name in the names of its other files. */
#define ARCHIVE_DOMAIN ".libvirt.xml"
#define ARCHIVE_PASSWORD ".vnc" /* the entry's "path" says where it belongs */
#define ARCHIVE_XL ".cfg"	/* likewise */

/* ---- archive_index.c ---- */

bool archive_is(const char *dir);
/* Reads the index of this VM's archive, and checks every file of it and of those before it; of the
 * disks just `only`, unless that is "".  With NULL no disk is read: only their sizes are checked,
 * and the hashes that the next archive needs.
 * *index is a new reference, and has the further member "links", their number. */
int archive_open(json_t **index, const char *dir, const char *vm, const char *only, char *err,
		 size_t err_bytes);
/* Refuses if a file of its chain is missing, or has another size.  It reads neither disks nor hashes. */
int archive_check_present(const char *dir, const char *vm, char *err, size_t err_bytes);
/* All data of this one archive, as the storage has them and not the page cache. */
[[nodiscard]] int archive_check_stored(const char *dir, const char *vm, char *err,
				       size_t err_bytes);
/* The index alone.  *index is a new reference, also after a failure. */
int archive_read_index(json_t **index, const char *dir, const char *vm, char *err,
		       size_t err_bytes);
/* `dir` becomes that of the archive before `newer`, and *older its index. */
int archive_step_back(const json_t *newer, json_t **older, char dir[PATH_MAX], const char *vm,
		      char *err, size_t err_bytes);
/* The text of the index, with its checksum, to be freed.  NULL: out of memory. */
char *archive_index_text(json_t *index);
/* The archive's VM.conf, whoever owns it. */
int archive_config(struct vm_config **out, const char *dir, const char *vm, char *err,
		   size_t err_bytes);
/* Opens a file of an archive for reading.  A descriptor; or -errno with a line, also for a link or a
 * special file. */
[[nodiscard]] int archive_open_file(const char *path, char *err, size_t err_bytes);
/* Refuses a qcow2 image that would make QEMU read another file.  An overlay's backing file is never used. */
[[nodiscard]] int archive_check_qcow2(int fd, const char *path, bool is_overlay, char *err,
				      size_t err_bytes);
/* The entry of index's "files"; NULL: there is none. */
const json_t *archive_file(const json_t *index, const char *name);

/* ---- archive_trust.c: for a VM that is new here, whose paths and programs the archive chooses ---- */

/* May a restore create this disk, or with `end` that other file of the VM?  If not, `why` has a clause. */
[[nodiscard]] bool archive_may_create(const char *path, const char *end, const char *config_dir,
				      char *why, size_t why_bytes);
/* The first key of `c` that gives the VM's author control of this host, or its files; or NULL. */
[[nodiscard]] const char *archive_powerful_key(const struct vm_config *c, const char *config_dir);

/* ---- archive_chain.c ---- */

struct archive_chain {
	json_t *options; /* for image_open_qemu(), while the chain is open */
	char qcow2_options
		[128]; /* of the whole image at its beginning, for qemu-img; "": that is raw */
	int fd[ARCHIVE_CHAIN_MAX];
	unsigned int n;
};

/* The disk `name`.  archive_chain_close() follows, also after a failure. */
int archive_chain_open(struct archive_chain *c, const char *dir, const char *vm, const char *name,
		       char *err, size_t err_bytes);
void archive_chain_close(struct archive_chain *c);

/* ---- archive_work.c ---- */

/* A directory of unfinished files.  It is removed however this process ends. */
struct workplace {
	char path[PATH_MAX - 128];
	struct guardian guardian;
};

/* `prefix` NULL: in $TMPDIR, or else /var/tmp. */
int workplace_open(struct workplace *w, const char *prefix, char *err, size_t err_bytes);
void workplace_close(struct workplace *w);
void workplace_remove(const char *path); /* of one whose host has died */
/* Runs a program with the lowest priority; `in` and `out` as in child_run.h. */
int archive_run(const char *const *argv, int in, int out, char *err, size_t err_bytes);
/* The same for a comparison, which `what` names in errors.  0: equal; 1: different; or -errno. */
int archive_compare(const char *const *argv, const char *what, char *err, size_t err_bytes);
/* DIR/NAME in `out`, which it returns; "" if that is too long. */
const char *archive_path(char out[PATH_MAX], const char *dir, const char *name);

/* ---- archive_disk.c ---- */

struct source;

struct archive_disk {
	struct source *source;
	struct image *image; /* its path is in `dir` */
	const char *dir, *name;
	json_t *entry;	      /* gets what is known only at the end */
	const json_t *before; /* its entry in the previous archive; NULL: there is none */
	const char *previous_dir, *since; /* that archive, and the way there from `dir` */
};

int archive_check_disk(struct source *from, const struct image *i, bool *can_overlay, char *err,
		       size_t err_bytes);
int archive_save_disk(const struct archive_disk *of, char *err, size_t err_bytes);

/* ---- archive_tar.c: to standard output ---- */

struct archive_tar {
	struct target_file to;
	uint64_t bytes;
	time_t time;
};

int archive_tar_begin(struct archive_tar *t, const struct source *from, char *err,
		      size_t err_bytes);
int archive_tar_file(struct archive_tar *t, const char *name, const char *text, size_t bytes,
		     char *err, size_t err_bytes);
int archive_tar_disk(struct archive_tar *t, const struct archive_disk *of, char *err,
		     size_t err_bytes);
int archive_tar_end(struct archive_tar *t, char *err, size_t err_bytes);

/* ---- archive_write.c ---- */

/* Within a job of copy_job.h. */
enum ctl_exit archive_write(const struct ctl *ctl, const struct snapshot_args *args,
			    struct vm_config *cfg, char *err, size_t err_bytes);

#endif
