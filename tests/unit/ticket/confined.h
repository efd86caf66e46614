/* SPDX-License-Identifier: GPL-2.0-or-later */
/* confined.h - for tests of processes apart: find one, and see what it may do.  To be
 * included behind cmocka.h. */
#ifndef REMUS_TEST_CONFINED_H
#define REMUS_TEST_CONFINED_H

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "util.h"

static inline pid_t parent_of(pid_t pid, char name[32])
{
	char path[64], line[256] = "";
	int ppid = 0;
	FILE *f;

	snprintf(path, sizeof(path), "/proc/%d/stat", (int)pid);
	f = fopen(path, "r");
	if (f == NULL)
		return 0;
	if (fgets(line, sizeof(line), f) != NULL)
		sscanf(line, "%*d (%31[^)]) %*c %d", name, &ppid);
	fclose(f);
	return ppid;
}

/* A child of `parent`, which is called `wanted`; 0: it has none. */
static inline pid_t child_of(pid_t parent, const char *wanted)
{
	char path[64], name[32];
	int pid = 0;
	FILE *f;

	snprintf(path, sizeof(path), "/proc/%d/task/%d/children", (int)parent,
		 (int)parent);
	f = fopen(path, "r");
	assert_non_null(f);
	if (fscanf(f, "%d", &pid) != 1)
		pid = 0;
	fclose(f);
	if (pid == 0 || parent_of(pid, name) != parent)
		return 0; /* or it has just ended */
	assert_string_equal(name, wanted);
	return pid;
}

static inline void has_no_rights(pid_t pid)
{
	static const char *const wanted[] = {
		"CapInh:\t0000000000000000\n", "CapPrm:\t0000000000000000\n",
		"CapEff:\t0000000000000000\n", "CapAmb:\t0000000000000000\n",
		"NoNewPrivs:\t1\n", "Seccomp:\t2\n",
	};
	char path[64], text[8192];
	size_t n;
	FILE *f;

	snprintf(path, sizeof(path), "/proc/%d/status", (int)pid);
	f = fopen(path, "r");
	assert_non_null(f);
	n = fread(text, 1, sizeof(text) - 1, f);
	text[n] = '\0';
	fclose(f);
	for (size_t i = 0; i < ARRAY_LEN(wanted); i++)
		if (strstr(text, wanted[i]) == NULL)
			fail_msg("%s has no %s", path, wanted[i]);
	if (geteuid() == 0 &&
	    strstr(text, "Uid:\t65534\t65534\t65534\t65534\n") == NULL)
		fail_msg("%s is not nobody's", path);
}

#endif
