/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vm_network.c - see vm_network.h. */
#include "vm_network.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

#include <qb/qblog.h>

#include "crash.h"
#include "env_calls.h"
#include "kept.h"
#include "read_file.h"
#include "util.h"
#include "vm_internal.h"
#include "vm_move.h"

/* A broadcast may be lost, and a port may take a moment to forward. */
#define ANNOUNCEMENTS 3

/* The queries follow within a second: now the guest has waiting clients to answer. */
void vm_network_announce(struct vm *vm)
{
	vm->env.gops->announce(vm->env.gate, false);
	driver_announce(&vm->env);
	vm->network.announcements = ANNOUNCEMENTS;
}

/* Switches may have the addresses of a guest that could not be reached on another port, or on none. */
static void announce_again(struct vm *vm, const struct gate_network *net)
{
	struct vm_network *n = &vm->network;

	if ((net->why[0] == '\0' || net->local) && net->recoveries != n->recoveries &&
	    vm->env.guest == ENV_RUNNING) { /* else in a checkpoint: next time */
		n->recoveries = net->recoveries;
		vm_network_announce(vm);
	} else if (n->announcements > 0) {
		n->announcements--;
		vm->env.gops->announce(vm->env.gate, true);
	}
}

static void leave_if_stranded(struct vm *vm)
{
	struct vm_network *n = &vm->network;
	enum stranded_backup backup = STRANDED_NO_BACKUP;
	bool wanted = n->wants_move;
	char resource[128];

	if (primary_may_hand_over(vm->primary))
		backup = STRANDED_FIT;
	else if (primary_handover_obstacle(vm->primary)[0] != '\0')
		backup = STRANDED_UNFIT;
	n->wants_move = stranded_look(&n->stranded, n->cut, backup);
	if (n->wants_move && !wanted)
		qb_log(LOG_WARNING, "%s: clients cannot reach the guest here: it is to move to %s",
		       vm->env.cfg->name, env_peer(&vm->env)->name);
	if (!n->wants_move || vm_is_busy(vm) ||
	    *vm_cluster_resource(vm, resource, sizeof(resource)) != '\0')
		return;
	n->stranded.distrust = STRANDED_TRUST_LOOKS; /* in case it fails */
	vm_move(vm, NULL);
}

static bool is_cut(const struct gate_network *net)
{
	return net->why[0] != '\0' && !net->unsure && !net->local;
}

/* Adds the verdict of the comparison with the peer to the gate's own, which comes first.  Where
 * either node may be in the wrong network, the backup is no protection, and nobody is cut off. */
static void add_comparison(const struct vm *vm, struct gate_network *net)
{
	char why[sizeof(net->why)];
	const enum path_verdict v =
		paths_verdict(&vm->paths, env_peer(&vm->env)->name, why, sizeof(why));

	if (v == PATH_GOOD || is_cut(net) || (v == PATH_APART && vm_is_primary(vm)))
		return;
	memcpy(net->why, why, sizeof(why));
	net->unsure = v == PATH_APART;
	net->local = false;
}

bool vm_network_is_cut(const struct vm *vm)
{
	struct gate_network net;

	vm->env.gops->network(vm->env.gate, &net);
	add_comparison(vm, &net);
	return is_cut(&net);
}

void vm_network_compare(struct vm *vm)
{
	paths_take_peer(&vm->paths, vm->env.config.peer, !vm_is_primary(vm));
	if (!paths_are_tried(&vm->paths))
		vm->env.gops->try_paths(vm->env.gate);
}

/* A NIC or VLAN may be new here, and known to the peer already. */
static void try_paths(struct vm *vm, const struct gate_network *net)
{
	char lines[PATHS_TEXT_BYTES];

	static_assert(sizeof(lines) <= PEER_CONFIG_PART_BYTES);
	paths_look(&vm->paths, net);
	paths_take_peer(&vm->paths, vm->env.config.peer, !vm_is_primary(vm));
	vm->env.gops->try_paths(vm->env.gate);
	paths_describe(&vm->paths, lines);
	peer_config_set_part(&vm->env.config, PEER_CONFIG_PATHS, lines);
}

void vm_network_recheck(const struct vm *vm)
{
	vm->env.gops->recheck(vm->env.gate);
}

void vm_network_check(struct vm *vm)
{
	struct gate_network net;

	vm->env.gops->network(vm->env.gate, &net);
	try_paths(vm, &net);
	add_comparison(vm, &net);
	crash_watch_addresses(&vm->env.addresses);
	fitness_set_as(&vm->env, FITNESS_NETWORK,
		       net.local ? UNFIT_FOR_FAILOVER : UNFIT_FOR_TAKEOVER, net.why);
	if (!vm_is_primary(vm)) {
		vm->network = (struct vm_network){ .recoveries = net.recoveries };
		return;
	}
	announce_again(vm, &net);
	vm->network.cut = is_cut(&net);
	leave_if_stranded(vm);
}

static const char *path_of(const struct vm_config *cfg, char path[PATH_MAX])
{
	snprintf(path, PATH_MAX, "%s/%s.addresses", cfg->run_dir, cfg->name);
	return path;
}

static void complain(const struct vm_config *cfg, const char *path, int rc)
{
	qb_log(LOG_WARNING,
	       "%s: %s: %s; the guest's further addresses are learnt again when it "
	       "uses them",
	       cfg->name, path, strerror(-rc));
}

void vm_network_preserve(const struct vm_config *cfg, const struct addresses *addresses)
{
	uint8_t packed[ADDRESSES_BYTES_MAX];
	size_t bytes = addresses_pack(addresses, packed);
	char path[PATH_MAX];
	int fd, rc;

	if (bytes == 0 || !kept_waits(cfg))
		return;
	fd = open(path_of(cfg, path), O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0600);
	rc = fd < 0 ? -errno : write_fully(fd, packed, bytes);
	if (fd >= 0)
		close(fd);
	if (rc < 0)
		complain(cfg, path, rc);
}

void vm_network_recall(struct vm *vm)
{
	char packed[ADDRESSES_BYTES_MAX + 1], path[PATH_MAX];
	int rc = (int)read_file_start(packed, sizeof(packed), "%s", path_of(vm->env.cfg, path));

	if (rc >= 0)
		rc = addresses_unpack(&vm->env.addresses, (const uint8_t *)packed, (size_t)rc);
	if (rc < 0 && rc != -ENOENT)
		complain(vm->env.cfg, path, rc);
}

void vm_network_restore(struct vm *vm)
{
	char path[PATH_MAX];

	if (vm->kept == NULL)
		memset(&vm->env.addresses, 0, sizeof(vm->env.addresses));
	crash_watch_addresses(&vm->env.addresses);
	if (unlink(path_of(vm->env.cfg, path)) < 0 && errno != ENOENT)
		complain(vm->env.cfg, path, -errno);
}
