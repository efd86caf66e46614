/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "qualify_site.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <sched.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/utsname.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "child_run.h"
#include "config_value.h"
#include "distribution.h"
#include "line_buffer.h"
#include "node/remusd_ask.h"
#include "qemu_process.h"
#include "qemu_series.h"
#include "qualify_board.h"
#include "qualify_devices.h"
#include "read_file.h"
#include "tracker_audit.h"
#include "util.h"
#include "version.h"

#define PLACE QUALIFY_PLACE
#define HOST_STATE_DIR "/var/lib/remus"
#define RAM_DIR PLACE "/ram"
#define LOG PLACE "/log"
#define LOG_TAIL_BYTES 4096

extern const uint8_t qualify_guest[QUALIFY_GUEST_BYTES], qualify_exerciser[QUALIFY_GUEST_BYTES];

struct site {
	struct ctl ctl;
	char name[VM_NAME_MAX + 1], conf[PATH_MAX];
	struct qemu_series series;
	pid_t remusd; /* 0: none */
	char err[1024];
};

static int fail(struct site *s, int rc, const char *what)
{
	return set_err(s->err, sizeof(s->err), rc, "%s: %s", what, strerror(-rc));
}

static void rest(void)
{
	nanosleep(&(struct timespec){ .tv_nsec = 2 * NS_PER_MS }, NULL);
}

static uint64_t deadline(const struct site *s)
{
	return now_mono_ns() + (uint64_t)s->ctl.timeout_ms * NS_PER_MS;
}

/* ---- the host ---- */

/* What follows `key` in the first line of the file that begins so, without quotes. */
static json_t *field(const char *path, const char *key)
{
	struct file_lines l = file_lines_open("%s", path);
	char text[128] = "unknown";

	while (file_lines_next(&l)) {
		char *value = l.line + strlen(key);

		if (strncmp(l.line, key, strlen(key)) != 0)
			continue;
		value += strspn(value, "\t :=\"");
		value[strcspn(value, "\"")] = '\0';
		text_clean(value, text, sizeof(text));
		break;
	}
	(void)file_lines_close(&l); /* it stays unknown */
	return json_string(text);
}

static int op_hello(struct site *s, const json_t *request, json_t *reply)
{
	char qemu[256];
	struct utsname u = { 0 };
	bool sandbox;
	int rc = qemu_version(distribution_qemu(), qemu, sizeof(qemu), &sandbox, s->err,
			      sizeof(s->err));

	(void)request;
	if (rc < 0)
		return rc;
	uname(&u);
	s->series = qemu_series_of(qemu);
	return json_object_update_new(
		reply, json_pack("{s:i, s:b, s:s, s:s, s:o, s:s, s:o, s:s, s:s}", "protocol",
				 QUALIFY_PROTOCOL, "kvm", qemu_kvm_usable(), "host", u.nodename,
				 "remus-ha", remus_version, "system",
				 field("/etc/os-release", "PRETTY_NAME"), "kernel", u.release,
				 "CPU", field("/proc/cpuinfo", "model name"), "QEMU", qemu,
				 "series", s->series.name));
}

static int op_admit(struct site *s, const json_t *request, json_t *reply)
{
	int rc = qemu_series_admit(s->series, HOST_STATE_DIR);

	(void)request;
	(void)reply;
	return rc < 0 ? fail(s, rc, "cannot write to " HOST_STATE_DIR) : 0;
}

/* ---- remusd ---- */

static int op_kill(struct site *s, const json_t *request, json_t *reply)
{
	(void)request;
	(void)reply;
	if (s->remusd != 0 && kill(s->remusd, SIGKILL) == 0)
		waitpid(s->remusd, NULL, 0);
	s->remusd = 0;
	return 0;
}

static int put_file(struct site *s, const char *path, const void *data, size_t bytes)
{
	int fd = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
	int rc = fd < 0 ? -errno : write_fully(fd, data, bytes);

	if (fd >= 0)
		close(fd);
	return rc < 0 ? fail(s, rc, path) : 0;
}

/* Every guest has short pauses, for they are to be tried. */
static int put_guest(struct site *s, bool devices, const char *conf)
{
	const char *lines = devices ? qualify_devices_config : "";
	int rc = qemu_series_admit(s->series, PLACE "/state");

	if (rc == 0 && devices)
		rc = qualify_devices_make_disks();
	if (rc < 0)
		return fail(s, rc, PLACE);
	rc = put_file(s, PLACE "/guest", devices ? qualify_exerciser : qualify_guest,
		      QUALIFY_GUEST_BYTES);
	return rc < 0 ? rc : put_file(s, conf, lines, strlen(lines));
}

/* Each guest gets an empty file system.  The last one's is freed with its last process. */
static int make_files(struct site *s, const json_t *request, const char *conf)
{
	static const char places[] = "key_file = " PLACE "/key\nrun_dir = " PLACE "/run\n"
				     "state_dir = " PLACE "/state\nram_dir = " RAM_DIR "\n"
				     "qemu_arg = -bios " PLACE "/guest\n";
	const char *key = site_request_of(request).key, *config = site_request_of(request).config;
	int rc;

	if (umount2(PLACE, MNT_DETACH) < 0 || mount("qualify", PLACE, "tmpfs", 0, NULL) < 0 ||
	    mkdir(RAM_DIR, 0700) < 0)
		return fail(s, -errno, "cannot mount a tmpfs of its own on " PLACE);
	rc = put_guest(s, json_is_true(json_object_get(request, "devices")), conf);
	if (rc == 0)
		rc = put_file(s, PLACE "/key", key, strlen(key));
	if (rc == 0)
		rc = put_file(s, conf, config, strlen(config));
	return rc == 0 ? put_file(s, conf, places, strlen(places)) : rc;
}

static int before_remusd(void *audit)
{
	return audit != NULL && setenv(TRACKER_AUDIT_ENV, "1", 1) < 0 ? CHILD_CANNOT_RUN : 0;
}

/* It is installed beside remusctl. */
static int start_remusd(struct site *s, const json_t *request, const char *conf)
{
	char program[PATH_MAX] = "";
	const char *const argv[] = {
		program, "-f", "--no-keeper", "--node", site_request_of(request).node,
		"-c",	 conf, s->name,	      NULL
	};
	struct child_run run = {
		.argv = argv, .in = CHILD_NULL, .prepare = before_remusd, .death_signal = SIGKILL
	};
	pid_t pid;

	if (readlink("/proc/self/exe", program, sizeof(program) - sizeof("remusd")) < 0)
		return fail(s, -errno, "/proc/self/exe");
	memcpy(strrchr(program, '/') + 1, "remusd", sizeof("remusd"));
	run.ctx = json_is_true(json_object_get(request, "audit")) ? s : NULL;
	run.out = run.err = open(LOG, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
	if (run.out < 0)
		return fail(s, -errno, LOG);
	pid = child_spawn(&run);
	close(run.out);
	if (pid < 0)
		return fail(s, pid, program);
	s->remusd = pid;
	return 0;
}

/* Its last complete line that begins so; "" if the log's tail has none. */
static const char *last_line(const char *start, char tail[LOG_TAIL_BYTES])
{
	int fd = open(LOG, O_RDONLY | O_CLOEXEC);
	const char *found = "";
	ssize_t n;

	if (fd < 0)
		return found;
	(void)lseek(fd, -LOG_TAIL_BYTES, SEEK_END); /* a shorter one is read from its start */
	n = read_fully(fd, tail, LOG_TAIL_BYTES);
	close(fd);
	for (char *end, *at = tail;
	     n > 0 && (end = memchr(at, '\n', (size_t)(tail + n - at))) != NULL; at = end + 1) {
		*end = '\0';
		if (strncmp(at, start, strlen(start)) == 0)
			found = at;
	}
	return found;
}

static int ask(struct site *s, const json_t *request, json_t *reply)
{
	char tail[LOG_TAIL_BYTES];
	json_t *answer = NULL;

	if (ctl_ask(&s->ctl, s->name, request, s->ctl.timeout_ms, &answer, s->err,
		    sizeof(s->err)) == CTL_DONE)
		return json_object_update_new(reply, answer);
	if (s->remusd != 0 && waitpid(s->remusd, NULL, WNOHANG) == 0)
		return -EAGAIN;
	s->remusd = 0;
	return set_err(s->err, sizeof(s->err), -ESRCH, "remusd has exited: %s",
		       last_line("", tail));
}

static int op_ask(struct site *s, const json_t *request, json_t *reply)
{
	return ask(s, json_object_get(request, "request"), reply);
}

static int run_remusd(struct site *s, const json_t *request, json_t *reply)
{
	json_t *status = json_pack("{s:s}", "cmd", "status");
	uint64_t end = deadline(s);
	int rc = start_remusd(s, request, s->conf);

	if (rc == 0)
		while ((rc = ask(s, status, reply)) == -EAGAIN && now_mono_ns() < end)
			rest();
	json_decref(status);
	return rc;
}

/* remusd exits while the store of the last one still holds the disks. */
static int op_again(struct site *s, const json_t *request, json_t *reply)
{
	uint64_t end = deadline(s);
	int rc;

	while ((rc = run_remusd(s, request, reply)) == -ESRCH && now_mono_ns() < end)
		rest();
	return rc;
}

static int op_up(struct site *s, const json_t *request, json_t *reply)
{
	int rc = vm_name_ok(site_request_of(request).name) ? 0 :
							     fail(s, -EINVAL, "the guest's name");

	(void)op_kill(s, request, reply);
	snprintf(s->name, sizeof(s->name), "%s", site_request_of(request).name);
	snprintf(s->conf, sizeof(s->conf), PLACE "/%s.conf", s->name);
	if (rc == 0)
		rc = make_files(s, request, s->conf);
	return rc < 0 ? rc : run_remusd(s, request, reply);
}

static int op_audit(struct site *s, const json_t *request, json_t *reply)
{
	static const char *const keys[] = { "pauses", "changed", "missed" };
	char tail[LOG_TAIL_BYTES], *end;
	const char *at = last_line(TRACKER_AUDIT_LINE, tail);

	(void)s;
	(void)request;
	for (size_t i = 0; i < ARRAY_LEN(keys); i++, at = end)
		json_object_set_new(
			reply, keys[i],
			json_integer(strtoll(at + strcspn(at, "0123456789"), &end, 10)));
	return 0;
}

/* ---- the guest ---- */

/* The file has no name, but remusd has it open. */
static int open_memory(const struct site *s)
{
	const struct dirent *e;
	char path[64], target[sizeof(RAM_DIR)];
	int fd = -ENOENT;
	DIR *dir;

	snprintf(path, sizeof(path), "/proc/%ld/fd", (long)s->remusd);
	dir = opendir(path);
	if (dir == NULL)
		return -errno;
	while (fd < 0 && (e = readdir(dir)) != NULL)
		if (readlinkat(dirfd(dir), e->d_name, target, sizeof(target)) == sizeof(target) &&
		    memcmp(target, RAM_DIR "/", sizeof(target)) == 0)
			fd = openat(dirfd(dir), e->d_name, O_RDONLY | O_CLOEXEC);
	closedir(dir);
	return fd < 0 ? -ENOENT : fd;
}

/* False: the guest was writing. */
static bool read_board(int fd, uint32_t word[BOARD_WORDS])
{
	uint32_t again[BOARD_WORDS];

	return pread(fd, word, sizeof(again), BOARD_ADDRESS) == sizeof(again) &&
	       pread(fd, again, sizeof(again), BOARD_ADDRESS) == sizeof(again) &&
	       memcmp(word, again, sizeof(again)) == 0 && word[BOARD_PVCLOCK] % 2 == 0;
}

/* The next step may have read its clocks before the request, so it takes the one after that. */
static int op_board(struct site *s, const json_t *request, json_t *reply)
{
	uint32_t word[BOARD_WORDS] = { 0 }, before;
	uint64_t end = deadline(s);
	int fd = open_memory(s);
	json_t *words;
	bool stepped;

	(void)request;
	if (fd < 0)
		return fail(s, fd, "cannot find the guest's memory");
	(void)read_board(fd, word); /* a single word is never torn */
	before = word[BOARD_STEPS];
	while (!(stepped = read_board(fd, word) && word[BOARD_STEPS] - before >= 2) &&
	       now_mono_ns() < end)
		rest();
	close(fd);
	if (!stepped)
		return set_err(s->err, sizeof(s->err), -ETIMEDOUT, "the guest stands still");
	words = json_array();
	for (size_t i = 0; i < BOARD_WORDS; i++)
		json_array_append_new(words, json_integer(word[i]));
	return json_object_set_new(reply, "words", words);
}

static int op_devices(struct site *s, const json_t *request, json_t *reply)
{
	int rc, fd = open_memory(s);

	(void)request;
	(void)reply;
	if (fd < 0)
		return fail(s, fd, "cannot find the guest's memory");
	rc = qualify_devices_watch(fd, deadline(s), s->err, sizeof(s->err));
	close(fd);
	return rc;
}

/* ---- requests ---- */

static int carry_out(struct site *s, const json_t *request, json_t *reply)
{
	static const struct {
		const char *name;
		int (*run)(struct site *s, const json_t *request, json_t *reply);
	} ops[] = {
		{ "hello", op_hello }, { "up", op_up },		  { "ask", op_ask },
		{ "board", op_board }, { "audit", op_audit },	  { "kill", op_kill },
		{ "again", op_again }, { "devices", op_devices }, { "admit", op_admit },
	};

	for (size_t i = 0; i < ARRAY_LEN(ops); i++)
		if (strcmp(ops[i].name, site_request_of(request).op) == 0)
			return ops[i].run(s, request, reply);
	return set_err(s->err, sizeof(s->err), -EINVAL, "unknown request: upgrade remus-ha");
}

static void answer(struct site *s, const char *line, FILE *to)
{
	json_t *request = json_loads(line, 0, NULL), *reply = json_pack("{s:b}", "ok", 1);
	char clean[sizeof(s->err)];

	snprintf(s->err, sizeof(s->err), "out of memory");
	if (message_check(&site_request_type, request, s->err, sizeof(s->err)) < 0 ||
	    carry_out(s, request, reply) < 0)
		json_object_update_new(reply, json_pack("{s:b, s:s}", "ok", 0, "error",
							text_clean(s->err, clean, sizeof(clean))));
	json_dumpf(reply, to, JSON_COMPACT);
	fputc('\n', to);
	json_decref(request);
	json_decref(reply);
}

enum ctl_exit qualify_serve(const struct ctl *ctl, FILE *to, char *err, size_t err_bytes)
{
	static char input[QUALIFY_LINE_BYTES];
	struct line_buffer b = LINE_BUFFER_OF(input);
	struct site s = { .ctl = *ctl };
	char *line;

	s.ctl.config_dir = PLACE;
	if (unshare(CLONE_NEWNS) < 0 || mount(NULL, "/", NULL, MS_REC | MS_SLAVE, NULL) < 0 ||
	    mount("qualify", PLACE, "tmpfs", 0, NULL) < 0)
		return set_err(err, err_bytes, CTL_REFUSED,
			       "cannot get a mount namespace: %s; run qualify as root",
			       strerror(errno));
	while (fflush(to) == 0 && line_buffer_await(&b, STDIN_FILENO, UINT64_MAX, &line) == 0)
		answer(&s, line, to);
	(void)op_kill(&s, NULL, NULL);
	return CTL_DONE;
}
