/* SPDX-License-Identifier: GPL-2.0-or-later */
/* qemu_probe.c - what this host has: QEMU's version, KVM, its processor. */
#include <cpuid.h>
#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <limits.h>
#include <linux/kvm.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "child_run.h"
#include "distribution.h"
#include "pause/drain.h"
#include "jail.h"
#include "leave_preload.h"
#include "log_wire.h"
#include "qemu_process.h"
#include "read_file.h"
#include "util.h"

#define VERSION_WAIT_MS 30000 /* a host may be very busy */

static int version_result(const char *binary, int rc, int status,
			  const char *line, char *err, size_t err_bytes)
{
	if (rc < 0)
		return set_err(err, err_bytes, rc, "%s --version: %s", binary,
			       strerror(-rc));
	if (WIFEXITED(status) && WEXITSTATUS(status) == CHILD_NOT_FOUND)
		return set_err(err, err_bytes, -ENOENT, "%s not found (is %s installed?)",
			       binary, distribution_package(PACKAGE_QEMU));
	if (!WIFEXITED(status) || WEXITSTATUS(status) != 0 || line[0] == '\0')
		return set_err(err, err_bytes, -EINVAL,
			       "%s --version failed: is that QEMU?", binary);
	return 0;
}

/* A probe that somebody has killed has given no answer. */
static bool was_killed(int status)
{
	return WIFSIGNALED(status) && (WTERMSIG(status) == SIGKILL ||
				       WTERMSIG(status) == SIGTERM || WTERMSIG(status) == SIGINT);
}

/* 0 or -errno; *status is that of waitpid().  `env`: NULL, ours; with another one a refusal is an
 * answer, and not shown. */
static int ask_with(char **env, char **argv, char *out, size_t out_bytes, int *status)
{
	const struct child_run run = { .argv = (const char *const *)argv, .env = env,
				       .death_signal = SIGKILL, .out = CHILD_CAPTURE,
				       .err = env != NULL ? CHILD_NULL : CHILD_INHERIT,
				       .text = out, .text_bytes = out_bytes,
				       .timeout_ms = VERSION_WAIT_MS };
	int rc = child_run(&run);

	if (rc < 0)
		return rc;
	*status = rc;
	return was_killed(rc) ? -EINTR : 0;
}

int qemu_run(const char *const *argv, int in, unsigned int timeout_ms, char *text,
	     size_t text_bytes)
{
	return child_run(&(struct child_run){ .argv = argv, .death_signal = SIGKILL, .in = in,
					      .out = CHILD_CAPTURE, .err = CHILD_CAPTURE,
					      .text = text, .text_bytes = text_bytes,
					      .timeout_ms = timeout_ms });
}

static int ask(char **argv, char *out, size_t out_bytes, int *status)
{
	return ask_with(NULL, argv, out, out_bytes, status);
}

int qemu_version(const char *binary, char *out, size_t out_bytes, bool *sandbox,
		 char *err, size_t err_bytes)
{
	char *argv[] = { (char *)binary, (char *)"-sandbox", (char *)QEMU_SANDBOX_ROOT,
			 (char *)"--version", NULL };
	int status = 0, rc = ask(argv, out, out_bytes, &status);

	/* QEMU reads its words in their order, and knows -sandbox if it was built with
	 * libseccomp: system/vl.c, the same in 7.2 and 10.0. */
	*sandbox = rc == 0 && WIFEXITED(status) && WEXITSTATUS(status) == 0;
	if (rc == 0 && !*sandbox) {
		argv[1] = argv[3];
		argv[2] = NULL;
		rc = ask(argv, out, out_bytes, &status);
	}
	out[strcspn(out, "\r\n")] = '\0';
	return version_result(binary, rc, status, out, err, err_bytes);
}

struct identity {
	uid_t user;
	const char *dir;
};

enum { BECAME = 0, CANNOT_BECOME, TRY_AGAIN };

static int become(void *ctx)
{
	const struct identity *id = ctx;

	if (setgroups(0, NULL) == 0 && setresgid(id->user, id->user, id->user) == 0 &&
	    setresuid(id->user, id->user, id->user) == 0 &&
	    (id->dir == NULL || access(id->dir, X_OK) == 0))
		return BECAME;
	return jail_is_impossible(-errno) || errno == ENOENT ? CANNOT_BECOME : TRY_AGAIN;
}

/* 1; 0: a container may not have that user; -errno. */
static int may_become(uid_t user, const char *dir)
{
	struct identity id = { user, dir };
	int status = child_run(&(struct child_run){ .prepare = become, .ctx = &id });

	if (status < 0)
		return status;
	if (!WIFEXITED(status) || WEXITSTATUS(status) == TRY_AGAIN)
		return -EAGAIN;
	return WEXITSTATUS(status) == BECAME;
}

int qemu_can_leave(const char *binary, const char *preload, uid_t user, const char *dir,
		   enum qemu_leave *out)
{
	static char hello[] = "REMUS_TRACK_HELLO=1", run_with[] = "-run-with",
		    runas[] = "-runas", machine[] = "-machine", help[] = "help";
	char lib[PATH_MAX + 16], to[64], said[64];
	char *env[] = { lib, hello, NULL };
	char *argv[] = { (char *)binary, run_with, to, machine, help, NULL };
	int status = 0, rc = may_become(user, dir);

	*out = QEMU_STAYS_ROOT;
	if (rc <= 0)
		return rc;
	snprintf(lib, sizeof(lib), "LD_PRELOAD=%s", preload);
	snprintf(to, sizeof(to), "user=%u:%u", user, user);
	rc = ask_with(env, argv, said, sizeof(said), &status);
	if (rc < 0 || strncmp(said, TRACK_HELLO, strlen(TRACK_HELLO)) != 0)
		return rc;
	if (status == 0) {
		*out = QEMU_RUN_WITH;
		return 0;
	}
	argv[1] = runas;
	argv[2] = strchr(to, '=') + 1;
	rc = ask_with(env, argv, said, sizeof(said), &status);
	if (rc == 0 && status == 0)
		*out = QEMU_RUNAS;
	return rc;
}

bool qemu_exports_log(const char *binary, const char *preload, bool kvm, char *failure, size_t bytes)
{
	static char plain[] = LOG_HELLO_ENV "=1", with_kvm[] = LOG_HELLO_ENV "=kvm",
		    version[] = "--version";
	char lib[PATH_MAX + 16], out[512];
	char *env[] = { lib, kvm ? with_kvm : plain, NULL };
	char *argv[] = { (char *)binary, version, NULL };
	const char *why;
	int status;

	snprintf(lib, sizeof(lib), "LD_PRELOAD=%s", preload);
	if (ask_with(env, argv, out, sizeof(out), &status) < 0 || strstr(out, LOG_HELLO) == NULL)
		return false;
	why = strstr(out, LOG_KVM_FAILS);
	if (why != NULL) {
		why += strlen(LOG_KVM_FAILS);
		snprintf(failure, bytes, "%.*s", (int)strcspn(why, "\n"), why);
	}
	return why == NULL;
}

int qemu_can_drain(const char *binary, const char *preload)
{
	static char hello[] = DRAIN_HELLO_ENV "=1", version[] = "--version";
	char lib[PATH_MAX + 16], out[512];
	char *env[] = { lib, hello, NULL };
	char *argv[] = { (char *)binary, version, NULL };
	int status, rc;

	snprintf(lib, sizeof(lib), "LD_PRELOAD=%s", preload);
	rc = ask_with(env, argv, out, sizeof(out), &status);
	return rc < 0 ? rc : strstr(out, DRAIN_HELLO) != NULL;
}

const char *qemu_preload_path(void)
{
	const char *path = getenv("REMUS_TRACK_LIB");

	return path != NULL ? path : REMUS_PKGLIBDIR "/libremus-track.so";
}

int qemu_data_dirs(const char *binary, char *out, size_t out_bytes)
{
	char *argv[] = { (char *)binary, (char *)"-L", (char *)"help", NULL };
	int status = 0, rc = ask(argv, out, out_bytes, &status);

	if (rc == 0 && (!WIFEXITED(status) || WEXITSTATUS(status) != 0))
		rc = -EINVAL;
	return rc;
}

bool qemu_lists_machine(const char *binary, const char *type)
{
	char *argv[] = { (char *)binary, (char *)"-machine", (char *)"help",
			 NULL };
	char list[32768], *save = NULL;
	size_t n = strlen(type);
	int status = 0;

	if (ask(argv, list, sizeof(list), &status) < 0 || status != 0)
		return true;
	for (char *line = strtok_r(list, "\n", &save); line != NULL;
	     line = strtok_r(NULL, "\n", &save))
		if (strncmp(line, type, n) == 0 && line[n] == ' ')
			return true;
	return false;
}

/* x86_cpu_list() in target/i386/cpu.c prints a line for each model, and then the features.  In
 * QEMU 7.2 such a line begins with "x86 ", in 10.0 with two spaces. */
bool qemu_lists_cpu(const char *binary, const char *cpu)
{
	char *argv[] = { (char *)binary, (char *)"-cpu", (char *)"help", NULL };
	char list[65536], *save = NULL, *end;
	size_t n = strcspn(cpu, ",");
	int status = 0;

	if (ask(argv, list, sizeof(list), &status) < 0 || status != 0)
		return true;
	end = strstr(list, "Recognized CPUID flags");
	if (end == NULL)
		return true;
	*end = '\0';
	for (char *word = strtok_r(list, " \n", &save); word != NULL;
	     word = strtok_r(NULL, " \n", &save))
		if (strlen(word) == n && strncmp(word, cpu, n) == 0)
			return true;
	return false;
}

/* First line of /proc/cpuinfo that begins with `key`. */
static void cpuinfo(const char *key, char *out, size_t out_bytes)
{
	struct file_lines l = file_lines_open("/proc/cpuinfo");

	out[0] = '\0';
	while (out[0] == '\0' && file_lines_next(&l))
		if (strncmp(l.line, key, strlen(key)) == 0)
			snprintf(out, out_bytes, "%s\n", l.line); /* as the fingerprint has it */
	(void)file_lines_close(&l);
}

bool qemu_kvm_usable(void)
{
	char flags[8192];
	int fd, vm = -1;

	cpuinfo("flags", flags, sizeof(flags));
	if (strstr(flags, " vmx") == NULL && strstr(flags, " svm") == NULL)
		return false;
	fd = open("/dev/kvm", O_RDWR | O_CLOEXEC);
	if (fd < 0)
		return false;
	if (ioctl(fd, KVM_GET_API_VERSION, 0) == KVM_API_VERSION)
		vm = (int)TEMP_FAILURE_RETRY(ioctl(fd, KVM_CREATE_VM, 0));
	if (vm >= 0)
		close(vm);
	close(fd);
	return vm >= 0;
}

void qemu_host_cpu(char *out, size_t out_bytes)
{
	static const char *const keys[] = {
		"vendor_id", "cpu family", "model", "stepping", "flags",
	};
	char line[8192];
	size_t at = 0;

	out[0] = '\0';
	for (size_t i = 0; i < ARRAY_LEN(keys) && at < out_bytes; i++) {
		cpuinfo(keys[i], line, sizeof(line));
		at += (size_t)snprintf(out + at, out_bytes - at, "%s", line);
	}
}

void qemu_host_model(char out[QEMU_HOST_MODEL_BYTES])
{
	unsigned int id = 0, other, vendor[3] = { 0 };

	__get_cpuid(0, &other, &vendor[0], &vendor[2], &vendor[1]);
	__get_cpuid(1, &id, &other, &other, &other);
	snprintf(out, QEMU_HOST_MODEL_BYTES, "%.12s family %u model %u", (const char *)vendor,
		 (id >> 8 & 0xf) + (id >> 20 & 0xff), (id >> 4 & 0xf) | (id >> 12 & 0xf0));
}

void qemu_host_features(char *out, size_t out_bytes)
{
	/* Left out: what changes while a host runs (OSXSAVE, OSPKE), and leaf
	 * 7's EDX, mostly controls against speculation that updates of
	 * microcode bring, and that kernels use, not programs. */
	const unsigned int osxsave = 1u << 27, ospke = 1u << 4;
	unsigned int a = 0, b = 0, c1 = 0, d1 = 0, b7 = 0, c7 = 0, cx = 0,
		     dx = 0, other, vendor[3] = { 0 }, family = 0;

	__get_cpuid(0, &a, &vendor[0], &vendor[2], &vendor[1]);
	__get_cpuid(1, &family, &b, &c1, &d1);
	__get_cpuid_count(7, 0, &a, &b7, &c7, &other);
	__get_cpuid(0x80000001, &a, &b, &cx, &dx);
	snprintf(out, out_bytes, "%.12s %x %x %x %x %x %x %x",
		 (const char *)vendor, family & ~0xfu /* stepping */,
		 c1 & ~osxsave, d1, b7, c7 & ~ospke, cx, dx);
}
