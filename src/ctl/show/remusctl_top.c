/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * remusctl_top.c - `remusctl top`: the status of a machine, or of all of this node,
 * every second, on a screen or, when stdout is not a terminal, a line each.
 *
 * Signal handlers set a flag; the terminal is put back on every way out.
 */
#include <inttypes.h>
#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <termios.h>
#include <unistd.h>

#include "command/remusd_replies.h"
#include "remusctl.h"
#include "util.h"

#define PERIOD_MS 1000
#define BAR_CELLS 40
#define ASK_MS_MAX 2000 /* one that hangs must not swallow the keys for long */

struct sample {
	uint64_t at_ns;
	uint64_t epochs, sent;
};

struct top {
	const struct ctl *ctl;
	bool screen;	 /* stdout is a terminal */
	bool keys;	 /* stdin is one, and raw */
	struct termios saved;
	struct sample last;
	json_t *before; /* of all machines, when there is no name */
};

static volatile sig_atomic_t ended;

static void on_signal(int sig)
{
	(void)sig;
	ended = 1;
}

static void enter(struct top *t)
{
	struct sigaction sa = { .sa_handler = on_signal };
	struct termios raw;

	sigaction(SIGINT, &sa, NULL);
	sigaction(SIGTERM, &sa, NULL);
	sigaction(SIGHUP, &sa, NULL);
	t->screen = screen_is(stdout) && !cli.json;
	if (!t->screen)
		return;
	t->keys = tcgetattr(STDIN_FILENO, &t->saved) == 0;
	if (t->keys) {
		raw = t->saved;
		raw.c_lflag &= ~(tcflag_t)(ICANON | ECHO);
		tcsetattr(STDIN_FILENO, TCSANOW, &raw);
	}
	/* the other screen, without a cursor */
	fputs("\033[?1049h\033[?25l", stdout);
}

static void leave(struct top *t)
{
	if (t->screen)
		fputs("\033[?25h\033[?1049l", stdout);
	fflush(stdout);
	if (t->keys)
		tcsetattr(STDIN_FILENO, TCSANOW, &t->saved);
}

/* Wait for the next period.  False: the user wants to go. */
static bool wait_period(const struct top *t)
{
	uint64_t end = now_mono_ns() + (uint64_t)PERIOD_MS * 1000000u, now;
	struct pollfd p = { .fd = t->keys ? STDIN_FILENO : -1,
			    .events = POLLIN };
	char key;

	while (!ended && (now = now_mono_ns()) < end) {
		int r = poll(&p, 1, (int)((end - now) / 1000000u) + 1);

		if (r <= 0 || (p.revents & (POLLIN | POLLHUP)) == 0)
			continue;
		if (read(STDIN_FILENO, &key, 1) != 1)
			p.fd = -1;
		else if (key == 'q' || key == 'Q')
			return false;
	}
	return !ended;
}

struct rates {
	double epochs, sent; /* per second */
};

static struct rates take_sample(struct top *t, const json_t *s)
{
	const struct remusd_status st = remusd_status_of(s);
	struct sample now = { now_mono_ns(), st.epochs,
			      st.bytes_sent };
	double dt = (double)(now.at_ns - t->last.at_ns) / 1e9;
	struct rates r = { 0, 0 };

	/* A remusd that was started anew counts from zero. */
	if (t->last.at_ns != 0 && dt > 0 && now.epochs >= t->last.epochs &&
	    now.sent >= t->last.sent) {
		r.epochs = (double)(now.epochs - t->last.epochs) / dt;
		r.sent = (double)(now.sent - t->last.sent) / dt;
	}
	t->last = now;
	return r;
}

static void draw_bar(const json_t *s)
{
	const struct remusd_status st = remusd_status_of(s);
	char bar[BAR_CELLS + 3];

	printf("  %-10s %s %" PRIu64 " of %" PRIu64 " pages\n\n", "sync",
	       screen_bar(bar, sizeof(bar), show_percent(s) < 0 ? 0 : show_percent(s), BAR_CELLS),
	       st.sync_done_pages, st.sync_total_pages);
}

static void draw_screen(struct top *t, const json_t *s)
{
	struct rates r = take_sample(t, s);
	char sent[32];

	fputs("\033[H\033[2J", stdout);
	show_status(stdout, s);
	printf("  %-10s %.1f epochs/s, %s/s sent, %" PRIu64 " bytes held\n\n", "now",
	       r.epochs, show_bytes(r.sent, sent, sizeof(sent)),
	       remusd_status_of(s).gate.held_bytes);
	if (status_view(s).state == SEEN_SYNCING)
		draw_bar(s);
	fputs("Press q to quit; the VM keeps running\n", stdout);
}

static void print_line(struct top *t, const json_t *s)
{
	const struct remusd_status st = remusd_status_of(s);
	struct rates r = take_sample(t, s);
	char summary[256];

	show_summary(s, summary, sizeof(summary));
	printf("%s: %s; epoch %" PRIu64 "; pause_us p50 %" PRIu64 " p99 %" PRIu64 "; dirty_pages "
	       "p50 %" PRIu64 " p99 %" PRIu64 "; ratio %.2f; lag_ms %" PRIu64 "; held %" PRIu64 "; "
	       "epochs/s %.1f", st.vm, summary,
	       st.epoch_committed, st.pause_us.p50,
	       st.pause_us.p99,
	       st.dirty_pages.p50,
	       st.dirty_pages.p99,
	       json_number_value(json_object_get(s, "ratio")),
	       st.lag_ms, st.gate.held, r.epochs);
	if (st.throttle_ppm > 0)
		printf("; throttled %.1f %% (%s)", (double)st.throttle_ppm / 1e4,
		       st.throttle_limit);
	putchar('\n');
}

static void show_silence(const struct top *t, enum ctl_exit x, const char *err)
{
	if (cli.json) {
		json_t *j = ctl_error_json(x, err);

		json_dumpf(j, stdout, JSON_COMPACT), putchar('\n');
		json_decref(j);
		return;
	}
	if (t->screen)
		fputs("\033[H\033[2J", stdout);
	printf("%s: unknown: %s\n", t->ctl->vm, err);
}

static enum ctl_exit one(struct top *t, char *err, size_t err_bytes)
{
	json_t *req = json_pack("{s:s}", "cmd", "status"), *reply = NULL;
	int ms = t->ctl->timeout_ms < ASK_MS_MAX ? t->ctl->timeout_ms
						 : ASK_MS_MAX;
	enum ctl_exit x = ctl_ask(t->ctl, t->ctl->vm, req, ms, &reply, err, err_bytes);

	json_decref(req);
	if (x == CTL_DONE && !json_is_true(json_object_get(reply, "ok"))) {
		set_err(err, err_bytes, -EIO, "%s", show_str(reply, "error"));
		x = CTL_REFUSED;
	}
	if (x != CTL_DONE)
		show_silence(t, x, err);
	else if (cli.json)
		json_dumpf(reply, stdout, JSON_COMPACT), putchar('\n');
	else if (t->screen)
		draw_screen(t, reply);
	else
		print_line(t, reply);
	json_decref(reply);
	return x;
}

/* ---- all machines ---- */

static void print_lines(const json_t *vms)
{
	char summary[256];
	json_t *vm;
	size_t i;

	json_array_foreach(vms, i, vm) {
		const json_t *s = json_object_get(vm, "status");

		if (s == NULL)
			snprintf(summary, sizeof(summary), "%s%s",
				 json_object_get(vm, "standing") == NULL ? "unknown: " : "",
				 show_str(vm, "error"));
		else
			show_summary(s, summary, sizeof(summary));
		printf("%s: %s\n", show_str(vm, "vm"), summary);
	}
}

static enum ctl_exit all(struct top *t, char *err, size_t err_bytes)
{
	json_t *vms = list_machines(t->ctl, err, err_bytes);
	uint64_t now = now_mono_ns();

	if (vms == NULL)
		return CTL_USAGE;
	if (cli.json) {
		json_dumpf(vms, stdout, JSON_COMPACT), putchar('\n');
	} else if (t->screen) {
		fputs("\033[H\033[2J", stdout);
		table_print(stdout, vms, t->before, (double)(now - t->last.at_ns) / 1e9);
		fputs("\nPress q to quit; the VMs keep running\n", stdout);
	} else {
		print_lines(vms);
	}
	json_decref(t->before);
	t->before = vms;
	t->last.at_ns = now;
	return CTL_DONE;
}

/* ---- both ---- */

/* A mistake is told before there is a screen. */
static enum ctl_exit first_look(struct top *t, char *err, size_t err_bytes)
{
	const struct ctl *ctl = t->ctl;
	json_t *req, *reply = NULL;
	enum ctl_exit x;

	if (ctl->vm == NULL) {
		t->before = list_machines(ctl, err, err_bytes);
		t->last.at_ns = now_mono_ns();
		return t->before == NULL ? CTL_USAGE : CTL_DONE;
	}
	req = json_pack("{s:s}", "cmd", "status");
	x = ctl_ask(ctl, ctl->vm, req, ctl->timeout_ms, &reply, err, err_bytes);
	json_decref(req);
	json_decref(reply);
	return x;
}

/* Nothing there at the first look ends it; a remusd that goes away later is
 * what somebody at a screen wants to see, and to see come back. */
enum ctl_exit ctl_top(const struct ctl *ctl, char *err, size_t err_bytes)
{
	struct top t = { .ctl = ctl };
	enum ctl_exit x = first_look(&t, err, err_bytes);

	if (x != CTL_DONE)
		return x;
	enter(&t);
	for (unsigned int n = 1;; n++) {
		x = ctl->vm == NULL ? all(&t, err, err_bytes) : one(&t, err, err_bytes);
		fflush(stdout);
		if (ferror(stdout) || (cli.count != 0 && n >= cli.count) ||
		    !wait_period(&t))
			break;
	}
	leave(&t);
	json_decref(t.before);
	if (ended)
		return CTL_DONE;
	if (x != CTL_DONE && cli.json && ctl->vm != NULL) {
		ctl_print_error(ctl->vm, err);
		*err = '\0'; /* show_silence() has printed its object */
	}
	return x;
}
