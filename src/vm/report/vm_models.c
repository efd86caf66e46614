/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vm_models.h"

#include <limits.h>
#include <qb/qblog.h>
#include <stdio.h>
#include <string.h>

#include "conn.h"
#include "qemu_models.h"
#include "thread.h"
#include "util.h"
#include "vm_internal.h"

#define ASK_TIMEOUT_MS 3000u
#define FRESH_MS 5000u /* an older list is made again: QEMU may have been upgraded */

/* The first byte of MODELS. */
enum models_reply { MODELS_LIST = 0, MODELS_NOT_YET, MODELS_FAILED };

/* ---- this node's list ---- */

/* A thread runs a QEMU of its own, so that neither the loop nor the guest waits.  This is static
 * because remusd does not wait for that thread when it exits.  It is the thread's while that runs. */
static struct {
	struct worker maker;
	char binary[PATH_MAX];
	enum vm_accel accel;
	uint64_t made_ms; /* 0: never */
	enum models_reply reply;
	char names[WIRE_MODELS_MAX]; /* or why there are none */
} own;

static void make_list(void *ctx)
{
	json_t *models = qemu_models(own.binary, own.accel, own.names, sizeof(own.names));
	size_t at = 0;

	(void)ctx;
	own.reply = models != NULL ? MODELS_LIST : MODELS_FAILED;
	for (size_t i = 0; i < json_array_size(models); i++) {
		const char *name = json_string_value(json_array_get(models, i));

		if (at + strlen(name) + 1 < sizeof(own.names)) /* the poorest are last */
			at += (size_t)sprintf(own.names + at, "%s ", name);
	}
	if (models != NULL)
		own.names[at] = '\0';
	json_decref(models);
	own.made_ms = now_boot_ms();
}

static enum models_reply own_list(const struct vm_config *cfg)
{
	int rc;

	if (worker_runs(&own.maker))
		return MODELS_NOT_YET;
	if (own.made_ms != 0 && now_boot_ms() - own.made_ms < FRESH_MS) {
		if (own.reply == MODELS_FAILED)
			qb_log(LOG_ERR, "%s: %s", cfg->name, own.names);
		return own.reply;
	}
	snprintf(own.binary, sizeof(own.binary), "%s", cfg->qemu_binary);
	own.accel = cfg->accel;
	rc = worker_start(&own.maker, make_list, NULL);
	if (rc != 0) {
		qb_log(LOG_ERR, "%s: cannot list the CPU models: %s", cfg->name, strerror(-rc));
		return MODELS_FAILED;
	}
	return MODELS_NOT_YET;
}

/* ---- we are asked ---- */

bool vm_models_heard(struct vm *vm, struct conn *c, unsigned int type, const uint8_t *payload,
		     size_t len)
{
	uint8_t frame[WIRE_HEADER_BYTES + WIRE_MODELS_MAX], *reply = frame + WIRE_HEADER_BYTES;
	const struct vm_config *cfg = vm->env.cfg;
	struct wire_hello h;
	size_t n;

	if (type != WIRE_HELLO || wire_get_hello(payload, len, &h) != 0 ||
	    (h.capabilities & VM_MODELS_CAPABILITY) == 0 || strcmp(cfg->driver, "qemu") != 0)
		return false;
	reply[0] = (uint8_t)own_list(cfg);
	n = reply[0] == MODELS_LIST ? strlen(own.names) : 0;
	memcpy(reply + 1, own.names, n);
	/* The queue is empty; if the connection has ended, the other node reports that. */
	(void)conn_send(c, frame, wire_put_header(frame, WIRE_MODELS, 1 + n) + 1 + n);
	conn_close(c);
	return true;
}

/* ---- we ask ---- */

static struct ipc_request *finish(struct vm *vm)
{
	struct ipc_request *req = vm->models.req;

	vm->models = (struct vm_models){ 0 };
	return req;
}

static void reply_again(struct ipc_request *req)
{
	ipc_reply_ok(req, json_pack("{s:b}", "again", 1));
}

static bool is_list(const uint8_t *payload, size_t len)
{
	for (size_t i = 1; i < len; i++)
		if (payload[i] < ' ' || payload[i] > '~')
			return false;
	return payload[0] == MODELS_LIST;
}

static void on_up(void *ctx, struct conn *c)
{
	struct vm *vm = ctx;

	peer_send_hello(&vm->env, c, WIRE_ROLE_PRIMARY, VM_MODELS_CAPABILITY, true);
}

static void on_frame(void *ctx, struct conn *c, unsigned int type, const uint8_t *payload,
		     size_t len)
{
	struct ipc_request *req = finish(ctx);

	if (type != WIRE_MODELS)
		ipc_reply_error(req, "its remusd has another driver");
	else if (payload[0] == MODELS_NOT_YET)
		reply_again(req);
	else if (is_list(payload, len))
		ipc_reply_ok(req,
			     json_pack("{s:s%}", "models", (const char *)payload + 1, len - 1));
	else
		ipc_reply_error(req, "its remusd cannot list them, and has logged why");
	conn_close(c);
}

static void on_room(void *ctx, struct conn *c)
{
	(void)ctx;
	(void)c;
}

static void on_down(void *ctx, struct conn *c, int rc, const char *why)
{
	(void)c;
	(void)rc;
	ipc_reply_error(finish(ctx), "%s", why);
}

static const struct vm_node *find_node(const struct vm_config *cfg, const char *name)
{
	for (unsigned int i = 0; name != NULL && i < cfg->nodes; i++)
		if (strcmp(cfg->listed[i].name, name) == 0)
			return &cfg->listed[i];
	return NULL;
}

void vm_models_ask(struct vm *vm, struct ipc_request *req, const json_t *args)
{
	static const struct conn_ops ops = { on_up, on_frame, on_room, on_down };
	const struct vm_node *n =
		find_node(vm->env.cfg, json_string_value(json_object_get(args, "node")));
	struct conn_params p = env_conn(&vm->env, &ops, vm);
	char err[256];

	p.timeout_ms = ASK_TIMEOUT_MS;
	if (n == NULL)
		ipc_reply_error(req, "remusd here was started without that node line");
	else if (vm->models.req != NULL)
		reply_again(req);
	else if (conn_connect(&vm->models.conn, &p, (const struct sockaddr *)&n->addr,
			      n->addr_bytes, err, sizeof(err)) < 0)
		ipc_reply_error(req, "%s", err);
	else
		vm->models.req = req;
}

void vm_models_free(struct vm *vm)
{
	conn_close(vm->models.conn);
	worker_stop(&own.maker, 0);
}
