/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * jail.c - see jail.h.
 *
 * A filter is a program for the kernel's BPF machine (seccomp(2)): the
 * architecture, then one comparison for each call.  It has a list of what is
 * refused, and not of what is allowed, because resolvers and their plug-ins call
 * whatever they like, and a witness that cannot be asked costs a takeover; what is
 * left to user nobody without capabilities is little.
 *
 * A refusal is an error rather than death, so that a C library that tries a newer
 * call first finds the older one.  The kernel logs it, and jail_trace.h shows it to tests.
 */
#include "jail.h"

#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <linux/audit.h>
#include <linux/capability.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sched.h>
#include <signal.h>
#include <stdbool.h>
#include <stddef.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "jail_trace.h"
#include "util.h"

/* The same number in Debian and Fedora, and what the kernel shows for users that a
 * namespace does not have. */
#define NOBODY 65534

#if defined(__x86_64__)
#define ARCH AUDIT_ARCH_X86_64
#elif defined(__aarch64__)
#define ARCH AUDIT_ARCH_AARCH64
#elif defined(__riscv) && __riscv_xlen == 64
#define ARCH AUDIT_ARCH_RISCV64
#elif defined(__powerpc64__) && __BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__
#define ARCH AUDIT_ARCH_PPC64LE
#elif defined(__s390x__)
#define ARCH AUDIT_ARCH_S390X
#endif

/* The kernel lacks it (ENOSYS, EINVAL), or a policy forbids it: seccomp(2), setresuid(2). */
bool jail_is_impossible(int rc)
{
	return rc == -ENOSYS || rc == -EINVAL || rc == -EPERM || rc == -EACCES;
}

/* ---- rights ---- */

static int drop_capabilities(void)
{
	struct __user_cap_header_struct head = {
		.version = _LINUX_CAPABILITY_VERSION_3,
	};
	struct __user_cap_data_struct none[_LINUX_CAPABILITY_U32S_3];

	memset(none, 0, sizeof(none));
	return syscall(SYS_capset, &head, none) < 0 ? -errno : 0;
}

/* Who is not root has the user that it was given. */
static int become(uid_t user)
{
	if (geteuid() != 0 || (setgroups(0, NULL) == 0 && setresgid(user, user, user) == 0 &&
			       setresuid(user, user, user) == 0))
		return 0;
	return jail_is_impossible(-errno) ? 0 : -errno;
}

int jail_drop_rights(char *err, size_t err_bytes)
{
	return jail_drop_rights_to(NOBODY, err, err_bytes);
}

int jail_drop_rights_to(uid_t user, char *err, size_t err_bytes)
{
	int rc;

	/* Fails without CAP_SETPCAP, and behind the last one. */
	for (unsigned long cap = 0; cap < 64; cap++)
		(void)prctl(PR_CAPBSET_DROP, cap, 0, 0, 0);
	rc = become(user);
	if (rc < 0)
		return set_err(err, err_bytes, rc, "cannot change the user: %s", strerror(-rc));
	rc = drop_capabilities();
	if (rc < 0)
		return set_err(err, err_bytes, rc, "cannot drop capabilities: %s", strerror(-rc));
	if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) < 0 ||
	    prctl(PR_SET_DUMPABLE, 0, 0, 0, 0) < 0) {
		rc = -errno;
		return set_err(err, err_bytes, rc, "prctl: %s", strerror(-rc));
	}
	return 0;
}

/* ---- system calls ---- */

#ifdef ARCH

struct call {
	unsigned int nr;
	const char *name;
};
#define CALL(name) { SYS_##name, #name }

static const struct call refused_calls[] = {
	CALL(execve), CALL(execveat), CALL(ptrace), CALL(process_vm_readv),
	CALL(process_vm_writev), CALL(kill), CALL(tkill), CALL(tgkill),
	CALL(rt_sigqueueinfo), CALL(rt_tgsigqueueinfo), CALL(unshare), CALL(setns),
	CALL(mount), CALL(umount2), CALL(pivot_root), CALL(chroot), CALL(bpf),
	CALL(perf_event_open), CALL(userfaultfd), CALL(add_key), CALL(request_key),
	CALL(keyctl), CALL(unlinkat), CALL(mkdirat), CALL(linkat), CALL(symlinkat),
	CALL(mknodat), CALL(fchmodat), CALL(fchownat), CALL(fchmod), CALL(fchown),
	CALL(truncate), CALL(setxattr), CALL(shmget), CALL(msgget), CALL(semget),
#ifdef SYS_renameat
	CALL(renameat),
#endif
	CALL(renameat2),
#ifdef SYS_unlink
	CALL(unlink), CALL(mkdir), CALL(rmdir), CALL(link), CALL(symlink), CALL(rename),
	CALL(mknod), CALL(chmod), CALL(chown), CALL(lchown), CALL(creat),
#endif
#ifdef SYS_pidfd_open
	CALL(pidfd_open), CALL(pidfd_send_signal),
#endif
#ifdef SYS_pidfd_getfd
	CALL(pidfd_getfd),
#endif
#ifdef SYS_io_uring_setup
	CALL(io_uring_setup),
#endif
};

static const struct call newer_calls[] = {
#ifdef SYS_clone3
	CALL(clone3),
#endif
#ifdef SYS_openat2
	CALL(openat2),
#endif
};

#define NAMESPACES \
	(CLONE_NEWNS | CLONE_NEWCGROUP | CLONE_NEWUTS | CLONE_NEWIPC | \
	 CLONE_NEWUSER | CLONE_NEWPID | CLONE_NEWNET)
#ifdef __s390x__
#define CLONE_FLAGS_AT 1 /* clone(2) */
#else
#define CLONE_FLAGS_AT 0
#endif

#define X32 0x40000000u /* the other numbers for the same calls */
#define FIELD(name) (offsetof(struct seccomp_data, name))
#define LOW_WORD(i) \
	(FIELD(args) + 8 * (i) + \
	 (__BYTE_ORDER__ == __ORDER_BIG_ENDIAN__ ? 4 : 0))

struct program {
	struct sock_filter code[192];
	unsigned short n;
	unsigned int refusal; /* the verdict on a refused call */
};

static void put(struct program *p, unsigned int code, unsigned int k,
		unsigned char if_true, unsigned char if_false)
{
	p->code[p->n++] = (struct sock_filter){ (unsigned short)code, if_true,
						if_false, k };
}

static void put_calls(struct program *p, const struct call *calls, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		put(p, BPF_JMP | BPF_JEQ | BPF_K, calls[i].nr, 0, 1);
		put(p, BPF_RET | BPF_K, p->refusal, 0, 0);
	}
}

/* `call` with any of these bits in its argument `at` is refused, else allowed. */
static void put_flags(struct program *p, unsigned int call, unsigned int at,
		      unsigned int bits)
{
	put(p, BPF_JMP | BPF_JEQ | BPF_K, call, 0, 4);
	put(p, BPF_LD | BPF_W | BPF_ABS, (unsigned int)LOW_WORD(at), 0, 0);
	put(p, BPF_JMP | BPF_JSET | BPF_K, bits, 1, 0);
	put(p, BPF_RET | BPF_K, SECCOMP_RET_ALLOW, 0, 0);
	put(p, BPF_RET | BPF_K, p->refusal, 0, 0);
}

static const char *name_of(unsigned int nr)
{
	for (size_t i = 0; i < ARRAY_LEN(refused_calls); i++)
		if (refused_calls[i].nr == nr)
			return refused_calls[i].name;
	return nr == SYS_clone ? "clone of a namespace" : nr < X32 ? "open for writing" : "x32";
}

static void put_start(struct program *p)
{
	put(p, BPF_LD | BPF_W | BPF_ABS, FIELD(arch), 0, 0);
	put(p, BPF_JMP | BPF_JEQ | BPF_K, ARCH, 1, 0);
	put(p, BPF_RET | BPF_K, SECCOMP_RET_KILL_PROCESS, 0, 0);
	put(p, BPF_LD | BPF_W | BPF_ABS, FIELD(nr), 0, 0);
}

/* What is not refused by then is allowed. */
static int install(struct program *p, unsigned int flags)
{
	struct sock_fprog prog = { .filter = p->code };

	put(p, BPF_RET | BPF_K, SECCOMP_RET_ALLOW, 0, 0);
	prog.len = p->n;
	return syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, flags, &prog) < 0 ? -errno : 0;
}

static int refuse_calls(bool trap)
{
	struct program p = { .refusal = trap ? SECCOMP_RET_TRAP : SECCOMP_RET_ERRNO | EPERM };

	put_start(&p);
	put(&p, BPF_JMP | BPF_JGE | BPF_K, X32, 0, 1);
	put(&p, BPF_RET | BPF_K, p.refusal, 0, 0);
	put_calls(&p, refused_calls, ARRAY_LEN(refused_calls));
#ifdef SYS_open
	put_flags(&p, SYS_open, 1, O_ACCMODE | O_CREAT | O_TRUNC);
#endif
	put_flags(&p, SYS_openat, 2, O_ACCMODE | O_CREAT | O_TRUNC);
	put_flags(&p, SYS_clone, CLONE_FLAGS_AT, NAMESPACES);
	return install(&p, SECCOMP_FILTER_FLAG_LOG);
}

/* Their flags are in memory, where a filter does not see them; a C library goes on with the older
 * call.  That is no fault, so they have a filter that does not log. */
static int hide_newer_calls(void)
{
	struct program p = { .refusal = SECCOMP_RET_ERRNO | ENOSYS };

	put_start(&p);
	put_calls(&p, newer_calls, ARRAY_LEN(newer_calls));
	return install(&p, 0);
}

static int close_jail(bool trap, char *err, size_t err_bytes)
{
	int rc = refuse_calls(trap);

	if (rc == 0)
		rc = hide_newer_calls();
	return rc == 0 ? 0 : set_err(err, err_bytes, rc,
				     "cannot install the system call filter: %s",
				     strerror(-rc));
}

#else

static const char *name_of(unsigned int nr)
{
	(void)nr;
	return "?";
}

static int close_jail(bool trap, char *err, size_t err_bytes)
{
	(void)trap;
	return set_err(err, err_bytes, -ENOSYS,
		       "there is no system call filter for this CPU architecture");
}

#endif

int jail_confine(char *err, size_t err_bytes)
{
	bool trap = jail_trace_begin(name_of);
	int rc = jail_drop_rights(err, err_bytes);

	return rc < 0 ? rc : close_jail(trap, err, err_bytes);
}
