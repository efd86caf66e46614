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
#include "job.h"
#include "machine_id.h"
#include "qemu_disks.h"
#include "qemu_process.h"
#include "qemu_series.h"
#include "util.h"

/* Copies: a thread may outlive the configuration. */
struct question {
	char binary[PATH_MAX], preload[PATH_MAX], dir[PATH_MAX], state_dir[PATH_MAX];
	uid_t user;
	bool needs_drain;
};

struct qemu_prober {
	struct job job;
	qemu_probed_fn *probed;
	void *ctx;
	uint64_t known_stamp;
	bool wanted;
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
	snprintf(q->state_dir, sizeof(q->state_dir), "%s",
		 cfg->state_dir != NULL ? cfg->state_dir : "");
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
	out->proven = qemu_series_is_proven(qemu_series_of(out->banner), q->state_dir);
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

	p->wanted = p->wanted || qemu_program_stamp(p->question.binary) != p->known_stamp;
	if (p->wanted)
		p->rc = probe(&p->question, &p->program, err, sizeof(err));
}

static void on_run(void *ctx)
{
	struct qemu_prober *p = ctx;

	if (p->wanted)
		p->probed(p->ctx, p->rc < 0 ? NULL : &p->program);
}

struct qemu_prober *qemu_prober_new(qemu_probed_fn *probed, void *ctx)
{
	struct qemu_prober *p = calloc(1, sizeof(*p));

	if (p != NULL) {
		p->probed = probed;
		p->ctx = ctx;
	}
	return p;
}

void qemu_prober_run(struct qemu_prober *p, const struct vm_config *cfg, const char *preload,
		     const struct qemu_program *known)
{
	if (p->job.runs)
		return;
	make_question(&p->question, cfg, preload);
	p->wanted = known == NULL;
	p->known_stamp = known == NULL ? 0 : known->stamp;
	job_run(&p->job, run, on_run, p);
}

void qemu_prober_free(struct qemu_prober *p)
{
	if (p != NULL)
		job_leave(&p->job, JOB_EXIT_MS, free, p);
}
