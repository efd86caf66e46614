/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * machine.h - a machine between what another program says of it and remus.conf(5).
 *
 *   file -> text (source.c) -> reader (libvirt.c, proxmox.c) -> struct import_machine
 *        -> import_finish() -> import_write()
 *
 * A reader fills the struct and says of each thing what becomes of it: it is in the struct, or
 * there is a note, or the machine is refused.  Nothing is dropped in silence.  All of this is
 * pure.  Memory that runs out is remembered (`failed`) and told by import_finish(), so that
 * readers need not look at each call.
 */
#ifndef REMUS_IMPORT_MACHINE_H
#define REMUS_IMPORT_MACHINE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include "guard_kinds.h"
#include "vm_config.h"

#define IMPORT_SNAPSHOT "clean"
#define IMPORT_PASSWORD "/etc/remus/%s.vnc"
#define IMPORT_VALUE_MAX 3000 /* a line has CONFIG_LINE_MAX bytes for all of its words */

struct import_disk {
	char *path; /* "none": an empty CD drive */
	enum vm_disk_format format;
	enum vm_disk_bus bus;
	bool readonly; /* a CD-ROM, but for bus virtio */
	bool not_cdrom; /* readonly, and a disk on any bus */
	bool throw_away; /* each cold boot reverts it to IMPORT_SNAPSHOT */
	unsigned int sector_bytes, physical_sector_bytes; /* 0: 512 */
	char serial[VM_SERIAL_MAX + 1];
	char serial_words[384]; /* for notes: "'WHOLE SERIAL' of disk sda"; "": none was given */
	bool serial_cut;	/* the guest saw more of it */
	struct rate_limit limit[DISK_LIMITS];
	struct vm_place at; /* of a virtio disk; that of SCSI disks is scsi_at */
	int unit;	    /* -1: the next */
	unsigned int boot;  /* lower ones first; equal ones in the order given */
};

struct import_nic {
	char bridge[16]; /* "": none */
	unsigned int vlan;
	char mac[18]; /* "": computed from the machine's name */
	enum vm_nic_model model;
	bool no_rom;
	struct vm_nic guards; /* only what vm_nic_guards() prints */
	struct vm_place at;
};

/* `-option value` for QEMU, of those that qemu_args.h allows. */
struct import_arg {
	char *option;
	char *value; /* NULL: it takes none */
};

struct import_lines {
	char **line;
	size_t n;
};

/* Finds what a domain's XML leaves to the host.  Each may block.  False: it is not known. */
struct import_host {
	/* These two return a text from malloc(), or NULL with a line. */
	char *(*network)(const char *name, char *err, size_t err_bytes); /* its XML */
	char *(*qemu_conf)(char *err, size_t err_bytes);		 /* "": there is none */
	/* The path of a program that libvirt runs at the events of `driver`. */
	bool (*hook)(const char *driver, char *out, size_t bytes);
	int (*has_backing_file)(const char *qcow2); /* by its header: 1, 0 or -errno; may be NULL */
	bool (*volume)(const char *pool, const char *volume, char *out, size_t bytes);
	bool (*nvram)(const char *domain, char *out, size_t bytes);
	bool (*is_gone)(const char *path); /* may be NULL */
	bool (*is_drbd)(const char *path); /* under any name; may be NULL */
};

struct import_machine {
	const struct import_host *host; /* NULL: the text is all there is */
	char *tpm_state;		/* with `host`: the file that the caller copies; NULL */
	bool live;	   /* set by the caller: the guest runs, and its hardware must stay as it is */
	bool adopted;	   /* set by the caller: all nodes know the options of this version */
	bool emulated;	   /* by TCG */
	char name[VM_NAME_MAX + 1];
	struct import_lines about; /* the owner's own words, for comments */
	uint64_t memory_bytes;
	unsigned int cpus;
	unsigned int sockets, cores, threads; /* 0: QEMU's choice */
	char machine[VM_MACHINE_BYTES];	      /* "pc", "pc-q35-7.2" */
	char *old_machine;		      /* a distribution's, that `machine` stands for */
	char *old_emulator;		      /* <emulator>; NULL */
	const char *emulator;		      /* the same if it is kept; NULL */
	unsigned int onboard_off;	      /* enum vm_onboard: what the guest did not have */
	char *firmware;			      /* NULL: bios */
	bool secure_boot_keys;		      /* new variables begin with them */
	char *kernel, *initrd, *append;	      /* NULL: none */
	struct import_disk disk[VM_DISKS_MAX];
	unsigned int disks;
	struct vm_place scsi_at; /* of the controller */
	struct vm_place sata_at; /* the same, on a machine pc */
	struct import_nic nic[VM_NICS_MAX];
	unsigned int nics;
	bool console;
	bool screen;
	bool screen_virtio;
	unsigned int screen_port; /* 5900 and above; 0: one that follows from the name */
	char *screen_password;	  /* NULL: none; the caller writes it to IMPORT_PASSWORD */
	bool screen_locked;	  /* the caller writes a random password there instead */
	struct vm_place screen_at;
	bool guest_agent;
	struct vm_place guest_agent_at;
	bool no_hotplug; /* its owner has turned that off: it gets no spare ports */
	struct import_arg *arg;
	size_t args;
	uint32_t slots; /* of bus 0, a bit for each: where devices in arg[] are */

	struct import_lines notes;   /* "not carried over: ...", "changed: ..." */
	struct import_lines unseen;    /* those of the notes that the guest would not notice */
	struct import_lines unguarded; /* what guarded the VM or its neighbours, and is lost */
	unsigned int lost_guards;      /* the kinds of those */
	struct import_lines tunings; /* of the old host; one note for all */
	struct import_lines refused; /* why it cannot be imported, each with the next step */
	struct import_lines needs_reboot; /* with `live`: what cannot stay as it is */
	struct import_lines gone_cds;	  /* with `adopted`: images that are deleted; their drives are empty */
	int failed;		     /* -ENOMEM */
};

void import_free(struct import_machine *m);

[[gnu::format(printf, 4, 5)]] void import_add_line(struct import_machine *m, struct import_lines *lines, const char *prefix, const char *fmt, ...);
/* "THING: reason, and what to do." */
#define import_left_out(m, ...) import_add_line(m, &(m)->notes, "not carried over: ", __VA_ARGS__)
#define import_changed(m, ...) import_add_line(m, &(m)->notes, "changed: ", __VA_ARGS__)
/* The commands refuse the VM unless they are ordered to lose this kind: import_check_guards(). */
#define import_unguarded(m, kind, ...) \
	((m)->lost_guards |= (kind), import_add_line(m, &(m)->unguarded, "no longer in force: ", __VA_ARGS__))
/* The display was closed in a way that remusd lacks.  `why` follows "because it"; the first is told. */
void import_lock_screen(struct import_machine *m, const char *why);
bool import_has_password(const struct import_machine *m);
#define import_refuse(m, ...) import_add_line(m, &(m)->refused, "", __VA_ARGS__)
#define import_needs_reboot(m, ...) import_add_line(m, &(m)->needs_reboot, "", __VA_ARGS__)
void import_gone_cd(struct import_machine *m, const char *path);
/* The guest would not notice what the last note says. */
void import_last_is_unseen(struct import_machine *m);
/* Adds the lost guards of `from`, another reading of the same VM. */
void import_add_unguarded(struct import_machine *m, const struct import_machine *from);
bool import_has_line(const struct import_lines *l, const char *text);
/* Withdraws the note that begins with "changed: WHAT VALUE:". */
void import_unchanged(struct import_machine *m, const char *what, const char *value);
/* Something by which the old host served the guest, and which the guest does not see. */
#define import_tuning(m, ...) import_add_line(m, &(m)->tunings, "", __VA_ARGS__)
/* A text of the owner's, of any length and with any line ends. */
void import_about(struct import_machine *m, const char *text);

void import_arg(struct import_machine *m, const char *option, const char *fmt, ...)
	__attribute__((format(printf, 3, 4)));
/* Moves those from number `from` on before the others: QEMU wants a bus before its devices. */
void import_args_first(struct import_machine *m, size_t from);
/* Without a value; once, however often it is wanted. */
void import_flag(struct import_machine *m, const char *option);
/* An option that the owner gave to QEMU by hand, `where`: it is carried over if a definition may
 * have it.  `value` may be NULL. */
void import_option(struct import_machine *m, const char *where, char *name, char *value);
/* `text` as a part of a value of QEMU's, where ',' ends one; to be given to free(). */
char *import_escape(struct import_machine *m, const char *text);
/* A copy into *slot, which is freed before. */
void import_keep(struct import_machine *m, char **slot, const char *text);

/* The next one, zeroed, with unit -1; NULL: refused, because there are too many.  An empty CD
 * drive gives way, which moves the disks after it. */
struct import_disk *import_disk(struct import_machine *m);
struct import_nic *import_nic(struct import_machine *m);
/* After its model.  With a note, by the name `card`, if the VM cannot have so many. */
void import_nic_queues(struct import_machine *m, struct import_nic *n, unsigned int wanted,
		       const char *card);

/* `name` as remus.conf(5) has names, with a note where it had to be changed; false: there is
 * nothing in it that a name can have. */
bool import_name(struct import_machine *m, const char *name);
/* A type of machine as libvirt and Proxmox write it, with a note where it is another one. */
void import_machine_type(struct import_machine *m, const char *type);
bool import_is_pc(const struct import_machine *m);
/* The guest is not offered ACPI's sleep `state`; with a note if it `had_it`. */
void import_no_sleep(struct import_machine *m, unsigned int state, bool had_it);
/* The memory, rounded up to what a definition may have; the processors, not more than that. */
void import_memory(struct import_machine *m, uint64_t bytes);
void import_cpus(struct import_machine *m, unsigned int cpus, unsigned int sockets,
		 unsigned int cores, unsigned int threads);
/* UEFI whose variables are in `path`, an image of `format` (NULL: raw). */
void import_uefi_variables(struct import_machine *m, const char *path, const char *format);
/* UEFI without variables that remusd could use. */
void import_uefi_empty(struct import_machine *m, const char *why);
/* The format of disk `d`, called `what` in notes; those that remusd does not read have to be
 * converted, and the path becomes that of the copy.  NULL: raw. */
void import_format(struct import_machine *m, struct import_disk *d, const char *what,
		   const char *format);
/* A serial number that the guest sees; `what` as above. */
void import_serial(struct import_machine *m, struct import_disk *d, const char *what,
		   const char *serial);

/* ---- machine_disks.c; call these when the disk has its bus, path and format ---- */

/* A CD drive without a disc: sets the path. */
void import_empty_drive(struct import_machine *m, struct import_disk *d);
bool import_is_empty_drive(const struct import_disk *d);
bool import_has_bus(const struct import_machine *m, enum vm_disk_bus bus);
/* A disk that the guest cannot write to, and that is no CD-ROM. */
void import_write_protect(struct import_machine *m, struct import_disk *d, const char *what);
/* 0: not given. */
void import_sectors(struct import_machine *m, struct import_disk *d, const char *what,
		    unsigned int logical, unsigned int physical);
/* A part of import_finish(): DRBD and remusd cannot both replicate a disk. */
void import_check_drbd(struct import_machine *m);
/* libvirt's names of a disk's limits. */
extern const char *const import_iotune[DISK_LIMITS];
/* Of a rate, and a higher one that is allowed for some seconds; 0: not given. */
struct rate_limit import_disk_limit(uint64_t per_s, uint64_t max, uint64_t seconds);
/* After all else of the disk: tells what becomes of its limits. */
void import_check_limits(struct import_machine *m, struct import_disk *d, const char *what);
/* What the guest writes lasts until it is shut down.  Takes the place of import_format(). */
void import_throw_away(struct import_machine *m, struct import_disk *d, const char *what,
		       const char *format);

/* ---- machine_fit.c ---- */

/* What a QEMU prints; "": not known. */
struct import_qemu {
	const char *machines;	/* -machine help */
	const char *cpus;	/* -cpu help */
	const char *properties; /* -device max-x86_64-cpu,help */
};

/* After import_finish(): replaces the machine type and CPU model, and removes the CPU features,
 * that this QEMU lacks, each with a note. */
void import_fit(struct import_machine *m, const struct import_qemu *q);
/* The same for the VM's own emulator if this host has it, else for its usual QEMU.  Not pure. */
void import_fit_here(struct import_machine *m);

/* ---- the whole ---- */

/* What can only be said of the whole: sorts the disks, finds places for devices without one,
 * joins the tunings.  0; -EINVAL: it is refused, see `refused`; -ENOMEM. */
int import_finish(struct import_machine *m);
/* Is it -cpu? */
bool import_names_cpu(const struct import_arg *a);
/* A part of import_finish(): removes the CPU features that cannot be replicated, and tells
 * of those that remusd hides. */
void import_finish_cpu(struct import_machine *m);

struct import_node {
	char name[VM_NAME_MAX + 1];
	char address[128]; /* as parse_address() prints it */
	bool here;	   /* the host that runs the import */
};

/* The TAP interface of card `i`: at most 15 bytes, and no other machine's. */
void import_tap(const char *name, unsigned int i, char out[16]);

/* The definition.  `node`: up to one without a name; or NULL: the lines to fill in are comments.
 * `from`: the file's name, for the first line. */
void import_write(const struct import_machine *m, const struct import_node *node,
		  const char *from, FILE *f);
/* The same without the nodes, their key and the source of the disks. */
void import_write_hardware(const struct import_machine *m, const char *from, FILE *f);

/* `text` in the first quotes in which remus.conf(5) reads it as the same: as one of several
 * words, or as all of a value.  False: it cannot be written there. */
bool import_quote(const char *text, bool whole, char *buf, size_t bytes);

#endif
