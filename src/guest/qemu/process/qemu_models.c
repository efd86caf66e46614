/* SPDX-License-Identifier: GPL-2.0-or-later */
/* qemu_models.c - see qemu_models.h.  The commands are those of QEMU's qapi/machine.json. */
#include "qemu_models.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "child_run.h"
#include "qemu_process.h"
#include "util.h"

#define ANSWERS_BYTES ((size_t)8 << 20) /* a model takes about 10 KiB */
#define ANSWERS_MS 30000

/* A file with the whole session, or -errno. */
static int write_session(const json_t *commands)
{
	int fd = memfd_create("qmp", MFD_CLOEXEC), rc;
	bool ok = fd >= 0 && dprintf(fd, "{\"execute\":\"qmp_capabilities\"}") > 0;

	for (size_t i = 0; ok && i < json_array_size(commands); i++)
		ok = json_dumpfd(json_array_get(commands, i), fd, JSON_COMPACT) == 0;
	if (ok && dprintf(fd, "{\"execute\":\"quit\"}") > 0 && lseek(fd, 0, SEEK_SET) == 0)
		return fd;
	rc = errno != 0 ? -errno : -EIO;
	if (fd >= 0)
		close(fd);
	return rc;
}

static json_t *answers_by_id(char *text)
{
	json_t *answers = json_object();
	char *save = NULL;

	for (char *l = strtok_r(text, "\r\n", &save); l != NULL;
	     l = strtok_r(NULL, "\r\n", &save)) {
		json_t *j = json_loads(l, 0, NULL), *value = json_object_get(j, "return");
		const char *id = json_string_value(json_object_get(j, "id"));

		if (id != NULL && value != NULL)
			json_object_set(answers, id, value);
		json_decref(j);
	}
	return answers;
}

/* An object with the result of each command under its id; NULL, with a line: one is missing.
 * Takes over `commands`.  QEMU's own complaints go to our stderr. */
static json_t *ask(const char *binary, bool kvm, json_t *commands, char *err, size_t err_bytes)
{
	const char *const argv[] = {
		binary,	    "-machine", "none", "-accel", kvm ? "kvm" : "tcg", "-nodefaults",
		"-display", "none",	"-qmp", "stdio",  "-no-user-config",   NULL,
	};
	struct child_run run = { .argv = argv,
				 .out = CHILD_CAPTURE,
				 .text = malloc(ANSWERS_BYTES),
				 .text_bytes = ANSWERS_BYTES,
				 .timeout_ms = ANSWERS_MS };
	json_t *answers = NULL;
	int r;

	run.in = run.text == NULL || commands == NULL ? -ENOMEM : write_session(commands);
	r = run.in < 0 ? run.in : child_run(&run);
	if (r == 0)
		answers = answers_by_id(run.text);
	if (answers == NULL || json_object_size(answers) != json_array_size(commands)) {
		set_err(err, err_bytes, -EIO, "cannot ask %s for its CPU models: %s", binary,
			r < 0 ? strerror(-r) : "it does not respond; check qemu_binary and accel");
		json_decref(answers);
		answers = NULL;
	}
	if (run.in >= 0)
		close(run.in);
	free(run.text);
	json_decref(commands);
	return answers;
}

/* An alias may mean another version with another machine type. */
static bool is_candidate(const json_t *model)
{
	const json_t *missing = json_object_get(model, "unavailable-features");

	return json_is_array(missing) && json_array_size(missing) == 0 &&
	       json_is_true(json_object_get(model, "migration-safe")) &&
	       !json_is_true(json_object_get(model, "deprecated")) &&
	       json_object_get(model, "alias-of") == NULL;
}

static json_t *expansion_commands(const json_t *models)
{
	json_t *commands = json_array();

	for (size_t i = 0; i < json_array_size(models); i++) {
		const json_t *model = json_array_get(models, i);
		const char *name = json_string_value(json_object_get(model, "name"));

		if (name != NULL && is_candidate(model))
			json_array_append_new(commands,
					      json_pack("{s:s, s:s, s:{s:s, s:{s:s}}}", "execute",
							"query-cpu-model-expansion", "id", name,
							"arguments", "type", "static", "model",
							"name", name));
	}
	return commands;
}

/* 0: it is no 64-bit model.  The many features of nested virtualisation do not count. */
static json_int_t count_features(const json_t *expansion)
{
	json_t *props = json_object_get(json_object_get(expansion, "model"), "props"), *value;
	const char *name;
	json_int_t n = 0;

	json_object_foreach(props, name, value)
		n += json_is_true(value) && strncmp(name, "vmx", 3) != 0;
	return json_is_true(json_object_get(props, "lm")) ? n : 0;
}

/* The name with the highest count, and of equal ones the later version.  NULL: none is left. */
static const char *best(json_t *counts)
{
	const char *name, *winner = NULL;
	json_int_t most = 0;
	json_t *count;

	json_object_foreach(counts, name, count) {
		json_int_t n = json_integer_value(count);

		if (n > most || (n == most && winner != NULL && strverscmp(name, winner) > 0)) {
			most = n;
			winner = name;
		}
	}
	return winner;
}

static json_t *rank(json_t *expansions)
{
	json_t *counts = json_object(), *names = json_array(), *expansion;
	const char *name;

	json_object_foreach(expansions, name, expansion)
		json_object_set_new(counts, name, json_integer(count_features(expansion)));
	while ((name = best(counts)) != NULL) {
		json_array_append_new(names, json_string(name));
		json_integer_set(json_object_get(counts, name), 0);
	}
	json_decref(counts);
	return names;
}

json_t *qemu_models(const char *binary, enum vm_accel accel, char *err, size_t err_bytes)
{
	bool kvm = accel == VM_ACCEL_KVM || (accel == VM_ACCEL_AUTO && qemu_kvm_usable());
	json_t *all, *expansions, *names;

	all = ask(binary, kvm,
		  json_pack("[{s:s, s:s}]", "execute", "query-cpu-definitions", "id", "all"), err,
		  err_bytes);
	if (all == NULL)
		return NULL;
	expansions =
		ask(binary, kvm, expansion_commands(json_object_get(all, "all")), err, err_bytes);
	names = expansions == NULL ? NULL : rank(expansions);
	json_decref(expansions);
	json_decref(all);
	return names;
}
