/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vm_config_keys.c - the keys of remus.conf(5): kind, range and default. */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "config_quote.h"
#include "distribution.h"
#include "near_name.h"
#include "util.h"
#include "vm_config_parse.h"

#define AT(m) .offset = offsetof(struct vm_config, m)
#define KIB ((uint64_t)1 << 10)
#define MIB ((uint64_t)1 << 20)
#define GIB ((uint64_t)1 << 30)

static const struct key keys[] = {
	{ "name", .kind = &kind_name, .required = true },
	{ "driver", &kind_choice, AT(driver), .choices = "|qemu|xen|fake|",
	  .fallback = "qemu" },
	{ "memory", &kind_size, AT(memory_bytes), .min = 2 * MIB,
	  .max = 1024 * GIB, .required = true },
	{ "cpus", &kind_u32, AT(cpus), .min = 1, .max = 255, .fallback = "1" },
	{ "sockets", &kind_u32, AT(sockets), .min = 1, .max = 255 },
	{ "cores", &kind_u32, AT(cores), .min = 1, .max = 255 },
	{ "threads", &kind_u32, AT(threads), .min = 1, .max = 255 },
	{ "cpu", &kind_cpu, AT(cpu) },
	{ "firmware", &kind_firmware, AT(firmware), .fallback = "bios" },
	{ "kernel", &kind_path, AT(kernel) },
	{ "initrd", &kind_path, AT(initrd) },
	{ "append", &kind_append, AT(append) },
	{ "disk", .kind = &kind_disk, .times = VM_DISKS_MAX },
	{ "new_disk", .kind = &kind_new_disk },
	{ "durable", &kind_choice, AT(durable), .choices = "|both|memory|",
	  .fallback = "both" },
	{ "unencrypted_state", &kind_choice, AT(unencrypted_state), .choices = "|refuse|allow|",
	  .fallback = "refuse" },
	{ "former_copies", &kind_u32, AT(former_copies), .min = 0, .max = VM_NODES_MAX - 2,
	  .fallback = "3" },
	{ "verify", .kind = &kind_verify, .fallback = "7d" },
	{ "verify_rate", .kind = &kind_verify_rate, .fallback = "32M" },
	{ "archive_dir", &kind_path_or_none, AT(archive_dir) },
	{ "archive_plan", .kind = &kind_archive_plan },
	{ "accel", &kind_accel, AT(accel), .fallback = "auto" },
	{ "mac", .kind = &kind_mac },
	{ "qemu_binary", &kind_program, AT(qemu_binary),
	  .fallback = "qemu-system-x86_64" },
	{ "machine", &kind_machine, AT(machine), .fallback = "q35" },
	{ "onboard", .kind = &kind_onboard },
	{ "spare_ports", &kind_u32, AT(spare_ports), .min = 0, .max = VM_SPARE_PORTS_MAX,
	  .fallback = "0" },
	{ "qemu_arg", .kind = &kind_args, .times = UINT32_MAX },
	{ "console", .kind = &kind_console },
	{ "display", .kind = &kind_display },
	{ "guest_agent", .kind = &kind_guest_agent },
	{ "ram_dir", &kind_path, AT(ram_dir), .fallback = "/dev/shm" },
	{ "tracker", &kind_choice, AT(tracker),
	  .choices = "|auto|ring|log|pagemap|soft-dirty|compare|", .fallback = "auto" },
	{ "xl", &kind_path, AT(xl) },
	{ "gate", &kind_choice, AT(gate), .choices = "|relay|plug|fake|" },
	{ "nic", .kind = &kind_nic, .times = VM_NICS_MAX },
	{ "tap", &kind_ifname, AT(tap) },
	{ "bridge", &kind_ifname, AT(bridge) },
	{ "gate_queue", &kind_size, AT(gate_queue_bytes), .min = 64 * KIB,
	  .max = GIB, .fallback = "16M" },
	{ "node", .kind = &kind_node, .times = VM_NODES_MAX },
	{ "pair", .kind = &kind_pair },
	{ "source", &kind_source, AT(source) },
	{ "key_file", &kind_path, AT(key_file), .required = true },
	{ "interval", &kind_interval, AT(interval_ms), .min = VM_INTERVAL_MS_MIN,
	  .max = VM_INTERVAL_MS_MAX, .fallback = "auto" },
	{ "max_in_flight", &kind_u32, AT(max_in_flight), .min = 1, .max = 16,
	  .fallback = "2" },
	{ "parallel_syncs", &kind_u32, AT(parallel_syncs), .min = 0, .max = 1000,
	  .fallback = "2" },
	{ "capture", &kind_size_auto, AT(capture_bytes), .min = MIB, .max = 64 * GIB,
	  .fallback = "auto" },
	{ "cache", &kind_size_auto, AT(cache_bytes), .min = MIB, .max = 64 * GIB,
	  .fallback = "auto" },
	{ "compression", &kind_compression, AT(compression),
	  .fallback = "auto" },
	{ "encode_threads", &kind_u32_auto, AT(encode_threads), .min = 1, .max = 16,
	  .fallback = "auto" },
	{ "heartbeat", &kind_time, AT(heartbeat_ms), .min = 10, .max = 10000,
	  .fallback = "250" },
	{ "link_timeout", &kind_time, AT(link_timeout_ms), .min = 100,
	  .max = 60000, .fallback = "1500" },
	{ "output_timeout", &kind_time, AT(output_timeout_ms), .min = 0, .max = 600000,
	  .fallback = "5000" },
	{ "shutdown_timeout", &kind_time, AT(shutdown_timeout_ms), .min = 0,
	  .max = 600000, .fallback = "20000" },
	{ "arbiter", &kind_choice, AT(arbiter), .choices = "|operator|witness|both|",
	  .fallback = "operator" },
	{ "alone", &kind_either, AT(alone_run), .choices = "|run|freeze|",
	  .fallback = "run" },
	{ "takeover", &kind_either, AT(takeover_clients),
	  .choices = "|clients|cluster|", .fallback = "cluster" },
	{ "witness", .kind = &kind_witness, .times = WITNESSES_MAX },
	{ "witness_key", &kind_path, AT(witness_key) },
	{ "witness_ca", &kind_path, AT(witness_ca) },
	{ "witness_timeout", &kind_time, AT(witness_timeout_ms), .min = 50,
	  .max = 10000, .fallback = "500" },
	{ "lease", &kind_time, AT(lease_ms), .min = 500, .max = 60000,
	  .fallback = "3000" },
	{ "recover", .kind = &kind_recover },
	{ "on_change", &kind_command, AT(on_change) },
	{ "group", .kind = &kind_group },
	{ "state_dir", &kind_path, AT(state_dir), .fallback = "/var/lib/remus" },
	{ "run_dir", &kind_path, AT(run_dir), .fallback = "/run/remus" },
};

_Static_assert(ARRAY_LEN(keys) <= VM_KEYS_MAX, "raise VM_KEYS_MAX");

const struct key *config_key(size_t i)
{
	return i < ARRAY_LEN(keys) ? &keys[i] : NULL;
}

/* In any letter case. */
static const struct key *find_key(const char *name)
{
	for (size_t i = 0; i < ARRAY_LEN(keys); i++) {
		if (strcasecmp(keys[i].name, name) == 0)
			return &keys[i];
	}
	return NULL;
}

bool config_given(const struct parse *p, const char *name)
{
	return p->count[find_key(name) - keys] > 0;
}

unsigned int config_line_of(const struct parse *p, const char *name)
{
	unsigned int at = p->at[find_key(name) - keys];

	return at != 0 ? at : p->line;
}

static int unknown(struct parse *p, const char *name)
{
	for (size_t i = 0; i < ARRAY_LEN(keys); i++)
		if (near_name(name, keys[i].name))
			return config_bad(p, p->line,
					  "unknown key '%s': did you mean %s?", name,
					  keys[i].name);
	return config_bad(p, p->line, "unknown key '%s'", name);
}

bool vm_config_is_key(const char *name)
{
	return find_key(name) != NULL;
}

int config_meant(struct parse *p, const struct key *k, char **value)
{
	int rc;

	*value = config_uncomment(*value);
	rc = config_unquote(value);
	if (rc < 0)
		return config_bad(p, p->line, "%s: the quote in %s is unmatched: remove it",
				  k->name, *value);
	if (rc > 0)
		config_note(p, "the quotes around %s are not part of %s",
			    *value, k->name);
	if (**value == '\0')
		return config_bad(p, p->line, "%s has no value%s", k->name,
				  k->required ? "" : ": remove the line to use the default");
	return 0;
}

bool config_is_given(const struct vm_config *c, size_t row)
{
	for (size_t i = 0; i < c->given; i++)
		if (c->given_row[i] == row)
			return true;
	return false;
}

int config_give(struct parse *p, char *name, char *value)
{
	const struct key *k = find_key(name);
	size_t i;
	int rc;

	if (k == NULL)
		return unknown(p, name);
	if (!k->kind->letter || *value == '\0') {
		rc = config_meant(p, k, &value);
		if (rc < 0)
			return rc;
	}
	i = (size_t)(k - keys);
	if (p->count[i] >= (k->times == 0 ? 1 : k->times)) {
		if (k->times > 1)
			return config_bad(p, p->line,
					  "%s is given more than %u times",
					  k->name, k->times);
		return config_bad(p, p->line,
				  "%s is given twice, first in line %u: keep "
				  "one of them", k->name, p->at[i]);
	}
	p->count[i]++;
	p->at[i] = p->line;
	rc = k->kind->set(p, k, value);
	if (rc < 0 && p->skims && k->times <= 1) { /* it gets its default */
		p->count[i] = 0;
	} else if (!config_is_given(p->c, i)) {
		p->c->given_row[p->c->given++] = (uint16_t)i;
	}
	return rc;
}

int config_fallbacks(struct parse *p)
{
	char value[64];
	int rc = 0;

	for (size_t i = 0; i < ARRAY_LEN(keys) && rc == 0; i++) {
		const struct key *k = &keys[i];

		if (p->count[i] > 0)
			continue;
		if (k->required && !p->skims)
			return config_bad(p, p->line, "key '%s' is missing",
					  k->name);
		if (k->fallback == NULL)
			continue;
		snprintf(value, sizeof(value), "%s",
			 k->kind == &kind_program ? distribution_qemu() : k->fallback);
		rc = k->kind->set(p, k, value);
	}
	return rc;
}
