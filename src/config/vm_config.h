/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vm_config.h - one VM's definition, read from /etc/remus/NAME.conf.
 *
 * The file format is remus.conf(5): `key = value` lines, '#' comments.  The
 * same file serves both nodes.  A file that is wrong in any way is refused as a
 * whole, with one line "FILE:LINE: what is wrong, what was expected".
 */
#ifndef REMUS_VM_CONFIG_H
#define REMUS_VM_CONFIG_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <sys/socket.h>
#include <sys/types.h>

#include "archive_plan.h"
#include "compression.h"
#include "config_lines.h"
#include "vm_config_limits.h"

#define VM_NAME_MAX 64
#define VM_VNC_PORT 5900 /* of display 0 */
#define VM_KEY_BYTES_MIN 32 /* of random bytes in the key file */
#define VM_KEY_BYTES_MAX 64
#define VM_MACHINE_BYTES 48 /* of a machine type's name, with its NUL */
#define VM_INTERVAL_MS_MIN 5
#define VM_INTERVAL_MS_MAX 10000
#define VM_INTERVAL_AUTO_MS 100 /* without output */

struct vm_node {
	char name[VM_NAME_MAX + 1]; /* as `uname -n` prints it */
	char address[128];	    /* "192.0.2.1:7070", for people */
	struct sockaddr_storage addr;
	socklen_t addr_bytes;
};

#define VM_NODES_MAX 16
#define VM_KEYS_MAX 128 /* rows of keys[] in vm_config_keys.c; may be raised freely */

#define WITNESSES_MAX 9

struct witness_address {
	char name[VM_NAME_MAX + 1]; /* "w1" */
	char url[256];		    /* "http://192.0.2.7:7071", or https: */
	char spare_url[2][256];	    /* the same witness over other networks */
	unsigned int spare_urls;
};

/* Where the guest sees a device, as lspci(8) shows it. */
struct vm_place {
	bool given;
	unsigned int bus, slot, function;
};

#define VM_SPARE_PORTS_MAX 4
#define VM_NICS_MAX 8
#define VM_QUEUES_MAX 64 /* of all multiqueue NICs together */
#define VM_VRAM_BYTES (16u << 20) /* of a screen: up to 2560 x 1600 */
#define VM_VIRTIO_VRAM_BYTES (8u << 20) /* fixed in QEMU's hw/display/virtio-vga.c */
#define VM_AGENT_PORTS_MAX 31
#define VM_FLASH_MAX (2u << 20) /* bytes of UEFI's variables */

enum vm_nic_model { VM_NIC_VIRTIO = 0, VM_NIC_E1000E, VM_NIC_E1000, VM_NIC_RTL8139 };

#define VM_FILTER_BYTES 256
#define VM_OFFLOADS 12
/* Properties of QEMU's virtio-net; vm_nic.without has a bit for each. */
extern const char *const vm_offloads[VM_OFFLOADS];

struct vm_nic {
	char tap[16];	 /* interface on the host */
	char bridge[16]; /* that it joins; "": none */
	unsigned int vlan; /* of the bridge's, untagged for the guest; 0: none */
	char mac[18];
	enum vm_nic_model model;
	bool offload; /* the guest may leave checksums and segmentation to it */
	unsigned int queues; /* pairs of them, at least 2; 0: it is not multiqueue */
	bool rom;     /* it has QEMU's option ROM */
	unsigned int without; /* offloads that the guest is not offered */
	bool isolated;	      /* from the other isolated ports of the bridge */
	bool unplugged;	      /* the guest sees no link, and the TAP joins no bridge */
	char filter[VM_FILTER_BYTES]; /* libvirt's: "NAME,VARIABLE=VALUE,..."; "": none */
	struct rate_limit limit[NIC_LIMITS];
	uint8_t gateway[4]; /* an IPv4 address that must answer on its network; all zero: none */
	struct vm_place at;
	unsigned int line;
};

#define VM_DISKS_MAX 16
#define VM_SERIAL_MAX 20 /* what virtio-blk and ATA have room for */

enum vm_disk_format { VM_DISK_RAW = 0, VM_DISK_QCOW2 };
/* The devices that QEMU adds to a machine by itself. */
enum vm_onboard {
	VM_ONBOARD_SATA = 1 << 0,
	VM_ONBOARD_SMBUS = 1 << 1,
	VM_ONBOARD_PS2 = 1 << 2,
	VM_ONBOARD_HPET = 1 << 3,
	VM_ONBOARD_VMPORT = 1 << 4,
	VM_ONBOARD_ALL = (1 << 5) - 1,
};

enum vm_disk_bus {
	VM_DISK_VIRTIO = 0,
	VM_DISK_SCSI,
	VM_DISK_SATA,
	VM_DISK_IDE,   /* of a machine `pc` only */
	VM_DISK_FLASH, /* the variables of UEFI firmware */
	VM_DISK_TPM,   /* the state of a TPM 2.0 */
};

const char *vm_disk_bus_to_str(enum vm_disk_bus bus);

struct vm_disk {
	const char *path[2]; /* on node[0] and node[1]: a file or a block device */
	char *path_on[VM_NODES_MAX]; /* on listed[]; the first alone: on all */
	enum vm_disk_format format;
	enum vm_disk_bus bus;
	bool readonly; /* the guest has it from the file itself, not from the
			  store; on a bus other than virtio as a CD-ROM */
	bool not_cdrom; /* media=disk: a readonly one on scsi is a disk */
	bool shared; /* the other node has this very disk */
	char revert[VM_NAME_MAX + 1]; /* qcow2 snapshot that each cold boot returns to; "" */
	uint32_t sector_bytes, physical_sector_bytes; /* as the guest sees them; both 0: 512 */
	char serial[VM_SERIAL_MAX + 1]; /* "": none */
	struct rate_limit limit[DISK_LIMITS];
	struct vm_place at; /* with scsi: of the controller, at its first disk */
	unsigned int unit1; /* port or SCSI number on its bus, plus 1; 0: the next */
	int number; /* N of the store's export "diskN"; there may be gaps; -1: readonly */
	bool numbered; /* its line says so */
	unsigned int line; /* that defines it, for errors about the path */
};

/* Its path on listed[node]. */
static inline const char *vm_disk_path(const struct vm_disk *d, unsigned int node)
{
	return d->path_on[d->path_on[1] == NULL ? 0 : node];
}

/* `disk = none`: a CD drive without a CD.  Its path is that word. */
static inline bool vm_disk_empty(const struct vm_disk *d)
{
	return d->readonly && d->path[0] != NULL && d->path[0][0] != '/';
}

enum vm_accel { VM_ACCEL_AUTO = 0, VM_ACCEL_KVM, VM_ACCEL_TCG };

struct vm_config {
	char *path;  /* where it was read from */
	int self;    /* this node's index in node[], after vm_config_self() */
	uint64_t restored; /* set for a boot: when the disks' source was last named; 0: never */
	bool libvirt_has_disks; /* set for a check: its domain still runs on them */
	bool attaches_disk;	/* set for a check: a running remusd is to create the last disk */
	uint32_t creates_disks; /* set for a check: a bit for each index that a change creates */
	char name[VM_NAME_MAX + 1]; /* key `name`; must equal the file's */
	char *driver;	      /* "qemu" (default), "fake" (tests), "xen" */

	/* the machine */
	uint64_t memory_bytes; /* multiple of 2 MiB */
	uint32_t cpus;
	uint32_t sockets, cores, threads; /* 0: QEMU's choice */
	char *cpu;	       /* QEMU's -cpu; NULL: the host's */
	char *kernel, *initrd, *append; /* NULL: not given */
	enum vm_accel accel;
	char mac[18];	       /* of `tap`; use nic[] */
	char *qemu_binary;     /* default qemu-system-x86_64, found in PATH */
	char *machine;	       /* "pc-q35-7.2", or "q35" and "pc": the newest */
	char *firmware;	       /* bios (default) | uefi | uefi-secure | path of another one */
	uint32_t onboard_off;  /* enum vm_onboard: what `onboard` does not name */
	uint32_t spare_ports;  /* vm_config_hotplug.h */
	char **qemu_args;      /* further words, NULL-terminated */
	bool serial;	       /* the guest has a serial port */
	char *console;	       /* file for its output; NULL: none */
	char *display;	       /* "127.0.0.1:1", for VNC; NULL: no screen */
	char *display_password; /* the file that has it; NULL: none */
	struct vm_place display_at;
	bool display_virtio;   /* virtio-vga in the place of VGA */
	bool guest_agent;      /* the guest has a channel for qemu-ga */
	struct vm_place guest_agent_at;
	unsigned int guest_agent_ports; /* of its controller; 0: as few as possible */
	char *ram_dir;	       /* tmpfs for the RAM image; default /dev/shm */
	char *xl;	       /* xl.cfg; NULL: attach only (driver xen) */
	char *tracker;	       /* auto | ring | log | pagemap | soft-dirty | compare */

	/* its disks, in boot order */
	struct vm_disk disk[VM_DISKS_MAX];
	unsigned int disks;
	unsigned int stored; /* of these, in the store */
	bool shared;	     /* these, all of them */
	struct vm_disk new_disk; /* is being attached, and no guest has it: vm_config_new_disk() */
	uint32_t former_copies; /* of the disks, on nodes that may come back */
	char *source;	     /* the node that has their data at the first start; NULL: not said */
	char *unencrypted_state; /* beside an encrypted disk: refuse (default) | allow */
	char *durable;	     /* what a flush outlives: both (default) | memory */
	char *archive_dir; /* NULL: no archives are scheduled */
	struct archive_plan archive_plan; /* all 0: the default */
	uint32_t verify_every_s; /* 0: no schedule */
	uint64_t verify_rate;	 /* bytes a second; 0: no bound */

	/* the network */
	char *gate;	       /* relay (default) | plug */
	struct vm_nic nic[VM_NICS_MAX];
	unsigned int nics;
	bool no_nic;	       /* `nic = none` */
	char *tap, *bridge;    /* the older keys for nic[0]; use that */
	uint64_t gate_queue_bytes;

	/* replication */
	struct vm_node listed[VM_NODES_MAX]; /* that may have it, in the file's order */
	unsigned int nodes;
	struct vm_node node[2]; /* the two of them that have it now */
	bool paired;		/* which two is certain: there are no others, or `pair` */
	char *key_file;
	uint8_t key[VM_KEY_BYTES_MAX];
	size_t key_bytes;
	uint32_t interval_ms;	 /* auto: the longest */
	bool interval_auto;
	uint32_t parallel_syncs; /* of this host, before this one waits; 0: it never does */
	uint32_t max_in_flight;	 /* epochs captured but not acknowledged */
	uint64_t capture_bytes;	 /* bound of the copy made in the pause; 0: auto */
	uint64_t cache_bytes;	 /* bound of the old-page cache; 0: auto */
	enum compression compression;
	uint32_t encode_threads; /* the loop's among them; 0: auto */
	uint32_t heartbeat_ms, link_timeout_ms;
	uint32_t link_stall_ms;	      /* conn.h; it has no key */
	uint32_t output_timeout_ms;   /* for a backup that is slow; 0: none */
	uint32_t shutdown_timeout_ms; /* 0: the guest is not asked */

	/* who decides */
	char *arbiter;	       /* operator (default) | witness | both */
	bool alone_run;	       /* ask a witness arbiter for `alone` when the
				  backup is lost */
	bool takeover_clients; /* a backup asks the witnesses by itself */
	struct witness_address witness[WITNESSES_MAX];
	unsigned int witnesses;
	bool node_witnesses;   /* `witness = nodes`, besides those: witness_list.h */
	char *witness_key;     /* file; NULL: see witness_key_read() */
	char *witness_ca;      /* NULL: the system's */
	uint32_t lease_ms;     /* of alone(X) */
	uint32_t witness_timeout_ms; /* of one request */

	char **recover; /* programs of the guest (recover_policy.h), NULL-terminated; NULL: none */

	/* local */
	char **on_change; /* command and words, NULL-terminated; NULL: none */
	gid_t group;	  /* may use the IPC besides root; 0: nobody */
	char *state_dir;  /* default /var/lib/remus */
	char *run_dir;	  /* default /run/remus */

	struct config_lines lines; /* that it was made from */
	uint16_t given_row[VM_KEYS_MAX]; /* the keys that the file has; vm_config_print() */
	uint64_t given;	  /* their number */
	char *notes;	  /* lines "FILE:LINE: ..." about what was read, but
			     perhaps not as it was meant; NULL: none */
};

/* 0, or -errno with a line in `err` (always terminated): -ENOENT and friends
 * when a file cannot be read, -EINVAL when it says something wrong.  On failure
 * *out is NULL and nothing is kept.  Reads the key file too: it must be owned
 * by the caller or root, be unreadable for others, and hold KEY_BYTES_MIN..MAX
 * bytes. */
int vm_config_load(struct vm_config **out, const char *path, char *err,
		   size_t err_bytes);
/* The same without the key, and without checking the files that it names: for reports only. */
int vm_config_load_text(struct vm_config **out, const char *path, char *err, size_t err_bytes);
/* Either of these, from lines in memory; `path` is for the messages. */
int vm_config_load_lines(struct vm_config **out, const char *path, const struct config_lines *lines,
			 bool text_only, char *err, size_t err_bytes);
/* What can be understood of lines that may be incomplete, wrong, or of another version; for the
 * resource agent.  Nothing is checked, and node[] has only the names of `pair`.  NULL: out of
 * memory. */
struct vm_config *vm_config_skim(const struct config_lines *lines);
/* The value of a key as vm_config_print() writes it.  False: the lines do not have it. */
bool vm_config_show(const struct vm_config *c, const char *key, char *value, size_t bytes);
void vm_config_free(struct vm_config *c);
bool vm_config_is_key(const char *name);

/* The definition as it was understood, as lines that read the same again; keys
 * that have their default stand behind a '#'. */
void vm_config_print(const struct vm_config *c, FILE *f);

/* Is the firmware UEFI?  Is the machine QEMU's older one, i440FX (`pc`)? */
bool vm_config_uefi(const struct vm_config *c);
bool vm_config_pc(const struct vm_config *c);
/* firmware = uefi-secure */
bool vm_config_secure_boot(const struct vm_config *c);
/* The onboard devices that the guest lacks: those that are neither named nor needed. */
unsigned int vm_config_onboard_off(const struct vm_config *c);
/* The value of `onboard` that names all devices but `off`. */
#define VM_ONBOARD_TEXT_BYTES 32
const char *vm_onboard_to_str(unsigned int off, char out[VM_ONBOARD_TEXT_BYTES]);

/* Where QEMU listens for the guest agent's channel.  False: the path is too long. */
#define VM_SOCKET_PATH_BYTES 108 /* of sun_path */
bool vm_config_guest_agent_socket(const struct vm_config *c, char path[VM_SOCKET_PATH_BYTES]);
bool vm_config_has_tap(const struct vm_config *c, const char *tap);
bool vm_filter_ok(const char *text); /* for vm_nic.filter */
/* The NIC's options isolated, link, filter, without and its limits, each after a space.  Returns `out`. */
#define VM_GUARDS_BYTES (VM_FILTER_BYTES + 200 + VM_LIMITS_BYTES)
const char *vm_nic_guards(const struct vm_nic *n, char out[VM_GUARDS_BYTES]);
/* 0 without a display. */
uint64_t vm_config_vram_bytes(const struct vm_config *c);

/* Are files of this node's disks that are missing created?  After vm_config_self(). */
bool vm_config_creates_disks(const struct vm_config *c);

/* The disk with its variables; NULL: none. */
const struct vm_disk *vm_config_flash(const struct vm_config *c);
/* The disk with the TPM's state; NULL: the VM has no TPM. */
const struct vm_disk *vm_config_tpm(const struct vm_config *c);
/* False for flash and tpm: the guest sees no drive, and cannot boot from it. */
static inline bool vm_bus_is_drive(enum vm_disk_bus bus)
{
	return bus != VM_DISK_FLASH && bus != VM_DISK_TPM;
}
/* All that is replicated as memory: with the screen's, and room for the flash's. */
uint64_t vm_config_image_bytes(const struct vm_config *c);

/* Index into node[] of this node (`name`, or uname -n when NULL), which is kept in
 * c->self too; -ENOENT with a line in `err` naming all.  Where the pair is not certain,
 * this node is one of node[] from then on. */
int vm_config_self(struct vm_config *c, const char *name, char *err,
		   size_t err_bytes);
/* After that: another of listed[] is written over the other one of node[], so that who points
 * there knows it.  0, or -ENOENT with a line. */
int vm_config_set_peer(struct vm_config *c, const char *name, char *err, size_t err_bytes);
/* `c` has the node lines of `running`, and gets its pair and its self. */
void vm_config_same_pair(struct vm_config *c, const struct vm_config *running);

/* NULL: none is being attached. */
static inline const struct vm_disk *vm_config_new_disk(const struct vm_config *c)
{
	return c->new_disk.path_on[0] != NULL ? &c->new_disk : NULL;
}

/* Does a disk have a path for each node? */
bool vm_config_has_node_paths(const struct vm_config *c);
/* The disk with this number in the store, or NULL. */
const struct vm_disk *vm_config_stored(const struct vm_config *c, int number);
/* The number of disk[i] if its line gave none. */
int vm_config_default_number(const struct vm_config *c, unsigned int i);

/* "25", "25ms", "2 s": milliseconds in [min, max].  0 or -EINVAL. */
int parse_ms(const char *text, uint32_t min, uint32_t max, uint32_t *out);
/* The same of `interval`, or "auto". */
int parse_interval(const char *text, uint32_t *ms, bool *adapts);
/* "128M", "2 GiB", "65536": bytes.  0 or -EINVAL. */
int parse_bytes(const char *text, uint64_t *out);

#endif
