/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * remusctl.c - the operator's and the agent's door to remusd; remusctl(8).
 *
 *   command line -> JSON request -> ipc -> reply -> text or JSON, exit code
 *
 * Exit codes keep apart what must not be mixed up (S6): remusd said no (1),
 * nobody answered (3), and nobody knows what became of the request (4).
 */
#include "remusctl.h"

#include <assert.h>
#include <errno.h>
#include <getopt.h>
#include <string.h>

#include "config_value.h"
#include "core_dump.h"
#include "util.h"

#define TIMEOUT_MS_MAX (3600 * 1000)
#define ERR_BYTES 1536

/* ---- the command line ---- */

struct command_line cli;

static int parse_estimate_option(int opt, const char *arg, char *err,
				 size_t err_bytes)
{
	uint64_t v;
	int ms;

	if (opt == 'I') {
		if (parse_ms(arg, VM_INTERVAL_MS_MIN, VM_INTERVAL_MS_MAX, &cli.interval_ms) < 0)
			return set_err(err, err_bytes, -EINVAL,
				       "--interval must be %d to %d ms, not '%s'",
				       VM_INTERVAL_MS_MIN, VM_INTERVAL_MS_MAX, arg);
	} else if (opt == 'T') {
		if (ctl_parse_timeout(arg, TIMEOUT_MS_MAX, &ms) < 0)
			return set_err(err, err_bytes, -EINVAL,
				       "--duration must be 1 to 3600 seconds, not '%s'", arg);
		cli.duration_ms = (uint32_t)ms;
	} else if (parse_uint(arg, 1, INT32_MAX, &v) < 0) {
		return set_err(err, err_bytes, -EINVAL, "%s, not '%s'", opt == 'L' ?
			       "--link must be a number of Mbit/s, as 1000" :
			       "--pid must be a process id", arg);
	} else {
		*(opt == 'L' ? &cli.link_mbit : &cli.pid) = (uint32_t)v;
	}
	return 0;
}

static int leave_out(struct ctl *ctl, const char *nodes, char *err, size_t err_bytes)
{
	static char all[4096];
	size_t n = strlen(all);

	ctl->without = all;
	if ((size_t)snprintf(all + n, sizeof(all) - n, "%s%s", n > 0 ? "," : "", nodes) >=
	    sizeof(all) - n)
		return set_err(err, err_bytes, -EINVAL, "--without names too many nodes");
	return 0;
}

int ctl_parse_timeout(const char *text, uint32_t most_ms, int *out)
{
	uint64_t s;
	uint32_t ms;

	if (parse_uint(text, 1, most_ms / 1000, &s) == 0)
		*out = (int)s * 1000;
	else if (strchr(text, 's') != NULL &&
		 parse_ms(text, 1, most_ms, &ms) == 0)
		*out = (int)ms;
	else
		return -EINVAL;
	return 0;
}

static int parse_option(struct ctl *ctl, int opt, const char *arg, char *err,
			size_t err_bytes)
{
	size_t n;
	const struct ctl_option *o = ctl_options(&n);
	uint64_t v;

	for (; n > 0; o++, n--) {
		if (o->letter != opt || (o->flag == NULL && o->text == NULL))
			continue;
		if (o->flag != NULL)
			*o->flag = true;
		else
			*o->text = arg;
		return 0;
	}
	switch (opt) {
	case 't':
		ctl->timeout_given = true;
		if (ctl_parse_timeout(arg, TIMEOUT_MS_MAX, &ctl->timeout_ms) < 0)
			return set_err(err, err_bytes, -EINVAL, "--timeout must be "
				       "1 to 3600 seconds, not '%s'", arg);
		return 0;
	case 'n':
		if (parse_uint(arg, 1, 1000000000, &v) < 0)
			return set_err(err, err_bytes, -EINVAL, "--count must be a "
				       "number from 1, not '%s'", arg);
		cli.count = (unsigned int)v;
		return 0;
	case 'J':
		cli.overview = cli.follow = true;
		return 0;
	case 'G':
		if (parse_uint(arg, 0, INT64_MAX, &cli.generation_above) < 0)
			return set_err(err, err_bytes, -EINVAL,
				       "--generation-above must be a number, not "
				       "'%s'", arg);
		return 0;
	case '8':
		return leave_out(ctl, arg, err, err_bytes);
	case 'a':
		if (parse_uint(arg, 1, 86400, &v) < 0)
			return set_err(err, err_bytes, -EINVAL,
				       "--stall-timeout must be 1 to 86400 seconds, not '%s'", arg);
		cli.stall_s = (unsigned int)v;
		return 0;
	case 'g':
		return 0; /* it is the default */
	case '9':
		ctl->dry_run = true;
		return 0;
	case 'X':
		cli.accept_data_loss = cli.peer_is_dead = true;
		return 0;
	case 'N':
		cli.cpu_models = true;
		cli.among = arg;
		return 0;
	case '6':
		if (cli.maps == CTL_MAPS_MAX)
			return set_err(err, err_bytes, -EINVAL, "--map is given more than %d times",
				       CTL_MAPS_MAX);
		cli.map[cli.maps++] = arg;
		return 0;
	case 'I':
	case 'L':
	case 'T':
	case 'Q':
		return parse_estimate_option(opt, arg, err, err_bytes);
	case 'C':
		ctl->config_dir = arg;
		return 0;
	case 'h':
		ctl->cmd = "help";
		return 0;
	case 'V':
		ctl->cmd = "version";
		return 0;
	}
	return set_err(err, err_bytes, -EINVAL,
		       "unknown option, or one without its value: '%s' "
		       "(remusctl help)",
		       arg == NULL ? "?" : arg);
}

#define OPTION_BYTES 24
#define LONGS_MAX (128 * OPTION_BYTES) /* each option has a letter of ASCII */

/* What getopt_long(3) wants.  It takes an exact name before an ambiguous one, so each abbreviation
 * is listed. */
static const struct option *list_longs(const struct ctl_option *o, size_t n)
{
	static struct option longs[LONGS_MAX];
	static char names[LONGS_MAX][OPTION_BYTES];
	size_t at = 0;

	for (; n > 0; o++, n--)
		for (size_t bytes = 1; bytes <= strlen(o->name); bytes++) {
			if (o->name[bytes] != '\0' && ctl_abbreviated(o->name, bytes) != o)
				continue;
			assert(at + 1 < LONGS_MAX && bytes < OPTION_BYTES);
			memcpy(names[at], o->name, bytes);
			longs[at] = (struct option){ names[at], *o->value == '\0' ? no_argument :
						     required_argument, NULL, o->letter };
			at++;
		}
	return longs;
}

/* `given` gets a letter for each. */
static int parse_options(struct ctl *ctl, int argc, char **argv, char given[128], char *err,
			 size_t err_bytes)
{
	size_t n;
	const struct ctl_option *o = ctl_options(&n);
	const struct option *longs = list_longs(o, n);
	int opt, rc = 0;

	opterr = 0;
	while (rc == 0 && (opt = getopt_long(argc, argv, "jt:n:hV", longs, NULL)) != -1) {
		given[opt & 127] = 1;
		rc = parse_option(ctl, opt, opt == '?' ? argv[optind - 1] : optarg, err, err_bytes);
	}
	return rc;
}

static int check_options(const struct ctl *ctl, const char given[128], char *err,
			 size_t err_bytes)
{
	size_t n;
	const struct ctl_option *o = ctl_options(&n);

	if (strcmp(ctl->cmd, "help") == 0)
		return 0;
	for (size_t i = 0; i < n; i++)
		if (o[i].strict && given[o[i].letter & 127] && !ctl_option_is_for(&o[i], ctl->cmd))
			return set_err(err, err_bytes, -EINVAL, "%s does not take --%s", ctl->cmd,
				       o[i].name);
	if (cli.shell && cli.json)
		return set_err(err, err_bytes, -EINVAL, "--shell or --json, not both");
	return 0;
}

/* `check` takes a file for a name, and `estimate` any name of libvirt's. */
static int parse_name(struct ctl *ctl, const struct ctl_command *cmd, const char *word, char *err,
		      size_t err_bytes)
{
	ctl->vm = word;
	if (cmd->run == ctl_check || cmd->run == ctl_estimate || vm_name_ok(word))
		return 0;
	return set_err(err, err_bytes, -EINVAL,
		       "'%s' is not the name of a VM (remusctl list)", word);
}

/* Words: COMMAND [NAME] [key=value...] */
static int parse_words(struct ctl *ctl, const struct ctl_command **cmd, int n, char **words,
		       char *err, size_t err_bytes)
{
	if (ctl->cmd == NULL && n == 0)
		return set_err(err, err_bytes, -EINVAL, "a command is missing (remusctl help)");
	if (ctl->cmd == NULL) {
		ctl->cmd = *words++;
		n--;
	}
	*cmd = ctl_find_command(ctl->cmd);
	if (*cmd == NULL)
		return ctl_unknown_command(ctl->cmd, err, err_bytes);
	if (((*cmd)->takes & TAKES_VM) != 0 && n == 0)
		return set_err(err, err_bytes, -EINVAL,
			       "%s needs a VM name (remusctl list)", ctl->cmd);
	if (((*cmd)->takes & (TAKES_VM | MAY_TAKE_VM)) != 0 && n > 0) {
		if (parse_name(ctl, *cmd, *words++, err, err_bytes) < 0)
			return -EINVAL;
		n--;
	}
	cli.more = words;
	cli.n_more = n;
	if (n > 0 && ((*cmd)->takes & TAKES_MORE) == 0)
		return set_err(err, err_bytes, -EINVAL, "%s does not take '%s' (remusctl help)",
			       ctl->cmd, *words);
	return 0;
}

static void print_failure(const struct ctl *ctl, enum ctl_exit x,
			  const char *why)
{
	json_t *j;

	if (*why == '\0')
		return;
	ctl_print_error(x != CTL_USAGE ? ctl->vm : NULL, why);
	if (!cli.json)
		return;
	j = ctl_error_json(x, why);
	if (j == NULL)
		return;
	json_dumpf(j, stdout, JSON_INDENT(2));
	putchar('\n');
	json_decref(j);
}

/* Its own options are its own matter. */
static bool takes_options(int n, char **words)
{
	const struct ctl_command *cmd = n < 1 ? NULL : ctl_find_command(words[0]);

	return cmd != NULL && (cmd->takes & TAKES_OPTIONS) != 0;
}

static enum ctl_exit run_with_own_options(struct ctl *ctl, int n, char **words, char *err,
					  size_t err_bytes)
{
	ctl->cmd = words[0];
	cli.more = words + 1;
	cli.n_more = n - 1;
	return ctl_find_command(ctl->cmd)->run(ctl, err, err_bytes);
}

static enum ctl_exit run(struct ctl *ctl, int argc, char **argv, char *err, size_t err_bytes)
{
	const struct ctl_command *cmd = NULL;
	char given[128] = { 0 };

	if (takes_options(argc - 1, argv + 1))
		return run_with_own_options(ctl, argc - 1, argv + 1, err, err_bytes);
	if (parse_options(ctl, argc, argv, given, err, err_bytes) < 0 ||
	    parse_words(ctl, &cmd, argc - optind, argv + optind, err, err_bytes) < 0 ||
	    check_options(ctl, given, err, err_bytes) < 0)
		return CTL_USAGE;
	if (cmd->run == ctl_help && takes_options(cli.n_more, cli.more))
		return run_with_own_options(ctl, 2, (char *[]){ cli.more[0], (char[]){ "--help" }, NULL },
					    err, err_bytes);
	ctl_print_news(); /* now with --json */
	return ctl_run(ctl, cmd, err, err_bytes);
}

int main(int argc, char **argv)
{
	struct ctl ctl = { .timeout_ms = CTL_TIMEOUT_MS_DEFAULT, .config_dir = REMUS_CONFDIR };
	char err[ERR_BYTES] = "";
	enum ctl_exit x;

	core_dumps_forbid();
	ctl_print_news();
	x = run(&ctl, argc, argv, err, sizeof(err));
	if (x != CTL_DONE)
		print_failure(&ctl, x, err);
	/* A full disk or a closed pipe must not look like a result. */
	if ((fflush(stdout) != 0 || ferror(stdout)) && x == CTL_DONE) {
		ctl_warn("cannot write: %s", strerror(errno));
		x = CTL_OUTCOME_UNKNOWN;
	}
	return x;
}
