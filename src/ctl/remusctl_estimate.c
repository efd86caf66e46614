/* SPDX-License-Identifier: GPL-2.0-or-later */
/* remusctl_estimate.c - what protecting a running VM would take; remus-sizing(7). */
#include "config_value.h"
#include "inspect/doctor/estimate_sample.h"
#include "page.h"
#include "remusctl.h"
#include "util.h"
#include "vm_config.h"

#define INTERVAL_MS_DEFAULT 25
#define DURATION_MS_DEFAULT 10000
#define LINK_MBIT_DEFAULT 10000
#define FEW_CHANGED 100 /* with fewer, twice the standard error exceeds 20 % */

/* If a remusd has the VM, its QEMU on this node may be only the backup's, or Xen's device model.
 * Sets `*interval_ms` to remusd's fixed interval. */
static enum ctl_exit ask_remusd(const struct ctl *ctl, uint32_t *interval_ms, char *err,
				size_t err_bytes)
{
	json_t *request = json_pack("{s:s}", "cmd", "status"), *status;
	enum ctl_exit x = ctl_ask(ctl, ctl->vm, request, ctl->timeout_ms, &status, err, err_bytes);
	long long ms = show_num(status, "interval_ms");
	const char *why = NULL;

	json_decref(request);
	if (x != CTL_DONE)
		return x == CTL_NO_ANSWER ? CTL_DONE : x;
	if (strcmp(show_str(status, "driver"), "qemu") != 0)
		why = "only QEMU guests can be measured";
	else if (status_view(status).role != SEEN_PRIMARY)
		why = "the guest does not run on this node: run estimate where it does";
	else if (status_view(status).is_protected)
		why = "it is protected already: 'remusctl status' shows the actual cost";
	else if (!json_is_true(json_object_get(status, "interval_auto")) &&
		 ms >= VM_INTERVAL_MS_MIN)
		*interval_ms = (uint32_t)ms;
	json_decref(status);
	return why == NULL ? CTL_DONE : set_err(err, err_bytes, CTL_REFUSED, "%s", why);
}

static double pages_a_second(const struct estimate_load *l)
{
	return l->pages * 1000 / l->interval_ms;
}

static json_int_t whole(double n)
{
	return (json_int_t)(n + 0.5);
}

static enum ctl_exit print_json(const char *vm, uint32_t link_mbit, const struct estimate_sample *s,
				const struct estimate_cost *c, char *err, size_t err_bytes)
{
	const struct estimate_load *l = &s->load;
	/* clang-format off */
	json_t *j = json_pack("{sb ss sI sI sI sI sI sI sI sI sf sf sf sf sI sI sI sI sI}",
		"ok", true,
		"vm", vm,
		"interval_ms", (json_int_t)l->interval_ms,
		"link_mbit", (json_int_t)link_mbit,
		"sampled_pages", (json_int_t)s->pages,
		"sampled_changed", (json_int_t)s->changed,
		"memory_bytes", whole(l->memory_bytes),
		"used_bytes", whole(l->used_bytes),
		"dirty_pages", whole(l->pages),
		"dirty_pages_per_s", whole(pages_a_second(l)),
		"bandwidth_mbit", c->mbit,
		"link_share", c->link_share,
		"primary_cpus", c->primary_cpus,
		"backup_cpus", c->backup_cpus,
		"remusd_bytes", whole(c->own_bytes),
		"pause_us", whole(c->pause_us),
		"latency_us", whole(c->latency_us),
		"latency_max_us", whole(c->latency_max_us),
		"first_copy_ms", whole(c->first_copy_us / 1000));
	/* clang-format on */

	if (j == NULL)
		return set_err(err, err_bytes, CTL_CANNOT_ASK, "out of memory");
	ctl_print_json(j);
	json_decref(j);
	return CTL_DONE;
}

static void print_text(const char *vm, uint32_t link_mbit, const struct estimate_sample *s,
		       const struct estimate_cost *c)
{
	const struct estimate_load *l = &s->load;
	char a[32], b[32];

	printf("%s, measured:\n", vm);
	printf("  memory        %s, %s in use\n", show_bytes(l->memory_bytes, a, sizeof(a)),
	       show_bytes(l->used_bytes, b, sizeof(b)));
	printf("  dirty pages   %.0f in %u ms: %.0f a second, %s/s\n", l->pages, l->interval_ms,
	       pages_a_second(l), show_bytes(pages_a_second(l) * REMUS_PAGE_SIZE, a, sizeof(a)));
	printf("Protected every %u ms over %u Mbit/s, roughly:\n", l->interval_ms, link_mbit);
	printf("  bandwidth     %.1f Mbit/s, and the guest's disk writes\n", c->mbit);
	printf("  CPUs          %.2f on the primary, %.2f on the backup\n", c->primary_cpus,
	       c->backup_cpus);
	printf("  memory        %s more here, %s on the backup\n",
	       show_bytes(c->own_bytes, a, sizeof(a)),
	       show_bytes(c->own_bytes + l->memory_bytes, b, sizeof(b)));
	printf("  pause         %s\n", show_us(whole(c->pause_us), a, sizeof(a)));
	printf("  latency       %s more on average, up to %s\n",
	       show_us(whole(c->latency_us), a, sizeof(a)),
	       show_us(whole(c->latency_max_us), b, sizeof(b)));
	printf("  initial sync  %s or more\n", show_us(whole(c->first_copy_us), a, sizeof(a)));
	if (c->link_share < 1)
		printf("The link carries only %.0f %% of this, and would slow the guest:\n"
		       "use a faster link, or try a longer --interval.\n",
		       c->link_share * 100);
	if (s->changed == 0)
		puts("No sampled page has changed: the guest is idle or paused.");
	else if (s->changed < FEW_CHANGED)
		puts("Few sampled pages have changed: a longer --duration is more exact.");
}

static int measure(const struct ctl *ctl, uint32_t interval_ms, struct estimate_sample *s,
		   char *err, size_t err_bytes)
{
	uint32_t duration_ms = cli.duration_ms != 0 ? cli.duration_ms : DURATION_MS_DEFAULT;
	pid_t pid = (pid_t)cli.pid;
	struct estimate_qemu q;
	char text[32];
	int rc = estimate_qemu_find(ctl->vm, &pid, err, err_bytes);

	if (rc == 0)
		rc = estimate_qemu_open(&q, pid, err, err_bytes);
	if (rc < 0)
		return rc;
	if (screen_is(stderr))
		fprintf(stderr, "measuring for %s\n",
			show_us(duration_ms * 1000LL, text, sizeof(text)));
	rc = estimate_sample(&q, interval_ms, duration_ms, s, err, err_bytes);
	estimate_qemu_close(&q);
	return rc;
}

enum ctl_exit ctl_estimate(const struct ctl *ctl, char *err, size_t err_bytes)
{
	uint32_t link_mbit = cli.link_mbit != 0 ? cli.link_mbit : LINK_MBIT_DEFAULT;
	uint32_t interval_ms = INTERVAL_MS_DEFAULT;
	enum ctl_exit x = CTL_DONE;
	struct estimate_sample s;
	struct estimate_cost c;
	char vm[256];

	if (vm_name_ok(ctl->vm))
		x = ask_remusd(ctl, &interval_ms, err, err_bytes);
	if (x != CTL_DONE)
		return x;
	if (measure(ctl, cli.interval_ms != 0 ? cli.interval_ms : interval_ms, &s, err, err_bytes) <
	    0)
		return CTL_REFUSED;
	c = estimate_cost(&s.load, link_mbit);
	text_clean(ctl->vm, vm, sizeof(vm));
	if (cli.json)
		return print_json(vm, link_mbit, &s, &c, err, err_bytes);
	print_text(vm, link_mbit, &s, &c);
	return CTL_DONE;
}
