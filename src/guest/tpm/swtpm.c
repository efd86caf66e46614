/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "swtpm.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "child_run.h"
#include "jail.h"
#include "tpm_wire.h"
#include "util.h"

/* ---- the process ---- */

/* swtpm installs its own seccomp filter (seccomp_profile.c), which forbids starting programs. */
struct engine {
	int control, data;
	const struct swtpm_storage *storage;
	pid_t parent;
};

/* A change of the user clears the death signal, so that is set afterwards. */
static int run_child(void *ctx)
{
	const struct engine *e = ctx;
	char ctrl[48], server[48], state[SWTPM_STORAGE_OPTION_BYTES], err[128];
	const char *argv[] = { TPM_ENGINE, "socket", "--tpm2",	   "--ctrl", ctrl,
			       "--server", server,   "--tpmstate", state,    NULL };

	snprintf(ctrl, sizeof(ctrl), "type=unixio,clientfd=%d", dup(e->control));
	snprintf(server, sizeof(server), "type=tcp,fd=%d", dup(e->data));
	swtpm_storage_hand_on(e->storage, state);
	if (geteuid() == 0 && jail_drop_rights(err, sizeof(err)) < 0) {
		dprintf(STDERR_FILENO, "%s\n", err);
		return CHILD_CANNOT_RUN;
	}
	if (prctl(PR_SET_PDEATHSIG, SIGKILL) < 0 || getppid() != e->parent)
		return CHILD_CANNOT_RUN;
	execvp(argv[0], (char *const *)(uintptr_t)argv);
	return CHILD_NOT_FOUND;
}

static int make_storage(struct swtpm_storage *s, const struct tpm_blob *stored)
{
	struct tpm_extent at = { TPM_IMAGE_HEADER_BYTES, stored == NULL ? 0 : stored->bytes };
	uint8_t header[TPM_IMAGE_HEADER_BYTES];
	int rc = swtpm_storage_make(s);

	if (rc < 0 || stored == NULL || at.bytes == 0)
		return rc;
	tpm_image_make_header(header, at);
	rc = write_fully(s->file, header, sizeof(header));
	if (rc == 0)
		rc = write_fully(s->file, stored->data, stored->bytes);
	if (rc < 0)
		close(s->file);
	return rc;
}

static void close_pair(int first, int second)
{
	if (first >= 0)
		close(first);
	if (second >= 0)
		close(second);
}

int swtpm_start(struct swtpm *s, const struct tpm_blob *stored, struct time_budget *b)
{
	int control[2] = { -1, -1 }, data[2] = { -1, -1 }, rc;
	struct swtpm_storage storage;
	pid_t pid;

	swtpm_stop(s);
	rc = make_storage(&storage, stored);
	if (rc < 0)
		return rc;
	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, control) == 0 &&
	    socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, data) == 0)
		pid = child_call(run_child,
				 &(struct engine){ control[1], data[1], &storage, getpid() }, 0);
	else
		pid = -errno;
	close_pair(control[1], data[1]);
	if (pid < 0) {
		close_pair(control[0], data[0]);
		close(storage.file);
		return pid;
	}
	*s = (struct swtpm){
		.pid = pid, .control = control[0], .data = data[0], .storage = storage
	};
	return swtpm_ping(s, b);
}

/* Returns the status of waitpid(). */
static int reap(struct swtpm *s)
{
	int status = 0;

	if (s->pid == 0)
		return 0;
	kill(s->pid, SIGKILL);
	waitpid(s->pid, &status, 0);
	close_pair(s->control, s->data);
	close(s->storage.file);
	*s = (struct swtpm){ 0 };
	return status;
}

void swtpm_stop(struct swtpm *s)
{
	(void)reap(s);
}

void swtpm_fail(struct swtpm *s, int rc, char *err, size_t err_bytes)
{
	int status = reap(s);

	if (rc == -EPIPE && WIFSIGNALED(status))
		snprintf(err, err_bytes, "swtpm was killed by signal %d", WTERMSIG(status));
	else if (rc == -EPIPE && WEXITSTATUS(status) == CHILD_NOT_FOUND)
		snprintf(err, err_bytes, "cannot run swtpm: install the package swtpm");
	else if (rc == -EPIPE)
		snprintf(err, err_bytes, "swtpm exited with status %d", WEXITSTATUS(status));
	else if (rc == -ETIMEDOUT)
		snprintf(err, err_bytes, "swtpm does not reply");
	else if (rc == -EMEDIUMTYPE)
		snprintf(
			err, err_bytes,
			"swtpm refuses the TPM's state: install a libtpms as new as the one that wrote it");
	else
		snprintf(err, err_bytes, "swtpm has failed: %s", strerror(-rc));
}

/* ---- requests ---- */

/* `blob` follows the words; it may be NULL.  -EREMOTEIO: swtpm refuses. */
static int request(struct swtpm *s, const uint32_t *words, size_t n, const struct tpm_blob *blob,
		   struct time_budget *b)
{
	uint32_t result = 0;
	int rc = swtpm_write_words(s->control, words, n, b);

	if (rc == 0 && blob != NULL)
		rc = timed_write(s->control, blob->data, blob->bytes, b);
	if (rc == 0)
		rc = swtpm_read_words(s->control, &result, 1, b);
	return rc == 0 && result != 0 ? -EREMOTEIO : rc;
}

int swtpm_ping(struct swtpm *s, struct time_budget *b)
{
	uint32_t word = SWTPM_GET_CAPABILITY;
	int rc = request(s, &word, 1, NULL, b);

	return rc < 0 ? rc : swtpm_read_words(s->control, &word, 1, b);
}

static int set_blob(struct swtpm *s, enum swtpm_blob_type type, const struct tpm_blob *blob,
		    struct time_budget *b)
{
	const uint32_t words[] = { SWTPM_SET_BLOB, 0, type, blob->bytes };

	return blob->bytes == 0 ? 0 : request(s, words, ARRAY_LEN(words), blob, b);
}

int swtpm_power_on(struct swtpm *s, const struct tpm_state *state, struct time_budget *b)
{
	const uint32_t init[] = { SWTPM_INIT, SWTPM_INIT_RESUME };
	int rc = set_blob(s, SWTPM_PERMANENT, &state->permanent, b);

	if (rc == 0)
		rc = set_blob(s, SWTPM_VOLATILE, &state->transient, b);
	if (rc == 0)
		rc = request(s, init, ARRAY_LEN(init), NULL, b);
	s->powered = true;
	return rc == -EREMOTEIO ? -EMEDIUMTYPE : rc;
}

int swtpm_execute(struct swtpm *s, uint8_t locality, const struct tpm_message *command,
		  struct tpm_message *response, struct time_budget *b)
{
	const uint32_t words[] = { SWTPM_SET_LOCALITY, (uint32_t)locality << 24 };
	int rc = request(s, words, ARRAY_LEN(words), NULL, b);

	if (rc == 0)
		rc = timed_write(s->data, command->data, command->bytes, b);
	return rc < 0 ? rc : tpm_message_read(s->data, response, b);
}

static int get_blob(struct swtpm *s, enum swtpm_blob_type type, struct tpm_blob *out,
		    struct time_budget *b)
{
	const uint32_t words[] = { SWTPM_GET_BLOB, 0, type, 0 };
	uint32_t reply[3] = { 0 };
	int rc = request(s, words, ARRAY_LEN(words), NULL, b);

	if (rc == 0)
		rc = swtpm_read_words(s->control, reply, ARRAY_LEN(reply), b);
	if (rc == 0 && (reply[1] != reply[2] || reply[1] == 0))
		rc = -EPROTO;
	return rc < 0 ? rc : tpm_blob_read(s->control, out, reply[1], b);
}

static int read_storage(struct swtpm *s, struct tpm_blob *out)
{
	uint8_t header[TPM_IMAGE_HEADER_BYTES];
	struct tpm_extent at;

	if (pread(s->storage.file, header, sizeof(header), 0) != (ssize_t)sizeof(header) ||
	    tpm_image_locate(header, &at) != NULL || at.bytes == 0 ||
	    pread(s->storage.file, out->data, at.bytes, at.offset) != (ssize_t)at.bytes)
		return -EPROTO;
	out->bytes = at.bytes;
	return 0;
}

int swtpm_save(struct swtpm *s, struct tpm_state *out, struct time_budget *b)
{
	int rc = get_blob(s, SWTPM_PERMANENT, &out->permanent, b);

	if (rc == 0)
		rc = get_blob(s, SWTPM_VOLATILE, &out->transient, b);
	return rc < 0 ? rc : read_storage(s, &out->stored);
}
