/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "host_fit.h"

#include <errno.h>
#include <limits.h>
#include <net/if.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "bridge_vlan.h"
#include "config_names.h"
#include "config_value.h"
#include "disk_fit.h"
#include "distribution.h"
#include "firmware_fit.h"
#include "host_net.h"
#include "kept.h"
#include "nwfilter.h"
#include "ovs.h"
#include "port_owner.h"
#include "arrival.h"
#include "qemu_cpu.h"
#include "qemu_disks.h"
#include "qemu_dry_run.h"
#include "qemu_process.h"
#include "read_file.h"
#include "util.h"
#include "vnc_password.h"
#include "xen_needs.h"

struct fit {
	const struct vm_config *c;
	int self;
	pid_t remusd; /* the machine's own, which has what it needs; 0 */
	bool address_told; /* whose it is */
	bool has_address;  /* that remusd, by the installed configuration */
	host_fit_fn *tell;
	void *ctx;
};

static void tell(const struct fit *f, enum host_fit_kind kind, const char *fmt, ...)
	__attribute__((format(printf, 3, 4)));

static void tell(const struct fit *f, enum host_fit_kind kind, const char *fmt, ...)
{
	char line[512];
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(line, sizeof(line), fmt, ap);
	va_end(ap);
	f->tell(f->ctx, kind, line);
}

const char *host_fit_line(unsigned int line, char out[24])
{
	snprintf(out, 24, "line %u", line);
	return line != 0 ? out : "the domain";
}

/* As remusd wrote it into its lock, if that process is one still. */
static pid_t own_remusd(const struct vm_config *c)
{
	char text[32], name[32];
	long pid;

	read_file_start(text, sizeof(text), "%s/%s.lock", c->run_dir, c->name);
	pid = strtol(text, NULL, 10);
	read_file_start(name, sizeof(name), "/proc/%ld/comm", pid);
	return strncmp(name, "remusd", 6) == 0 ? (pid_t)pid : 0;
}

/* ---- the emulator and its memory ---- */

/* False: something is missing without which QEMU cannot start. */
static bool look_at_emulator(const struct fit *f)
{
	const struct vm_config *c = f->c;
	bool there = false;
	struct statvfs fs;
	char want[24], path[PATH_MAX];

	if (!program_path(c->qemu_binary, path))
		tell(f, HOST_FIT_PROBLEM,
			"cannot find the QEMU binary %s: install %s, or set qemu_binary",
			c->qemu_binary, distribution_package(PACKAGE_QEMU));
	/* Every one of them has the default. */
	else if (strcmp(c->machine, "q35") != 0 &&
		 !qemu_lists_machine(c->qemu_binary, c->machine))
		tell(f, HOST_FIT_PROBLEM,
			"%s has no machine type %s: set machine to one that "
			"'%s -machine help' lists on both nodes",
		     c->qemu_binary, c->machine, c->qemu_binary);
	else if (!qemu_cpu_follows_host(c->cpu) && !qemu_lists_cpu(c->qemu_binary, c->cpu))
		tell(f, HOST_FIT_PROBLEM,
		     "%s has no CPU model %.*s: set cpu to one that 'remusctl check %s "
		     "--cpu-models' lists",
		     c->qemu_binary, (int)strcspn(c->cpu, ","), c->cpu, c->name);
	else
		there = true;
	if (c->accel == VM_ACCEL_KVM && access("/dev/kvm", R_OK | W_OK) < 0) {
		there = false;
		tell(f, HOST_FIT_PROBLEM,
			"accel = kvm, but /dev/kvm cannot be used here: load "
			"the module kvm_intel or kvm_amd, or write accel = "
			"auto");
	}
	/* A hugetlbfs or tmpfs that has no limit reports no blocks at all. */
	if (f->remusd == 0 && !arrival_waits(c) &&
	    statvfs(c->ram_dir, &fs) == 0 && fs.f_blocks > 0 &&
	    (uint64_t)fs.f_bavail * fs.f_frsize < c->memory_bytes)
		tell(f, HOST_FIT_TRANSIENT,
			"%s has %llu MiB free, less than the guest's memory "
			"of %s: enlarge it (mount -o remount,size=...)",
		     c->ram_dir,
		     (unsigned long long)fs.f_bavail * fs.f_frsize >> 20,
		     size_str(c->memory_bytes, want));
	return there;
}

/* ---- the network ---- */

static void look_at_vlan(const struct fit *f, const struct vm_nic *n)
{
	int rc = n->vlan == 0 ? 1 : bridge_vlan_filtering(n->bridge);

	if (rc == -EOPNOTSUPP)
		tell(f, HOST_FIT_PROBLEM,
			"%s has vlan=%u, which needs a remusd that was built with "
			"libnl-route-3", n->tap, n->vlan);
	else if (rc == 0)
		tell(f, HOST_FIT_PROBLEM,
			"%s has vlan=%u, but bridge %s does not filter VLANs: ip link set %s "
			"type bridge vlan_filtering 1, or correct %s", n->tap,
		     n->vlan, n->bridge, n->bridge, HOST_FIT_LINE(n->line));
}

static void look_at_bridge(const struct fit *f, const struct vm_nic *n)
{
	bool there = if_nametoindex(n->bridge) != 0;
	int ovs;

	if (there && host_has_bridge(n->bridge)) {
		look_at_vlan(f, n);
		return;
	}
	ovs = ovs_has_bridge(n->bridge);
	if (ovs == 1 && !n->unplugged && (n->isolated || n->filter[0] != '\0'))
		tell(f, HOST_FIT_PROBLEM,
		     "isolated and filter need a Linux bridge, and %s is Open vSwitch's: give %s "
		     "another bridge, or remove them (%s)", n->bridge, n->tap, HOST_FIT_LINE(n->line));
	if (ovs == 1 || (ovs < 0 && ovs != -ENOENT && geteuid() != 0))
		return; /* only root may ask it */
	if (there)
		tell(f, HOST_FIT_PROBLEM,
			"%s is an interface, but not a bridge: correct the bridge of %s (%s)",
		     n->bridge, n->tap, HOST_FIT_LINE(n->line));
	else if (strncmp(n->bridge, "virbr", 5) == 0)
		tell(f, HOST_FIT_TRANSIENT,
		     "there is no bridge %s, and libvirt's would be local to this host: give %s a bridge "
		     "into the clients' network (%s)", n->bridge, n->tap, HOST_FIT_LINE(n->line));
	else
		tell(f, HOST_FIT_TRANSIENT,
			"there is no bridge %s: create it (ip link add %s type bridge), or "
			"correct the bridge of %s (%s)", n->bridge, n->bridge, n->tap,
		     HOST_FIT_LINE(n->line));
}

/* remusd makes a card's interface, but for gate plug. */
static void look_at_interface(const struct fit *f, const struct vm_nic *n)
{
	bool there = if_nametoindex(n->tap) != 0;

	if (strcmp(f->c->gate, "plug") == 0) {
		if (!there)
			tell(f, HOST_FIT_TRANSIENT,
				"there is no interface %s, which gate plug needs: create it (ip "
				"tuntap add %s mode tap), or write gate = relay",
			     n->tap, n->tap);
		if (n->vlan != 0)
			tell(f, HOST_FIT_PROBLEM,
				"%s has vlan=%u, but gate plug cannot set a VLAN: write gate = "
				"relay, or correct %s", n->tap,
			     n->vlan, HOST_FIT_LINE(n->line));
	} else if (there && f->remusd == 0) {
		tell(f, HOST_FIT_TRANSIENT,
			"an interface %s exists already, and remusd creates its own: choose "
			"another name in %s, or, if no other VM uses it, remove it (ip link del %s)",
		     n->tap, HOST_FIT_LINE(n->line), n->tap);
	}
}

static void look_at_filter(const struct fit *f, const struct vm_nic *n)
{
	struct nwfilter_needs needs;
	char why[512];
	int rc = nwfilter_check(n, &needs, why, sizeof(why));

	if (rc < 0)
		tell(f, rc == -EINVAL ? HOST_FIT_PROBLEM : HOST_FIT_TRANSIENT, "%s", why);
	else if (needs.learns_ip && nwfilter_learning(n) == IP_LEARNING_DHCP && arrival_waits(f->c))
		tell(f, HOST_FIT_PROBLEM,
		     "the filter of %s admits only DHCP leases, and that of a running guest is unknown: "
		     "remusctl adopt %s --reboot", n->tap, f->c->name);
	else if (nwfilter_check_bridge(n, &needs, why, sizeof(why)) < 0)
		tell(f, HOST_FIT_CLASH, "%s", why);
}

/* Only root may ask libvirt, and read the password. */
static void look_at_guards(const struct fit *f)
{
	const struct vm_config *c = f->c;
	char why[512], password[VNC_PASSWORD_BYTES];

	for (const struct vm_nic *n = c->nic; n < c->nic + c->nics; n++)
		if (n->filter[0] != '\0' && !n->unplugged)
			look_at_filter(f, n);
	if (c->display_password != NULL &&
	    vnc_password_read(c->display_password, password, why, sizeof(why)) < 0)
		tell(f, HOST_FIT_NOTE, "the display will stay closed: %s", why);
}

static void look_at_network(const struct fit *f)
{
	const struct vm_config *c = f->c;

	for (unsigned int i = 0; i < c->nics; i++) {
		if (c->nic[i].bridge[0] != '\0')
			look_at_bridge(f, &c->nic[i]);
		look_at_interface(f, &c->nic[i]);
	}
}

static void look_at_port(const struct fit *f)
{
	const struct vm_node *n = &f->c->node[f->self];
	char name[32];
	pid_t pid;

	if (!host_has_address(&n->addr))
		tell(f, HOST_FIT_NOTE,
		     "%s is not an address of this host, and remusd will wait for it: bring the "
		     "interface up, or correct the node's line", n->address);
	if (f->address_told || port_owner(&n->addr, &pid, name, sizeof(name)) == 0)
		return;
	/* Without CAP_SYS_PTRACE, as in remus-node.service, remusd's sockets are hidden (proc(5)). */
	if (pid != 0 ? pid == f->remusd : f->has_address)
		return;
	if (pid == 0)
		tell(f, HOST_FIT_TRANSIENT,
			"another process listens at %s already: choose another port",
		     n->address);
	else
		tell(f, HOST_FIT_TRANSIENT,
			"%s (process %ld) listens at %s already: choose "
			"another port", name, (long)pid, n->address);
}

/* ---- the other machines ---- */

/* On this host.  What nobody writes to may be everybody's. */
static bool has_disk(const struct vm_config *other, int node, const char *path,
		     bool readonly)
{
	for (unsigned int i = 0; node >= 0 && i < other->disks; i++)
		if (strcmp(other->disk[i].path[node], path) == 0 &&
		    !(other->disk[i].readonly && readonly))
			return true;
	return false;
}

static void compare_macs(const struct fit *f, const struct vm_config *other)
{
	for (const struct vm_nic *n = f->c->nic; n < f->c->nic + f->c->nics; n++)
		for (const struct vm_nic *o = other->nic; o < other->nic + other->nics; o++)
			if (strcasecmp(n->mac, o->mac) == 0)
				tell(f, HOST_FIT_CLASH,
				     "MAC address %s is used by %s too (%s): each NIC needs one of "
				     "its own", n->mac, other->name, other->path);
}

static void compare(struct fit *f, struct vm_config *other)
{
	const struct vm_config *c = f->c;
	const char *address = c->node[f->self].address;
	char err[16]; /* it may be of other hosts */
	int here = vm_config_self(other, c->node[f->self].name, err, sizeof(err));
	enum host_fit_kind kind =
		own_remusd(other) != 0 || (geteuid() == 0 && kept_waits(other)) ? HOST_FIT_PROBLEM :
										  HOST_FIT_CLASH;

	compare_macs(f, other);
	for (int i = 0; i < 2; i++) {
		if (strcmp(other->node[i].address, address) != 0)
			continue;
		tell(f, kind,
				"%s is the address of %s too (%s): each VM needs a port of its own",
		     address, other->name, other->path);
		f->address_told |= kind == HOST_FIT_PROBLEM;
	}
	for (unsigned int i = 0; i < c->nics; i++)
		if (vm_config_has_tap(other, c->nic[i].tap))
			tell(f, kind,
				"tap %s is used by %s too (%s): each VM needs one of its own",
			     c->nic[i].tap, other->name,
			     other->path);
	for (unsigned int i = 0; i < c->disks; i++)
		if (has_disk(other, here, c->disk[i].path[f->self],
			     c->disk[i].readonly))
			tell(f, kind,
				"disk %s is used by %s too (%s): each VM needs one of its own",
			     c->disk[i].path[f->self],
			     other->name, other->path);
}

static bool has_address(const struct fit *f, const struct vm_config *installed)
{
	for (unsigned int i = 0; i < installed->nodes; i++)
		if (strcmp(installed->listed[i].address, f->c->node[f->self].address) == 0)
			return true;
	return false;
}

static void look_at_others(struct fit *f, const char *dir)
{
	struct vm_config *other;
	char path[PATH_MAX], err[16];
	CONFIG_NAMES(names, dir);

	for (int i = 0; i < names.n; i++) {
		snprintf(path, sizeof(path), "%s/%s.conf", dir, names.of[i]->d_name);
		/* A wrong one does not start, and is told by `list`. */
		if (vm_config_load(&other, path, err, sizeof(err)) < 0)
			continue;
		if (strcmp(other->name, f->c->name) != 0)
			compare(f, other);
		else
			f->has_address = f->remusd != 0 && has_address(f, other);
		vm_config_free(other);
	}
}

void host_fit_network(const struct vm_config *c, int self, const char *dir, host_fit_fn *fn,
		      void *ctx)
{
	struct fit f = { .c = c, .self = self, .tell = fn, .ctx = ctx, .remusd = own_remusd(c) };

	look_at_network(&f);
	if (geteuid() == 0)
		look_at_guards(&f);
	look_at_others(&f, dir);
	look_at_port(&f);
}

/* 1: QEMU can be tried.  -EINVAL: it would refuse, for a reason that was reported. */
static int look(const struct vm_config *c, int self, const char *dir, host_fit_fn *fn, void *ctx)
{
	struct fit f = { .c = c, .self = self, .tell = fn, .ctx = ctx,
			 .remusd = own_remusd(c) };
	bool qemu = strcmp(c->driver, "qemu") == 0 && look_at_emulator(&f);
	bool firmware = firmware_fit(c, self, fn, ctx);

	disk_fit(c, self, f.remusd != 0 || c->libvirt_has_disks, fn, ctx);
	host_fit_network(c, self, dir, fn, ctx);
	return firmware ? qemu : -EINVAL;
}

void host_fit(const struct vm_config *c, int self, const char *dir,
	      host_fit_fn *fn, void *ctx)
{
	look(c, self, dir, fn, ctx);
}

static bool loses_trim(const struct vm_config *c)
{
	for (const struct vm_disk *d = c->disk; d < c->disk + c->disks; d++)
		if (!d->readonly && qemu_disk_trims_in_steps(d))
			return qemu_can_drain(qemu_binary_of(c), qemu_preload_path()) == 0;
	return false;
}

static void look_at_domain(const struct vm_config *c, int self, host_fit_fn *fn, void *ctx)
{
	char why[600], line[PATH_MAX + sizeof(why)];
	int rc = xen_needs_check(c, self, why, sizeof(why));

	if (rc == 0)
		return;
	snprintf(line, sizeof(line), "%s: %s", c->xl, why);
	fn(ctx, rc == -ENODATA ? HOST_FIT_NOTE : HOST_FIT_NO_BOOT, line);
}

bool host_fit_and_try(const struct vm_config *c, int self, const char *dir, host_fit_fn *fn,
		      void *ctx)
{
	char err[1024];
	int rc = look(c, self, dir, fn, ctx);

	if (c->xl != NULL && xen_is_here())
		look_at_domain(c, self, fn, ctx);
	if (rc <= 0)
		return rc == 0;
	if (loses_trim(c))
		fn(ctx, HOST_FIT_NOTE,
		   "SATA, IDE and SCSI disks will not offer TRIM or UNMAP: libremus-track.so cannot "
		   "complete them before a checkpoint in this QEMU; use bus=virtio, or the "
		   "distribution's QEMU");
	rc = qemu_dry_run(c, err, sizeof(err));
	if (rc < 0)
		fn(ctx, rc == -EINVAL ? HOST_FIT_PROBLEM : HOST_FIT_NOTE, err);
	return rc != -EINVAL;
}

static bool is_missing(const char *path)
{
	return path != NULL && path[0] == '/' && access(path, F_OK) < 0 && errno == ENOENT;
}

bool host_fit_omit_missing(struct vm_config *copy, int self)
{
	unsigned int disks = 0;

	if (is_missing(copy->kernel) || is_missing(copy->initrd))
		copy->kernel = copy->initrd = copy->append = NULL;
	for (unsigned int i = 0; i < copy->disks; i++)
		if (!copy->disk[i].readonly || !is_missing(copy->disk[i].path[self]))
			copy->disk[disks++] = copy->disk[i];
	copy->disks = disks;
	return !is_missing(copy->firmware) && !is_missing(copy->xl);
}

int host_check_free_memory(uint64_t bytes, char *err, size_t err_bytes)
{
	unsigned long long needed_kib = (bytes + bytes / 8) >> 10;
	char text[512];
	const char *at;

	read_file_start(text, sizeof(text), "/proc/meminfo");
	at = strstr(text, "MemAvailable:");
	if (at != NULL && strtoull(strchr(at, ':') + 1, NULL, 10) >= needed_kib)
		return 0;
	return set_err(err, err_bytes, -ENOMEM,
		       "this host needs %llu MiB of free memory for the migration", needed_kib >> 10);
}
