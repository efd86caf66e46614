/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vm_devices.h - remusd's part in attach, detach, insert and eject (driver_hotplug.h).
 *
 * A reload adds and removes only devices that the guest does not have; plug and unplug change only
 * devices that the configuration lists.  So a backup can build whatever a checkpoint names.
 */
#ifndef REMUS_VM_DEVICES_H
#define REMUS_VM_DEVICES_H

#include <jansson.h>
#include <stddef.h>

#include "driver_hotplug.h"

struct ipc_request;
struct vm;
struct vm_config;

/* ---- vm_devices.c ---- */

/* May the NICs and disks become those of `next`?  0, or -errno with a line. */
int vm_devices_check(struct vm *vm, const struct vm_config *next, char *err, size_t err_bytes);
/* After that: a bit for each disk of `next` whose image is new. */
uint32_t vm_devices_new_images(const struct vm *vm, const struct vm_config *next);
/* The devices change.  `next` gets those that go.  0; -EINPROGRESS: nothing has changed yet,
 * check and call again; or -errno with a line. */
int vm_devices_take(struct vm *vm, struct vm_config *next, char *err, size_t err_bytes);
/* Does the guest that runs here, or the last checkpoint, have this device? */
bool vm_devices_has(const struct vm *vm, struct driver_device dev);
/* "devices_absent": [{kind, name}], if the guest lacks a configured device. */
void vm_devices_add_status(struct vm *vm, json_t *status);

/* ---- vm_devices_plug.c ---- */

/* The request has "nic" or "disk" with an index into the configuration, and "name": the MAC address
 * or this node's path.  The reply has "done": the change is made, and no backup can take over
 * without it.  Otherwise the caller repeats the request, and "waits" may have the reason.  An unplug
 * asks the guest only with "ask". */
void vm_plug(struct vm *vm, struct ipc_request *req, const json_t *args);
void vm_unplug(struct vm *vm, struct ipc_request *req, const json_t *args);

#endif
