/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vm_images.h"

#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cd_image.h"
#include "image_digest.h"
#include "qemu_disks.h"
#include "thread.h"
#include "util.h"
#include "vm_devices.h"
#include "vm_internal.h"

#define POLL_NS (10 * NS_PER_MS)
#define STUCK_MS 60000
#define EXIT_MS 100
#define LINE_BYTES 56

struct image {
	unsigned int id;
	char path[PATH_MAX];
	struct image_digest digest;
	bool pending;
	bool is_optional; /* cd_image.h */
	int probe_rc;	  /* of cd_probe(), for such an image */
	bool in_use;	  /* by a guest that runs here */
	bool pinned; /* it was read while in use: QEMU keeps that file, wherever the path leads */
};

struct image_list {
	unsigned int n;
	struct image of[VM_DISKS_MAX];
};

struct vm_images {
	struct image_list now;
	struct image_list reading; /* the thread's copy */
	struct worker reader;
	uint64_t began_ns; /* 0: there is no thread */
	bool outdated;	   /* it began before a reload */
	struct loop_timer timer;
};

static bool is_image(const struct vm_disk *d)
{
	return d->readonly && !vm_disk_empty(d);
}

static struct image *find(struct image_list *l, unsigned int id, const char *path)
{
	for (struct image *m = l->of; m < l->of + l->n; m++)
		if (m->id == id && strcmp(m->path, path) == 0)
			return m;
	return NULL;
}

static struct image *image_of(const struct vm *vm, unsigned int index)
{
	const struct vm_config *c = vm->env.cfg;

	if (vm->images == NULL || !is_image(&c->disk[index]))
		return NULL;
	return find(&vm->images->now, qemu_disk_id(c, index), c->disk[index].path[c->self]);
}

static bool guest_has(const struct vm *vm, unsigned int index)
{
	return vm_devices_has(vm, (struct driver_device){ .index = index });
}

/* ---- comparing ---- */

/* The rest of the peer's text from the image's digest on; NULL: it has no such image. */
static const char *peers_digest(const char *text, unsigned int id)
{
	char start[LINE_BYTES];
	int n = snprintf(start, sizeof(start), "\nimage %u ", id);

	text = strstr(text, start);
	return text == NULL ? NULL : text + n;
}

/* The digest of all content is missing until a pass is complete. */
static bool is_equal(const char *theirs, const struct image_digest *ours)
{
	char *rest;
	uint64_t value = strtoull(theirs, &rest, 16);
	uint64_t whole = *rest == ' ' ? strtoull(rest, NULL, 16) : 0;

	return value == ours->value && (whole == 0 || ours->whole == 0 || whole == ours->whole);
}

static bool is_unreadable(const char *theirs)
{
	return strncmp(theirs, "unreadable\n", 11) == 0;
}

static int compare(const struct env *env, const struct image *m, char *err, size_t err_bytes)
{
	const char *theirs = peers_digest(env->config.peer, m->id), *peer = env_peer(env)->name;

	if (theirs == NULL)
		return set_err(err, err_bytes, -EAGAIN,
			       "the configuration on %s lacks %s: run 'remusctl apply %s'", peer,
			       m->path, env->cfg->name);
	if (m->pending || strncmp(theirs, "pending\n", 8) == 0)
		return set_err(err, err_bytes, -EAGAIN, "%s is being compared with the image on %s",
			       m->path, peer);
	if (m->probe_rc < 0 && (m->digest.rc < 0 || is_unreadable(theirs)))
		return set_err(err, err_bytes, -ENOMEDIUM,
			       "a failover would lose the CD %s: %s: bring the file back, or run "
			       "'remusctl eject %s'",
			       m->path, strerror(-m->probe_rc), env->cfg->name);
	if (m->digest.rc < 0)
		return set_err(err, err_bytes, -EXDEV, "cannot read %s: %s", m->path,
			       strerror(-m->digest.rc));
	if (is_unreadable(theirs))
		return set_err(err, err_bytes, -EXDEV,
			       "%s cannot read its image for %s: copy the file there", peer,
			       m->path);
	if (is_equal(theirs, &m->digest))
		return 0;
	return set_err(err, err_bytes, -EXDEV,
		       "%s has a different image for %s: copy the file there, or run 'remusctl "
		       "apply %s' if the paths differ",
		       peer, m->path, env->cfg->name);
}

int vm_images_compare(const struct vm *vm, unsigned int index, char *err, size_t err_bytes)
{
	const struct env *env = &vm->env;
	const struct image *m = image_of(vm, index);

	if (!is_image(&env->cfg->disk[index]) || !env->config.connected)
		return 0;
	if (m == NULL || env->config.peer == NULL)
		return set_err(err, err_bytes, -EAGAIN, "the image has not been compared with %s",
			       env_peer(env)->name);
	return compare(env, m, err, err_bytes);
}

static uint64_t reading_ms(const struct vm_images *s)
{
	return s == NULL || s->began_ns == 0 ? 0 : (now_mono_ns() - s->began_ns) / NS_PER_MS;
}

/* Without news from the backup, the verdict stands as long as that may take over. */
void vm_images_judge(struct vm *vm)
{
	struct env *env = &vm->env;
	char why[WIRE_TEXT_MAX + 1] = "";
	enum unfit_kind kind = UNFIT_NOT;

	if (!vm_is_primary(vm) || env->config.peer == NULL)
		return;
	for (unsigned int i = 0; kind != UNFIT_FOR_TAKEOVER && i < env->cfg->disks; i++) {
		const int rc = guest_has(vm, i) ? vm_images_compare(vm, i, why, sizeof(why)) : 0;

		/* A CD that this node has lost too must not hold the guest here. */
		if (rc < 0)
			kind = rc == -ENOMEDIUM ? UNFIT_FOR_FAILOVER : UNFIT_FOR_TAKEOVER;
	}
	if (kind == UNFIT_NOT)
		fitness_set_aged(env, FITNESS_IMAGES, "", reading_ms(vm->images));
	else
		fitness_set_as(env, FITNESS_IMAGES, kind, why);
}

static void publish(struct vm *vm)
{
	const struct vm_images *s = vm->images;
	bool stuck = reading_ms(s) > STUCK_MS;
	char text[VM_DISKS_MAX * LINE_BYTES] = "", *at = text;

	_Static_assert(sizeof(text) <= PEER_CONFIG_PART_BYTES, "the lines fit");
	for (const struct image *m = s->now.of; m < s->now.of + s->now.n; m++)
		if (stuck || m->pending || m->digest.rc < 0)
			at += snprintf(at, LINE_BYTES, "image %u %s\n", m->id,
				       m->pending && !stuck ? "pending" : "unreadable");
		else
			at += snprintf(at, LINE_BYTES, "image %u %016" PRIx64 " %016" PRIx64 "\n",
				       m->id, m->digest.value, m->digest.whole);
	if (peer_config_set_part(&vm->env.config, PEER_CONFIG_IMAGES, text) && vm_is_backup(vm))
		standby_check_fitness(vm->standby);
}

/* ---- reading ---- */

static void read_all(void *ctx)
{
	struct image_list *l = ctx;

	for (struct image *m = l->of; m < l->of + l->n; m++) {
		m->probe_rc = m->is_optional ? cd_probe(m->path) : 0;
		if (m->probe_rc != -ETIMEDOUT)
			image_digest_update(&m->digest, m->path, m->pinned);
		else if (!m->pinned || m->digest.value == 0)
			m->digest.rc = m->probe_rc;
	}
}

static void take_results(struct vm *vm)
{
	const struct driver_hotplug *hotplug = vm->env.dops->hotplug;
	struct vm_images *s = vm->images;
	bool changed = false;

	for (const struct image *r = s->reading.of; r < s->reading.of + s->reading.n; r++) {
		struct image *m = find(&s->now, r->id, r->path);

		if (m == NULL)
			continue;
		changed |= m->digest.value != 0 && m->digest.value != r->digest.value;
		changed |= m->digest.whole != 0 && m->digest.whole != r->digest.whole;
		m->digest = r->digest;
		m->probe_rc = r->probe_rc;
		m->pending = m->pending && s->outdated;
		m->pinned = m->in_use && r->in_use;
	}
	/* The waiting QEMU has the previous file open, or knows its previous size. */
	if (changed && !hotplug->busy(vm->env.driver))
		hotplug->changed(vm->env.driver, NULL);
}

static void begin_reading(struct vm_images *s)
{
	int rc;

	if (s->began_ns != 0 || s->now.n == 0)
		return;
	s->reading = s->now;
	s->outdated = false;
	rc = worker_start(&s->reader, read_all, &s->reading);
	if (rc == 0)
		s->began_ns = now_mono_ns();
	for (unsigned int i = 0; rc < 0 && i < s->now.n; i++)
		s->now.of[i].digest.rc = rc;
}

/* A reload or an insertion came during the last reading.  By the next check, the path might lead to
 * another file than the guest's. */
static bool is_behind(const struct image_list *l)
{
	for (const struct image *m = l->of; m < l->of + l->n; m++)
		if (m->pending || (m->in_use && !m->pinned))
			return true;
	return false;
}

static void on_timer(void *ctx);

/* Without a timer, the next check polls. */
static void poll_soon(struct vm *vm)
{
	struct vm_images *s = vm->images;

	if (s->began_ns != 0 && !loop_timer_armed(&s->timer))
		(void)loop_timer_set(&s->timer, vm->env.loop, QB_LOOP_LOW, POLL_NS, vm, on_timer);
}

static void on_timer(void *ctx)
{
	struct vm *vm = ctx;
	struct vm_images *s = vm->images;

	if (worker_runs(&s->reader)) {
		poll_soon(vm);
		return;
	}
	s->began_ns = 0;
	take_results(vm);
	if (is_behind(&s->now))
		begin_reading(s);
	poll_soon(vm);
	publish(vm);
	vm_images_judge(vm);
}

/* ---- the list ---- */

static bool is_configured(const struct vm *vm, const struct image *m)
{
	for (unsigned int i = 0; i < vm->env.cfg->disks; i++)
		if (image_of(vm, i) == m)
			return true;
	return false;
}

static void follow_config(struct vm *vm, bool reloaded)
{
	const struct vm_config *c = vm->env.cfg;
	struct image_list *l = &vm->images->now;

	for (unsigned int i = l->n; i-- > 0;)
		if (!is_configured(vm, &l->of[i]))
			memmove(&l->of[i], &l->of[--l->n], sizeof(l->of[i]));
	for (unsigned int i = 0; i < c->disks; i++) {
		struct image *m = image_of(vm, i);

		if (!is_image(&c->disk[i]))
			continue;
		if (m == NULL) {
			m = &l->of[l->n++];
			*m = (struct image){ .id = qemu_disk_id(c, i), .pending = true };
			snprintf(m->path, sizeof(m->path), "%s", c->disk[i].path[c->self]);
		}
		m->is_optional = cd_is_optional(c, &c->disk[i]);
		m->in_use = vm->primary != NULL && guest_has(vm, i);
		m->pinned = m->pinned && m->in_use;
		m->pending = m->pending || (reloaded && !guest_has(vm, i));
	}
	vm->images->outdated |= reloaded;
}

static void check(struct vm *vm, bool reloaded)
{
	struct env *env = &vm->env;

	for (unsigned int i = 0; vm->images == NULL && i < env->cfg->disks; i++)
		if (is_image(&env->cfg->disk[i])) /* without memory it counts as not compared */
			vm->images = calloc(1, sizeof(*vm->images));
	if (vm->primary == NULL)
		vm->devices_changed = false;
	if (vm->primary == NULL || primary_is_free(vm->primary))
		fitness_set(env, FITNESS_IMAGES, "");
	if (vm->images != NULL) {
		follow_config(vm, reloaded);
		begin_reading(vm->images);
		poll_soon(vm);
		publish(vm);
	}
	vm_images_judge(vm);
}

void vm_images_check(struct vm *vm)
{
	check(vm, false);
}

void vm_images_reloaded(struct vm *vm)
{
	check(vm, true);
}

void vm_images_free(struct vm *vm)
{
	struct vm_images *s = vm->images;

	vm->images = NULL;
	if (s == NULL)
		return;
	loop_timer_cancel(&s->timer);
	if (worker_stop(&s->reader, EXIT_MS)) /* else it keeps `s` until remusd has exited */
		free(s);
}
