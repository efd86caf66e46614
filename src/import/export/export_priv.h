/* SPDX-License-Identifier: GPL-2.0-or-later */
/* export_priv.h - what the parts of export.c share. */
#ifndef REMUS_EXPORT_PRIV_H
#define REMUS_EXPORT_PRIV_H

#include "config_value.h"
#include "export.h"

/* Texts that grow independently, and are joined at the end. */
enum export_part {
	X_DOMAIN,
	X_SYSINFO,
	X_OS,
	X_FEATURES,
	X_HYPERV,
	X_KVM,
	X_CLOCK,
	X_PM,
	X_DEVICES,
	X_COMMANDLINE,
	X_NOTES,
	X_PARTS
};

struct exporter {
	const struct vm_config *cfg;
	unsigned int node;
	bool kvm;
	char **argv; /* QEMU's, under remusd */
	struct {
		FILE *f;
		char *text;
		size_t bytes;
	} part[X_PARTS];
	char uuid[EXPORT_UUID_BYTES]; /* "": none yet */
	bool localtime;
	char bad_text[256]; /* a value that XML cannot have; "": none */
};

/* ---- export_xml.c ---- */

/* Appends XML, a line for each tag and without indentation.  `fmt` knows %u, %x and %s, which
 * escapes its text. */
void export_put(struct exporter *x, enum export_part part, const char *fmt, ...)
	__attribute__((format(printf, 3, 4)));
void export_note(struct exporter *x, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/* Hands an option to QEMU as it is.  `value` may be NULL. */
void export_pass(struct exporter *x, const char *option, const char *value);
const char *export_text(struct exporter *x, enum export_part part);
/* Appends `inner` to `outer` as the element `tag`, which may have attributes; nothing if empty. */
void export_wrap(struct exporter *x, enum export_part outer, const char *tag,
		 enum export_part inner);
/* From malloc(); NULL: out of memory. */
char *export_indent(const char *xml);

/* ---- export_args.c ---- */

/* The value of a QEMU option: "TYPE,key=value,flag".  A flag has the value "on". */
struct qemu_props {
	char text[CONFIG_LINE_MAX];
	const char *type; /* "": it begins with a key */
	struct qemu_prop {
		const char *key, *value;
		bool read;
	} of[CONFIG_LINE_MAX / 2];
	unsigned int count;
};

void props_parse(struct qemu_props *p, const char *value);
/* The last one applies, as in QEMU.  These mark it as read. */
const char *props_get(struct qemu_props *p, const char *key, const char *otherwise);
unsigned int props_number(struct qemu_props *p, const char *key, unsigned int otherwise);
bool props_all_read(const struct qemu_props *p);

/* Is `arg` this option, with one dash or two? */
bool export_is_option(const char *arg, const char *option);
/* Iterates over the values of `option`; begin with *at = argv.  NULL: no more. */
const char *export_next_value(char ***at, const char *option);
/* Does qemu_arg have this option? */
bool export_has_flag(const struct exporter *x, const char *option);
/* By an extended pattern of fnmatch(3). */
bool export_matches(const char *pattern, const char *text);

/* ---- export_cpu.c, export_options.c, export_devices.c ---- */

void export_cpu(struct exporter *x);
/* All of qemu_arg but the CPU and the devices. */
void export_options(struct exporter *x);
void export_devices(struct exporter *x);

/* export_limits.c: inside <disk> and <interface>. */
void export_disk_limits(struct exporter *x, const struct vm_disk *k);
void export_nic_limits(struct exporter *x, const struct vm_nic *n);

#endif
