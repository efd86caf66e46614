/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * driver_qemu_start.c - QEMU is started, as a guest that boots or as a standby
 * that waits for an epoch to go on from, and followed until it is ready.
 */
#include <errno.h>
#include <qb/qblog.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "driver_qemu_priv.h"
#include "qemu_nics.h"
#include "tracker_log.h"
#include "sandbox.h"
#include "util.h"

#define START_MS 30000 /* and per GiB, for which pages must be zeroed: */
#define START_MS_PER_GIB 15000

static void on_booted(void *ctx, int rc, __attribute__((unused))
		      const json_t *value, const char *why)
{
	struct driver *d = ctx;

	if (qemu_failed(d, rc, why))
		return;
	d->state = QEMU_RUNNING;
	qemu_standby_free(d);
	qemu_fetch_roms(d);
	qemu_show_screen(d);
	qemu_unplug_links(d);
	qemu_recover_begin(d);
	qemu_pause_arm(d);
	d->ev->running(d->ctx, 0, "");
}

static void emulator_ready(struct driver *d)
{
	char err[300];
	bool boot = d->state == QEMU_BOOTING;
	struct tracker_target t;

	/* QEMU drops root before its main loop runs a command: os_setup_post(). */
	sandbox_inspect(SANDBOX_QEMU, qemu_process_pid(d->qemu.process));
	qemu_tpm_inspect(d->qemu.tpm);
	qemu_target(d, &t);
	if (qemu_blocks_check(&d->guest.blocks, &t, err, sizeof(err)) < 0) {
		qemu_give_up(d, err);
		return;
	}

	/* Now, so that ram() does not change while the guest runs.  A standby
	 * can do its work without. */
	if (qemu_attach_tracker(d, err, sizeof(err)) < 0) {
		if (boot) {
			qemu_give_up(d, err);
			return;
		}
		qb_log(LOG_WARNING, "%s: %s", d->cfg->name, err);
	}
	if (d->standby.arrives) {
		qemu_arrive(d);
	} else if (boot) {
		if (!qemu_make_tail(d))
			return;
		qemu_drop_missing_cds(d);
		qemu_note_guest(d);
		qemu_must_command(d, "cont", NULL, on_booted);
	} else if (d->state == QEMU_RESTARTING) {
		qemu_restarted(d);
	} else {
		d->state = QEMU_STANDBY;
		d->ev->standby(d->ctx, 0, "");
	}
}

static void on_events(void *ctx, int rc, __attribute__((unused))
		      const json_t *value, const char *why)
{
	if (!qemu_failed(ctx, rc, why))
		emulator_ready(ctx);
}

/* "pc-q35-7.2-machine": the versioned type, whatever it was called by. */
static void on_type(void *ctx, int rc, const json_t *value, const char *why)
{
	struct driver *d = ctx;
	const char *type = rc < 0 ? NULL : json_string_value(value);
	size_t n = type == NULL ? 0 : strlen(type);

	if (d->guest.machine[0] == '\0') {
		if (n > 8 && n - 8 < sizeof(d->guest.machine) &&
		    strcmp(type + n - 8, "-machine") == 0)
			snprintf(d->guest.machine, sizeof(d->guest.machine), "%.*s", (int)n - 8,
				 type);
		else
			qb_log(LOG_WARNING, "%s: QEMU does not report its machine type: %s",
			       d->cfg->name, why);
		strcpy(d->host.own_machine, d->guest.machine);
	}
	if (d->state == QEMU_BOOTING && !d->standby.arrives)
		emulator_ready(d);
	else /* it is to say when a state is loaded, and to leave the disks alone until `cont` */
		qemu_must_call(d, "migrate-set-capabilities",
			       json_pack("{s:[{s:s, s:b}, {s:s, s:b}]}", "capabilities",
					 "capability", "events", "state", 1,
					 "capability", "late-block-activate", "state", 1),
			       on_events);
}

void qemu_ask_type(struct driver *d)
{
	qemu_must_call(d, "qom-get",
		       json_pack("{s:s, s:s}", "path", "/machine", "property", "type"),
		       on_type);
}

/* A header may have changed between our look and QEMU's. */
static void on_nodes(void *ctx, int rc, const json_t *value, const char *why)
{
	struct driver *d = ctx;
	char err[512];

	if (qemu_failed(d, rc, why))
		return;
	if (qemu_images_verify(qemu_view(d), &d->qemu.images, value, err, sizeof(err)) < 0)
		qemu_give_up(d, err);
	else
		qemu_ask_hardware(d);
}

/* qmp_capabilities is answered: the machine is built and RAM is mapped. */
static void on_ready(void *ctx, int rc, __attribute__((unused))
		     const json_t *value, const char *why)
{
	struct driver *d = ctx;

	if (qemu_failed(d, rc, why))
		return;
	if (qemu_images_qcow2(d->cfg))
		qemu_must_call(d, "query-named-block-nodes", json_pack("{s:b}", "flat", 1),
			       on_nodes);
	else
		qemu_ask_hardware(d);
}

static bool may_use_page_tables(const struct vm_config *cfg)
{
	return cfg->tracker == NULL || strcmp(cfg->tracker, "compare") != 0;
}

static void ask_for_log(const struct driver *d)
{
	const uint64_t pages[LOG_PARTS] = {
		[LOG_MAIN] = d->cfg->memory_bytes >> REMUS_PAGE_SHIFT,
		[LOG_SCREEN] = vm_config_vram_bytes(d->cfg) >> REMUS_PAGE_SHIFT,
		[LOG_FLASH] = qemu_blocks_flash(&d->guest.blocks) >> REMUS_PAGE_SHIFT,
	};

	tracker_log_ask(d->qemu.rpc, d->cfg->tracker, pages);
}

static int start_tpm(struct driver *d, int *qemu_fd, char *err, size_t err_bytes)
{
	struct qemu_start s;

	qemu_start_words(d, &s);
	return qemu_tpm_start(&d->qemu.tpm, d->loop, &s, qemu_fd, err, err_bytes);
}

static int spawn(struct driver *d, char **argv, bool boot, int qmp_fd,
		 const int pause_fd[QEMU_PAUSE_MONITORS], char *err, size_t err_bytes)
{
	const struct vm_config *cfg = d->cfg;
	struct qemu_nic_fds given = { 0 };
	char log[512], blocks[256];
	struct qemu_spawn s = {
		.loop = d->loop,
		.argv = argv,
		.ram_bytes = d->files.ram_bytes,
		.ram_dir = cfg->ram_dir,
		.preload = d->host.preload,
		.blocks = blocks,
		.track = may_use_page_tables(cfg),
		.boots = boot ? cfg : NULL,
		.outlives = true,
		.log_path = log,
		.ended = qemu_on_ended,
		.ctx = d,
	};
	int rc;

	qemu_blocks_env(&d->guest.blocks, QEMU_FD_RAM,
			d->state == QEMU_BOOTING ? BLOCKS_BOOT : BLOCKS_STANDBY, blocks, sizeof(blocks));
	memset(s.fd, -1, sizeof(s.fd));
	s.fd[QEMU_FD_QMP] = qmp_fd;
	s.fd[QEMU_FD_RAM] = d->files.ram_fd;
	s.fd[QEMU_FD_STATE] = d->files.state_fd;
	s.fd[QEMU_FD_LOAD] = d->qemu.load.qemu_end;
	for (int i = 0; i < QEMU_PAUSE_MONITORS; i++)
		s.fd[QEMU_FD_PAUSE + i] = pause_fd[i];
	for (unsigned int i = 0; d->guest.have_net && i < cfg->nics; i++)
		if (qemu_devices_has(&d->qemu.hotplug.has, cfg, driver_device_nth(cfg, i)))
			qemu_nic_pass(&given, &cfg->nic[i], d->guest.net_fd[i], s.fd);
	snprintf(log, sizeof(log), "%s/%s.qemu.log", cfg->run_dir, cfg->name);
	rc = qemu_clock_open(&d->guest.clock, d->host.kvm, &s.fd[QEMU_FD_CLOCK]);
	if (rc < 0)
		qb_log(LOG_WARNING, "%s: the guest's clock will lose time: cannot share a page with "
		       "QEMU: %s", cfg->name, strerror(-rc));
	rpc_close(d->qemu.rpc); /* of an emulator that could not be started */
	rc = rpc_open(&d->qemu.rpc, d->loop,
		      tracker_log_bulk_bytes(d->files.ram_bytes >> REMUS_PAGE_SHIFT),
		      &s.fd[QEMU_FD_RPC]);
	if (rc < 0)
		qb_log(LOG_WARNING, "%s: pauses will be longer: cannot open a channel to QEMU: %s",
		       cfg->name, strerror(-rc));
	ask_for_log(d);
	rc = start_tpm(d, &s.fd[QEMU_FD_TPM], err, err_bytes);
	if (rc == 0)
		rc = qemu_process_start(&d->qemu.process, &s, err, err_bytes);
	for (int i = QEMU_FD_CLOCK; i <= QEMU_FD_TPM; i++)
		if (s.fd[i] >= 0)
			close(s.fd[i]);
	return rc;
}

#define SOCKETS (1 + QEMU_PAUSE_MONITORS)

static void close_all(int fd[SOCKETS])
{
	for (int i = 0; i < SOCKETS; i++)
		if (fd[i] >= 0)
			close(fd[i]);
}

/* The monitors' sockets, first the one for everything. */
static int open_pairs(int ours[SOCKETS], int theirs[SOCKETS])
{
	int pair[2];

	memset(ours, -1, SOCKETS * sizeof(*ours));
	memset(theirs, -1, SOCKETS * sizeof(*theirs));
	for (int i = 0; i < SOCKETS; i++) {
		if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair) < 0)
			return -errno;
		ours[i] = pair[0];
		theirs[i] = pair[1];
	}
	return 0;
}

static int connect_monitors(struct driver *d, int ours[SOCKETS])
{
	uint32_t ms = START_MS + (uint32_t)(d->files.ram_bytes >> 30) *
		      START_MS_PER_GIB;
	int fd = ours[0], rc;

	ours[0] = -1; /* qmp_create() takes it over */
	rc = qmp_create(&d->qemu.qmp, d->loop, fd, &qemu_qmp_ops, d);
	if (rc == 0)
		rc = qemu_command(d, "qmp_capabilities", NULL, on_ready, ms);
	return rc < 0 ? rc : qemu_pause_open(d, ours + 1, ms);
}

static int spawn_and_connect(struct driver *d, char **argv, bool boot, char *err,
			     size_t err_bytes)
{
	int ours[SOCKETS], theirs[SOCKETS], rc;

	if (argv == NULL)
		return set_err(err, err_bytes, -ENOMEM, "out of memory");
	rc = open_pairs(ours, theirs);
	if (rc < 0)
		set_err(err, err_bytes, rc, "cannot create a control connection: %s",
			strerror(-rc));
	else
		rc = spawn(d, argv, boot, theirs[0], theirs + 1, err, err_bytes);
	close_all(theirs);
	qemu_load_given(&d->qemu.load);
	if (rc == 0) {
		qemu_note_channels(d, ours);
		rc = connect_monitors(d, ours);
		if (rc < 0)
			set_err(err, err_bytes, rc, "cannot talk to QEMU: %s", strerror(-rc));
	}
	close_all(ours);
	return rc;
}

void qemu_start_words(struct driver *d, struct qemu_start *out)
{
	*out = (struct qemu_start){
		.cfg = qemu_view(d),
		.machine = d->guest.machine[0] != '\0' ? d->guest.machine : NULL,
		.kvm = d->host.kvm,
		.sandbox = d->host.program.sandbox,
		.leave = d->host.program.leave,
		.version = d->host.program.version,
		.no_trim = d->host.program.no_trim,
		.tpm = qemu_tpm_device(d->cfg, d->host.program.version),
		.have_net = d->guest.have_net,
		.uefi = d->guest.uefi.digest != 0 ? d->guest.uefi.path : NULL,
		.genid = &d->guest.genid,
		.images = &d->qemu.images,
		.hidden = &d->guest.cpu.hidden,
		.flash_bytes = qemu_blocks_flash(&d->guest.blocks),
		.populate = tracker_wants_populated(d->cfg->tracker),
	};
}

static int take_images(struct driver *d, const struct qemu_survey *s, char *err, size_t err_bytes)
{
	d->qemu.images = s->images;
	d->qemu.images_ns = 0;
	if (s->stage == QEMU_IMAGES_RUN && d->qemu.images.refusal[0] != '\0')
		return set_err(err, err_bytes, -EMEDIUMTYPE, "%s", d->qemu.images.refusal);
	if (qemu_images_any(&d->qemu.images, QEMU_IMAGE_LINKED))
		qb_log(LOG_WARNING, "%s: the guest keeps its backing or data files, which are not "
		       "replicated; it will not boot with them again: see 'remusctl check %s'",
		       d->cfg->name, d->cfg->name);
	return 0;
}

int qemu_start_emulator(struct driver *d, const struct qemu_survey *survey, bool incoming,
			char *err, size_t err_bytes)
{
	struct qemu_start s;
	char **argv;
	int rc;

	d->qemu.upgrades = d->host.upgrades;
	qemu_direct_note_series(d);
	qemu_note_extras(d);
	rc = take_images(d, survey, err, err_bytes);
	if (rc < 0)
		return rc;
	qemu_start_words(d, &s);
	s.incoming = incoming;
	s.only_migratable = !incoming;
	if (incoming)
		rc = qemu_load_open(&d->qemu.load);
	if (rc < 0)
		return set_err(err, err_bytes, rc, "cannot create a pipe: %s",
			       strerror(-rc));
	argv = qemu_cmdline_build(&s);
	rc = spawn_and_connect(d, argv, !incoming, err, err_bytes);
	free(argv);
	return rc;
}

/* "": this QEMU's newest. */
static const char *wanted_machine(const struct driver *d)
{
	const char *type = d->cfg->machine;

	return type == NULL || strcmp(type, "q35") == 0 || strcmp(type, "pc") == 0 ? "" :
	       type;
}

static int cannot_arrive(const struct driver *d, int rc, char *err, size_t err_bytes)
{
	return set_err(err, err_bytes, rc, "cannot take the guest over from libvirt: %s: run "
		       "'remusctl adopt %s' again", strerror(-rc), d->cfg->name);
}

/* It keeps all CPU features that it has seen. */
static int expect_arrival(struct driver *d, char *err, size_t err_bytes)
{
	char *state = NULL;
	size_t bytes = 0;
	int rc = arrival_state(d->cfg, &state, &bytes);

	if (rc == 0)
		rc = qemu_stream_make(&d->standby.wanted, &d->standby.wanted_bytes, state, bytes,
				      NULL, 0);
	free(state);
	d->standby.arrives = true;
	d->guest.cpu.hidden.n = 0;
	return rc < 0 ? cannot_arrive(d, rc, err, err_bytes) : 0;
}

/* A guest boots in blank memory.  A standby takes what was kept, or what the last guest left.  The
 * standby before an arrival has no primary, and the host may lack memory for another copy. */
static int get_files(struct driver *d, bool standby, bool arrival, char *err, size_t err_bytes)
{
	const struct vm_config *cfg = d->cfg;
	uint64_t bytes = vm_config_image_bytes(cfg);
	bool left = d->leaves_memory;
	int rc;

	d->leaves_memory = false;
	if (left && standby && d->kept == NULL && d->files.ram_bytes == bytes)
		return 0;
	qemu_files_free(&d->files);
	if (arrival) {
		rc = qemu_files_take(&d->files, arrival_memory(cfg), bytes);
		if (rc == 0)
			rc = d->files.dir_fd = arrival_directory(cfg);
		return rc < 0 ? cannot_arrive(d, rc, err, err_bytes) : 0;
	}
	return qemu_files_create(&d->files, cfg->ram_dir, cfg->name, bytes,
				 standby ? d->kept : NULL, err, err_bytes);
}

static int start(struct driver *d, const struct qemu_survey *s, char *err, size_t err_bytes)
{
	bool arrival = d->kept == NULL && arrival_waits(d->cfg);
	enum qemu_state state = d->state;
	int rc;

	if (state == QEMU_BOOTING && !qemu_has_machine(d, wanted_machine(d)))
		return set_err(err, err_bytes, -EINVAL, "%s: machine = %s is "
			       "newer than QEMU %s here: choose one that both "
			       "nodes have", d->cfg->path, d->cfg->machine,
			       d->host.program.emulator);
	d->guest.blocks = s->blocks;
	rc = get_files(d, state == QEMU_PREPARING, arrival, err, err_bytes);
	if (rc < 0)
		return rc;
	qemu_note_files(d);
	if (state == QEMU_PREPARING)
		qemu_note_standby();
	/* A standby begins with it too, for its guest is most likely of that
	 * type; the first state tells. */
	if (qemu_has_machine(d, wanted_machine(d)))
		strcpy(d->guest.machine, wanted_machine(d));
	qemu_reset_cpu(d);
	rc = qemu_extras_begin(d, s, err, err_bytes);
	if (rc == 0 && arrival && state == QEMU_BOOTING)
		rc = expect_arrival(d, err, err_bytes);
	if (rc == 0)
		rc = qemu_start_emulator(d, s, state == QEMU_PREPARING || arrival, err, err_bytes);
	d->standby.committed = rc == 0 && state == QEMU_PREPARING && d->kept != NULL;
	return rc;
}

struct qemu_caller {
	int rc;
	char *err;
	size_t err_bytes;
};

/* No event may come from inside boot() or standby(). */
static void fail_to_start(struct driver *d, int rc, const char *why)
{
	bool boot = d->state == QEMU_BOOTING;

	qemu_teardown(d);
	if (d->caller != NULL)
		d->caller->rc = set_err(d->caller->err, d->caller->err_bytes, rc, "%s", why);
	else if (boot)
		d->ev->running(d->ctx, rc, why);
	else
		d->ev->standby(d->ctx, rc, why);
}

static void on_survey(struct driver *d, struct qemu_survey *s, int rc, const char *why)
{
	char err[512];

	if (d->qemu.hotplug.stale) {
		qemu_choose_devices(d);
		qemu_survey(d, s->scope, s->stage, on_survey);
		return;
	}
	qemu_learn_host(d, s);
	if (rc < 0)
		fail_to_start(d, rc, why);
	else if ((rc = start(d, s, err, sizeof(err))) < 0)
		fail_to_start(d, rc, err);
}

static int begin(struct driver *d, const int *net_fd, enum qemu_state state, char *err,
		 size_t err_bytes)
{
	struct qemu_caller caller = { 0, err, err_bytes };

	if (d->state != QEMU_EMPTY)
		return set_err(err, err_bytes, -EBUSY, "a guest already exists here");
	d->state = state;
	d->guest.self_contained = true; /* until a device state says otherwise */
	d->guest.have_net = net_fd != NULL;
	if (d->guest.have_net)
		memcpy(d->guest.net_fd, net_fd, d->cfg->nics * sizeof(*net_fd));
	qemu_choose_devices(d);
	d->caller = &caller;
	if (state == QEMU_BOOTING)
		qemu_survey(d, SURVEY_BOOT, QEMU_IMAGES_RUN, on_survey);
	else
		qemu_survey(d, SURVEY_STANDBY,
			    d->kept != NULL ? QEMU_IMAGES_EPOCH : QEMU_IMAGES_NO_EPOCH, on_survey);
	d->caller = NULL;
	return caller.rc;
}

int qemu_boot(struct driver *d, const int *net_fd, char *err, size_t err_bytes)
{
	return begin(d, net_fd, QEMU_BOOTING, err, err_bytes);
}

int qemu_standby(struct driver *d, const int *net_fd, char *err, size_t err_bytes)
{
	return begin(d, net_fd, QEMU_PREPARING, err, err_bytes);
}
