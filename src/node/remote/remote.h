/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * remote.h - a command on one node, for a guest that runs on another.  Each file here has both ends:
 * what the command calls, and the operation of remus-node(8) that answers it.
 *
 * A result other than CTL_DONE, or below 0, comes with a line.
 */
#ifndef REMUS_REMOTE_H
#define REMUS_REMOTE_H

#include "node/node_group.h"

#define REMOTE_CHUNK_BYTES ((size_t)1 << 20) /* of a file in one message */

/* ---- remote.c ---- */

/* Finds the node that runs the guest, which may be this one. */
enum ctl_exit remote_open(struct remote **out, const struct ctl *ctl, char *err, size_t err_bytes);
/* The same for a node by its name. */
enum ctl_exit remote_open_node(struct remote **out, const struct ctl *ctl, const char *node,
			       char *err, size_t err_bytes);
void remote_close(struct remote *r); /* NULL is allowed */
/* As node_group_call(), to that node. */
enum ctl_exit remote_call(struct remote *r, struct node_exchange exchange, int timeout_ms,
			  char *err, size_t err_bytes);
/* As ctl_ask().  "status" follows a guest that has moved. */
enum ctl_exit remote_ask(struct remote *r, const json_t *request, int timeout_ms, json_t **reply,
			 char *err, size_t err_bytes);

/* ---- console_lock.c, remote_console.c ---- */

/* That of a guest on this node, in *fd.  It takes the lock unless *lock is a descriptor. */
enum ctl_exit ctl_console_open(const struct ctl *ctl, int *fd, int *lock, char *err,
			       size_t err_bytes);

struct remote_console;

/* *fd behaves as the console's socket. */
enum ctl_exit remote_console_open(struct remote_console **out, const struct ctl *ctl, int *fd,
				  char *err, size_t err_bytes);
/* After that descriptor is closed.  NULL is allowed. */
void remote_console_close(struct remote_console *c);

/* The guest has `taken` so many of the bytes that were typed. */
MESSAGE(console_request, (BYTES, typed, NEEDED));
MESSAGE(console_reply, (COUNT, taken, NEEDED, INT_MAX), (BYTES, output, NEEDED));
NODE_DECLARE(console, console_request, console_reply);

/* ---- remote_files.c: what a new VM needs on a node ---- */

/* One that is free on all members, or -errno. */
int remote_free_port(struct node_group *g, char *err, size_t err_bytes);
/* Gives the member this node's file, unless it has the same already.  Another one there is an error. */
enum ctl_exit remote_copy(struct node_group *g, struct node_member *m, const char *path, char *err,
			  size_t err_bytes);

/* The first free one at this address, from `first` on. */
MESSAGE(port_request, (TEXT, address, NEEDED), (INT, first, NEEDED, 1, UINT16_MAX));
MESSAGE(port_reply, (INT, port, NEEDED, 1, UINT16_MAX));
NODE_DECLARE(port, port_request, port_reply);

/* `bytes` is -1 if the file does not exist; with `directory`, those above it are created then. */
MESSAGE(file_request, (TEXT, path, NEEDED), (BOOL, directory, NEEDED), (BOOL, sum, NEEDED));
MESSAGE(file_reply, (INT, bytes, OPTIONAL, -1, INT64_MAX), (MAYBE, blank, OPTIONAL),
	(TEXT, sum, OPTIONAL));
NODE_DECLARE(file, file_request, file_reply);

/* Appends `data`.  The file gets its name with the empty chunk at the end, and replaces nothing. */
MESSAGE(file_write_request, (TEXT, path, NEEDED), (BOOL, public, OPTIONAL), (BYTES, data, NEEDED));
NODE_DECLARE(file_write, file_write_request, nothing);

/* ---- remote_host.c: what a node has, and can offer to a VM ---- */

/* `cpu` is missing under Xen.  `room` has an element for each disk, and `filters` a checksum for each NIC. */
MESSAGE(host_cpu, (BOOL, kvm, NEEDED), (LINE, model, NEEDED), (ARRAY, features, NULLABLE),
	(LINE, why, NEEDED));
MESSAGE(host_room, (BOOL, device, NEEDED), (INT, bytes, NEEDED, -1, INT64_MAX));
MESSAGE(host_request, (PACKED, conf, NEEDED), (BOOL, nests, NEEDED));
MESSAGE(host_reply, (RECORD, cpu, OPTIONAL, host_cpu), (BOOL, has_memory, NEEDED),
	(LIST, room, NEEDED, host_room), (TEXTS, filters, NEEDED));
NODE_DECLARE(host, host_request, host_reply);

/* The `bytes` of an instance (0 under Xen, without the rest), and whether they are `allocated` now in its
 * `ram_dir`; the `device`, `size` (0: no limit) and `free` bytes of that. */
MESSAGE(instance_memory, (COUNT, bytes, NEEDED, INT64_MAX), (BOOL, allocated, OPTIONAL),
	(LINE, ram_dir, OPTIONAL), (LINE, device, OPTIONAL), (COUNT, size, OPTIONAL, INT64_MAX),
	(COUNT, free, OPTIONAL, INT64_MAX));
/* The host's `bytes`, and each of the request's `vms` that lists this node. */
MESSAGE(memory_request, (LINES, vms, NEEDED));
MESSAGE(memory_reply, (COUNT, bytes, NEEDED, INT64_MAX), (MAP, vms, NEEDED, instance_memory));
NODE_DECLARE(memory, memory_request, memory_reply);

/* As in xen_twin.h.  Those of Xen, if the host has that. */
MESSAGE(host_domain, (TEXT, name, OPTIONAL), (TEXT, uuid, NEEDED), (TEXTS, macs, OPTIONAL),
	(TEXTS, disks, OPTIONAL), (BOOL, marked, OPTIONAL));
MESSAGE(domains_reply, (LIST, domains, NEEDED, host_domain));
NODE_DECLARE(domains, nothing, domains_reply);

/* ---- remote_history.c ---- */

/* All of history_json(), from remusd or else from its file. */
MESSAGE(history_reply, (ARRAY, replies, NEEDED));
NODE_DECLARE(history, nothing, history_reply);

/* ---- remote_provide.c; each returns 0, or -errno with a line ---- */

struct provision {
	struct node_group *group; /* for a dry run nothing is copied, and to->lacks_files is set */
	struct node_member *to;
	void (*announce)(const struct provision *p, const char *path); /* a copy */
	void *ctx;
	char *err;
	size_t err_bytes;
};

int remote_provide_file(const struct provision *p, const char *path);
/* Kernel, firmware and read-only disks.  A node that `is_new` must have no data in the other disks. */
int remote_provide(const struct provision *p, const struct vm_config *c, bool is_new);

#endif
