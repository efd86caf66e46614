/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * export_cpu.c - -smp and -cpu as <vcpu>, <cpu> and <features>.
 *
 * libvirt accepts only the models and features of its own CPU map.  If it lacks one, all of -cpu
 * goes into <qemu:commandline>, where it overrides libvirt's.
 */
#include <limits.h>
#include <stdlib.h>
#include <unistd.h>

#include "export_priv.h"
#include "qemu_cpu.h"
#include "source.h"
#include "util.h"

#define CPU_MAP "/usr/share/libvirt/cpu_map"
#define NAME_BYTES 64

/* Paravirtual features.  libvirt verifies them once QEMU runs, which fails under TCG. */
static const struct paravirt {
	const char *option, *xml;
	enum export_part part;
} paravirt[] = {
	{ "hv-time=on", "<timer name='hypervclock' present='yes'/>", X_CLOCK },
	{ "kvmclock=off", "<timer name='kvmclock' present='no'/>", X_CLOCK },
	{ "kvm=off", "<hidden state='on'/>", X_KVM },
	{ "kvm-hint-dedicated=on", "<hint-dedicated state='on'/>", X_KVM },
	{ "kvm-pv-eoi=on", "<apic eoi='on'/>", X_FEATURES },
	{ "kvm-pv-eoi=off", "<apic eoi='off'/>", X_FEATURES },
	{ "kvm-pv-unhalt=on", "<pvspinlock state='on'/>", X_FEATURES },
	{ "kvm-pv-unhalt=off", "<pvspinlock state='off'/>", X_FEATURES },
	{ "pmu=on", "<pmu state='on'/>", X_FEATURES },
	{ "pmu=off", "<pmu state='off'/>", X_FEATURES },
};

#define HYPERV                                                                                 \
	"hv-@(@(relaxed|vapic|vpindex|runtime|reset|frequencies|reenlightenment|tlbflush|ipi|" \
	"evmcs|avic|synic|stimer)=on|spinlocks=*|vendor-id=*)"

#define TSC_RATE "tsc-frequency=+([0-9])"

/* QEMU reads '_' in a name as '-'. */
static const char *spell(const struct qemu_prop *o, char out[2 * NAME_BYTES])
{
	snprintf(out, (size_t)2 * NAME_BYTES, "%s=%s", o->key, o->value);
	for (char *c = out; *c != '\0' && *c != '='; c++)
		if (*c == '_')
			*c = '-';
	return out;
}

static const struct paravirt *find_paravirt(const char *option)
{
	for (size_t i = 0; i < ARRAY_LEN(paravirt); i++)
		if (strcmp(paravirt[i].option, option) == 0)
			return &paravirt[i];
	return NULL;
}

/* libvirt's name for a feature; the map has QEMU's as an <alias> in the <feature>. */
static bool feature_name(const char *map, const char *qemu, char out[NAME_BYTES])
{
	static const char tag[] = "<feature name='";
	const char *at, *name = NULL;
	char wanted[2 * NAME_BYTES];

	snprintf(wanted, sizeof(wanted), " name='%.*s'", NAME_BYTES, qemu);
	at = strstr(map, wanted);
	for (const char *s = map; at != NULL && (s = strstr(s, tag)) != NULL && s < at; s++)
		name = s + strlen(tag);
	if (name != NULL)
		snprintf(out, NAME_BYTES, "%.*s", (int)strcspn(name, "'"), name);
	return name != NULL;
}

static bool libvirt_knows(const struct exporter *x, const struct qemu_props *p, const char *map)
{
	char path[PATH_MAX], option[2 * NAME_BYTES], name[NAME_BYTES];

	for (const struct qemu_prop *o = p->of; o < p->of + p->count; o++) {
		if (find_paravirt(spell(o, option)) != NULL || export_matches(HYPERV, option) ||
		    export_matches(TSC_RATE, option)) {
			if (!x->kvm)
				return false;
		} else if (!export_matches("@(on|off)", o->value) ||
			   !feature_name(map, o->key, name)) {
			return false;
		}
	}
	snprintf(path, sizeof(path), CPU_MAP "/x86_%s.xml", p->type);
	return qemu_cpu_follows_host(p->type) || access(path, F_OK) == 0;
}

static void feature(struct exporter *x, const struct qemu_prop *o, const char *map)
{
	char option[2 * NAME_BYTES], name[NAME_BYTES];
	const struct paravirt *v = find_paravirt(spell(o, option));

	if (v != NULL)
		fprintf(x->part[v->part].f, "%s\n", v->xml);
	else if (export_matches(TSC_RATE, option))
		export_put(x, X_CLOCK, "<timer name='tsc' frequency='%s'/>\n", o->value);
	else if (export_matches("hv-spinlocks=*", option))
		export_put(x, X_HYPERV, "<spinlocks state='on' retries='%u'/>\n",
			   (unsigned int)strtoul(o->value, NULL, 0));
	else if (export_matches("hv-vendor-id=*", option))
		export_put(x, X_HYPERV, "<vendor_id state='on' value='%s'/>\n", o->value);
	else if (export_matches(HYPERV, option))
		export_put(x, X_HYPERV, "<%s state='on'/>\n", o->key + strlen("hv-"));
	else if (feature_name(map, o->key, name))
		export_put(x, X_DOMAIN, "<feature policy='%s' name='%s'/>\n",
			   strcmp(o->value, "on") == 0 ? "require" : "disable", name);
}

/* What is not given, QEMU fills with cores, or with sockets for machine types before 6.2
 * (machine_parse_smp_config() in hw/core/machine-smp.c).  libvirt would always take sockets. */
static void topology(struct exporter *x)
{
	const struct vm_config *c = x->cfg;
	unsigned int sockets = c->sockets, cores = c->cores;
	unsigned int all = c->cpus / (c->threads == 0 ? 1 : c->threads);

	if (sockets == 0 && cores == 0)
		sockets = export_matches("*-@([0-5].*|6.[01])", c->machine) ? all : 1;
	if (sockets == 0)
		sockets = cores == 0 || cores > all ? 1 : all / cores;
	if (cores == 0)
		cores = sockets > all ? 1 : all / sockets;
	export_put(x, X_DOMAIN, "<topology sockets='%u' cores='%u' threads='%u'/>\n", sockets,
		   cores, c->cpus / sockets / cores);
}

static bool is_overridden(const struct qemu_props *p, unsigned int i)
{
	for (unsigned int later = i + 1; later < p->count; later++)
		if (strcmp(p->of[later].key, p->of[i].key) == 0)
			return true;
	return false;
}

static void cpu_element(struct exporter *x, const char *cpu, const char *map)
{
	struct qemu_props p;

	props_parse(&p, cpu);
	if (!libvirt_knows(x, &p, map)) {
		export_pass(x, "-cpu", cpu);
		props_parse(&p, "max");
	}
	if (qemu_cpu_follows_host(p.type))
		export_put(x, X_DOMAIN, "<cpu mode='%s' check='none'>\n",
			   x->kvm ? "host-passthrough" : "maximum");
	else
		export_put(x, X_DOMAIN,
			   "<cpu mode='custom' match='exact' check='none'>\n"
			   "<model fallback='forbid'>%s</model>\n",
			   p.type);
	topology(x);
	for (unsigned int i = 0; i < p.count; i++)
		if (!is_overridden(&p, i))
			feature(x, &p.of[i], map);
	export_put(x, X_DOMAIN, "</cpu>\n");
}

void export_cpu(struct exporter *x)
{
	char **at = x->argv, *map, ignored[8];
	const char *cpu = "max";
	size_t bytes;
	int rc = import_read(CPU_MAP "/x86_features.xml", &map, &bytes, ignored, sizeof(ignored));

	for (const char *next; (next = export_next_value(&at, "-cpu")) != NULL;)
		cpu = next;
	export_put(x, X_DOMAIN, "<vcpu>%u</vcpu>\n", x->cfg->cpus);
	cpu_element(x, cpu, rc == 0 ? map : "");
	free(map);
}
