/* SPDX-License-Identifier: GPL-2.0-or-later */
/* snapshot_take.c - see snapshot_take.h. */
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

static enum ctl_exit write_images(const struct ctl *ctl, const struct snapshot_args *args,
				  struct vm_config *cfg, char *err, size_t err_bytes)
{
	static struct images v;
	struct source s = { .ctl = ctl, .args = args, .cfg = cfg, .v = &v };
	char ignored[8]; /* only the output needs to know this node */
	enum ctl_exit x = images_choose(args->target, args->disk, cfg, &v, err, err_bytes);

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
		args->on_done(ctl, args,
			      &(struct snapshot_result){
				      s.time, s.current, &v,
				      vm_config_self(cfg, NULL, ignored, sizeof(ignored)) == 1 });
	return x;
}

struct taking {
	const struct snapshot_args *args;
	struct vm_config *cfg;
	bool streams;
};

static enum ctl_exit take(const struct ctl *ctl, void *ctx, char *err, size_t err_bytes)
{
	const struct taking *t = ctx;

	if (t->args->full || t->args->since != NULL || t->streams)
		return archive_write(ctl, t->args, t->cfg, err, err_bytes);
	return write_images(ctl, t->args, t->cfg, err, err_bytes);
}

enum ctl_exit snapshot_take(const struct ctl *ctl, const struct snapshot_args *args, char *err,
			    size_t err_bytes)
{
	struct taking t = { .args = args, .streams = strcmp(args->target, "-") == 0 };
	char path[PATH_MAX];
	enum ctl_exit x;

	snprintf(path, sizeof(path), "%s/%s.conf", ctl->config_dir, ctl->vm);
	if (vm_config_load(&t.cfg, path, err, err_bytes) < 0)
		return CTL_USAGE;
	x = copy_job_run(ctl, args->stall_s, t.streams ? NULL : args->target, take, &t, err,
			 err_bytes);
	vm_config_free(t.cfg);
	return x;
}
