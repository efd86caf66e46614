/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * driver.h - one hypervisor, as the epoch engine sees it.
 *
 *            boot()                    suspend()            resume()
 *   EMPTY ----------> RUNNING <-----------------> SUSPENDED --------.
 *     |                  ^  ^------------------------------------- -'
 *     | standby()        | activate()
 *     '-------> STANDBY -'                  any --kill()--> EMPTY
 *
 * All calls and all events happen on the qb_loop thread.  No call blocks: what
 * takes time ends in exactly one event, never from inside the call that began
 * it.  At most one of the calls that end in an event is outstanding, but for
 * kill(), which may come at any time and cancels the other (its event does not
 * come any more).  When the guest dies while suspend() or resume() is
 * outstanding, gone() is the one event; while boot(), standby() or activate()
 * is, it is that call's own event with rc < 0, without a gone(): the process
 * has been reaped and the driver is EMPTY.  rc in an event is 0 or -errno; `why` is one line for people,
 * "" when rc is 0.
 *
 * A driver never ends a guest, or frees a committed epoch, for a timeout or an error (discard.h).
 * It waits or tries again, and waits_for() says so.
 */
#ifndef REMUS_DRIVER_H
#define REMUS_DRIVER_H

#include <jansson.h>
#include <qb/qbloop.h>
#include <stddef.h>
#include <stdint.h>

#include "discard.h"
#include "guest_vifs.h"
#include "page.h"

/* Of slow(). */
#define DRIVER_FULL_SPEED 1000000u
#define DRIVER_SLOW_LAPSE_NS UINT64_C(1000000000)

/* `why` of gone() for a guest that has turned itself off, and so is not to be resumed anywhere. */
#define DRIVER_POWERED_OFF "the guest powered off"

struct vm_config;

enum guest_incident { GUEST_PANICS, GUEST_WATCHDOG_FIRES };

struct driver_events {
	/* boot() or activate() is done: the guest runs (rc 0), or does not,
	 * and never did (rc < 0). */
	void (*running)(void *ctx, int rc, const char *why);
	/* standby() is done: ram() is mapped and writable, activate() will be
	 * fast. */
	void (*standby)(void *ctx, int rc, const char *why);
	/* First answer to suspend(): no vCPU runs, nothing writes guest RAM and
	 * no new output appears until resume(). */
	void (*suspended)(void *ctx, int rc, const char *why);
	/* Second answer to suspend(), after suspended(rc 0): the device state
	 * that belongs to the RAM as it is now.  `data` is valid only during
	 * the call. */
	void (*device_state)(void *ctx, int rc, const void *data, size_t bytes,
			     const char *why);
	/* resume() is done; rc is 0, for the driver tries until the guest runs or is gone. */
	void (*resumed)(void *ctx, int rc, const char *why);
	/* reset() is done, or has failed.  It may come from inside that call, and does not come
	 * after gone(). */
	void (*was_reset)(void *ctx, int rc, const char *why);
	/* unmap_ahead() is done, or was given up. */
	void (*unmapped)(void *ctx);
	/* Of a driver whose guest's interface comes with the guest (boot() or
	 * activate() is under way): it is there now, and the guest does not run
	 * before this returns 0.  Else -errno with a line in `err`: it never
	 * does. */
	int (*interface)(void *ctx, const struct guest_vifs *vifs, char *err,
			 size_t err_bytes);
	/* Of a driver that has recovery, with `recover` in the definition: a line of
	 * remus-recovery's (src/recovery/record.h); valid during the call. */
	void (*recovery)(void *ctx, const json_t *record);
	/* Only to be reported; gone() follows if the guest ends by it.  May be NULL. */
	void (*incident)(void *ctx, enum guest_incident what);
	/* The guest is gone: after kill() (expected 1), or by itself: it
	 * powered off, or its process ended (expected 0; -1: certainly not
	 * because the guest wanted to).  Sent once;
	 * then the driver is EMPTY, and whoever it was runs no more: the
	 * process has been reaped. */
	void (*gone)(void *ctx, int expected, const char *why);
};

/* Whether the guest's clock keeps time.  The strings are constants. */
struct driver_clock {
	const char *state;  /* "kept" or "loses"; NULL: unknown */
	const char *reason; /* why it loses; if kept, why the HPET and its like do, or "" */
	uint32_t loss_ppm;  /* of the recent time */
};

/* What a backup's trials have found. */
struct driver_rehearsal {
	const char *no_start; /* why no new emulator can be started; valid until the next call */
	uint64_t untried_ms;  /* so long epochs have come since a trial last loaded one */
};

/* How the guest is paused.  The texts are valid until the next call. */
struct driver_pauses {
	const char *by;	    /* "library" or "qmp"; NULL: not known */
	const char *reason; /* why that is a slower way */
	uint64_t fallbacks; /* pauses that a busy device has kept from being short */
	const char *fallback_cause; /* the last such device */
};

enum driver_load {
	DRIVER_LOAD_WAITS, /* for an emulator */
	DRIVER_LOAD_RUNS,  /* from here on, the memory may differ from the primary's */
	DRIVER_LOAD_OVER,  /* loaded; or failed, see unfit(); or left to activate() */
};

struct driver;
struct driver_hotplug;

/* rc 0 with the size that the guest sees, or -errno with a line. */
typedef void (*driver_resized)(void *ctx, int rc, uint64_t bytes, const char *why);

/* No pointer in it is NULL.  A driver that lacks something names one of the functions at the end of
 * this file. */
struct driver_ops {
	/* ram() is a copy made of what the tracker reports: it cannot show what that misses. */
	bool copies_ram;
	/* These do something: changes(), recover(), resize_disk(), `hotplug`. */
	bool hears_changes, recovers, resizes, plugs;
	/* The guest outlives a crash of remusd, by a keeper (keeper.h). */
	bool outlives;

	const char *name; /* "qemu", "xen", "fake" */

	/* 0, or -errno with a line in `err`.  `cfg` must outlive the driver.
	 * Starts nothing. */
	int (*create)(struct driver **out, const struct vm_config *cfg,
		      qb_loop_t *loop, const struct driver_events *ev,
		      void *ctx, char *err, size_t err_bytes);

	/* EMPTY: boot the guest from its configuration.  `net_fd` has the
	 * gate's guest_fd() for each card of the definition (vm_config.h), in
	 * its order; NULL: the gate needs none.  The driver takes no ownership
	 * of them, and copies the numbers.
	 * -> running().  0, or -errno with a line in `err` (then no event). */
	int (*boot)(struct driver *d, const int *net_fd, char *err,
		    size_t err_bytes);

	/* EMPTY: get everything ready to take over.  -> standby().  If what
	 * was made ready dies before activate(), gone(expected 0) comes. */
	int (*standby)(struct driver *d, const int *net_fd, char *err,
		       size_t err_bytes);

	/* Guest RAM: npages() * REMUS_PAGE_SIZE bytes, page-aligned; valid
	 * from the running/standby event to gone.  Written by us only in
	 * STANDBY.  NULL when there is none.  Fetch it anew after each of these
	 * events; in RUNNING and SUSPENDED it may be a copy that track_start()
	 * and collect() bring up to date (tracker.h, view()), so copy pages
	 * only after a collect() reported them. */
	uint8_t *(*ram)(struct driver *d);
	uint64_t (*npages)(struct driver *d);

	/* RUNNING or SUSPENDED: begin dirty tracking; everything written
	 * before counts as unknown.  See tracker.h for the contract. */
	int (*track_start)(struct driver *d, char *err, size_t err_bytes);
	/* OR the pages written since track_start() or the last collect().  Only after
	 * suspended() does it have to report them all; else some may be left to a later call. */
	int (*collect)(struct driver *d, struct page_bitmap *dirty);
	/* RUNNING, after track_start(): 1 when view and reports have caught up
	 * with the guest, so that a suspend() now is a short pause; 0: not yet,
	 * live passes are to go on; -errno with a line: no dirty tracking any
	 * more.  (Where the memory is mapped it is always 1; where it has to be
	 * copied, ram() is behind for a while, and pages that collect() has not
	 * reported are not there yet.) */
	int (*settled)(struct driver *d, char *err, size_t err_bytes);
	/* Name of the tracker in use; "none" before track_start(). */
	const char *(*tracker_name)(struct driver *d);
	/* Why no better one was chosen for the guest or the standby, or why it got no test writes;
	 * "": neither is so. */
	const char *(*tracker_reason)(struct driver *d);
	/* After track_start(): the tracker has missed a write; go on with another one, which is
	 * started.  ram() may be another one then.  It may take as long as copying the memory
	 * does.  0, or -errno with a line: nothing has changed. */
	int (*next_tracker)(struct driver *d, char *err, size_t err_bytes);

	/* RUNNING: stop the guest and save its device state.
	 * -> suspended(), then, if its rc was 0, -> device_state().  When
	 * either has rc < 0, the guest runs again or is gone.  -ETIME: the guest has to help,
	 * and does not; it may be waiting for its own held output.  -ENODEV, also as the result:
	 * the guest has lost its devices, and has no checkpoint until it is reset. */
	int (*suspend)(struct driver *d);
	/* The same for one checkpoint of many: the guest resumes at once, and its disks need no flush
	 * that it has not asked for. */
	int (*suspend_briefly)(struct driver *d);
	/* SUSPENDED, after device_state(): -> resumed(). */
	int (*resume)(struct driver *d);
	/* After suspended(): the guest may run as soon as its devices are saved.  The caller
	 * promises resume(), or kill(), inside device_state(rc 0).  No event. */
	void (*resume_ahead)(struct driver *d);
	/* Inside resumed(): the guest stood still for at most so long, by the hypervisor's own
	 * word, without the time that commands and answers took.  UINT64_MAX: not known. */
	uint64_t (*stood_us)(struct driver *d);
	/* Any state.  Leaves `out` as it is if nothing is known. */
	void (*pause_by)(struct driver *d, struct driver_pauses *out);

	/* While there is a guest, also in a pause: each vCPU is to run for `run_ppm` millionths of
	 * the time, in slices, with at most 3 ms between them; below 1 % with up to 100 ms.  No
	 * slice is shorter than the host can time, so a small share is exceeded.  Clocks and devices
	 * run on.  It takes effect within a millisecond, and lapses after
	 * DRIVER_SLOW_LAPSE_NS; a renewal costs no system call.  No event.  0, or -EOPNOTSUPP: this
	 * guest cannot be slowed. */
	int (*slow)(struct driver *d, uint32_t run_ppm);

	/* Any state; leaves `out` as it is without a guest, or if the driver does not know. */
	void (*clock)(struct driver *d, struct driver_clock *out);
	/* STANDBY, after committed(): an earlier remusd committed that epoch, `ns` ago. */
	void (*committed_ago)(struct driver *d, uint64_t ns);

	/* The definition names other programs to recover. */
	void (*recover)(struct driver *d);

	/* STANDBY: this page of ram() is about to change; npages(): any may, at any time
	 * until committed(). */
	void (*changes)(struct driver *d, gfn_t page);
	/* STANDBY: this epoch is what activate() would be asked for now: its
	 * device state (valid during the call), and the pages of ram() that may
	 * have changed since the driver cleared the bits, which it does with
	 * those it does not need to be told again.  For a driver that gets the
	 * guest ready while it waits.  Does not block; no event. */
	void (*committed)(struct driver *d, struct page_bitmap *changed,
			  const void *device_state, size_t bytes);

	/* STANDBY: run the guest from ram() and this device state (copied).
	 * -> running().  After -errno the driver is STANDBY as before. */
	int (*activate)(struct driver *d, const void *device_state,
			size_t bytes, char *err, size_t err_bytes);
	/* activate() is outstanding.  True: the guest has not run, the driver is STANDBY again, and
	 * no running() comes.  False: it is too late. */
	bool (*cancel_activate)(struct driver *d);

	/* SUSPENDED (after device_state()) or STANDBY: give the memory a name,
	 * in `path` of PATH_MAX bytes, under which it outlives this driver and
	 * this process.  What uses it goes on to do so.  `path` NULL: it is not
	 * to outlive it after all.  0, or -errno with a line; -EOPNOTSUPP:
	 * memory of this driver's cannot be kept; -EINPROGRESS, in STANDBY only: the memory is
	 * being copied, so call it again. */
	int (*keep)(struct driver *d, char *path, char *err, size_t err_bytes);
	/* EMPTY: ram() of standby() is this file, as keep() left it, from now
	 * on, and whatever becomes of the driver the file stays.  NULL, in any
	 * state: it is the driver's own now, and goes with its memory; the next
	 * one is blank.  0, -ENOMEM or -EOPNOTSUPP. */
	int (*use)(struct driver *d, const char *path);

	/* Before kill() of a guest that goes on at the other node: if standby() is the next to
	 * need memory, it gets this, as it is.  False: it always gets blank memory. */
	bool (*leave_memory)(struct driver *d);

	/* A guest is here, and is soon to be suspended for good and killed: do now, while it runs,
	 * what would make kill() slow.  `ours`: this process will exit too.  Checkpoints go on, and
	 * the guest may as well stay.  True: unmapped() comes within seconds of a look at the
	 * images, unless gone() does.
	 * False: there is nothing to wait for. */
	bool (*unmap_ahead)(struct driver *d, bool ours);

	/* RUNNING: make the network learn the guest's new place; best effort,
	 * no event. */
	void (*announce)(struct driver *d);

	/* RUNNING or SUSPENDED: ask the guest to power itself down, as the
	 * power button does; no event of its own.  It may take its time, or
	 * not listen; when it obeys, gone(expected 0) comes.  0, or -errno: it
	 * cannot be asked. */
	int (*powerdown)(struct driver *d);

	/* RUNNING: none of its processors works just now, nor waits for one of the host's.
	 * False when that is not known. */
	bool (*idle)(struct driver *d);

	/* RUNNING or SUSPENDED: press the reset button, when it runs.  -> was_reset(); other
	 * calls may be outstanding.  0, or -errno; -EOPNOTSUPP: a reset would end the guest. */
	int (*reset)(struct driver *d);

	/* Any state: the guest is suspended to RAM. */
	bool (*sleeps)(struct driver *d);
	/* RUNNING or SUSPENDED: wake it, when it runs; no event.  0 or -errno. */
	int (*wake)(struct driver *d);

	/* Any state: the backup has committed an epoch on the present connection; false also if there
	 * is none.  What a backup needs only once can be left out of the device states meanwhile. */
	void (*peer_has_epoch)(struct driver *d, bool has);

	/* While there is a guest: it is to see cfg->disk[disk] with this size, for which the store has
	 * room; 0: it is only measured.  0, then `done`, unless the guest ends first.  -EAGAIN: not
	 * now; -EMEDIUMTYPE: not this image. */
	int (*resize_disk)(struct driver *d, unsigned int disk, uint64_t bytes, driver_resized done,
			   void *ctx);

	/* End the guest for good, in bounded time. -> gone(expected 1).
	 * EMPTY: gone() comes all the same.  The permit is for COPY_GUEST after running(), and for
	 * COPY_CHECKPOINT before; driver_kill() has checked it. */
	void (*kill)(struct driver *d, const struct discard_permit *permit);
	/* Any state: what the guest, or a call that ends in an event, has been waiting for since a
	 * second or more, to follow "waits for"; valid until the next call.  "": nothing. */
	const char *(*waits_for)(struct driver *d);

	/* 16 bytes that are equal on two nodes when a guest of one can go on at
	 * the other: emulator version, machine and devices.  Two nodes that
	 * both have a machine() compare that instead. */
	void (*fingerprint)(struct driver *d, uint8_t out[16]);
	/* machine_id.h; 0: the fingerprint is all there is. */
	uint64_t (*machine)(struct driver *d);
	/* The digest of machine(), if there is one, covers the host's CPUID bits, also those that no
	 * guest sees and that a BIOS setting changes; version 0.4.0 compares it, so it stays.  This
	 * one has no feature: those that the guest sees are compared by name (qemu_cpu.h). */
	uint64_t (*seen)(struct driver *d);

	/* STANDBY: why activate() would fail, as far as it was tried out with
	 * what committed() told; one line, valid until the next call of any
	 * kind.  "": nothing is known against it.  The epoch is worth keeping
	 * all the same. */
	const char *(*unfit)(struct driver *d);
	/* STANDBY, once a second.  Leaves `out` as it is if the driver makes no trials. */
	void (*rehearse)(struct driver *d, struct driver_rehearsal *out);
	/* Any state: a trial has loaded a checkpoint of this guest, or the driver makes none.  Until
	 * then each call advances the trial, with what committed() last told; NULL: not now. */
	bool (*is_tried)(struct driver *d, const void *device_state, size_t bytes);
	/* STANDBY, in a handover, again until DRIVER_LOAD_OVER: the emulator loads what committed()
	 * last told, and stays paused.  It does not touch the disks.  activate() then only resumes the
	 * guest; another committed() undoes the load. */
	enum driver_load (*load_ahead)(struct driver *d, const void *device_state, size_t bytes);
	/* In any state: a part of the guest that no checkpoint carries, or for which that is not
	 * checked, as a line that is valid until the next call.  "": there is none. */
	const char *(*unreplicated)(struct driver *d);
	/* Likewise: what the running guest lost when it was resumed here. */
	const char *(*unrestored)(struct driver *d);

	const struct driver_hotplug *hotplug; /* driver_hotplug.h */

	/* remusd calls it only when the driver is EMPTY.  Else it ends the guest at once; no event. */
	void (*destroy)(struct driver *d);
};

extern const struct driver_ops driver_qemu_ops;
extern const struct driver_ops driver_fake_ops;
/* In a build with libxenlight only. */
extern const struct driver_ops driver_xen_ops;

const struct driver_ops *driver_find(const char *name);

/* settled() and committed() of drivers whose ram() is mapped by the guest: what
 * is there is there, and is read in activate(). */
int driver_mapped_settled(struct driver *d, char *err, size_t err_bytes);
void driver_mapped_committed(struct driver *d, struct page_bitmap *changed,
			     const void *device_state, size_t bytes);

/* The members of a driver that cannot, or does not know. */
void driver_no_action(struct driver *d);
bool driver_never(struct driver *d);
const char *driver_no_reason(struct driver *d); /* "" */
uint64_t driver_no_machine(struct driver *d);
uint64_t driver_no_stood_us(struct driver *d);
void driver_no_pause_by(struct driver *d, struct driver_pauses *out);
bool driver_no_trial(struct driver *d, const void *device_state, size_t bytes);
enum driver_load driver_no_load_ahead(struct driver *d, const void *device_state, size_t bytes);
void driver_no_clock(struct driver *d, struct driver_clock *out);
void driver_no_rehearsal(struct driver *d, struct driver_rehearsal *out);
int driver_no_wake(struct driver *d);
void driver_no_peer(struct driver *d, bool has);
void driver_ignores(struct driver *d, uint64_t value); /* committed_ago(), changes() */
int driver_no_slow(struct driver *d, uint32_t run_ppm);
bool driver_no_unmap(struct driver *d, bool ours);
int driver_no_resize(struct driver *d, unsigned int disk, uint64_t bytes, driver_resized done,
		     void *ctx);
extern const struct driver_hotplug driver_no_hotplug;

#endif
