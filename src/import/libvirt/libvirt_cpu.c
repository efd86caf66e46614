/* SPDX-License-Identifier: GPL-2.0-or-later */
/* libvirt_cpu.c - <vcpu>, <cpu>, <features> and <clock>: what becomes -cpu and -rtc. */
#include <stdlib.h>
#include <string.h>

#include "libvirt_priv.h"
#include "util.h"

#define CPU_BYTES 3000 /* a definition's line has room for so much */

struct cpu {
	char words[CPU_BYTES]; /* "host,hv-relaxed=on" */
	size_t at;
	bool plain; /* nothing but what remusd gives by itself */
	unsigned int lost; /* features without room */
	bool fixed_tsc;
};

static void add(struct cpu *c, const char *name, const char *value)
{
	int n = snprintf(c->words + c->at, sizeof(c->words) - c->at, ",%s=%s", name, value);

	if (n > 0 && (size_t)n < sizeof(c->words) - c->at)
		c->at += (size_t)n;
	else
		c->lost++;
	c->words[c->at] = '\0';
	c->plain = false;
}

static bool is_on(const struct cpu *c, const char *name)
{
	char word[32];

	snprintf(word, sizeof(word), ",%s=on", name);
	return strstr(c->words, word) != NULL;
}

/* A guest that has `feature` relies on the rate of its TSC, and QEMU then refuses its state unless
 * the rate is given: kvm_arch_init_vcpu(), and hyperv_reenlightenment_post_load() in machine.c. */
static void add_with_fixed_tsc(struct libvirt *v, struct cpu *c, const char *feature)
{
	if (c->fixed_tsc)
		add(c, feature, "on");
	else
		import_left_out(v->m, "CPU feature %s: the TSC may have another rate after a "
				"failover; to keep it, give <timer name='tsc'> a frequency",
				feature);
}

/* It goes into a list with commas. */
static bool is_word(const char *text)
{
	return text[0] != '\0' &&
	       text[strspn(text, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"
			   "._- ")] == '\0';
}

/* ---- <cpu> ---- */

static void features(struct libvirt *v, xmlNode *cpu, struct cpu *c)
{
	/* What QEMU calls otherwise, and what it does not have: virQEMUCapsCPUFeaturesX86 and
	 * virQEMUCapsCPUFilterFeatures() in libvirt's qemu_capabilities.c. */
	static const char *const names[][2] = {
		{ "pclmuldq", "pclmulqdq" }, { "cmt", NULL },	{ "mbm_total", NULL },
		{ "mbm_local", NULL },	     { "osxsave", NULL }, { "ospke", NULL },
	};

	for (xmlNode *f = libvirt_child(cpu, "feature"); f != NULL;
	     f = libvirt_next(f, "feature")) {
		char name[64];
		const char *said = name;
		bool off;

		libvirt_attr(f, "name", name, sizeof(name));
		off = libvirt_attr_is(f, "policy", "disable") ||
		      libvirt_attr_is(f, "policy", "forbid");
		for (size_t i = 0; i < ARRAY_LEN(names); i++)
			if (strcmp(names[i][0], name) == 0)
				said = names[i][1];
		if (said == NULL)
			continue;
		if (!is_word(said))
			import_left_out(v->m, "CPU feature '%s': the name is invalid", name);
		else if (strcmp(name, "invtsc") == 0 && !off)
			add_with_fixed_tsc(v, c, name);
		else
			add(c, said, off ? "off" : "on");
	}
}

/* Without a word of its own, libvirt lets QEMU choose, which takes qemu64. */
static void model(struct libvirt *v, xmlNode *cpu, struct cpu *c)
{
	static const char *const modes[] = { "custom", "host-model", "host-passthrough", "maximum" };
	char mode[32], name[64];

	mode[0] = '\0';
	for (size_t i = 0; i < ARRAY_LEN(modes); i++)
		if (libvirt_attr_is(cpu, "mode", modes[i]))
			snprintf(mode, sizeof(mode), "%s", modes[i]);
	libvirt_text(libvirt_child(cpu, "model"), name, sizeof(name));
	c->plain = strncmp(mode, "host-", 5) == 0 || strcmp(mode, "maximum") == 0;
	if (strcmp(mode, "host-model") == 0)
		import_changed(v->m, "CPU host-model: the guest gets all features of this host's "
			       "CPU; both nodes need the same CPU model");
	if (c->plain)
		strcpy(c->words, "max"); /* the same as `host`, which nothing but KVM knows */
	else if (!is_word(name) || strchr(name, ' ') != NULL) {
		strcpy(c->words, "qemu64");
		if (name[0] != '\0')
			import_changed(v->m, "CPU '%s': the name is invalid; it is qemu64 now",
				       name);
	} else if (strncmp(name, "cpu64-rhel", 10) == 0) {
		strcpy(c->words, "kvm64");
		import_changed(v->m,
			       "CPU %s: it is kvm64 now, because only Red Hat's QEMU knows it",
			       name);
	} else {
		strcpy(c->words, name);
	}
	c->at = strlen(c->words);
}

/* ---- <features> ---- */

static void hyperv(struct libvirt *v, xmlNode *n, struct cpu *c)
{
	static const char *const all[] = { "relaxed", "vapic", "vpindex", "runtime", "synic",
					   "stimer", "frequencies", "tlbflush", "ipi" };
	static const char *const known[] = {
		"relaxed", "vapic", "vpindex", "runtime", "synic", "stimer", "reset", "frequencies",
		"tlbflush", "ipi", "evmcs", "avic", "emsr_bitmap", "xmm_input",
	};
	char value[32];

	if (libvirt_attr_is(n, "mode", "passthrough") || libvirt_attr_is(n, "mode", "host-model")) {
		for (size_t i = 0; i < ARRAY_LEN(all); i++) {
			snprintf(value, sizeof(value), "hv-%s", all[i]);
			add(c, value, "on");
		}
		add(c, "hv-spinlocks", "0x1fff");
		import_changed(v->m, "<hyperv> of the host's choice: the guest has the usual "
			       "features by name, so that they are the same on both nodes");
		libvirt_reported(n);
		return;
	}
	for (n = n == NULL ? NULL : n->children; n != NULL; n = n->next) {
		const char *name = (const char *)n->name;
		size_t i = 0;

		if (n->type != XML_ELEMENT_NODE || !libvirt_attr_is(n, "state", "on"))
			continue;
		libvirt_mark(&n->_private, LIBVIRT_READ);
		while (i < ARRAY_LEN(known) && strcmp(known[i], name) != 0)
			i++;
		if (i < ARRAY_LEN(known)) {
			snprintf(value, sizeof(value), "hv-%s", name);
			value[strcspn(value, "_")] = strchr(value, '_') == NULL ? '\0' : '-';
			add(c, value, "on");
			if (strcmp(name, "stimer") == 0 &&
			    libvirt_attr_is(libvirt_child(n, "direct"), "state", "on"))
				add(c, "hv-stimer-direct", "on");
		} else if (strcmp(name, "reenlightenment") == 0) {
			add_with_fixed_tsc(v, c, "hv-reenlightenment");
		} else if (strcmp(name, "spinlocks") == 0) {
			snprintf(value, sizeof(value), "0x%x",
				 libvirt_number(n, "retries", 0x1fff));
			add(c, "hv-spinlocks", value);
		} else if (strcmp(name, "vendor_id") == 0 &&
			   is_word(libvirt_attr(n, "value", value, sizeof(value)))) {
			/* The key `cpu` takes no space. */
			if (strchr(value, ' ') == NULL)
				add(c, "hv-vendor-id", value);
			else
				import_arg(v->m, "-global", "x86_64-cpu.hv-vendor-id=%s", value);
		} else {
			import_left_out(v->m, "<hyperv> feature %s: this version does not know it; "
					"Windows runs without", name);
			libvirt_reported(n);
		}
	}
}

/* QEMU refuses the first without the second (kvm_hyperv_properties[] in its kvm.c). */
static void hyperv_prerequisites(struct cpu *c)
{
	static const char *const needs[][2] = {
		{ "hv-stimer", "hv-time" },
		{ "hv-stimer", "hv-synic" },
		{ "hv-synic", "hv-vpindex" },
	};

	for (size_t i = 0; i < ARRAY_LEN(needs); i++)
		if (is_on(c, needs[i][0]) && !is_on(c, needs[i][1]))
			add(c, needs[i][1], "on");
}

static void kvm(struct libvirt *v, xmlNode *n, struct cpu *c)
{
	for (n = n == NULL ? NULL : n->children; n != NULL; n = n->next) {
		const char *name = (const char *)n->name;

		if (n->type != XML_ELEMENT_NODE || !libvirt_attr_is(n, "state", "on"))
			continue;
		libvirt_mark(&n->_private, LIBVIRT_READ);
		if (strcmp(name, "hidden") == 0)
			add(c, "kvm", "off");
		else if (strcmp(name, "hint-dedicated") == 0)
			add(c, "kvm-hint-dedicated", "on");
		else if (libvirt_reported(n))
			import_tuning(v->m, "KVM's %s", name);
	}
}

static void other_features(struct libvirt *v, xmlNode *all, struct cpu *c)
{
	static const char *const switches[][3] = {
		{ "pmu", "state", "pmu" },
		{ "apic", "eoi", "kvm-pv-eoi" },
		{ "pvspinlock", "state", "kvm-pv-unhalt" },
	};
	xmlNode *vmcoreinfo = libvirt_child(all, "vmcoreinfo");

	for (size_t i = 0; i < ARRAY_LEN(switches); i++) {
		xmlNode *n = libvirt_child(all, switches[i][0]);

		if (libvirt_attr_is(n, switches[i][1], "off"))
			add(c, switches[i][2], "off");
		else if (libvirt_attr_is(n, switches[i][1], "on") ||
			 (n != NULL && n->properties == NULL &&
			  strcmp(switches[i][1], "state") == 0))
			add(c, switches[i][2], "on");
	}
	if (libvirt_attr_is(vmcoreinfo, "state", "on") ||
	    (vmcoreinfo != NULL && vmcoreinfo->properties == NULL))
		import_arg(v->m, "-device", "vmcoreinfo");
	if (libvirt_attr_is(libvirt_child(all, "vmport"), "state", "off"))
		v->m->onboard_off |= VM_ONBOARD_VMPORT;
	if (libvirt_attr_is(libvirt_child(all, "ps2"), "state", "off"))
		v->m->onboard_off |= VM_ONBOARD_PS2 | VM_ONBOARD_VMPORT;
	if (libvirt_child(all, "acpi") == NULL)
		import_changed(v->m, "no <acpi/>: the guest has ACPI now, which remusd needs for a "
				     "clean shutdown");
}

/* ---- how many ---- */

/* <vcpus> overrules `current`: virDomainVcpuParse(). */
static unsigned int plugged_in(xmlNode *domain, unsigned int current)
{
	xmlNode *all = libvirt_child(domain, "vcpus");
	unsigned int enabled = 0;

	for (xmlNode *n = libvirt_child(all, "vcpu"); n != NULL; n = libvirt_next(n, "vcpu"))
		enabled += libvirt_attr_is(n, "enabled", "yes");
	return enabled > 0 ? enabled : current;
}

static void how_many(struct libvirt *v, xmlNode *domain, xmlNode *cpu)
{
	xmlNode *n = libvirt_child(domain, "vcpu"), *t = libvirt_child(cpu, "topology");
	char text[32];
	unsigned int max, now, sockets, cores, threads;

	libvirt_text(n, text, sizeof(text));
	if (text[strspn(text, "0123456789")] != '\0' || strlen(text) > 9)
		import_refuse(v->m, "<vcpu> is '%s': write a whole number", text);
	max = text[0] == '\0' ? 1 : (unsigned int)strtoul(text, NULL, 10);
	now = plugged_in(domain, libvirt_number(n, "current", max));
	if (now < max)
		import_changed(v->m, "vCPUs: the guest has the %u that were plugged in, of up to "
				     "%u, because remusd cannot hot-plug CPUs; increase cpus = for "
				     "more", now, max);
	if (libvirt_number(t, "dies", 1) > 1 || libvirt_number(t, "clusters", 1) > 1)
		import_changed(v->m, "dies and clusters of <topology>: their cores are those of the "
			       "socket now");
	/* libvirt says this to QEMU when the XML has no topology */
	sockets = t == NULL ? max : libvirt_number(t, "sockets", 1);
	cores = libvirt_number(t, "dies", 1) * libvirt_number(t, "clusters", 1) *
		libvirt_number(t, "cores", 1);
	threads = libvirt_number(t, "threads", 1);
	if (sockets * cores * threads != max)
		import_changed(v->m, "<topology> has %u vCPUs and <vcpu> %u, which applies",
			       sockets * cores * threads, max);
	import_cpus(v->m, now, sockets, cores, threads);
	if (libvirt_reported(libvirt_child(cpu, "numa")))
		import_left_out(v->m, "<numa>: the guest has its memory and vCPUs in one cell");
}

/* libvirt gives it in Hz. */
static void tsc_frequency(struct libvirt *v, xmlNode *domain, struct cpu *c)
{
	xmlNode *t = libvirt_child(libvirt_child(domain, "clock"), "timer");
	char hz[24];

	while (t != NULL && !libvirt_attr_is(t, "name", "tsc"))
		t = libvirt_next(t, "timer");
	if (*libvirt_attr(t, "frequency", hz, sizeof(hz)) == '\0')
		return;
	c->fixed_tsc = hz[strspn(hz, "0123456789")] == '\0' && strlen(hz) <= 12 && hz[0] != '0';
	if (c->fixed_tsc)
		add(c, "tsc-frequency", hz);
	else
		import_left_out(v->m, "the TSC's frequency '%s': it is no number of Hz", hz);
}

/* Those that are features of the CPU. */
static void cpu_timers(xmlNode *domain, struct cpu *c)
{
	xmlNode *t = libvirt_child(libvirt_child(domain, "clock"), "timer");

	for (; t != NULL; t = libvirt_next(t, "timer")) {
		if (libvirt_attr_is(t, "name", "hypervclock") &&
		    !libvirt_attr_is(t, "present", "no"))
			add(c, "hv-time", "on");
		if (libvirt_attr_is(t, "name", "kvmclock") && libvirt_attr_is(t, "present", "no"))
			add(c, "kvmclock", "off");
	}
}

void libvirt_processors(struct libvirt *v, xmlNode *domain)
{
	xmlNode *cpu = libvirt_child(domain, "cpu"), *all = libvirt_child(domain, "features");
	struct cpu c = { .plain = false };

	how_many(v, domain, cpu);
	if (libvirt_reported(libvirt_child(cpu, "cache")))
		import_tuning(v->m, "<cache> of <cpu>");
	if (libvirt_reported(libvirt_child(cpu, "maxphysaddr")))
		import_left_out(v->m, "<maxphysaddr>: the guest gets QEMU's default address width");
	model(v, cpu, &c);
	tsc_frequency(v, domain, &c);
	features(v, cpu, &c);
	cpu_timers(domain, &c);
	hyperv(v, libvirt_child(all, "hyperv"), &c);
	hyperv_prerequisites(&c);
	kvm(v, libvirt_child(all, "kvm"), &c);
	other_features(v, all, &c);
	if (c.lost > 0)
		import_left_out(v->m, "%u CPU features: they do not fit into one line",
				c.lost);
	if (!c.plain)
		import_arg(v->m, "-cpu", "%s", c.words);
}

/* ---- <clock> ---- */

static void timer(struct libvirt *v, xmlNode *t, bool *slew)
{
	if (libvirt_attr_is(t, "name", "rtc") && libvirt_attr_is(t, "tickpolicy", "catchup"))
		*slew = true;
	else if (libvirt_attr_is(t, "name", "pit") && libvirt_attr_is(t, "tickpolicy", "discard"))
		import_arg(v->m, "-global", "kvm-pit.lost_tick_policy=discard");
	else if (libvirt_attr_is(t, "name", "hpet") && libvirt_attr_is(t, "present", "no"))
		v->m->onboard_off |= VM_ONBOARD_HPET;
}

void libvirt_clock(struct libvirt *v, xmlNode *n)
{
	bool zone = libvirt_attr_is(n, "offset", "timezone") && libvirt_has_attr(n, "timezone");
	bool slew = false, local;
	char adjustment[32];

	libvirt_attr(n, "adjustment", adjustment, sizeof(adjustment));
	local = zone || libvirt_attr_is(n, "offset", "localtime") ||
		libvirt_attr_is(n, "basis", "localtime");
	if (zone)
		import_changed(v->m, "a clock by time zone: it has the hosts' local time now; set "
			       "both nodes to the guest's zone");
	if ((libvirt_attr_is(n, "offset", "absolute") && libvirt_has_attr(n, "start")) ||
	    strtol(adjustment, NULL, 10) != 0)
		import_changed(v->m, "a clock with an offset of its own: it begins with the host's "
			       "time now; use NTP in the guest");
	for (xmlNode *t = libvirt_child(n, "timer"); t != NULL; t = libvirt_next(t, "timer"))
		timer(v, t, &slew);
	if (local || slew)
		import_arg(v->m, "-rtc", "base=%s%s", local ? "localtime" : "utc",
			   slew ? ",driftfix=slew" : "");
}
