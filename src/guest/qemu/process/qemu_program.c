/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "qemu_program.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <xxhash.h>

#include "config_value.h"
#include "distribution.h"
#include "machine_id.h"
#include "qemu_disks.h"
#include "qemu_process.h"
#include "thread.h"
#include "util.h"

#define EXIT_MS 100

/* Copies: a thread may outlive the configuration. */
struct question {
	char binary[PATH_MAX], preload[PATH_MAX], dir[PATH_MAX];
	uid_t user;
	bool needs_drain;
};

struct qemu_prober {
	struct worker worker;
	struct question question;
	struct qemu_program program;
	int rc;
};

uint64_t qemu_program_stamp(const char *binary)
{
	char path[PATH_MAX];
	struct stat st;
	uint64_t facts[4];

	if (!program_path(binary, path) || stat(path, &st) < 0)
		return 0;
	facts[0] = st.st_ino;
	facts[1] = (uint64_t)st.st_size;
	facts[2] = (uint64_t)st.st_ctim.tv_sec;
	facts[3] = (uint64_t)st.st_ctim.tv_nsec;
	return XXH3_64bits(facts, sizeof(facts)) | 1;
}

static void make_question(struct question *q, const struct vm_config *cfg, const char *preload)
{
	snprintf(q->binary, sizeof(q->binary), "%s", qemu_binary_of(cfg));
	snprintf(q->preload, sizeof(q->preload), "%s", preload != NULL ? preload : "");
	snprintf(q->dir, sizeof(q->dir), "%s", cfg->stored > 0 ? cfg->run_dir : "");
	q->user = user_from_name(cfg->name);
	q->needs_drain = false;
	for (unsigned int i = 0; i < cfg->disks; i++)
		q->needs_drain |= qemu_disk_trims_in_steps(&cfg->disk[i]);
}

static int probe(const struct question *q, struct qemu_program *out, char *err, size_t err_bytes)
{
	unsigned int v[3] = { 0 };
	int rc;

	*out = (struct qemu_program){ .stamp = qemu_program_stamp(q->binary) };
	rc = qemu_version(q->binary, out->banner, sizeof(out->banner), &out->sandbox, err,
			  err_bytes);
	if (rc < 0)
		return rc;
	if (q->preload[0] != '\0')
		rc = qemu_can_leave(q->binary, q->preload, q->user,
				    q->dir[0] != '\0' ? q->dir : NULL, &out->leave);
	if (rc < 0)
		return set_err(err, err_bytes, rc,
			       "cannot find out whether %s can drop root: %s; start remusd again",
			       q->binary, strerror(-rc));
	rc = q->needs_drain ? qemu_can_drain(q->binary, q->preload) : 1;
	if (rc < 0)
		return set_err(err, err_bytes, rc, "cannot run %s: %s; start remusd again",
			       q->binary, strerror(-rc));
	out->no_trim = rc == 0;
	/* "QEMU emulator version 7.2.22 (Debian ...)" */
	/* NOLINTNEXTLINE(cert-err34-c): what is missing stays 0 */
	(void)sscanf(out->banner, "QEMU emulator version %3u.%3u.%3u", &v[0], &v[1], &v[2]);
	out->version = MACHINE_VERSION(v[0], v[1], v[2]);
	snprintf(out->emulator, sizeof(out->emulator), "%u.%u.%u", v[0], v[1], v[2]);
	return 0;
}

int qemu_program_probe(struct qemu_program *out, const struct vm_config *cfg, const char *preload,
		       char *err, size_t err_bytes)
{
	struct question q;

	make_question(&q, cfg, preload);
	return probe(&q, out, err, err_bytes);
}

/* Why it fails, the next start of a QEMU tells. */
static void run(void *ctx)
{
	struct qemu_prober *p = ctx;
	char err[256];

	p->rc = probe(&p->question, &p->program, err, sizeof(err));
}

struct qemu_prober *qemu_prober_start(const struct vm_config *cfg, const char *preload)
{
	struct qemu_prober *p = calloc(1, sizeof(*p));

	if (p == NULL)
		return NULL;
	make_question(&p->question, cfg, preload);
	if (worker_start(&p->worker, run, p) == 0)
		return p;
	free(p);
	return NULL;
}

int qemu_prober_result(struct qemu_prober *p, struct qemu_program *out)
{
	if (worker_runs(&p->worker))
		return -EINPROGRESS;
	*out = p->program;
	return p->rc;
}

void qemu_prober_free(struct qemu_prober *p)
{
	if (p != NULL && worker_stop(&p->worker, EXIT_MS)) /* else the thread keeps it */
		free(p);
}
