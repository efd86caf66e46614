/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * doctor_judge.h - the findings of `remusctl doctor` for given facts about a host.  Pure;
 * doctor_gather.h collects the facts.
 *
 * A fact that could not be seen is DOCTOR_UNKNOWN, never DOCTOR_OK.  Every finding other than
 * DOCTOR_OK has advice.
 */
#ifndef REMUS_DOCTOR_JUDGE_H
#define REMUS_DOCTOR_JUDGE_H

#include <stdbool.h>
#include <stdint.h>

enum doctor_level {
	DOCTOR_OK = 0,
	DOCTOR_NOTE,	/* nothing is wrong */
	DOCTOR_UNKNOWN, /* could not be checked */
	DOCTOR_WARN,	/* VMs run, but slowly or at a risk */
	DOCTOR_FAIL,	/* a VM cannot run, be protected or fail over */
	DOCTOR_LEVELS
};

/* Plain bytes, so that it can go through a pipe. */
struct doctor_finding {
	enum doctor_level level;
	char topic[16];
	char text[1024];
	char advice[1024];
};

const char *doctor_level_to_str(enum doctor_level level);

struct doctor_finding doctor_finding(enum doctor_level level, const char *topic, const char *advice,
				     const char *fmt, ...) __attribute__((format(printf, 4, 5)));

struct doctor_kvm {
	bool root;
	bool cpu_can; /* the CPU shows vmx or svm */
	int error;    /* errno of access to /dev/kvm; 0: none */
	bool works;   /* it has created a VM */
};

struct doctor_finding doctor_judge_kvm(const struct doctor_kvm *k);

struct doctor_kernel {
	const char *release;
	bool qemu_log;	       /* the QEMU in question exports its log, and that works */
	char kvm_failure[128]; /* why it does not under KVM; "" */
	bool pagemap_scan, userfaultfd, soft_dirty;
	const char *missing_library; /* path of libremus-track.so; NULL: it is there */
};

struct doctor_finding doctor_judge_tracker(const struct doctor_kernel *k);
/* `name`: the key tracker of a VM, or NULL. */
bool doctor_lacks_tracker(const struct doctor_kernel *k, const char *name);

struct doctor_qemu {
	const char *binary;
	const char *error;   /* why it does not run; NULL: it does */
	const char *version; /* first line of --version */
	bool sandbox;
};

struct doctor_finding doctor_judge_qemu(const struct doctor_qemu *q);

enum doctor_fs { DOCTOR_FS_OTHER = 0, DOCTOR_FS_TMPFS, DOCTOR_FS_HUGETLBFS };

/* One file system that holds guests' memory. */
struct doctor_ram {
	const char *dir;
	int error; /* errno of statfs(); 0: none */
	enum doctor_fs fs;
	uint64_t size_bytes; /* 0: no limit */
	uint64_t need_bytes; /* of all VMs that use it */
	bool huge;	     /* a tmpfs that gives huge pages */
};

struct doctor_finding doctor_judge_room(const struct doctor_ram *r);
/* For a tmpfs or hugetlbfs. */
struct doctor_finding doctor_judge_huge_pages(const struct doctor_ram *r);

struct doctor_memory {
	bool root;
	uint64_t host_bytes, swap_bytes;
	uint64_t need_bytes; /* of all VMs */
	int lock_error;	     /* errno of locking as much as the largest VM has; 0: none */
};

struct doctor_finding doctor_judge_memory(const struct doctor_memory *m);
struct doctor_finding doctor_judge_locking(const struct doctor_memory *m);
struct doctor_finding doctor_judge_swap(const struct doctor_memory *m);

struct doctor_peer {
	const char *name, *address;
	int error; /* errno of connect(); 0: none.  ECONNREFUSED has a round trip too. */
	uint64_t rtt_us;
	uint32_t link_timeout_ms; /* the shortest of the VMs that name it */
	bool may_be_spare;
	const char *interface; /* "": not known */
	uint32_t speed_mbit;   /* 0: not known */
};

struct doctor_finding doctor_judge_peer(const struct doctor_peer *p);
struct doctor_finding doctor_judge_link(const struct doctor_peer *p);

enum doctor_answer { DOCTOR_ANSWERS = 0, DOCTOR_NOT_INSTALLED, DOCTOR_NO_ANSWER };

struct doctor_corosync {
	bool root;
	enum doctor_answer answer;
	uint32_t token_ms, consensus_ms;
};

struct doctor_finding doctor_judge_token(const struct doctor_corosync *c);

struct doctor_fencing {
	bool root;
	enum doctor_answer answer;
	bool enabled;
	bool watchdog; /* sbd fences without a device */
	unsigned int devices;
};

struct doctor_finding doctor_judge_fencing(const struct doctor_fencing *f);

struct doctor_cold_boot {
	const char *vm;
	bool replicated_disks, shared_disks, witnesses, wait_for_all;
	unsigned int cluster_nodes;
};

struct doctor_finding doctor_judge_cold_boot(const struct doctor_cold_boot *b);

#endif
