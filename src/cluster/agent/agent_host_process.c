/* SPDX-License-Identifier: GPL-2.0-or-later */
/* agent_host_process.c - the node's processes, and the programs that the agent runs. */
#include <fnmatch.h>
#include <limits.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <syslog.h>
#include <unistd.h>

#include "agent_host.h"
#include "child_run.h"
#include "distribution.h"
#include "keeper.h"
#include "process_state.h"
#include "read_file.h"
#include "util.h"

/* Only what is written takes memory.  A CIB has about 10 KiB for each VM. */
#define OUTPUT_MAX_BYTES ((size_t)64 << 20)
/* The words that are looked for come early. */
#define COMMAND_LINE_BYTES 65536

static bool is_shortage(long rc)
{
	return rc == -ENOMEM || rc == -EAGAIN || rc == -EMFILE || rc == -ENFILE;
}

/* ---- processes ---- */

struct command_line {
	char words[COMMAND_LINE_BYTES];
	ssize_t bytes; /* or -errno */
};

static void read_command_line(struct command_line *c, pid_t pid)
{
	c->bytes = read_file_start(c->words, sizeof(c->words), "/proc/%d/cmdline", pid);
}

/* The last word that matches; NULL if none does. */
static const char *find_word(const struct command_line *c, const char *pattern)
{
	const char *found = NULL;

	for (ssize_t at = 0; at < c->bytes; at += (ssize_t)strlen(c->words + at) + 1)
		if (fnmatch(pattern, c->words + at, 0) == 0)
			found = c->words + at;
	return found;
}

/* 1 if it is one of the VM's, 0, or -errno.  A VM's name has none of a pattern's characters. */
static int examine(pid_t pid, const char *vm, bool store, struct agent_process *p)
{
	static struct command_line c;
	char qemu[NAME_MAX + 32], nbdkit[NAME_MAX + 32];
	struct process_stat stat;
	const char *last;
	int rc;

	read_command_line(&c, pid);
	if (c.bytes <= 0)
		return is_shortage(c.bytes) ? (int)c.bytes : 0;
	snprintf(qemu, sizeof(qemu), "debug-threads=on,guest=%s", vm);
	snprintf(nbdkit, sizeof(nbdkit), "--unix=*/%s.nbd", vm);
	*p = (struct agent_process){ .pid = pid, .runs = true };
	if (find_word(&c, qemu) != NULL || (store && find_word(&c, nbdkit) != NULL))
		return 1;
	/* Another word that is the name may be the node of another VM. */
	last = find_word(&c, "*");
	if (last == NULL || strcmp(last, vm) != 0)
		return 0;
	rc = process_stat(pid, 0, &stat);
	if (rc < 0)
		return is_shortage(rc) ? rc : 0;
	p->is_remusd = strcmp(stat.name, "remusd") == 0;
	p->runs = strchr("TtZX", stat.state) == NULL;
	p->is_keeper = strcmp(c.words, KEEPER_NAME) == 0;
	return p->is_remusd || p->is_keeper;
}

int host_processes(void *ctx, const char *vm, bool store, struct agent_process *found, size_t max)
{
	DIR_AUTO DIR *all = opendir("/proc");
	int n = 0, rc = 0;

	(void)ctx;
	if (all == NULL)
		return -errno;
	for (pid_t pid; rc >= 0 && (size_t)n < max && (pid = process_next(all)) != 0;) {
		rc = examine(pid, vm, store, &found[n]);
		n += rc > 0;
	}
	return rc < 0 ? rc : n;
}

int host_kill(void *ctx, pid_t pid, int signal)
{
	(void)ctx;
	return kill(pid, signal) < 0 && errno != ESRCH ? -errno : 0;
}

bool host_is_hook(void *ctx, pid_t pid, const char *hook)
{
	static struct command_line c;
	struct process_stat stat;

	(void)ctx;
	if (process_stat(pid, 0, &stat) < 0 || stat.state == 'Z' ||
	    (strcmp(stat.name, "sh") != 0 && strcmp(stat.name, "systemd-run") != 0))
		return false;
	/* It is empty for a moment in execve(). */
	read_command_line(&c, pid);
	return c.bytes == 0 || find_word(&c, hook) != NULL;
}

void host_end_hook(void *ctx, pid_t pid)
{
	if (host_kill(ctx, -pid, SIGTERM) < 0)
		host_log(ctx, LOG_WARNING, "cannot end a process of the hook");
}

/* ---- programs ---- */

bool host_is_installed(void *ctx, const char *program)
{
	char path[PATH_MAX];

	(void)ctx;
	return program_path(program, path);
}

/* With these, attrd_updater -A means the node that they name (pcmk__node_attr_target() in
 * lib/common/attrs.c of 2.1.5 to 3.0). */
static char **without_node(void *ctx)
{
	size_t n = 0;
	char **env;

	while (environ[n] != NULL)
		n++;
	env = calloc(n + 1, sizeof(*env));
	if (env == NULL)
		host_give_up(ctx);
	n = 0;
	for (char **e = environ; *e != NULL; e++)
		if (fnmatch("OCF_RESKEY_CRM_meta_@(on_node|physical_host|container_attribute_target)=*",
			    *e, FNM_EXTMATCH) != 0)
			env[n++] = *e;
	return env;
}

void host_free_output(struct agent_host *h)
{
	if (h->output != NULL)
		munmap(h->output, OUTPUT_MAX_BYTES);
	h->output = NULL;
}

static int run_capturing(struct agent_host *h, struct child_run *run, const char **output)
{
	int status;

	if (h->output == NULL)
		h->output = mmap(NULL, OUTPUT_MAX_BYTES, PROT_READ | PROT_WRITE,
				 MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
	if (h->output == MAP_FAILED)
		host_give_up(h);
	run->text = h->output;
	run->text_bytes = OUTPUT_MAX_BYTES;
	status = child_run(run);
	*output = h->output;
	return strlen(h->output) < OUTPUT_MAX_BYTES - 1 ? status : -EFBIG;
}

/* Into a file: a pipe would not end before the daemon does. */
static int run_daemon(struct agent_host *h, struct child_run *run, const char **output)
{
	int fd = memfd_create("output", MFD_CLOEXEC), status;
	char *text = NULL;
	size_t bytes;

	if (fd < 0)
		return -errno;
	run->out = run->err = fd;
	status = child_run(run);
	if (lseek(fd, 0, SEEK_SET) == 0 && read_to_end(fd, OUTPUT_MAX_BYTES, &text, &bytes) == 0)
		*output = host_keep(h, text);
	close(fd);
	return status;
}

int host_run(void *ctx, const struct agent_program *program, const char **output)
{
	char **env = program->all_nodes ? without_node(ctx) : NULL, *why;
	struct child_run run = {
		.argv = program->argv,
		.env = env,
		.in = CHILD_NULL,
		.out = CHILD_CAPTURE,
		.err = program->errors ? CHILD_CAPTURE : CHILD_NULL,
		.timeout_ms = program->timeout_s * 1000,
	};
	int status;

	*output = "";
	status = program->daemon ? run_daemon(ctx, &run, output) : run_capturing(ctx, &run, output);
	free(env);
	/* That says nothing of the cluster, and must not be taken for its answer. */
	if (is_shortage(status))
		host_give_up(ctx);
	if (status >= 0)
		return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
	if (status == -ETIMEDOUT)
		return AGENT_TIMED_OUT;
	if (asprintf(&why, "cannot run %s: %s", program->argv[0], strerror(-status)) < 0)
		host_give_up(ctx);
	*output = host_keep(ctx, why);
	return status == -ENOENT ? CHILD_NOT_FOUND : CHILD_CANNOT_RUN;
}

pid_t host_spawn(void *ctx, const char *const *argv, enum agent_spawn how)
{
	static char *const empty[] = { NULL };
	const struct child_run run = {
		.argv = argv,
		.env = how == SPAWN_BESIDE_CLEAN ? empty : NULL,
		.in = CHILD_NULL,
		.out = CHILD_NULL,
		.err = CHILD_NULL,
		.own_session = how == SPAWN_DETACHED,
	};
	struct agent_host *h = ctx;
	pid_t *more = reallocarray(h->beside, h->n_beside + 1, sizeof(*more)), pid;

	if (more == NULL)
		return -ENOMEM;
	h->beside = more;
	pid = child_spawn(&run);
	if (pid > 0 && how != SPAWN_DETACHED)
		h->beside[h->n_beside++] = pid;
	return pid;
}

/* Each of them has reported for itself, or leaves its work to a later action. */
void host_join(void *ctx)
{
	struct agent_host *h = ctx;

	for (; h->n_beside > 0; h->n_beside--)
		while (waitpid(h->beside[h->n_beside - 1], NULL, 0) < 0 && errno == EINTR)
			continue;
}
