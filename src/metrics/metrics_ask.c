/* SPDX-License-Identifier: GPL-2.0-or-later */
/* metrics_ask.c - see metrics_ask.h. */
#include "metrics_ask.h"

#include <errno.h>
#include <limits.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "archive/schedule/schedule.h"
#include "config_names.h"
#include "config_value.h"
#include "node/spare.h"
#include "util.h"
#include "vm_config.h"

/* As many as are asked at a time.  Each waits, and has a reply of up to 64 KiB. */
#define THREADS_MAX 128
#define STACK_BYTES ((size_t)512 * 1024)

struct asking {
	const struct ctl *ctl;
	struct metrics_vm *vms;
	size_t n;
	atomic_size_t next;
	atomic_int unknown;
};

/* Of a VM whose remusd does not answer: is one to run here, and what does the definition call this
 * node?  vm->node stays NULL for the file of remus-witness(8), which lies beside the others. */
static void read_definition(const struct ctl *ctl, struct metrics_vm *vm)
{
	char name[HOST_NAME_MAX + 1] = "";

	if (standing_is_witness_file(ctl->config_dir, vm->vm))
		return;
	gethostname(name, sizeof(name) - 1);
	vm->node = strdup(name);
	vm->spare = standing_is_spare(ctl->config_dir, vm->vm);
}

/* Leaves it without a node when nothing is known of it. */
static void ask_one(struct asking *a, struct metrics_vm *vm)
{
	json_t *req = json_pack("{s:s}", "cmd", "status"), *reply = NULL;
	const struct ctl *ctl = a->ctl;
	const char *node;
	char err[1024];
	enum ctl_exit x = ctl_ask(ctl, vm->vm, req, ctl->timeout_ms, &reply, err, sizeof(err));

	if (x == CTL_DONE && json_is_true(json_object_get(reply, "ok")))
		vm->status = json_incref(reply);
	json_decref(reply);
	json_decref(req);
	if (x == CTL_REFUSED || x == CTL_CANNOT_ASK) {
		ctl_warn("%s: %s", vm->vm, err);
		atomic_fetch_add(&a->unknown, 1);
		return;
	}
	node = json_string_value(json_object_get(vm->status, "node"));
	if (node != NULL)
		vm->node = strdup(node);
	else
		read_definition(ctl, vm);
}

static void *work(void *data)
{
	struct asking *a = data;
	size_t i;

	while ((i = atomic_fetch_add(&a->next, 1)) < a->n)
		ask_one(a, &a->vms[i]);
	return NULL;
}

/* This thread works too: without any other it takes longer. */
static void ask_all(struct asking *a)
{
	pthread_t thread[THREADS_MAX];
	pthread_attr_t attr;
	size_t threads = 0;

	json_object_seed(0); /* before others make objects */
	pthread_attr_init(&attr);
	pthread_attr_setstacksize(&attr, STACK_BYTES);
	while (threads < THREADS_MAX && threads + 1 < a->n &&
	       pthread_create(&thread[threads], &attr, work, a) == 0)
		threads++;
	pthread_attr_destroy(&attr);
	work(a);
	while (threads > 0)
		pthread_join(thread[--threads], NULL);
}

/* ---- which there are ---- */

static void free_vm(struct metrics_vm *vm)
{
	free(vm->vm);
	free(vm->node);
	json_decref(vm->status);
	json_decref(vm->schedule);
}

/* Those without a node, which are no machines. */
static size_t drop_nameless(struct metrics_vm *vms, size_t n)
{
	size_t kept = 0;

	for (size_t i = 0; i < n; i++) {
		if (vms[i].node != NULL)
			vms[kept++] = vms[i];
		else
			free_vm(&vms[i]);
	}
	return kept;
}

int metrics_ask(const struct ctl *ctl, struct metrics_vm **vms, size_t *n, char *err,
		size_t err_bytes)
{
	struct asking a = { .ctl = ctl };
	CONFIG_NAMES(names, ctl->config_dir);

	if (names.n < 0)
		return set_err(err, err_bytes, names.n, "%s: %s: VM configuration files belong there, see remus.conf(5)", ctl->config_dir, strerror(-names.n));
	a.vms = calloc((size_t)names.n + 1, sizeof(*a.vms));
	if (a.vms == NULL)
		return set_err(err, err_bytes, -ENOMEM, "out of memory");
	for (int i = 0; i < names.n; i++)
		if (vm_name_ok(names.of[i]->d_name) && (a.vms[a.n].vm = strdup(names.of[i]->d_name)) != NULL)
			a.n++;
	ask_all(&a);
	for (size_t i = 0; i < a.n; i++)
		a.vms[i].schedule = schedule_json(ctl->config_dir, a.vms[i].vm);
	*vms = a.vms;
	*n = drop_nameless(a.vms, a.n);
	return a.unknown;
}

void metrics_free(struct metrics_vm *vms, size_t n)
{
	for (size_t i = 0; i < n; i++)
		free_vm(&vms[i]);
	free(vms);
}
