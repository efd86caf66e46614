/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vm_config_parse.h - what the parts of vm_config.c share while a file is
 * being read; nobody else includes it.
 *
 *   read lines        vm_config.c
 *   -> each key                         vm_config_keys.c  config_give()
 *      kind and range of its value      vm_config_kinds.c, _names.c,
 *                                       _nodes.c, _disks.c, _nics.c, _devices.c
 *   -> what must be there, defaults     vm_config_keys.c  config_fallbacks()
 *   -> what must fit together, files that are named, the key
 *                                       vm_config_check.c config_check()
 *
 * Every refusal goes through config_bad(), so that all name file and line.
 */
#ifndef REMUS_VM_CONFIG_PARSE_H
#define REMUS_VM_CONFIG_PARSE_H

#include <stddef.h>

#include "vm_config.h"

struct parse {
	struct vm_config *c;
	const char *path;
	unsigned int line;	      /* the one being read; then the last */
	unsigned int at[VM_KEYS_MAX];  /* line of each key, 0: not given */
	unsigned int count[VM_KEYS_MAX];
	unsigned int node_line[VM_NODES_MAX];
	bool node_unclear[VM_NODES_MAX]; /* may have a port behind a bare IPv6 address */
	char pair[2][VM_NAME_MAX + 1];
	unsigned int witness_line[WITNESSES_MAX];
	/* Of disk[].path_on[], until the nodes are known; "": of all. */
	char disk_node[VM_DISKS_MAX + 1][VM_NODES_MAX][VM_NAME_MAX + 1]; /* the last: new_disk */
	bool disk_ide[VM_DISKS_MAX]; /* the line says so */
	bool text_only; /* the files that it names are not opened */
	bool skims; /* vm_config_skim() */
	size_t n_args;
	char *err;
	size_t err_bytes;
};

struct key;

/* A kind of value: how it is read, and how it is written again. */
struct kind {
	int (*set)(struct parse *p, const struct key *k, char *value);
	/* The value, or the i-th one, as a line may have it; false: none. */
	bool (*show)(const struct vm_config *c, const struct key *k,
		     unsigned int i, char *buf, size_t bytes);
	/* The text is for somebody else, '#' and quotes too: set() gets it as
	 * it stands, and may call config_meant(). */
	bool letter;
};

struct key {
	const char *name;
	const struct kind *kind;
	size_t offset;	     /* of the member in struct vm_config */
	uint64_t min, max;   /* of numbers, times and sizes */
	const char *choices; /* "|a|b|" */
	const char *fallback;
	bool required;
	unsigned int times; /* it may be given so often; 0: once */
};

extern const struct kind kind_name, kind_machine, kind_append, kind_path, kind_path_or_none, kind_program,
	kind_cpu, kind_choice, kind_accel, kind_compression, kind_either, kind_u32,
	kind_time, kind_interval, kind_size, kind_mac, kind_ifname, kind_group, kind_node, kind_pair,
	kind_witness, kind_args, kind_command, kind_disk, kind_new_disk, kind_nic, kind_console,
	kind_display, kind_firmware, kind_recover, kind_source;
extern const struct kind kind_onboard, kind_verify, kind_verify_rate, kind_archive_plan;
extern const struct kind kind_guest_agent;
extern const struct kind kind_size_auto, kind_u32_auto; /* "auto" is 0 */

/* Writes "FILE:LINE: ..." into p->err and returns -EINVAL. */
int config_bad(struct parse *p, unsigned int line, const char *fmt, ...)
	__attribute__((format(printf, 3, 4)));

/* The same, for what is no reason to refuse the file: vm_config.notes. */
void config_note(struct parse *p, const char *fmt, ...)
	__attribute__((format(printf, 2, 3)));

/* Takes a comment behind *value and the quotes around it away (config_quote.h).
 * 0, or -EINVAL with the line: nothing is left, or a quote has no partner. */
int config_meant(struct parse *p, const struct key *k, char **value);

/* All of these: 0 or -errno, with the line written but for -ENOMEM. */
int config_give(struct parse *p, char *name, char *value);
int config_fallbacks(struct parse *p);
/* All lines, or without them the file, and then the defaults. */
int config_fill(struct parse *p, const struct config_lines *lines);
int config_check(struct parse *p);
/* Parts of config_check(). */
int config_check_nodes(struct parse *p); /* and chooses two of them */
int config_check_disks(struct parse *p);
int config_check_nics(struct parse *p);
int config_check_devices(struct parse *p);
int config_check_guest_agent(struct parse *p);

/* For kinds of their own: a text into *slot; a path, as kind_path reads it; and a text as a
 * line may have it. */
int config_keep(char **slot, const char *value);
int config_set_path(struct parse *p, const struct key *k, char *value, char **slot);
void config_show_text(const char *text, char *buf, size_t bytes);

/* disk[].path[] become those on node[]. */
void config_point_disks(struct vm_config *c);
/* Index into listed[]; -1: none is called so. */
int config_find_node(const struct vm_config *c, const char *name);
/* "alpha and beta", "alpha, beta and gamma": the nodes as `quote`s have them. */
#define CONFIG_NODES_TEXT_MAX (VM_NODES_MAX * (VM_NAME_MAX + 4))
const char *config_nodes_text(const struct vm_config *c, const char *quote, char *buf,
			      size_t bytes);

/* "01:00.0" or "00:03": at=... behind the key `what`. */
int config_place(struct parse *p, const char *what, const char *value, struct vm_place *out);

/* The key at `i` of the table; NULL behind the last. */
const struct key *config_key(size_t i);
/* Does the file have the key of config_key(row)? */
bool config_is_given(const struct vm_config *c, size_t row);
bool config_given(const struct parse *p, const char *name);
/* The line that gave `name` (a key that exists), or the file's last one when
 * it was not given. */
unsigned int config_line_of(const struct parse *p, const char *name);

#endif
