/* SPDX-License-Identifier: GPL-2.0-or-later */
/* agent_host.c - the node's clocks, log, files and locks, and remusd's channel. */
#include "agent_host.h"

#include <fcntl.h>
#include <ftw.h>
#include <glob.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/time.h>
#define SYSLOG_NAMES
#include <syslog.h>
#include <time.h>
#include <unistd.h>

#include "ipc.h"
#include "read_file.h"
#include "ticket_json.h"
#include "util.h"

#define FILE_MAX_BYTES ((size_t)16 << 20)
#define HOOK_QUEUE_FD 9 /* hook.c */

void host_give_up(void *ctx)
{
	(void)ctx;
	fputs("remus-agent: this node lacks memory, processes or file descriptors\n", stderr);
	_exit(AGENT_EXIT_UNABLE);
}

const char *host_keep(struct agent_host *h, char *text)
{
	if (text == NULL)
		host_give_up(h);
	free(h->text);
	h->text = text;
	return text;
}

/* A file that cannot be opened for a shortage must not count as missing. */
static int unless_short(int rc)
{
	if (rc == -ENOMEM || rc == -EMFILE || rc == -ENFILE)
		host_give_up(NULL);
	return rc;
}

/* ---- time ---- */

static uint64_t uptime_ms(void *ctx)
{
	(void)ctx;
	return now_boot_ms();
}

static int64_t date_s(void *ctx)
{
	(void)ctx;
	return time(NULL);
}

static void sleep_ms(void *ctx, unsigned int ms)
{
	struct timespec left = { .tv_sec = ms / 1000, .tv_nsec = (long)(ms % 1000) * 1000000 };

	(void)ctx;
	while (nanosleep(&left, &left) < 0 && errno == EINTR)
		continue;
}

/* ---- the log, as ocf_log in ocf-shellfuncs of resource-agents 4.12 has it ---- */

static const char *setting(const char *name, const char *otherwise)
{
	const char *value = getenv(name);

	return value != NULL && value[0] != '\0' ? value : otherwise;
}

/* Negative: none. */
static int facility(void)
{
	for (const CODE *f = facilitynames; f->c_name != NULL; f++)
		if (strcmp(f->c_name, setting("HA_LOGFACILITY", "")) == 0)
			return f->c_val;
	return -1;
}

/* False: there is no log. */
static bool write_log(int level, const char *line)
{
	static const char *const words[] = { [LOG_ERR] = "ERROR",
					     [LOG_WARNING] = "WARNING",
					     [LOG_INFO] = "INFO",
					     [LOG_DEBUG] = "DEBUG" };
	const char *file = setting("HA_LOGFILE", NULL);
	char tag[256], date[32] = "";
	time_t now = time(NULL);
	struct tm local;
	int fd;

	snprintf(tag, sizeof(tag), "vm(%s)[%d]", setting("OCF_RESOURCE_INSTANCE", ""), getpid());
	if (facility() >= 0) {
		openlog(tag, 0, facility());
		syslog(level, "%s: %s", words[level], line);
		closelog();
	}
	fd = file != NULL ? open(file, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0644) : -1;
	if (fd < 0)
		return facility() >= 0;
	if (localtime_r(&now, &local) != NULL)
		(void)strftime(date, sizeof(date), "%b %d %T", &local); /* it fits */
	dprintf(fd, "%s  %s:    %s: %s\n", date, tag, words[level], line);
	close(fd);
	return true;
}

void host_log(void *ctx, int level, const char *line)
{
	(void)ctx;
	if (level == LOG_DEBUG && strcmp(setting("HA_debug", "0"), "0") == 0)
		return;
	if (!write_log(level, line) || isatty(STDIN_FILENO))
		fprintf(stderr, "%s\n", line);
}

static void exit_reason(void *ctx, const char *line)
{
	(void)ctx;
	fprintf(stderr, "%s%s\n", setting("OCF_EXIT_REASON_PREFIX", "ocf-exit-reason:"), line);
	write_log(LOG_ERR, line);
}

/* ---- files ---- */

static const char *read_text(void *ctx, const char *path)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK), rc;
	char *text = NULL;
	size_t bytes;

	rc = unless_short(fd < 0 ? -errno : read_to_end(fd, FILE_MAX_BYTES, &text, &bytes));
	if (fd >= 0)
		close(fd);
	return rc < 0 ? NULL : host_keep(ctx, text);
}

static int read_config(void *ctx, struct config_lines *lines, const char *path, char *err,
		       size_t err_bytes)
{
	(void)ctx;
	return unless_short(config_lines_read(lines, path, err, err_bytes));
}

/* The descriptor, or -errno. */
static int create(const char *path, int flags)
{
	int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC | flags, 0666);
	char dir[PATH_MAX];

	if (fd >= 0 || errno != ENOENT)
		return fd >= 0 ? fd : -errno;
	snprintf(dir, sizeof(dir), "%s", path);
	for (char *slash = dir; (slash = strchr(slash + 1, '/')) != NULL; *slash = '/') {
		*slash = '\0';
		if (mkdir(dir, 0777) < 0 && errno != EEXIST)
			return -errno;
	}
	fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC | flags, 0666);
	return fd >= 0 ? fd : -errno;
}

static int rename_file(void *ctx, const char *from, const char *to)
{
	(void)ctx;
	return rename(from, to) < 0 ? -errno : 0;
}

static int write_text(void *ctx, const char *path, const char *text, enum agent_write how)
{
	char first[PATH_MAX + sizeof(".new")];
	int fd, rc;

	snprintf(first, sizeof(first), "%s%s", path, how == WRITE_AT_ONCE ? ".new" : "");
	fd = create(first, O_TRUNC);
	if (fd < 0)
		return fd;
	rc = write_fully(fd, text, strlen(text));
	if (close(fd) < 0 && rc == 0)
		rc = -errno;
	return rc == 0 && how == WRITE_AT_ONCE ? rename_file(ctx, first, path) : rc;
}

static int remove_file(void *ctx, const char *path)
{
	(void)ctx;
	return unlink(path) < 0 && errno != ENOENT ? -errno : 0;
}

static int64_t age_s(void *ctx, const char *path)
{
	struct stat st;

	if (unless_short(stat(path, &st) < 0 ? -errno : 0) < 0)
		return -1;
	return date_s(ctx) > st.st_mtime ? date_s(ctx) - st.st_mtime : 0;
}

static const char *find(void *ctx, const char *pattern)
{
	glob_t found = { 0 };
	char *lines = NULL;
	size_t bytes;
	FILE *f = open_memstream(&lines, &bytes);

	if (f == NULL || glob(pattern, 0, NULL, &found) == GLOB_NOSPACE)
		host_give_up(ctx);
	for (size_t i = 0; i < found.gl_pathc; i++)
		fprintf(f, "%s\n", found.gl_pathv[i]);
	globfree(&found);
	if (fclose(f) != 0)
		host_give_up(ctx);
	return host_keep(ctx, lines);
}

static uint64_t free_bytes(void *ctx, const char *dir)
{
	struct statvfs fs;

	(void)ctx;
	/* A hugetlbfs or tmpfs that has no limit reports no blocks at all. */
	return statvfs(dir, &fs) == 0 && fs.f_blocks > 0 ? (uint64_t)fs.f_bavail * fs.f_frsize :
							   UINT64_MAX;
}

static const char *scratch(void *ctx)
{
	struct agent_host *h = ctx;

	if (asprintf(&h->scratch, "%s/remus-agent.XXXXXX", setting("TMPDIR", "/tmp")) < 0)
		host_give_up(ctx);
	if (mkdtemp(h->scratch) == NULL) {
		free(h->scratch);
		h->scratch = NULL;
	}
	return h->scratch;
}

static bool ticket(void *ctx, const char *path, struct ticket *t)
{
	char why[1]; /* remusd gives the details when it starts */

	(void)ctx;
	return ticket_load(t, path, why, sizeof(why)) == 0;
}

/* ---- locks ---- */

static void interrupt(int signal)
{
	(void)signal;
}

/* It blocks, so that the lock comes as soon as it is free.  The timer repeats, in case that it expires
 * before flock() has begun. */
static bool lock_within(int fd, int operation, unsigned int wait_s)
{
	struct itimerval timer = { .it_value.tv_sec = wait_s, .it_interval.tv_usec = 100000 };
	const struct sigaction action = { .sa_handler = interrupt };
	bool locked = flock(fd, operation | LOCK_NB) == 0;

	if (locked || wait_s == 0 || sigaction(SIGALRM, &action, NULL) < 0 ||
	    setitimer(ITIMER_REAL, &timer, NULL) < 0)
		return locked;
	locked = flock(fd, operation) == 0;
	timer = (struct itimerval){ 0 };
	setitimer(ITIMER_REAL, &timer, NULL);
	return locked;
}

static bool lock(void *ctx, enum agent_lock which, const char *path, unsigned int wait_s)
{
	int *fd = &((struct agent_host *)ctx)->lock_fd[which];

	if (*fd < 0)
		*fd = create(path, 0);
	return *fd >= 0 &&
	       lock_within(*fd, which == LOCK_TAKEOVERS_SHARED ? LOCK_SH : LOCK_EX, wait_s);
}

static void unlock(void *ctx, enum agent_lock which)
{
	int fd = ((struct agent_host *)ctx)->lock_fd[which];

	if (fd >= 0 && flock(fd, LOCK_UN) < 0)
		host_log(ctx, LOG_WARNING, "cannot release a lock");
}

/* Shared, as the watcher's: only remusd's lock is in the way. */
static bool is_locked(void *ctx, const char *path)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	bool locked;

	(void)ctx;
	if (fd < 0)
		return errno != ENOENT && errno != ENOTDIR;
	locked = flock(fd, LOCK_SH | LOCK_NB) < 0;
	close(fd);
	return locked;
}

/* ---- remusd ---- */

static enum agent_reply ask(void *ctx, const char *vm, const json_t *request,
			    unsigned int timeout_s, json_t **reply, char *err, size_t err_bytes)
{
	uint64_t end_ms = now_boot_ms() + (uint64_t)timeout_s * 1000, now_ms;
	struct ipc_client *client;
	int rc = ipc_connect(&client, vm, (int)timeout_s * 1000, err, err_bytes);

	(void)ctx;
	if (rc < 0)
		return ipc_is_shortage(rc) ? REPLY_CANNOT_ASK : REPLY_NONE;
	now_ms = now_boot_ms();
	rc = ipc_call(client, request, now_ms < end_ms ? (int)(end_ms - now_ms) : 0, reply, err,
		      err_bytes);
	ipc_disconnect(client);
	if (rc == 0)
		return REPLY_DONE;
	return rc == -EMSGSIZE ? REPLY_INVALID : REPLY_LATE;
}

const struct agent_ops agent_host_ops = {
	.uptime_ms = uptime_ms,
	.date_s = date_s,
	.sleep = sleep_ms,
	.log = host_log,
	.exit_reason = exit_reason,
	.give_up = host_give_up,
	.read = read_text,
	.read_config = read_config,
	.write = write_text,
	.rename = rename_file,
	.remove = remove_file,
	.age_s = age_s,
	.find = find,
	.free_bytes = free_bytes,
	.scratch = scratch,
	.ticket = ticket,
	.lock = lock,
	.unlock = unlock,
	.is_locked = is_locked,
	.processes = host_processes,
	.kill = host_kill,
	.is_installed = host_is_installed,
	.run = host_run,
	.spawn = host_spawn,
	.join = host_join,
	.is_hook = host_is_hook,
	.end_hook = host_end_hook,
	.ask = ask,
};

static bool has_hooks_queue(void)
{
	static const char suffix[] = ".queue";
	char path[PATH_MAX];
	ssize_t n = readlink("/proc/self/fd/9", path, sizeof(path)) - (ssize_t)strlen(suffix);

	return n > 0 && memcmp(path + n, suffix, strlen(suffix)) == 0;
}

void agent_host_open(struct agent_host *h)
{
	*h = (struct agent_host){ 0 };
	for (enum agent_lock which = 0; which < AGENT_LOCKS; which++)
		h->lock_fd[which] = -1;
	if (has_hooks_queue())
		h->lock_fd[LOCK_QUEUE] = HOOK_QUEUE_FD;
}

static int remove_entry(const char *path, const struct stat *st, int type, struct FTW *walk)
{
	(void)st;
	(void)type;
	(void)walk;
	return remove(path);
}

void agent_host_close(struct agent_host *h)
{
	if (h->scratch != NULL && nftw(h->scratch, remove_entry, 2, FTW_DEPTH | FTW_PHYS) != 0)
		host_log(h, LOG_WARNING, "cannot remove a temporary directory");
	host_free_output(h);
	free(h->scratch);
	free(h->text);
	free(h->beside);
}
