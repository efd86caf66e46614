/* SPDX-License-Identifier: GPL-2.0-or-later */
/* machine_cpu.c - CPU features with which remusd would not protect the guest. */
#include <fnmatch.h>
#include <string.h>

#include "machine.h"
#include "util.h"

/* The debugger talks past the gate, and passthrough turns it on (kvm_hyperv_properties[] in QEMU's
 * target/i386/kvm/kvm.c). */
static const char *const unprotected[] = { "hv-syndbg", "hv-passthrough" };

/* `option` has `bytes`: NAME, +NAME or NAME=VALUE.  QEMU reads '_' as '-'. */
static bool is_unprotected(const char *option, size_t bytes)
{
	char name[32];
	size_t n = 0;

	for (size_t i = option[0] == '+'; i < bytes && option[i] != '=' && n + 1 < sizeof(name);
	     i++)
		name[n++] = (char)(option[i] == '_' ? '-' : option[i]);
	name[n] = '\0';
	for (size_t i = 0; i < ARRAY_LEN(unprotected); i++)
		if (strcmp(unprotected[i], name) == 0)
			return true;
	return false;
}

/* `cpu` is "MODEL,OPTION,...".  True: an option was removed. */
static bool remove_unprotected(char *cpu)
{
	bool removed = false;

	for (char *comma = strchr(cpu, ','); comma != NULL && *comma != '\0';) {
		size_t n = strcspn(comma + 1, ",");
		char *next = comma + 1 + n;

		if (is_unprotected(comma + 1, n)) {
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

/* Does the guest have the host's vmx or svm only because it has the host's CPU?  Without -cpu it
 * has that CPU, and QEMU takes the last -cpu. */
static bool inherits_nesting(const struct import_machine *m)
{
	const char *cpu = "max";

	for (size_t i = 0; i < m->args; i++)
		if (import_names_cpu(&m->arg[i]))
			cpu = m->arg[i].value;
	return fnmatch("@(max|host)?(,*)", cpu, FNM_EXTMATCH) == 0 &&
	       fnmatch("*,?([+-])@(vmx|svm)?([=,]*)", cpu, FNM_EXTMATCH) != 0;
}

void import_finish_cpu(struct import_machine *m)
{
	bool removed = false;

	for (size_t i = 0; i < m->args; i++) {
		const struct import_arg *a = &m->arg[i];

		if (import_names_cpu(a))
			removed = remove_unprotected(a->value) || removed;
	}
	if (removed)
		import_left_out(m, "hv-syndbg and hv-passthrough: Hyper-V's debugger would bypass "
				   "the gate; name the other features one by one in cpu");
	/* qemu_reset_cpu() hides both at a boot; a running guest keeps them until then. */
	if (!m->live && inherits_nesting(m))
		import_left_out(m, "nested virtualisation (vmx, svm), which KVM, Hyper-V, VBS and "
				   "WSL 2 need in the guest: see cpu in remus.conf(5) to keep it");
}
