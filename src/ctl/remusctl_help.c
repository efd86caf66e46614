/* SPDX-License-Identifier: GPL-2.0-or-later */
/* remusctl_help.c - the commands that ask nobody: help, of all or of one, and version. */
#include <ctype.h>

#include "remusctl.h"
#include "version.h"

#define OPTION_COLUMNS 26

/* The options that a command takes; "": those that all do. */
static void print_options(FILE *f, const char *command)
{
	size_t n;
	const struct ctl_option *o = ctl_options(&n);

	for (size_t i = 0; i < n; i++) {
		char name[64], letter[8] = "    ";

		if (!ctl_option_is_for(&o[i], command))
			continue;
		if (o[i].letter >= 'a')
			snprintf(letter, sizeof(letter), "-%c, ", o[i].letter);
		snprintf(name, sizeof(name), "%s--%s %s", letter, o[i].name, o[i].value);
		fprintf(f, "  %-*s%s\n", OPTION_COLUMNS, name, o[i].help);
	}
}

static void help_for_all(FILE *f)
{
	size_t n;
	const struct ctl_command *c = ctl_commands(&n);

	fputs("usage: remusctl COMMAND [NAME] [options]\n", f);
	for (size_t i = 0; i < n; i++) {
		if (ctl_heading(&c[i]) != NULL)
			fprintf(f, "\n%s:\n", ctl_heading(&c[i]));
		fprintf(f, "  %-11s%s\n", c[i].name, c[i].help);
	}
	fputs("\nUnder Pacemaker, 'pcs resource enable NAME' boots a VM, and\n"
	      "'pcs resource disable NAME' shuts it down.\n", f);
	fputs("\nremusctl COMMAND --help shows its options and an example; most take\n\n", f);
	print_options(f, "");
	fputs("\nExit status: 0 done; 1 refused or failed; 2 wrong usage or configuration;\n"
	      "3 no remusd responds (the guest may still be running); 4 no reply in time (the\n"
	      "outcome is unknown); 5 this node is out of memory or file descriptors; 6 verify\n"
	      "found differences and repaired them.\n", f);
}

static void help_for(FILE *f, const struct ctl_command *c)
{
	fprintf(f, "usage: remusctl %s%s%s [options]\n\n%c%s\n\n", c->name,
		*c->words == '\0' ? "" : " ", c->words, toupper((unsigned char)*c->help),
		c->help + 1);
	print_options(f, c->name);
	putc('\n', f);
	fprintf(f, "Example:\n  %s\n\nMore is in remusctl(8).\n", c->example);
}

enum ctl_exit ctl_help(const struct ctl *, char *err, size_t err_bytes)
{
	const char *topic = cli.n_more == 0 ? NULL : cli.more[0];
	const struct ctl_command *c = topic == NULL ? NULL : ctl_find_command(topic);

	if (topic == NULL) {
		help_for_all(stdout);
		return CTL_DONE;
	}
	if (c != NULL) {
		help_for(stdout, c);
		return CTL_DONE;
	}
	ctl_unknown_command(topic, err, err_bytes);
	return CTL_USAGE;
}

enum ctl_exit ctl_version(const struct ctl *, char *err, size_t err_bytes)
{
	(void)err;
	(void)err_bytes;
	if (cli.json)
		printf("{\"name\": \"" PACKAGE "\", \"version\": \"%s\"}\n", remus_version);
	else
		printf("remusctl (" PACKAGE ") %s\n", remus_version);
	return CTL_DONE;
}
