/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * main.c - remus-tpm (tpm_wire.h): QEMU's requests to what it takes for swtpm.
 *
 * A checkpoint gets the state from memory, so it depends on neither swtpm nor the disk.
 */
#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include "config_value.h"
#include "jail.h"
#include "jailed.h"
#include "tpm_chip.h"
#include "unix_connect.h"
#include "util.h"

#define CHECK_EVERY_MS 1000
#define FILE_BYTES_MAX (4 << 20) /* of swtpm's storage, and of the log */

/* For each command of swtpm_wire.h, PTM_CAP_... of QEMU's backends/tpm/tpm_ioctl.h. */
#define CAPABILITIES 0x378f

struct server {
	struct tpm_chip chip;
	int data_fd;		 /* -1: QEMU has not sent it yet */
	struct time_budget qemu; /* remusd ends a QEMU that hangs */
};

static int reply(struct server *s, const uint32_t *words, size_t n)
{
	for (size_t i = 0; i < n; i++)
		tpm_reply_add(s->chip.memory, &(uint32_t){ htobe32(words[i]) }, sizeof(*words));
	return 0;
}

static int reply_result(struct server *s, bool ok)
{
	return reply(s, (uint32_t[]){ ok ? 0 : SWTPM_FAILED }, 1);
}

static struct tpm_blob *blob_of(struct server *s, uint32_t type)
{
	return type == SWTPM_PERMANENT ? &s->chip.state->permanent :
	       type == SWTPM_VOLATILE  ? &s->chip.state->transient :
					 NULL;
}

static int get_blob(struct server *s, const uint32_t *args)
{
	const struct tpm_blob *blob = blob_of(s, args[1]);
	int rc;

	if (blob == NULL || blob->bytes == 0)
		return reply(s, (uint32_t[]){ SWTPM_NO_BLOB, 0, 0, 0 }, 4);
	rc = reply(s, (uint32_t[]){ 0, 0, blob->bytes, blob->bytes }, 4);
	tpm_reply_add(s->chip.memory, blob->data, blob->bytes);
	return rc;
}

static int set_blob(struct server *s, const uint32_t *args)
{
	struct tpm_blob *blob = blob_of(s, args[1]);
	int rc = blob == NULL || s->chip.on ? -EPROTO :
					      tpm_blob_read(TPM_FD_QEMU, blob, args[2], &s->qemu);

	return rc < 0 ? rc : reply_result(s, true);
}

static size_t argument_words(uint32_t command)
{
	switch (command) {
	case SWTPM_GET_BLOB:
	case SWTPM_SET_BLOB:
		return 3;
	case SWTPM_INIT:
	case SWTPM_SET_LOCALITY:
	case SWTPM_RESET_ESTABLISHED:
	case SWTPM_SET_BUFFER_SIZE:
		return 1;
	default:
		return 0;
	}
}

static int answer(struct server *s, uint32_t command, const uint32_t *args)
{
	switch (command) {
	case SWTPM_GET_CAPABILITY:
		return reply(s, (uint32_t[]){ 0, CAPABILITIES }, 2);
	case SWTPM_INIT:
		return reply_result(s, tpm_chip_power_on(&s->chip, args[0] & SWTPM_INIT_RESUME));
	case SWTPM_STOP:
	case SWTPM_SHUTDOWN:
		s->chip.on = false;
		return reply_result(s, true);
	case SWTPM_GET_ESTABLISHED: /* only a dynamic launch sets it, which QEMU lacks */
		return reply(s, (uint32_t[]){ 0, 0 }, 2);
	case SWTPM_RESET_ESTABLISHED:
		return reply_result(s, true);
	case SWTPM_SET_LOCALITY:
		s->chip.locality = (uint8_t)(args[0] >> 24);
		return reply_result(s, true);
	case SWTPM_GET_BLOB:
		return get_blob(s, args);
	case SWTPM_SET_BLOB:
		return set_blob(s, args);
	case SWTPM_SET_DATA_FD:
		return reply_result(s, s->data_fd >= 0);
	case SWTPM_SET_BUFFER_SIZE:
		return reply(
			s, (uint32_t[]){ 0, TPM_MESSAGE_MAX, TPM_MESSAGE_MAX, TPM_MESSAGE_MAX }, 4);
	default:
		return -EPROTO;
	}
}

/* QEMU writes a request in one piece. */
static int read_command(struct server *s, uint32_t *command)
{
	int fd;
	ssize_t n = unix_receive(TPM_FD_QEMU, command, sizeof(*command), 0, &fd, 1, NULL);

	if (n != (ssize_t)sizeof(*command))
		return n > 0 ? -EPROTO : -EPIPE;
	*command = be32toh(*command);
	if (fd < 0)
		return 0;
	if (s->data_fd >= 0)
		return -EPROTO;
	s->data_fd = fd;
	return jailed_send(TPM_FD_LOCKER_IN, "", 1, &fd, 1);
}

/* It brings a descriptor or a blob, and comes only before the guest runs.  No successor can repeat it. */
static int on_setup_request(struct server *s)
{
	uint32_t command = 0, args[SWTPM_WORDS_MAX] = { 0 };
	int rc = tpm_reply_begin(s->chip.memory, TPM_CONTROL, 0);

	s->chip.memory->layout = 0;
	if (rc == 0)
		rc = read_command(s, &command);

	if (rc == 0)
		rc = swtpm_read_words(TPM_FD_QEMU, args, argument_words(command), &s->qemu);
	return rc < 0 ? rc : answer(s, command, args);
}

static int on_request(struct server *s)
{
	uint32_t words[1 + SWTPM_WORDS_MAX] = { 0 };
	ssize_t n = recv(TPM_FD_QEMU, words, sizeof(words), MSG_PEEK);
	size_t bytes;
	int rc;

	for (size_t i = 0; i < ARRAY_LEN(words); i++)
		words[i] = be32toh(words[i]);
	bytes = (1 + argument_words(words[0])) * sizeof(*words);
	if (n < (ssize_t)bytes || words[0] == SWTPM_SET_BLOB || words[0] == SWTPM_SET_DATA_FD)
		return on_setup_request(s);
	rc = tpm_reply_begin(s->chip.memory, TPM_CONTROL, bytes);
	return rc < 0 ? rc : answer(s, words[0], words + 1);
}

/* The size in the header is the guest's.  QEMU writes what the guest gave it in one piece. */
static int on_tpm_command(struct server *s)
{
	struct tpm_message command, response;
	ssize_t n = recv(s->data_fd, command.data, sizeof(command.data), MSG_PEEK);
	int rc = n <= 0 ? -EPIPE : tpm_reply_begin(s->chip.memory, TPM_DATA, (size_t)n);

	if (rc < 0)
		return rc;
	command.bytes = (uint32_t)n;
	tpm_chip_execute(&s->chip, &command, &response);
	tpm_reply_add(s->chip.memory, response.data, response.bytes);
	return 0;
}

static int deliver(struct server *s)
{
	return tpm_reply_deliver(s->chip.memory,
				 s->chip.memory->channel == TPM_DATA ? s->data_fd : TPM_FD_QEMU);
}

static int exchange(struct server *s, int (*execute)(struct server *s))
{
	int rc = execute(s);

	if (rc < 0)
		return rc;
	tpm_chip_publish(&s->chip, TPM_ANSWERED);
	return deliver(s);
}

/* A request that has waited for a check comes before the next one. */
static int serve(struct server *s)
{
	uint64_t checked_ns = now_mono_ns();
	int rc = deliver(s), remusd = TPM_FD_PROBLEM;
	char byte;

	while (rc == 0) {
		struct pollfd p[] = { { TPM_FD_QEMU, POLLIN, 0 },
				      { s->data_fd, POLLIN, 0 },
				      { remusd, POLLIN, 0 } };

		tpm_chip_publish(&s->chip, TPM_IDLE);
		tpm_chip_catch_up(&s->chip);
		if (poll(p, ARRAY_LEN(p), CHECK_EVERY_MS) < 0 && errno != EINTR)
			return -errno;
		if (p[2].revents != 0 && recv(remusd, &byte, 1, MSG_DONTWAIT) <= 0)
			remusd = -1; /* it has crashed */
		s->qemu.ms = INT_MAX;
		if (p[0].revents != 0) {
			rc = exchange(s, on_request);
		} else if (p[1].revents != 0) {
			rc = exchange(s, on_tpm_command);
			checked_ns = now_mono_ns();
		}
		if (rc == 0 && now_mono_ns() - checked_ns >= CHECK_EVERY_MS * NS_PER_MS) {
			tpm_chip_check(&s->chip);
			checked_ns = now_mono_ns();
		}
		s->chip.memory->successors = 0;
	}
	return rc;
}

/* No core file gets the secrets.  A change of user clears the parent-death signal. */
static int confine(uid_t user, char *err, size_t err_bytes)
{
	const struct rlimit none = { 0, 0 }, file = { FILE_BYTES_MAX, FILE_BYTES_MAX };
	pid_t parent = getppid();
	int rc, death_signal = SIGKILL;

	if (prctl(PR_GET_PDEATHSIG, &death_signal) < 0)
		return set_err(err, err_bytes, -errno, "cannot read its parent-death signal: %s",
			       strerror(errno));
	swtpm_storage_prepare();
	rc = user == 0 ? 0 : jail_drop_rights_to(user, err, err_bytes);
	if (rc < 0)
		return rc;
	if (setrlimit(RLIMIT_CORE, &none) < 0 || setrlimit(RLIMIT_FSIZE, &file) < 0 ||
	    close_range(TPM_FD_QEMU, ~0u, CLOSE_RANGE_CLOEXEC) < 0 ||
	    prctl(PR_SET_PDEATHSIG, death_signal) < 0)
		return set_err(err, err_bytes, -errno, "cannot confine itself: %s",
			       strerror(errno));
	return getppid() == parent ? 0 : set_err(err, err_bytes, -ESRCH, "remusd has exited");
}

/* MSG_PEEK copies the descriptor, and leaves it for the next successor: unix_peek_fds() in Linux. */
static int open_chip(struct server *s, const char *socket, const char *export)
{
	char byte;
	ssize_t n = unix_receive(TPM_FD_LOCKER_OUT, &byte, 1, MSG_PEEK | MSG_DONTWAIT, &s->data_fd,
				 1, NULL);

	if (n < 0 && n != -EAGAIN)
		return (int)n;
	return tpm_chip_open(&s->chip, socket, export);
}

int main(int argc, char **argv)
{
	struct server s = { .data_fd = -1 };
	char err[256];
	uint64_t user;
	int rc;

	if ((argc != 2 && argc != 4) || parse_uint(argv[1], 0, UINT32_MAX - 1, &user) < 0) {
		fputs("remus-tpm is started by remusd: see TPM in remus.conf(5)\n", stderr);
		return 2;
	}
	if (confine((uid_t)user, err, sizeof(err)) < 0) {
		fprintf(stderr, "%s\n", err);
		return 1;
	}
	rc = open_chip(&s, argv[2], argc == 4 ? argv[3] : NULL);
	if (rc == 0)
		rc = serve(&s);
	swtpm_stop(&s.chip.swtpm);
	if (rc == -EPIPE) /* QEMU has exited */
		return 0;
	fprintf(stderr, "cannot serve QEMU: %s\n", strerror(-rc));
	return 1;
}
