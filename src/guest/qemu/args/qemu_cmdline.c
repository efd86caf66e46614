/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "qemu_cmdline.h"

#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/un.h>

#include "config_value.h"
#include "distribution.h"
#include "qemu_cpu.h"
#include "qemu_disks.h"
#include "qemu_guest_agent.h"
#include "qemu_nics.h"
#include "qemu_places.h"
#include "qemu_recover.h"
#include "qemu_screen.h"
#include "qemu_tpm.h"
#include "qemu_uefi.h"
#include "qemu_virtio.h"
#include "qemu_words.h"
#include "util.h"

/* ---- the command line ---- */

/* How they are arranged is QEMU's choice, as far as the definition says nothing. */
static void processors(struct qemu_words *w, const struct vm_config *c)
{
	const struct {
		const char *what;
		uint32_t n;
	} said[] = {
		{ "sockets", c->sockets }, { "cores", c->cores }, { "threads", c->threads },
	};

	qemu_word(w, "-smp");
	fprintf(w->f, "%" PRIu32, c->cpus);
	for (size_t i = 0; i < ARRAY_LEN(said); i++)
		if (said[i].n != 0)
			fprintf(w->f, ",%s=%" PRIu32, said[i].what, said[i].n);
	qemu_word_end(w);
}

/* `option` has `bytes`: NAME, +NAME or NAME=VALUE.  QEMU reads '_' as '-'. */
static bool is_vpindex(const char *option, size_t bytes)
{
	const char *name = option + (option[0] == '+');

	return bytes >= 10 && (strncmp(name, "hv-vpindex", 10) == 0 ||
			       strncmp(name, "hv_vpindex", 10) == 0);
}

/* TCG has no "host".  It ignores Hyper-V's features, but QEMU 7.2 exits on hv-vpindex
 * (x86_cpu_pre_plug() in hw/i386/x86.c). */
static void emulated_cpu(struct qemu_words *w, const char *cpu)
{
	size_t n = strcspn(cpu, ",");

	qemu_word(w, "-cpu");
	if (qemu_cpu_follows_host(cpu))
		fputs("max", w->f);
	else
		fwrite(cpu, 1, n, w->f);
	for (cpu += n; *cpu != '\0'; cpu += 1 + n) {
		n = strcspn(cpu + 1, ",");
		if (!is_vpindex(cpu + 1, n))
			fwrite(cpu, 1, 1 + n, w->f);
	}
	qemu_word_end(w);
}

static void cpu_model(struct qemu_words *w, const struct qemu_start *s)
{
	const char *cpu = s->cfg->cpu != NULL ? s->cfg->cpu : "host";

	if (s->kvm)
		qemu_option(w, "-cpu", "%s", cpu);
	else
		emulated_cpu(w, cpu);
	if (s->hidden != NULL)
		qemu_cpu_hide_options(w, s->hidden);
}

/* Properties of the machine in QEMU 7.2, 10.0 and 11.1, in the order of enum vm_onboard. */
static void onboard(struct qemu_words *w, const struct vm_config *c)
{
	static const char *const property[] = { "sata", "smbus", "i8042", "hpet", "vmport" };

	for (unsigned int i = 0; i < ARRAY_LEN(property); i++)
		if ((vm_config_onboard_off(c) & 1u << i) != 0)
			fprintf(w->f, ",%s=off", property[i]);
}

static void machine(struct qemu_words *w, const struct qemu_start *s)
{
	const struct vm_config *c = s->cfg;
	uint64_t mib = c->memory_bytes >> 20;

	/* suppress-vmdesc and send-configuration: what xen-save-devices-state
	 * writes has neither, and the loader must not wait for them. */
	qemu_word(w, "-machine");
	fprintf(w->f, "%s,memory-backend=ram0,suppress-vmdesc=on",
		s->machine != NULL ? s->machine : qemu_newest_machine(c));
	onboard(w, c);
	qemu_uefi_machine(w, c);
	qemu_word_end(w);
	qemu_option(w, "-global", "migration.send-configuration=off");
	qemu_option(w, "-accel", "%s", s->kvm ? "kvm" : "tcg");
	cpu_model(w, s);
	processors(w, c);
	qemu_option(w, "-m", "%" PRIu64 "M", mib);
	if (s->dry) /* a memfd takes no memory, and reserves none, until it is written */
		qemu_option(w, "-object", "memory-backend-memfd,id=ram0,size=%" PRIu64 "M", mib);
	else
		qemu_option(w, "-object", "memory-backend-file,id=ram0,size=%" PRIu64
			    "M,mem-path=/proc/self/fd/%d,share=%s%s%s", mib, QEMU_FD_RAM,
			    s->trial ? "off" : "on", s->populate ? ",prealloc=on" : "",
			    s->unreserved ? ",reserve=off" : "");
}

static void control(struct qemu_words *w, const struct qemu_start *s)
{
	char stub[PATH_MAX];

	qemu_option(w, "-chardev", "socket,id=qmp,fd=%d", s->dry ? 0 : QEMU_FD_QMP);
	qemu_option(w, "-qmp", "chardev:qmp"); /* -mon is deprecated in QEMU 11.1 */
	for (int i = 0; i < QEMU_PAUSE_MONITORS && !s->trial; i++) {
		qemu_option(w, "-chardev", "socket,id=pause%d,fd=%d", i, QEMU_FD_PAUSE + i);
		qemu_option(w, "-qmp", "chardev:pause%d", i);
	}
	if (!s->trial && qemu_recover_socket(s->cfg, stub, sizeof(stub))) {
		qemu_word(w, "-chardev"); /* nobody has it until recovery begins */
		fputs("socket,id=stub,server=on,wait=off,path=", w->f);
		qemu_word_value(w, stub);
		qemu_word_end(w);
	}
	if (s->only_migratable) /* xen-save-devices-state ignores migration blockers */
		qemu_word(w, "-only-migratable");
	if (s->incoming)
		qemu_option(w, "-incoming", "defer");
	qemu_word(w, "-S");
}

/* For remusctl console.  QEMU takes the place of a socket that a killed one has left, serves
 * one client at a time, and without one what the guest prints goes to the log alone
 * (util/qemu-sockets.c, chardev/char.c).  It listens before it gives up root. */
static void console_device(struct qemu_words *w, const struct vm_config *c)
{
	char path[PATH_MAX];
	bool fits = snprintf(path, sizeof(path), "%s/%s.console", c->run_dir, c->name) <
		    (int)sizeof(((struct sockaddr_un *)NULL)->sun_path);

	if (!fits && c->console == NULL) {
		fputs("null,id=console0", w->f);
		return;
	}
	fputs(fits ? "socket,id=console0,server=on,wait=off,path=" :
		     "file,id=console0,append=on,path=", w->f);
	qemu_word_value(w, fits ? path : c->console);
	if (!fits || c->console == NULL)
		return;
	fputs(",logappend=on,logfile=", w->f);
	qemu_word_value(w, c->console);
}

static void console(struct qemu_words *w, const struct qemu_start *s)
{
	const struct vm_config *c = s->cfg;

	if (!c->serial) {
		qemu_option(w, "-serial", "none");
		return;
	}
	qemu_word(w, "-chardev");
	if (s->trial)
		fputs("null,id=console0", w->f);
	else
		console_device(w, c);
	qemu_word_end(w);
	qemu_option(w, "-serial", "chardev:console0");
}

static void payload(struct qemu_words *w, const struct qemu_start *s)
{
	const struct vm_config *c = s->cfg;

	if (c->kernel != NULL)
		qemu_option(w, "-kernel", "%s", c->kernel);
	if (c->initrd != NULL)
		qemu_option(w, "-initrd", "%s", c->initrd);
	if (c->append != NULL)
		qemu_option(w, "-append", "%s", c->append);
	qemu_args_others(w, c, s->genid);
}

/* Of the last one, as QEMU takes it; NULL: it is not there. */
static const char *value_of(char **args, const char *word)
{
	const char *value = NULL;

	for (; args != NULL && args[0] != NULL && args[1] != NULL; args++)
		if (strcmp(args[0] + (strncmp(args[0], "--", 2) == 0), word) == 0)
			value = args[1];
	return value;
}

/* Behind `deny` or `children` of elevateprivileges, QEMU would be ended by the kernel
 * when it gives up root (system/qemu-seccomp.c). */
static void rights(struct qemu_words *w, const struct qemu_start *s)
{
	const struct vm_config *c = s->cfg;
	const char *own = value_of(c->qemu_args, "-sandbox");
	enum qemu_leave leave = own != NULL && strstr(own, "elevate") != NULL ?
				QEMU_STAYS_ROOT : s->leave;
	uid_t user = user_from_name(c->name);

	if (s->sandbox && own == NULL)
		qemu_option(w, "-sandbox", "%s", leave == QEMU_STAYS_ROOT ?
			    QEMU_SANDBOX_ROOT : QEMU_SANDBOX);
	if (leave == QEMU_RUN_WITH)
		qemu_option(w, "-run-with", "user=%u:%u", user, user);
	else if (leave == QEMU_RUNAS)
		qemu_option(w, "-runas", "%u:%u", user, user);
}

const char *qemu_binary_of(const struct vm_config *cfg)
{
	return cfg->qemu_binary != NULL ? cfg->qemu_binary : distribution_qemu();
}

static void all_words(struct qemu_words *w, const struct qemu_start *s)
{
	const struct vm_config *c = s->cfg;

	qemu_word(w, qemu_binary_of(c));
	qemu_word(w, "-name");
	fputs("debug-threads=on,guest=", w->f);
	qemu_word_value(w, c->name);
	qemu_word_end(w);
	rights(w, s);
	qemu_word(w, "-nodefaults");
	qemu_word(w, "-no-user-config");
	qemu_option(w, "-display", "none");
	qemu_option(w, "-vga", "none");
	machine(w, s);
	control(w, s);
	qemu_virtio_words(w, s->version);
	qemu_args_buses(w, c);
	qemu_nics_words(w, s);
	console(w, s);
	qemu_uefi_words(w, c, s->uefi);
	qemu_tpm_words(w, s);
	qemu_screen_words(w, c);
	qemu_disks_words(w, s);
	payload(w, s);
	if (s->dry) /* the last one counts; qemu_arg may have locked all memory */
		qemu_option(w, "-overcommit", "mem-lock=off");
	qemu_guest_agent_words(w, s);
}

char **qemu_cmdline_build(const struct qemu_start *s)
{
	char *text = NULL, **argv = NULL; /* the words; they pointed at */
	struct qemu_words w = { 0 };
	size_t bytes = 0, head;
	int failed;

	w.f = open_memstream(&text, &bytes);
	if (w.f == NULL)
		return NULL;
	all_words(&w, s);
	failed = ferror(w.f);
	if (fclose(w.f) == 0 && !failed) {
		head = (w.n + 1) * sizeof(*argv);
		argv = malloc(head + bytes);
		if (argv != NULL) {
			char *p = memcpy((char *)argv + head, text, bytes);

			for (size_t i = 0; i < w.n; i++, p += strlen(p) + 1)
				argv[i] = p;
			argv[w.n] = NULL;
		}
	}
	free(text);
	return argv;
}

/* ---- fingerprint ---- */

/* FNV-1a, 64 bits.  Two nodes of one administrator compare this to catch
 * mistakes; nobody gains by a collision. */
static void mix(uint64_t *h, const char *s)
{
	do {
		*h ^= (uint8_t)*s;
		*h *= UINT64_C(0x100000001b3);
	} while (*s++ != '\0'); /* the NUL too: it keeps words apart */
}

/* What definitions could not say once counts only where they do: neighbours of all
 * versions compare the rest. */
static void mix_newer(uint64_t *h, const struct vm_config *c)
{
	char line[128];

	for (unsigned int i = 0; i < c->nics; i++) {
		qemu_nic_in_common(c, i, line, sizeof(line));
		if (line[0] != '\0')
			mix(h, line);
	}
	if ((c->sockets | c->cores | c->threads) != 0) {
		snprintf(line, sizeof(line), "smp %" PRIu32 " %" PRIu32 " %" PRIu32,
			 c->sockets, c->cores, c->threads);
		mix(h, line);
	}
	if (strcmp(qemu_newest_machine(c), "q35") != 0)
		mix(h, qemu_newest_machine(c));
	if (c->cpu != NULL && strcmp(c->cpu, "host") != 0)
		mix(h, c->cpu);
	if (c->guest_agent) {
		snprintf(line, sizeof(line), "guest agent %d %u %u %u", c->guest_agent_at.given,
			 c->guest_agent_at.bus, c->guest_agent_at.slot, c->guest_agent_at.function);
		mix(h, line);
	}
	if (c->display_virtio || c->guest_agent_ports != 0) {
		snprintf(line, sizeof(line), "virtio %d %u", c->display_virtio, c->guest_agent_ports);
		mix(h, line);
	}
	if (vm_config_secure_boot(c))
		mix(h, c->firmware);
	if (vm_config_onboard_off(c) != 0)
		mix(h, vm_onboard_to_str(vm_config_onboard_off(c), line));
	if (c->spare_ports != 0) {
		snprintf(line, sizeof(line), "ports %" PRIu32, c->spare_ports);
		mix(h, line);
	}
}

static void mix_all(uint64_t *h, const struct qemu_start *s,
		    const char *version, const char *cpu)
{
	const struct vm_config *c = s->cfg;
	char line[128];

	snprintf(line, sizeof(line), "%" PRIu64 " %" PRIu32 " %d%d%d%d",
		 c->memory_bytes, c->cpus, s->kvm, qemu_nics_there(s),
		 c->serial, c->kernel != NULL);
	mix(h, version);
	mix(h, line);
	mix(h, c->nics > 0 ? c->nic[0].mac : "");
	mix(h, s->kvm ? cpu : "");
	for (char **a = c->qemu_args; a != NULL && *a != NULL; a++)
		mix(h, *a);
	if (c->display != NULL || vm_config_uefi(c)) { /* neighbours do not know these */
		snprintf(line, sizeof(line), "screen %d uefi %d", c->display != NULL,
			 vm_config_uefi(c));
		mix(h, line);
	}
	for (unsigned int i = 0; i < c->disks; i++) {
		qemu_disk_in_common(&c->disk[i], line, sizeof(line));
		mix(h, line);
	}
	mix_newer(h, c);
}

void qemu_fingerprint(const struct qemu_start *s, const char *version,
		      const char *cpu, uint8_t out[16])
{
	uint64_t h[2] = { UINT64_C(0xcbf29ce484222325),
			  UINT64_C(0x9ae16a3b2f90404f) };

	for (size_t i = 0; i < 2; i++) {
		mix_all(&h[i], s, version, cpu);
		for (size_t b = 0; b < 8; b++)
			out[i * 8 + b] = (uint8_t)(h[i] >> (8 * b));
	}
}

uint64_t qemu_digest(const struct qemu_start *s, const char *cpu)
{
	uint64_t h = UINT64_C(0xcbf29ce484222325);
	char vendor[13];

	snprintf(vendor, sizeof(vendor), "%.12s", cpu);
	mix_all(&h, s, "", qemu_cpu_follows_host(s->cfg->cpu) ? cpu : vendor);
	return h;
}
