/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * driver_qemu_priv.h - what the parts of driver_qemu.c share; nobody else
 * includes it.
 *
 *   driver_qemu.c          the end, events, what the ops are
 *   driver_qemu_trouble.c  errors and timeouts: who is killed, and who is waited for
 *   driver_qemu_pause.c    checkpoints
 *   driver_qemu_direct.c   the same without QMP
 *   driver_qemu_slow.c     slowing the vCPUs
 *   driver_qemu_unmap.c    dropping page tables ahead of QEMU's exit
 *   driver_qemu_host.c     what QEMU is here: fingerprint, machine_id.h
 *   driver_qemu_hardware.c what each new QEMU says of the guest's hardware
 *   driver_qemu_hotplug.c  devices that come and go
 *   driver_qemu_start.c    boot and standby: QEMU started, and ready
 *   driver_qemu_survey.c   the files that are read before that
 *   driver_qemu_recover.c  remus-recovery beside the guest
 *   driver_qemu_extras.c   UEFI firmware and the generation ID go with the guest
 *   driver_qemu_restore.c  so do the ROMs of its cards, and its VLAN filters
 *   driver_qemu_sleep.c    a guest that is suspended to RAM
 *   driver_qemu_screen.c   the guest's screen
 *   driver_qemu_standby.c  the emulator that waits is the guest's; taking over
 *   driver_qemu_rehearsal.c  trials of that
 */
#ifndef REMUS_DRIVER_QEMU_PRIV_H
#define REMUS_DRIVER_QEMU_PRIV_H

#include "driver.h"
#include "loop.h"
#include "arrival.h"
#include "qemu_blocks.h"
#include "qemu_clock.h"
#include "qemu_devices.h"
#include "qemu_extras.h"
#include "qemu_files.h"
#include "qemu_idle.h"
#include "qemu_images.h"
#include "qemu_load.h"
#include "qemu_plug.h"
#include "qemu_process.h"
#include "qemu_program.h"
#include "qemu_recover.h"
#include "qemu_resize.h"
#include "qemu_stream.h"
#include "qemu_survey.h"
#include "qemu_synic.h"
#include "qemu_tpm.h"
#include "qemu_trial.h"
#include "qemu_uefi_copy.h"
#include "qmp.h"
#include "rpc.h"
#include "tracker_audit.h"
#include "tracker_observer.h"
#include "vm_config.h"

#define COMMAND_MS 10000

enum qemu_state {
	QEMU_EMPTY = 0,
	QEMU_BOOTING,
	QEMU_RUNNING,
	QEMU_STOPPING,	 /* stop and save are on their way */
	QEMU_SAVING,	 /* stopped; the save is on its way */
	QEMU_NOT_SAVED,	 /* the save failed: going on */
	QEMU_SUSPENDED,
	QEMU_RESUMING,
	QEMU_PREPARING,	 /* standby() */
	QEMU_STANDBY,
	QEMU_REPLACING,	 /* as STANDBY, but the emulator is being ended, */
	QEMU_RESTARTING, /* or another one started over the same memory, */
	QEMU_BARE,	 /* or none could be: again after d->standby.delay_ms */
	QEMU_ACTIVATING,
};

/* What QEMU is on this host: from create() to destroy(). */
struct qemu_host {
	bool kvm;
	bool audits; /* each pause */
	const char *preload; /* libremus-track.so; NULL: it is not there */
	uint8_t fingerprint[16];
	uint64_t digest, seen;
	struct qemu_program program;
	unsigned int upgrades;	     /* so often `program` has changed */
	bool doubted;		     /* a start has failed since it was probed */
	struct qemu_prober *prober;  /* NULL: not needed yet */
	uint64_t probe_ns;	     /* not before */
	char firmware_path[PATH_MAX]; /* "": not found */
	int no_recovery;	      /* qemu_recover_find_program() */
	char own_machine[VM_MACHINE_BYTES]; /* what "q35" or "pc" means to it; "": not known yet */
};

/* One guest, running or waited for: from boot() or standby() until free_all() zeroes it. */
struct qemu_guest {
	bool by_kill;		   /* kill() was called */
	struct qemu_blocks blocks; /* in the RAM file, behind the main memory */
	char unreplicated[256];	   /* why they are not all; "" */
	bool self_contained;	   /* it uses no file beside its images */
	bool have_net;		   /* the gate gave these, one for each card */
	int net_fd[VM_NICS_MAX];
	/* Type of the machine that is here, or is to be.  It belongs to the
	 * guest from its boot on, and goes with it from host to host. */
	char machine[VM_MACHINE_BYTES];
	struct qemu_tail tail; /* without a machine: none is sent */
	struct qemu_clock clock;
	/* What it was booted with, packed, and its ROMs: goes with it, too.  NULL: unknown. */
	uint8_t *firmware;
	size_t firmware_bytes;
	struct uefi_copy uefi;
	bool uefi_warned;
	bool peer_has_epoch; /* driver_ops.peer_has_epoch */
	struct qemu_genid genid;
	struct {
		struct qemu_cpu here;	/* as the last emulator has it */
		struct qemu_cpu hidden; /* by its command line */
		struct qemu_cpu guest;	/* of a standby: as the last device state has it */
		bool cannot_hide;	/* QEMU has refused that */
	} cpu;
};

/* The same guest until it runs, when qemu_standby_free() zeroes this. */
struct qemu_standby {
	uint8_t *firmware; /* this host's, for a guest whose state brings none;
			      NULL: that will not outlive a reset */
	size_t firmware_bytes;
	uint8_t *wanted;   /* activate(): what to load */
	size_t wanted_bytes;
	bool arrives;	   /* boot(): `wanted` is of arrival.h, and no last copy */
	bool let_go;	   /* `cont` is sent: the memory is an epoch's no more */
	bool committed;	   /* until then it is */
	uint32_t delay_ms; /* before the next emulator, while they fail */
	unsigned int late_loads;
	struct qemu_rehearsal {
		struct qemu_trial *trial; /* NULL: none is under way */
		uint64_t due_ns;
		unsigned int failures; /* in a row */
		bool passed;	       /* the last one */
		bool ever_passed;
		bool without_virtio;   /* this one, or the next */
		uint64_t committed_ns, untried_ns;
		char no_start[256];
	} rehearsal;
	struct qemu_devices devices; /* of the checkpoint, if `devices_told` */
	bool devices_told;
	bool asleep; /* in the checkpoint */
	uint32_t uncached; /* likewise: rpc_page.uncached */
	char unfit[512];
	char cpu_lacks[256]; /* another reason to be unfit; "" */
};

/* `rc` and `err` are those of qemu_survey_make(). */
typedef void qemu_surveyed_fn(struct driver *d, struct qemu_survey *s, int rc, const char *err);

/* One QEMU process, until qemu_drop_emulator() zeroes it.  A standby may have many in turn. */
struct qemu_emulator {
	struct qemu_process *process; /* NULL also during the survey before its start */
	unsigned int upgrades; /* qemu_host's at its start */
	struct qemu_processors processors;
	struct qemu_tpm *tpm; /* NULL: none */
	struct qmp *qmp;
	struct rpc *rpc; /* to libremus-track.so; NULL: none */
	struct qemu_load load;
	enum { AHEAD_NO, AHEAD_LOADS, AHEAD_LOADED } ahead; /* driver_ops.load_ahead */
	uint64_t began_ns;	   /* of a standby's second one, or a later one */
	struct qemu_images images; /* as it was started; by qemu_view() */
	uint64_t images_ns;	   /* no look at them before */
	struct disk_job *survey, *plug_job;
	qemu_surveyed_fn *surveyed;
	char keep_refusal[512]; /* why no other QEMU could resume the guest; "" */
	struct qemu_resize resize;
	struct qemu_genid genid; /* these two as it was started */
	uint64_t uefi_digest;
	struct qemu_synic *synic; /* NULL: the guest has none */
	char *ram_list;		  /* qemu_ram_list.h, when it started; NULL: unknown */
	bool has_roms;		  /* of PCI cards, in that list */
	char would_lose[320];	  /* of the checkpoint of the last trial; "" */
	char lost[256];		  /* of the one that it has loaded; "" */
	bool roms_changed;	  /* since RPC_ROMS was posted */
	int console_fd1;	  /* a client of its console while it loads, plus 1; 0: none */
	struct qemu_sleep {
		bool asleep;	  /* by the last event */
		bool saved;	  /* when the devices were last saved */
		bool wake_wanted; /* when it runs again */
		bool waking;	  /* no pause before that is answered */
		struct loop_timer button; /* to press the power button once it is awake */
	} sleep;

	bool dying;	/* SIGKILL is sent; state is where it happened */
	bool off;	/* the guest was shut down before, or panicked */
	bool exits;	/* it has powered off, and QEMU is exiting by itself */
	bool reset_wanted; /* when it runs again */
	bool resetting;	/* it is on its way: no pause before it is done */
	char why[512];	/* of dying, or of QEMU_NOT_SAVED; "" */
	struct qemu_trouble {
		void (*again)(struct driver *d); /* the step that `timer` repeats */
		uint64_t asked_ns; /* when the last `stop` or `cont` was first asked for */
		bool halted;	   /* QEMU has stopped the guest by itself */
		bool broken;	   /* and can never resume it */
		char error[200];   /* of the step that is repeated; "" */
		char lost[200];	   /* why a monitor is closed for good; "" */
		char text[320];	   /* of waits_for() */
	} trouble;
	struct loop_timer timer; /* of QEMU_ACTIVATING, QEMU_BARE, or qemu_retry() */

	struct qmp *pause[QEMU_PAUSE_MONITORS];
	enum { SAVE_DUE, SAVE_ASKED, SAVE_ANSWERED } save; /* of this pause */
	int save_rc;
	bool cont_asked;
	bool halts; /* RPC_HALT is under way */
	uint64_t stop_us, resume_us; /* qmp_event_us() of the last STOP and RESUME */
	struct loop_soon hurry;
	struct {
		bool proven;
		unsigned int unequal_proofs;
		bool now;		  /* the last pause, or this one, is the library's */
		bool brief; /* this pause may be short */
		enum rpc_obstacle obstacle; /* to that, as last logged */
		/* that its calls make, and that are not read yet; ignored with recovery */
		unsigned int stop_events;
		char why_not[128];	  /* it has failed; "" */
		char unqualified[160];	  /* why this series has no short pauses; "" */
		char fallback_cause[RPC_CAUSE_BYTES];
	} direct;
	struct {
		uint64_t until_ns; /* 0: not slowed */
		bool call_due;
		int rc; /* < 0: it cannot */
	} slow;
	struct qemu_unmap {
		struct loop_timer limit;  /* armed while it is under way */
		bool awaits_survey;	  /* before that */
		bool ours;		  /* remusd's mapping too */
		uint64_t qemu_at, our_at; /* offsets of this pass */
		uint64_t pass_bytes;	  /* mapped when it began */
	} unmap;

	struct qemu_hotplug {
		struct qemu_devices has;
		struct qemu_devices open;   /* those whose disk or socket it may have open */
		struct qemu_devices paused; /* `has` when the last pause began */
		bool stale; /* of a standby: the configuration has changed since it started */
		/* of a plug or unplug */
		driver_plugged_fn *done; /* NULL: none is under way */
		void *ctx;
		struct driver_device device;
		struct qemu_plug steps;
		unsigned int next, plugs;
		bool sent; /* the step `next` */
		int fd;
		uint64_t hold_until_ns;
		char why[512]; /* it has failed; "" */
		struct loop_soon soon;
	} hotplug;

	const struct tracker_ops *tracker_ops; /* NULL: not attached */
	struct tracker *tracker;
	char tracker_reason[512]; /* what tracker_attach() said */
	struct tracker_observer observer;
	struct tracker_audit audit;
	bool tracking;

	struct loop_timer screen_timer; /* until the screen can listen */
	uint64_t screen_wait_ns; /* before the next try; 0: none has failed */
	struct disk_job *password_job;
	struct qemu_recover *recover; /* NULL: it was never wanted */
	bool stub;		      /* QEMU's debugging stub is on, or will be */
	struct loop_soon turn;	      /* STOPPING: `stop` is to be sent in our turn */
	bool stop_asked;	      /* since the last RESUME, or end of a short pause */
	uint64_t stands_ns;	      /* since when, for whatever reason; 0: it runs */
	uint64_t stopped_ns;	      /* when, by a fault or an error; 0: it runs */
	struct loop_timer stopped_timer; /* to look which it was */
};

struct driver {
	const struct vm_config *cfg;
	qb_loop_t *loop;
	const struct driver_events *ev;
	void *ctx;
	enum qemu_state state;
	struct qemu_host host;
	struct qemu_guest guest;
	struct qemu_standby standby;
	struct qemu_emulator qemu;

	struct qemu_files files;
	bool leaves_memory;	  /* `files` outlive this guest, for the next standby */
	char *kept;		  /* RAM file for the next standby; NULL: a blank one */
	struct vm_config view;	  /* of qemu_view() */
	char unknown_device[256]; /* of qemu_unknown_device() */
	struct qemu_caller *caller; /* while boot() or standby() has not returned */
	struct loop_soon soon;	  /* gone() of a kill() when EMPTY */
};

/* The guest runs here, or is in a pause. */
static inline bool qemu_runs(const struct driver *d)
{
	return d->state >= QEMU_RUNNING && d->state <= QEMU_RESUMING;
}

/* ---- driver_qemu.c ---- */

extern const struct qmp_ops qemu_qmp_ops;
/* For the qmp_ops of every monitor.  Each is told that the guest has ended, and they are read
 * in any order: one that did not listen would take what follows, a STOP or QEMU's exit, for
 * a crash. */
void qemu_on_last_event(void *ctx, const char *name, const json_t *data);
/* No QEMU runs.  Frees the memory, unless it is a checkpoint and kill() was not called. */
void qemu_teardown(struct driver *d);
/* The emulator, but not the memory. */
void qemu_drop_emulator(struct driver *d);
/* The process has been reaped. */
void qemu_on_ended(void *ctx, const char *how);
/* Takes over `args`. */
int qemu_command(struct driver *d, const char *name, json_t *args,
		 qmp_answer_fn fn, uint32_t timeout_ms);
/* The guest is about to run: this goes behind each of its states.  Before
 * qemu_standby_free().  False: this attempt to run it is given up. */
[[nodiscard]] bool qemu_make_tail(struct driver *d);
/* The emulator's memory, as trackers want it described. */
void qemu_target(const struct driver *d, struct tracker_target *out);
int qemu_attach_tracker(struct driver *d, char *err, size_t err_bytes);

/* ---- driver_qemu_trouble.c: driver_ops.waits_for ---- */

/* From `cont` on, the memory is no longer a checkpoint.  A guest that boots has done nothing yet. */
bool qemu_has_guest(const struct driver *d);
/* SIGKILL, if the permit allows it; the rest follows when the process has ended.  An empty `why`
 * leaves the reason to how the process ends and to its log. */
bool qemu_end(struct driver *d, const struct discard_permit *permit, const char *why);
/* This emulator is of no use.  It is killed only if no guest lives in it: then true. */
bool qemu_give_up(struct driver *d, const char *why);
/* Before the guest runs.  True, and qemu_give_up(), when rc < 0. */
bool qemu_failed(struct driver *d, int rc, const char *why);
/* The same if the command cannot be sent. */
void qemu_must_command(struct driver *d, const char *name, json_t *args, qmp_answer_fn fn);
/* The same for a command with arguments: NULL means that there was no memory for them. */
void qemu_must_call(struct driver *d, const char *name, json_t *args, qmp_answer_fn fn);
/* A step has failed while there is a guest: `again` is called after a moment. */
void qemu_retry(struct driver *d, void (*again)(struct driver *d), const char *why);
/* RUNNING: QEMU has stopped the guest although nobody asked it to. */
void qemu_halted(struct driver *d);
const char *qemu_waits_for(struct driver *d);
/* For the qmp_ops of every monitor. */
void qemu_on_closed(void *ctx, int rc, const char *why);
bool qemu_is_patient(void *ctx);

/* ---- driver_qemu_pause.c: driver_ops.suspend, .resume and .reset ---- */

int qemu_suspend(struct driver *d);
int qemu_suspend_briefly(struct driver *d);
int qemu_resume(struct driver *d);
void qemu_resume_ahead(struct driver *d);
uint64_t qemu_stood_us(struct driver *d);
int qemu_reset(struct driver *d);
void qemu_reset_is_over(struct driver *d, int rc, const char *why);
/* Our ends of the monitors' sockets, which it takes over.  0 or -errno. */
int qemu_pause_open(struct driver *d, int fd[QEMU_PAUSE_MONITORS], uint32_t ms);
void qemu_pause_close(struct driver *d);
void qemu_pause_arm(struct driver *d);
/* loop_soon() of d->qemu.hurry */
void qemu_hurry(void *data);
/* The answers to the three steps; each is a qmp_answer_fn. */
void qemu_pause_stopped(void *ctx, int rc, const json_t *value, const char *why);
void qemu_pause_saved(void *ctx, int rc, const json_t *value, const char *why);
void qemu_pause_resumed(void *ctx, int rc, const json_t *value, const char *why);
/* STOPPING: begins the pause, after a failure or a delay. */
void qemu_pause_again(struct driver *d);

/* ---- driver_qemu_direct.c: driver_ops.pause_by ---- */

void qemu_pause_by(struct driver *d, struct driver_pauses *out);
/* Posts the stop and the save.  False: this pause is QMP's. */
bool qemu_direct_begin(struct driver *d);
/* A QEMU is about to start. */
void qemu_direct_note_series(struct driver *d);
/* Of any pause: the saved state may hold half a request. */
bool qemu_direct_undrained(const struct driver *d);
/* 0, or in SAVING -errno: call it again after the save. */
int qemu_direct_cont(struct driver *d);
bool qemu_direct_needs_proof(const struct driver *d);
/* The guest is stopped, and d->files.state has the `bytes` that QMP has saved. */
void qemu_direct_prove(struct driver *d, size_t bytes);

/* ---- driver_qemu_recover.c: driver_ops.recover ---- */

/* The guest runs: its programs are to be recovered, if any are named. */
void qemu_recover_begin(struct driver *d);
void qemu_recover_changed(struct driver *d);
/* The guest has stopped, or it runs again. */
void qemu_recover_stopped(struct driver *d, bool stopped);
void qemu_recover_after_short_pause(struct driver *d);
/* Perhaps at a fault.  Not for ever: nothing is to keep checkpoints away for good. */
bool qemu_recover_stands(const struct driver *d);
/* loop_soon() of d->qemu.turn */
void qemu_take_turn(void *data);

/* ---- driver_qemu_note.c ---- */

void qemu_note_files(struct driver *d);			       /* they are new, or gone */
void qemu_note_channels(struct driver *d, const int *monitor); /* NULL: they are gone */
void qemu_note_standby(void);
void qemu_note_guest(struct driver *d); /* before its first `cont` */
void qemu_note_firmware(const struct driver *d);
void qemu_note_arrived(void);
void qemu_note_devices(const struct driver *d);
void qemu_note_end(void);

/* ---- driver_qemu_slow.c ---- */

int qemu_slow(struct driver *d, uint32_t run_ppm);

/* ---- driver_qemu_unmap.c ---- */

bool qemu_unmap_ahead(struct driver *d, bool ours);
/* A pause is over. */
void qemu_unmap_resumed(struct driver *d);
/* QEMU may still drop page table entries. */
bool qemu_unmap_under_way(const struct driver *d);

/* ---- driver_qemu_screen.c ---- */

/* The guest runs: its screen is to listen.  Until the emulator is dropped. */
void qemu_show_screen(struct driver *d);

/* ---- driver_qemu_host.c ---- */

/* Once, from create(): fills in d->host. */
int qemu_look_around(struct driver *d, char *err, size_t err_bytes);
/* Takes the program and the BIOS from a survey of more than the images. */
void qemu_learn_host(struct driver *d, struct qemu_survey *s);
/* Probes a standby's QEMU again if it may be another one by now: to be called again and again. */
void qemu_look_beside(struct driver *d);
void qemu_host_free(struct driver *d);
void qemu_get_fingerprint(struct driver *d, uint8_t out[16]);
uint64_t qemu_machine(struct driver *d);
uint64_t qemu_seen(struct driver *d);
/* False: machine type `type` is newer than the emulator here.  One that is so old
 * that it was taken out of QEMU is refused by QEMU. */
bool qemu_has_machine(const struct driver *d, const char *type);

/* ---- driver_qemu_hardware.c: driver_ops.unreplicated ---- */

/* The machine is built.  qemu_ask_type() follows the last answer. */
void qemu_ask_hardware(struct driver *d);
const char *qemu_unreplicated(struct driver *d);
/* Before the first emulator of a guest or standby. */
void qemu_reset_cpu(struct driver *d);
/* A standby learns the guest's CPU from a device state. */
void qemu_learn_cpu(struct driver *d, const void *device_state, size_t bytes);
/* STANDBY, with the right machine type.  True: the emulator is to be restarted, with other
 * features hidden. */
bool qemu_needs_other_cpu(struct driver *d);
/* A standby's emulator has exited, for this reason. */
void qemu_cpu_emulator_ended(struct driver *d, const char *why);

/* ---- driver_qemu_hotplug.c ---- */

extern const struct driver_hotplug qemu_hotplug_ops;
/* The configuration with only the devices that this emulator has. */
const struct vm_config *qemu_view(struct driver *d);
/* Before an emulator starts. */
void qemu_choose_devices(struct driver *d);
/* Before the guest runs: it lacks the CDs that its QEMU could not be given. */
void qemu_drop_missing_cds(struct driver *d);
void qemu_unplug_links(struct driver *d); /* of a running guest's NICs with link=down */
/* A standby learns the guest's devices from a device state. */
void qemu_learn_devices(struct driver *d, const void *device_state, size_t bytes);
/* STANDBY.  True: the emulator is to be restarted. */
bool qemu_needs_other_devices(struct driver *d);
/* Why a standby cannot build the guest's devices; "". */
const char *qemu_unknown_device(struct driver *d);
/* RUNNING.  True: a pause is to begin now, and gets the present devices. */
bool qemu_hotplug_allows_pause(struct driver *d);
/* After each pause, and loop_soon() of d->qemu.hotplug.soon. */
void qemu_hotplug_go_on(void *data);
void qemu_hotplug_cancel(struct driver *d);
void qemu_on_device_deleted(struct driver *d, const json_t *data);

/* ---- driver_qemu_start.c: driver_ops.boot and .standby ---- */

void qemu_ask_type(struct driver *d);
int qemu_boot(struct driver *d, const int *net_fd, char *err, size_t err_bytes);
int qemu_standby(struct driver *d, const int *net_fd, char *err,
		 size_t err_bytes);
/* An emulator of machine type d->guest.machine over the memory that is there. */
void qemu_start_words(struct driver *d, struct qemu_start *out);
int qemu_start_emulator(struct driver *d, const struct qemu_survey *survey, bool incoming,
			char *err, size_t err_bytes);

/* ---- driver_qemu_survey.c ---- */

/* Of the disks of qemu_view().  It cancels a survey under way.  `then` may be called from in here. */
void qemu_survey(struct driver *d, enum qemu_survey_scope scope, enum qemu_images_stage stage,
		 qemu_surveyed_fn *then);

/* ---- driver_qemu_extras.c ---- */

/* Before the first emulator of a guest or standby.  0, or -errno with a line. */
int qemu_extras_begin(struct driver *d, const struct qemu_survey *s, char *err, size_t err_bytes);
/* Before each emulator. */
void qemu_note_extras(struct driver *d);
void qemu_peer_has_epoch(struct driver *d, bool has);
/* Puts them after `bytes` of a device state that has the room, and returns the bytes of both. */
size_t qemu_extras_room(const struct driver *d);
size_t qemu_put_extras(struct driver *d, uint8_t *state, size_t bytes);
void qemu_learn_extras(struct driver *d, const void *device_state, size_t bytes);
/* STANDBY.  True: the emulator is to be restarted. */
bool qemu_needs_other_extras(const struct driver *d);

/* ---- driver_qemu_restore.c ---- */

/* The guest has begun to run, or a card has come or gone. */
void qemu_fetch_roms(struct driver *d);
/* A trial is about to load `stream`, which qemu_stream_make() has made. */
void qemu_foresee_loss(struct driver *d, const uint8_t *stream, size_t bytes);
/* What a standby's QEMU would lose of the guest; "". */
const char *qemu_would_lose(const struct driver *d);
const char *qemu_unrestored(struct driver *d);
/* d->standby.wanted is about to be loaded. */
void qemu_hand_over_rest(struct driver *d);

/* ---- driver_qemu_sleep.c: driver_ops.sleeps, .wake and .powerdown ---- */

bool qemu_sleeps(struct driver *d);
int qemu_wake(struct driver *d);
int qemu_powerdown(struct driver *d);
/* What an event says of sleep; `before` if nothing. */
bool qemu_sleeps_after(const char *event, bool before);
void qemu_note_sleep(struct driver *d, bool asleep);
/* A standby is about to load its guest. */
void qemu_load_sleep(struct driver *d);
/* The guest sleeps, and only the library can pause it. */
bool qemu_sleep_needs_library(const struct driver *d);

/* ---- driver_qemu_rehearsal.c ---- */

void qemu_rehearse(struct driver *d, struct driver_rehearsal *out);
bool qemu_is_tried(struct driver *d, const void *device_state, size_t bytes);
/* STANDBY, with an emulator of the right type. */
void qemu_rehearsal_committed(struct driver *d, const void *device_state, size_t bytes);
/* Something has changed: the next trial is not to wait for its turn. */
void qemu_rehearsal_hurry(struct driver *d);
void qemu_rehearsal_cancel(struct driver *d);

/* ---- driver_qemu_standby.c: driver_ops.committed, .activate, .unfit ---- */

void qemu_committed(struct driver *d, struct page_bitmap *changed,
		    const void *device_state, size_t bytes);
int qemu_activate(struct driver *d, const void *device_state, size_t bytes,
		  char *err, size_t err_bytes);
bool qemu_cancel_activate(struct driver *d);
enum driver_load qemu_load_ahead(struct driver *d, const void *device_state, size_t bytes);
const char *qemu_unfit(struct driver *d);
bool qemu_holds_epoch(const struct driver *d);
/* BOOTING: the emulator is ready for a guest that arrives. */
void qemu_arrive(struct driver *d);
/* RESTARTING: it is ready. */
void qemu_restarted(struct driver *d);
/* The process has ended.  True: dealt with, the driver keeps the memory. */
bool qemu_standby_ended(struct driver *d, const char *why);
/* ACTIVATING: how far the emulator is with the state. */
void qemu_on_migration(struct driver *d, const json_t *data);
/* ACTIVATING: the guest runs. */
void qemu_activated(struct driver *d);
void qemu_leave_console(struct driver *d);
/* What a standby has beside the files. */
void qemu_standby_free(struct driver *d);

#endif
