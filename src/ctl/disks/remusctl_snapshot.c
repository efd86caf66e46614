/* SPDX-License-Identifier: GPL-2.0-or-later */
/* remusctl_snapshot.c - the command snapshot: images of disks of one epoch, or an archive. */
#include "archive.h"
#include "image_file.h"
#include "snapshot_source.h"
#include "util.h"

static int put_chunk(void *ctx, uint64_t at, const uint8_t *data, size_t bytes, char *err,
		     size_t err_bytes)
{
	return target_file_put(ctx, at, data, bytes, err, err_bytes);
}

static int copy(struct source *s, const struct image *i, char *err, size_t err_bytes)
{
	struct image_reader r = { 0 };
	struct target_file to;
	int rc = source_open(s, i, true, &r, err, err_bytes);

	target_file_init(&to, i->fd, i->path, s->cfg);
	if (rc == 0)
		rc = image_walk(&r, "saving", put_chunk, &to, err, err_bytes);
	image_close(&r);
	if (rc == 0)
		rc = source_done_with(s, i, err, err_bytes);
	job_waits_for(JOB_TARGET);
	return rc < 0 ? rc : target_file_end(&to, r.bytes, err, err_bytes);
}

static void tell(const struct source *s)
{
	const struct ctl *ctl = s->ctl;
	char why[200];
	int self = vm_config_self(s->cfg, NULL, why, sizeof(why)) == 1;

	if (ctl->json) {
		printf("{\"ok\": true, \"time\": %lld, \"current\": %s%s}\n", (long long)s->time,
		       s->current ? "true" : "false", ctl->quiesce ? ", \"quiesced\": true" : "");
		return;
	}
	for (const struct image *i = s->v->of; i < s->v->of + s->v->n; i++)
		if (strcmp(i->path, ctl->more[0]) == 0)
			printf("%s: snapshot: done: %s\n", ctl->vm, i->path);
		else
			printf("%s: snapshot: done: %s is %s\n", ctl->vm, i->path,
			       i->disk->path[self]);
	source_tell_time(ctl->vm, s->time, s->current);
}

static enum ctl_exit write_images(const struct ctl *ctl, void *cfg, char *err, size_t err_bytes)
{
	static struct images v;
	struct source s = { .ctl = ctl, .cfg = cfg, .v = &v };
	enum ctl_exit x = images_choose(ctl, cfg, &v, err, err_bytes);

	if (x == CTL_DONE && image_files_make(&v, err, err_bytes) < 0)
		x = CTL_REFUSED;
	if (x == CTL_DONE) {
		x = source_begin(&s, err, err_bytes);
		for (unsigned int i = 0; x == CTL_DONE && i < v.n; i++)
			if (copy(&s, &v.of[i], err, err_bytes) < 0)
				x = CTL_REFUSED;
		x = source_end(&s, x, err, err_bytes);
	}
	for (unsigned int i = 0; x == CTL_DONE && i < v.n; i++)
		if (image_file_name(&v.of[i], s.time, err, err_bytes) < 0)
			x = CTL_REFUSED;
	image_files_close(&v);
	if (x == CTL_DONE)
		tell(&s);
	return x;
}

enum ctl_exit ctl_snapshot(const struct ctl *ctl, char *err, size_t err_bytes)
{
	char path[PATH_MAX];
	struct vm_config *cfg;
	enum ctl_exit x;
	bool streams;

	if (ctl->n_more != 1)
		return set_err(err, err_bytes, CTL_USAGE,
			       "snapshot takes the name of one new file (remusctl help)");
	snprintf(path, sizeof(path), "%s/%s.conf", ctl->config_dir, ctl->vm);
	if (vm_config_load(&cfg, path, err, err_bytes) < 0)
		return CTL_USAGE;
	streams = strcmp(ctl->more[0], "-") == 0;
	x = copy_job_run(ctl, streams ? NULL : ctl->more[0],
			 ctl->full || ctl->since != NULL || streams ? archive_write : write_images,
			 cfg, err, err_bytes);
	vm_config_free(cfg);
	return x;
}
