/* SPDX-License-Identifier: GPL-2.0-or-later */
/* view_guest.h - a VM of this node, as far as libvirt is to know it. */
#ifndef REMUS_VIEW_GUEST_H
#define REMUS_VIEW_GUEST_H

#include <jansson.h>
#include <limits.h>
#include <netinet/in.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "vm_config.h"
#include "vnc_password.h"

#define VIEW_CPUS_MAX 255

struct view_disk {
	char path[PATH_MAX]; /* "": an empty drive */
	char bus[8];
	bool qcow2, readonly, cd;
};

struct view_nic {
	char mac[18], model[16];
};

/* Unused bytes are zero. */
struct view_devices {
	struct view_disk disk[VM_DISKS_MAX];
	struct view_nic nic[VM_NICS_MAX];
	unsigned int disks, nics;
};

struct view_guest {
	char name[VM_NAME_MAX + 1];
	char resource[128]; /* Pacemaker's; "": no cluster manages the VM */
	uint64_t memory_bytes;
	unsigned int cpus;
	bool pc;			    /* i440FX, not Q35 */
	char console[VM_SOCKET_PATH_BYTES]; /* QEMU's socket; "": none */
	char vnc_host[INET6_ADDRSTRLEN];
	unsigned int vnc_port;		  /* 0: no display */
	char vnc_password_file[PATH_MAX]; /* "": none */
	struct view_devices devices;

	pid_t qemu;		   /* 0: the guest does not run here */
	pid_t vcpu[VIEW_CPUS_MAX]; /* threads; 0: the first vCPU's thread runs this one too */
	bool kvm;
	char vnc_password[VNC_PASSWORD_BYTES]; /* "": none, or it cannot be read */
};

/* The process of the VM's remusd; -ENOENT if none of root's listens, or another -errno. */
pid_t view_guest_remusd(const char *name);

/* Fills *g, and returns a pidfd of its QEMU.  -EAGAIN: no guest runs here now; -ENOENT: no remusd;
 * other -errno with a line.  This and the next one block while remusd hangs. */
int view_guest_find(struct view_guest *g, const char *name, char *err, size_t err_bytes);

/* 1: this node runs the guest, with these devices; 0: it does not; -errno as above. */
int view_guest_is_current(const struct view_guest *g, char *err, size_t err_bytes);

/* For a guest that does not run here: name, memory, vCPUs and machine from the configuration file.
 * False if that is missing, invalid or not for QEMU. */
bool view_guest_configured(struct view_guest *g, const char *name);

/* A part of view_guest_find().  A failure is logged, and leaves the password empty. */
void view_guest_read_password(struct view_guest *g);

/* Fills the members before `qemu` from `values` in remusd's reply to "config".  0 or -EINVAL. */
int view_guest_parse(struct view_guest *g, const json_t *values, const char *node);

#endif
