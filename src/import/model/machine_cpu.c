/* SPDX-License-Identifier: GPL-2.0-or-later */
/* machine_cpu.c - CPU features with which remusd would not protect the guest. */
#include <string.h>

#include "machine.h"
#include "util.h"

/* SynIC keeps two pages for each vCPU outside of the guest's memory (synic_realize() in QEMU's
 * hw/hyperv/hyperv.c).  The others need it (kvm_hyperv_properties[] in target/i386/kvm/kvm.c) or
 * turn it on. */
static const char *const need_synic[] = {
	"hv-synic", "hv-stimer", "hv-stimer-direct", "hv-syndbg", "hv-passthrough",
};

/* `option` has `bytes`: NAME, +NAME or NAME=VALUE.  QEMU reads '_' as '-'. */
static bool needs_synic(const char *option, size_t bytes)
{
	char name[32];
	size_t n = 0;

	for (size_t i = option[0] == '+'; i < bytes && option[i] != '=' && n + 1 < sizeof(name);
	     i++)
		name[n++] = (char)(option[i] == '_' ? '-' : option[i]);
	name[n] = '\0';
	for (size_t i = 0; i < ARRAY_LEN(need_synic); i++)
		if (strcmp(need_synic[i], name) == 0)
			return true;
	return false;
}

/* `cpu` is "MODEL,OPTION,...".  True: an option was removed. */
static bool remove_synic(char *cpu)
{
	bool removed = false;

	for (char *comma = strchr(cpu, ','); comma != NULL && *comma != '\0';) {
		size_t n = strcspn(comma + 1, ",");
		char *next = comma + 1 + n;

		if (needs_synic(comma + 1, n)) {
			memmove(comma, next, strlen(next) + 1);
			removed = true;
		} else {
			comma = next;
		}
	}
	return removed;
}

bool import_names_cpu(const struct import_arg *a)
{
	return a->value != NULL &&
	       (strcmp(a->option, "-cpu") == 0 || strcmp(a->option, "--cpu") == 0);
}

void import_finish_cpu(struct import_machine *m)
{
	bool removed = false;

	for (size_t i = 0; i < m->args; i++) {
		const struct import_arg *a = &m->arg[i];

		if (import_names_cpu(a))
			removed = remove_synic(a->value) || removed;
	}
	if (removed)
		import_left_out(m, "Hyper-V's SynIC and synthetic timers: no checkpoint carries "
				   "their pages; Windows uses its other timers");
}
