/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * remusctl_models.c - check --cpu-models: the CPU models that this node can run, best first.  With
 * --among it keeps those that another node has printed, so a pipe finds the best model of all.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "qemu_models.h"
#include "qemu_process.h"
#include "remusctl.h"
#include "util.h"
#include "vm_config.h"

/* The lines of `path`, "-" for stdin, as the keys of `set`.  0 or -errno. */
static int read_lines(const char *path, json_t *set)
{
	FILE *f = strcmp(path, "-") == 0 ? stdin : fopen(path, "re");
	char line[256];
	int rc;

	if (f == NULL)
		return -errno;
	while (fgets(line, sizeof(line), f) != NULL) {
		line[strcspn(line, "\r\n")] = '\0';
		json_object_set_new(set, line, json_true());
	}
	rc = ferror(f) ? -errno : 0;
	if (f != stdin && fclose(f) != 0 && rc == 0)
		rc = -errno;
	return rc;
}

static int keep_common(json_t *models, const char *path, char *err, size_t err_bytes)
{
	json_t *theirs = json_object();
	int rc = read_lines(path, theirs);

	for (size_t i = json_array_size(models); i > 0; i--)
		if (json_object_get(theirs, json_string_value(json_array_get(models, i - 1))) ==
		    NULL)
			json_array_remove(models, i - 1);
	json_decref(theirs);
	if (rc < 0)
		return set_err(err, err_bytes, rc, "cannot read %s: %s", path, strerror(-rc));
	if (json_array_size(models) == 0)
		return set_err(err, err_bytes, -ENOENT,
			       "this node can run none of the models in '%s': give --among the "
			       "output of --cpu-models on another node",
			       path);
	return 0;
}

static void print_models(const struct ctl *ctl, const json_t *models)
{
	char clean[256];

	if (ctl->json) {
		json_dumpf(models, stdout, JSON_INDENT(2));
		putchar('\n');
		return;
	}
	for (size_t i = 0; i < json_array_size(models); i++)
		puts(text_clean(json_string_value(json_array_get(models, i)), clean,
				sizeof(clean)));
}

enum ctl_exit ctl_cpu_models(const struct ctl *ctl, const struct vm_config *cfg, char *err,
			     size_t err_bytes)
{
	bool kvm = cfg->accel == VM_ACCEL_KVM || (cfg->accel == VM_ACCEL_AUTO && qemu_kvm_usable());
	json_t *models;
	int rc = 0;

	if (strcmp(cfg->driver, "qemu") != 0) {
		set_err(err, err_bytes, -EINVAL, "--cpu-models is for driver qemu");
		return CTL_USAGE;
	}
	models = qemu_models(cfg->qemu_binary, kvm, err, err_bytes);
	if (models == NULL)
		return CTL_REFUSED;
	if (json_array_size(models) == 0)
		rc = set_err(err, err_bytes, -ENOENT,
			     "this node lacks features of every 64-bit model: write cpu = host");
	else if (ctl->among != NULL)
		rc = keep_common(models, ctl->among, err, err_bytes);
	if (rc == 0)
		print_models(ctl, models);
	json_decref(models);
	return rc == 0 ? CTL_DONE : CTL_REFUSED;
}
