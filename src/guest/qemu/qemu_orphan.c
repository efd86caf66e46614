/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * qemu_orphan.c - see qemu_orphan.h.
 *
 * Each channel may still hold commands of remusd's, such as a `cont`, or half of one.  So the keeper
 * first waits for a reply of its own on each.  Nothing else can resume the guest after that.
 */
#include "qemu_orphan.h"

#include <errno.h>
#include <fcntl.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "line_buffer.h"
#include "qemu_clock.h"
#include "qemu_cmdline.h"
#include "qemu_synic.h"
#include "util.h"

#define LINE_BYTES 65536

/* ---- the channels ---- */

/* Replies to other calls are remusd's, which never sends RPC_ECHO. */
static int call(int fd, enum rpc_call which, uint64_t *value)
{
	struct rpc_packet p = { .call = which, .value = *value };

	if (send(fd, &p, sizeof(p), MSG_NOSIGNAL) != sizeof(p))
		return -EPIPE;
	do
		if (recv(fd, &p, sizeof(p), 0) != sizeof(p))
			return -EPIPE;
	while (p.call != which);
	*value = p.value;
	return p.rc == 0 || p.rc == -ENOSYS ? p.rc : -EIO;
}

static int await_reply(int fd, const char *id, char **line)
{
	static char text[LINE_BYTES];
	struct line_buffer in = LINE_BUFFER_OF(text);

	for (;;) {
		int rc = line_buffer_await(&in, fd, UINT64_MAX, line);

		if (rc == -EMSGSIZE)
			in.bytes = 0;
		else if (rc < 0 || strstr(*line, id) != NULL)
			return rc;
	}
}

/* The byte 0xff makes QEMU discard half a command ("Forcing the JSON parser into known-good state" in
 * its docs/interop/qmp-spec).  *value, unless NULL, is for json_decref(). */
static int command(int fd, const char *name, const char *arguments, json_t **value)
{
	static unsigned int serial;
	char id[32], text[256], *line;
	json_t *reply;
	int rc;

	snprintf(id, sizeof(id), "\"keeper-%u\"", ++serial);
	snprintf(text, sizeof(text), "\377{\"execute\":\"%s\",\"arguments\":{%s},\"id\":%s}", name,
		 arguments, id);
	rc = write_fully(fd, text, strlen(text));
	if (rc >= 0)
		rc = await_reply(fd, id, &line);
	if (rc < 0)
		return rc == -EPIPE || rc == -ECONNRESET ? -ESRCH : rc;
	reply = json_loads(line, 0, NULL);
	rc = json_object_get(reply, "return") != NULL ? 0 : -EIO;
	if (value != NULL)
		*value = json_incref(json_object_get(reply, "return"));
	json_decref(reply);
	return rc;
}

static int outwait_remusd(struct qemu_note *note, const int fd[KEEPER_FDS])
{
	int rc = 0;

	for (int i = KEEPER_RPC; i < KEEPER_FDS; i++)
		if (fd[i] >= 0 && fcntl(fd[i], F_SETFL, 0) < 0)
			return -errno;
	if (note->has_library)
		note->has_library = call(fd[KEEPER_RPC], RPC_ECHO, &(uint64_t){ 0 }) == 0;
	for (int i = 0; rc == 0 && i < KEEPER_MONITORS; i++)
		rc = command(fd[KEEPER_MONITOR + i], "query-status", "", NULL);
	return rc;
}

/* ---- the pause ---- */

static int check_paused(int monitor)
{
	static const char *const ends[] = { "shutdown", "guest-panicked", "internal-error" };
	json_t *value = NULL;
	int rc = command(monitor, "query-status", "", &value);
	const char *status = json_string_value(json_object_get(value, "status"));

	if (rc == 0 && !json_is_false(json_object_get(value, "running")))
		rc = -EBUSY;
	for (size_t i = 0; status != NULL && i < ARRAY_LEN(ends); i++)
		if (strcmp(status, ends[i]) == 0)
			rc = -ESRCH;
	json_decref(value);
	return rc;
}

static int finish_requests(struct qemu_note *note, int rpc)
{
	uint64_t uncached = 0;
	int rc = note->has_library ? call(rpc, RPC_DRAIN, &uncached) : 0;

	note->extras.uncached = (uint32_t)uncached;
	return rc == -ENOSYS ? 0 : rc; /* then the guest has no commands of several steps */
}

/* The library also pauses a guest that sleeps, or that is resetting its display. */
static int pause_and_save(struct qemu_note *note, const int fd[KEEPER_FDS])
{
	uint64_t value = QEMU_FD_STATE;
	char arguments[64];
	int rc = note->has_library ? call(fd[KEEPER_RPC], RPC_STOP, &(uint64_t){ 0 }) :
				     command(fd[KEEPER_MONITOR], "stop", "", NULL);

	if (note->tail.stamp.ns == 0)
		note->tail.stamp = qemu_clock_now();
	if (rc == 0)
		rc = check_paused(fd[KEEPER_MONITOR]);
	if (rc == 0)
		rc = finish_requests(note, fd[KEEPER_RPC]);
	if (rc < 0)
		return rc;
	snprintf(arguments, sizeof(arguments), "\"filename\":\"/proc/self/fd/%d\",\"live\":false",
		 QEMU_FD_STATE);
	rc = note->has_library ?
		     call(fd[KEEPER_RPC], RPC_SAVE, &value) :
		     command(fd[KEEPER_MONITOR], "xen-save-devices-state", arguments, NULL);
	note->extras.asleep = value == 1;
	return rc;
}

/* ---- what goes with the state ---- */

static bool is_listed(const json_t *children, unsigned int id)
{
	char nic[32], disk[32];

	snprintf(nic, sizeof(nic), "nic%u", id);
	snprintf(disk, sizeof(disk), "disk%u", id);
	for (size_t i = 0; i < json_array_size(children); i++) {
		const char *name =
			json_string_value(json_object_get(json_array_get(children, i), "name"));

		if (name != NULL && (strcmp(name, nic) == 0 || strcmp(name, disk) == 0))
			return true;
	}
	return false;
}

static int drop_absent_devices(struct qemu_devices *list, int monitor)
{
	json_t *children = NULL;
	int rc = list->n == 0 ? 0 :
				command(monitor, "qom-list", "\"path\":\"/machine/peripheral\"",
					&children);

	for (unsigned int i = list->n; rc == 0 && i-- > 0;)
		if (!is_listed(children, list->device[i].id))
			list->device[i] = list->device[--list->n];
	json_decref(children);
	return rc;
}

static int read_synic(struct qemu_synic **out, const struct qemu_note *note, int rpc)
{
	int rc = note->synic_cpus == 0 || !note->has_library ?
			 0 :
			 qemu_synic_new(out, note->pid, note->synic_cpus);

	for (uint64_t page = 0; rc == 0 && qemu_synic_status(*out) == -EINPROGRESS; page++) {
		uint64_t address = page;

		rc = call(rpc, RPC_SYNIC_PAGE, &address);
		if (rc == 0)
			qemu_synic_add_page(*out, address);
	}
	return rc < 0 ? rc : qemu_synic_status(*out);
}

/* The next remusd finds the UEFI firmware in run_dir. */
static int64_t complete_state(struct qemu_note *note, const struct qemu_synic *synic,
			      struct qemu_files *files)
{
	const struct qemu_trailer trailer = { &note->devices, &note->cpu, note->firmware,
					      note->firmware_bytes, &note->tail };
	/* The guest may have run alone, with a state that is too large for the link. */
	int64_t bytes = qemu_state_read(files, SIZE_MAX,
					qemu_synic_room(synic) + QEMU_EXTRAS_ROOM +
						qemu_trailer_room(&trailer));
	uint8_t *state = files->state;
	size_t at, extras;

	if (bytes < 0)
		return bytes;
	at = qemu_synic_put(synic, state, (size_t)bytes);
	extras = qemu_extras_put(state + at, &note->extras);
	return (int64_t)qemu_trailer_put(state, at, at + extras, &trailer);
}

int64_t qemu_orphan_save(struct qemu_note *note, const int fd[KEEPER_FDS], struct qemu_files *files)
{
	struct qemu_synic *synic = NULL;
	int64_t rc = outwait_remusd(note, fd);

	if (rc == 0)
		rc = pause_and_save(note, fd);
	if (rc == 0)
		rc = drop_absent_devices(&note->devices, fd[KEEPER_MONITOR]);
	if (rc == 0)
		rc = read_synic(&synic, note, fd[KEEPER_RPC]);
	if (rc == 0)
		rc = complete_state(note, synic, files);
	qemu_synic_free(synic);
	return rc;
}
