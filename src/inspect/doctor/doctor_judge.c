/* SPDX-License-Identifier: GPL-2.0-or-later */
/* doctor_judge.c - see doctor_judge.h.  remusctl(8), DOCTOR, has the same limits. */
#include "doctor_judge.h"

#include <errno.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "distribution.h"

#define QEMU_MAJOR_MIN 7
#define QEMU_MINOR_MIN 2
#define RTT_US_MAX 5000
#define SPEED_MBIT_MIN 1000
#define TOKEN_MS_MIN 1000
#define TOKEN_MS_MAX 10000

#define AS_ROOT "run remusctl doctor as root"
#define USE_TMPFS "set ram_dir to a directory on a tmpfs"

const char *doctor_level_to_str(enum doctor_level level)
{
	static const char *const names[DOCTOR_LEVELS] = { "ok", "note", "unknown", "warn", "fail" };

	return names[level];
}

struct doctor_finding doctor_finding(enum doctor_level level, const char *topic, const char *advice,
				     const char *fmt, ...)
{
	struct doctor_finding f = { .level = level };
	va_list ap;

	snprintf(f.topic, sizeof(f.topic), "%s", topic);
	snprintf(f.advice, sizeof(f.advice), "%s", advice);
	va_start(ap, fmt);
	vsnprintf(f.text, sizeof(f.text), fmt, ap);
	va_end(ap);
	return f;
}

/* ---- KVM, the kernel, QEMU ---- */

static struct doctor_finding no_kvm(const char *advice, const char *why)
{
	return doctor_finding(DOCTOR_WARN, "kvm", advice,
			      "%s: guests can only be emulated, which is many times slower", why);
}

struct doctor_finding doctor_judge_kvm(const struct doctor_kvm *k)
{
	if (k->works)
		return doctor_finding(DOCTOR_OK, "kvm", "", "/dev/kvm can create VMs");
	if (!k->cpu_can)
		return no_kvm("enable VT-x or AMD-V in the firmware; in a VM, enable nested "
			      "virtualisation on its host",
			      "the CPU shows neither vmx nor svm");
	if (k->error == ENOENT)
		return no_kvm("modprobe kvm_intel or kvm_amd; dmesg has the reason if that fails",
			      "there is no /dev/kvm");
	if (k->error != 0 && !k->root)
		return doctor_finding(DOCTOR_UNKNOWN, "kvm", AS_ROOT, "cannot open /dev/kvm: %s",
				      strerror(k->error));
	return no_kvm("stop any other hypervisor, and see dmesg", "/dev/kvm cannot create a VM");
}

struct doctor_finding doctor_judge_tracker(const struct doctor_kernel *k)
{
	const char *why = "lacks PAGEMAP_SCAN";
	const char *advice = distribution_newer_kernel();

	if (k->missing_library != NULL)
		return doctor_finding(
			DOCTOR_WARN, "tracker", "reinstall remus-ha",
			"%s is missing: there is no tracker ring, log or pagemap, and QEMU runs as root",
			k->missing_library);
	if (k->kvm_failure[0] != '\0')
		return doctor_finding(
			DOCTOR_WARN, "tracker", "install another kernel, then run remusctl qualify",
			"the trackers ring and log fail their test on Linux %s, and a "
			"slower one is used: %s",
			k->release, k->kvm_failure);
	if (k->qemu_log)
		return doctor_finding(DOCTOR_OK, "tracker", "",
				      "QEMU has the trackers ring and log");
	if (k->pagemap_scan && k->userfaultfd)
		return doctor_finding(
			DOCTOR_NOTE, "tracker",
			"for large guests, use a QEMU that is built with modules",
			"QEMU exports no dirty log: the tracker pagemap reads all of a guest's "
			"page tables in every pause");
	if (k->pagemap_scan) {
		why = "does not allow userfaultfd";
		advice = "allow userfaultfd(2) in this container, or use a kernel with "
			 "CONFIG_USERFAULTFD";
	}
	return doctor_finding(DOCTOR_WARN, "tracker", advice,
			      "QEMU exports no dirty log, and Linux %s %s: the tracker %s in every "
			      "pause",
			      k->release, why,
			      k->soft_dirty ? "soft-dirty reads all of a guest's page tables" :
					      "compare reads all of a guest's memory");
}

bool doctor_lacks_tracker(const struct doctor_kernel *k, const char *name)
{
	if (name != NULL && (strcmp(name, "ring") == 0 || strcmp(name, "log") == 0))
		return !k->qemu_log;
	if (name != NULL && strcmp(name, "pagemap") == 0)
		return k->missing_library != NULL || !k->pagemap_scan || !k->userfaultfd;
	return name != NULL && strcmp(name, "soft-dirty") == 0 && !k->soft_dirty;
}

static bool parse_version(const char *line, unsigned int *major, unsigned int *minor)
{
	static const char head[] = "QEMU emulator version ";
	char *end;

	if (strncmp(line, head, strlen(head)) != 0)
		return false;
	*major = (unsigned int)strtoul(line + strlen(head), &end, 10);
	if (*end != '.')
		return false;
	*minor = (unsigned int)strtoul(end + 1, NULL, 10);
	return true;
}

struct doctor_finding doctor_judge_qemu(const struct doctor_qemu *q)
{
	unsigned int major, minor;
	char advice[64];

	snprintf(advice, sizeof(advice), "install %s, or set qemu_binary",
		 distribution_package(PACKAGE_QEMU));
	if (q->error != NULL)
		return doctor_finding(DOCTOR_FAIL, "qemu", advice, "%s", q->error);
	if (!parse_version(q->version, &major, &minor))
		return doctor_finding(DOCTOR_UNKNOWN, "qemu", "check that qemu_binary is QEMU",
				      "%s prints no version: %s", q->binary, q->version);
	if (major < QEMU_MAJOR_MIN || (major == QEMU_MAJOR_MIN && minor < QEMU_MINOR_MIN))
		return doctor_finding(DOCTOR_WARN, "qemu", "install QEMU 7.2 or later",
				      "%s is QEMU %u.%u, which is not tested", q->binary, major,
				      minor);
	if (!q->sandbox)
		return doctor_finding(DOCTOR_WARN, "qemu",
				      "install a QEMU that was built with libseccomp",
				      "%s is QEMU %u.%u without a sandbox", q->binary, major,
				      minor);
	return doctor_finding(DOCTOR_OK, "qemu", "", "%s is QEMU %u.%u", q->binary, major, minor);
}

/* ---- memory ---- */

struct doctor_finding doctor_judge_room(const struct doctor_ram *r)
{
	if (r->error == EACCES)
		return doctor_finding(DOCTOR_UNKNOWN, "ram_dir", AS_ROOT, "%s: %s", r->dir,
				      strerror(r->error));
	if (r->error != 0)
		return doctor_finding(DOCTOR_FAIL, "ram_dir", USE_TMPFS, "%s: %s", r->dir,
				      strerror(r->error));
	if (r->fs == DOCTOR_FS_OTHER)
		return doctor_finding(
			DOCTOR_WARN, "ram_dir", USE_TMPFS,
			"%s is not on a tmpfs: the kernel may write guests' memory to a disk",
			r->dir);
	if (r->size_bytes == 0)
		return doctor_finding(DOCTOR_OK, "ram_dir", "",
				      "%s has no size limit; its VMs need %" PRIu64 " MiB", r->dir,
				      r->need_bytes >> 20);
	if (r->size_bytes < r->need_bytes)
		return doctor_finding(DOCTOR_WARN, "ram_dir",
				      "enlarge it (mount -o remount,size=...); backups count too",
				      "%s has %" PRIu64 " MiB, but its VMs together need %" PRIu64
				      " MiB",
				      r->dir, r->size_bytes >> 20, r->need_bytes >> 20);
	return doctor_finding(DOCTOR_OK, "ram_dir", "",
			      "%s has %" PRIu64 " MiB; its VMs need %" PRIu64 " MiB", r->dir,
			      r->size_bytes >> 20, r->need_bytes >> 20);
}

struct doctor_finding doctor_judge_huge_pages(const struct doctor_ram *r)
{
	if (r->fs == DOCTOR_FS_HUGETLBFS)
		return doctor_finding(
			DOCTOR_WARN, "huge_pages", USE_TMPFS,
			"%s is a hugetlbfs: pagemap reports a whole huge page for one "
			"written byte, and soft-dirty sees no writes there",
			r->dir);
	if (r->huge)
		return doctor_finding(DOCTOR_OK, "huge_pages", "", "%s provides huge pages",
				      r->dir);
	return doctor_finding(
		DOCTOR_NOTE, "huge_pages",
		"optional, unless the tracker is soft-dirty: use a tmpfs with huge=always",
		"%s provides no huge pages", r->dir);
}

struct doctor_finding doctor_judge_memory(const struct doctor_memory *m)
{
	if (m->need_bytes >= m->host_bytes)
		return doctor_finding(
			DOCTOR_WARN, "memory",
			"add memory, or run fewer VMs here: a backup needs as much as a primary",
			"the host has %" PRIu64 " MiB, but its VMs together need %" PRIu64 " MiB",
			m->host_bytes >> 20, m->need_bytes >> 20);
	return doctor_finding(DOCTOR_OK, "memory", "",
			      "the host has %" PRIu64 " MiB; its VMs need %" PRIu64 " MiB",
			      m->host_bytes >> 20, m->need_bytes >> 20);
}

struct doctor_finding doctor_judge_locking(const struct doctor_memory *m)
{
	if (!m->root)
		return doctor_finding(DOCTOR_UNKNOWN, "locking", AS_ROOT,
				      "only root can test whether guests' memory can be locked");
	if (m->lock_error != 0)
		return doctor_finding(
			DOCTOR_WARN, "locking",
			"give remusd CAP_IPC_LOCK, or an unlimited RLIMIT_MEMLOCK",
			"cannot lock guests' memory (%s): pagemap is slower, and soft-dirty unusable",
			strerror(m->lock_error));
	return doctor_finding(DOCTOR_OK, "locking", "", "guests' memory can be locked");
}

struct doctor_finding doctor_judge_swap(const struct doctor_memory *m)
{
	if (m->swap_bytes == 0)
		return doctor_finding(DOCTOR_OK, "swap", "", "there is no swap");
	return doctor_finding(DOCTOR_WARN, "swap",
			      "swapoff -a, or keep enough memory free that the host never swaps",
			      "%" PRIu64 " MiB of swap are on: pages that are swapped out delay "
			      "checkpoints and takeovers",
			      m->swap_bytes >> 20);
}

/* ---- peers ---- */

struct doctor_finding doctor_judge_peer(const struct doctor_peer *p)
{
	double ms = (double)p->rtt_us / 1000;

	if (p->error != 0 && p->error != ECONNREFUSED)
		return doctor_finding(
			DOCTOR_FAIL, "peer",
			"check that the node is up, and its address, the route and firewalls",
			"cannot reach %s at %s: %s", p->name, p->address, strerror(p->error));
	if (p->rtt_us >= (uint64_t)p->link_timeout_ms * 1000)
		return doctor_finding(
			DOCTOR_FAIL, "peer", "use a shorter link, or raise link_timeout",
			"the round trip to %s takes %.2f ms, and link_timeout is %" PRIu32 " ms",
			p->name, ms, p->link_timeout_ms);
	if (p->error == ECONNREFUSED && p->may_be_spare)
		return doctor_finding(
			DOCTOR_OK, "peer", "",
			"%s responds at %s without a remusd, as a spare does; round trip %.2f ms",
			p->name, p->address, ms);
	if (p->error == ECONNREFUSED)
		return doctor_finding(
			DOCTOR_WARN, "peer",
			"start remusd there; if it runs, open the port in the firewall",
			"%s refuses connections at %s; round trip %.2f ms", p->name, p->address,
			ms);
	if (p->rtt_us > RTT_US_MAX)
		return doctor_finding(
			DOCTOR_WARN, "peer", "use a shorter or less busy link",
			"%s listens at %s; round trip %.2f ms, which delays all output", p->name,
			p->address, ms);
	return doctor_finding(DOCTOR_OK, "peer", "", "%s listens at %s; round trip %.2f ms",
			      p->name, p->address, ms);
}

struct doctor_finding doctor_judge_link(const struct doctor_peer *p)
{
	if (p->speed_mbit == 0)
		return doctor_finding(DOCTOR_UNKNOWN, "link", "measure it, for example with iperf3",
				      "%s to %s reports no speed",
				      *p->interface == '\0' ? "the interface" : p->interface,
				      p->name);
	if (p->speed_mbit < SPEED_MBIT_MIN)
		return doctor_finding(DOCTOR_WARN, "link",
				      "use a link of 1 Gbit/s or more, or set compression = tight",
				      "%s to %s has %" PRIu32
				      " Mbit/s: busy guests will wait for it",
				      p->interface, p->name, p->speed_mbit);
	return doctor_finding(DOCTOR_OK, "link", "", "%s to %s has %" PRIu32 " Mbit/s",
			      p->interface, p->name, p->speed_mbit);
}

/* ---- the cluster ---- */

static struct doctor_finding no_answer(const char *topic, const char *daemon,
				       enum doctor_answer answer, bool root)
{
	if (answer == DOCTOR_NOT_INSTALLED)
		return doctor_finding(
			DOCTOR_NOTE, topic,
			"for automatic failover see ocf_remus_vm(7), or takeover in remus.conf(5)",
			"%s is not installed", daemon);
	return doctor_finding(DOCTOR_UNKNOWN, topic,
			      root ? "if this node is in a cluster, start it: pcs cluster start" :
				     AS_ROOT,
			      "%s does not answer", daemon);
}

/* A lost node is noticed after `token`, and the new membership forms after `consensus` more:
 * corosync.conf(5) of 3.1. */
struct doctor_finding doctor_judge_token(const struct doctor_corosync *c)
{
	enum doctor_level level = DOCTOR_OK;
	const char *advice = "";

	if (c->answer != DOCTOR_ANSWERS)
		return no_answer("token", "corosync", c->answer, c->root);
	if (c->token_ms < TOKEN_MS_MIN) {
		level = DOCTOR_WARN;
		advice = "raise totem.token to 1000 or more, or a short stall gets a node fenced";
	} else if (c->token_ms > TOKEN_MS_MAX) {
		level = DOCTOR_WARN;
		advice =
			"lower totem.token to 10000 or less, or clients may time out in a failover";
	}
	return doctor_finding(level, "token", advice,
			      "corosync's token is %" PRIu32
			      " ms: the cluster notices a lost node after about %.1f s",
			      c->token_ms, ((double)c->token_ms + c->consensus_ms) / 1000);
}

struct doctor_finding doctor_judge_fencing(const struct doctor_fencing *f)
{
	if (f->answer != DOCTOR_ANSWERS)
		return no_answer("fencing", "Pacemaker", f->answer, f->root);
	if (!f->enabled)
		return doctor_finding(
			DOCTOR_FAIL, "fencing",
			"create a fence device, then set stonith-enabled=true "
			"(fencing-enabled since Pacemaker 3.0.2)",
			"fencing is off: a primary that loses its backup's node holds its output");
	if (f->devices == 0 && !f->watchdog)
		return doctor_finding(DOCTOR_FAIL, "fencing",
				      "pcs stonith create; see remus-tutorial(7)",
				      "fencing is on, but there is no fence device");
	if (f->watchdog)
		return doctor_finding(
			DOCTOR_WARN, "fencing",
			"use power fencing in the place of diskless sbd, or give corosync a second link",
			"sbd's watchdog resets a node without quorum together with its guests, even a guest's only copy");
	return doctor_finding(DOCTOR_OK, "fencing", "",
			      "fencing is on, with %u device%s; not tested", f->devices,
			      f->devices == 1 ? "" : "s");
}

struct doctor_finding doctor_judge_cold_boot(const struct doctor_cold_boot *b)
{
	char advice[256];

	if (!b->replicated_disks || b->witnesses || b->cluster_nodes <= 2 || b->wait_for_all)
		return doctor_finding(DOCTOR_OK, "boot", "", "%s", b->vm);
	snprintf(advice, sizeof(advice), "run 'remusctl witness %s on'", b->vm);
	if (!b->shared_disks) /* decide/tickets.c */
		return doctor_finding(
			DOCTOR_NOTE, "boot", advice,
			"%s: after a power failure, it boots only when its primary and its backup are back",
			b->vm);
	return doctor_finding(
		DOCTOR_WARN, "boot", "set wait_for_all: 1 in corosync.conf",
		"%s: after a power failure, older disks may boot while the newest are on an absent node",
		b->vm);
}
