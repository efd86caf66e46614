/* SPDX-License-Identifier: GPL-2.0-or-later */
/* run_remusctl.h - the real remusctl, run by a test: its words, what it prints and
 * its exit code; and a folder of definitions for it.  Include it after cmocka.h. */
#ifndef REMUS_TEST_RUN_REMUSCTL_H
#define REMUS_TEST_RUN_REMUSCTL_H

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

static char vm[32], dir[] = "/tmp/test_remusctl.XXXXXX", program[4096];

static char out[65536], errs[65536];

static void drain(int fd, char *buf, size_t bytes)
{
	size_t n = 0;
	ssize_t r;

	while ((r = read(fd, buf + n, bytes - 1 - n)) > 0)
		n += (size_t)r;
	buf[n] = '\0';
	close(fd);
}

/* Runs `remusctl WORDS` (split at blanks, no quoting; "VM" stands for the
 * server's name, "DIR" for the folder) and returns its exit code. */
static int ctl(const char *words)
{
	char line[1024], *argv[32] = { program }, *save = NULL;
	int o[2], e[2], argc = 1, status;
	pid_t pid;

	snprintf(line, sizeof(line), "%s", words);
	for (char *w = strtok_r(line, " ", &save); w != NULL;
	     w = strtok_r(NULL, " ", &save))
		argv[argc++] = strcmp(w, "VM") == 0    ? vm
			       : strcmp(w, "DIR") == 0 ? dir
						       : w;
	assert_int_equal(pipe2(o, O_CLOEXEC), 0);
	assert_int_equal(pipe2(e, O_CLOEXEC), 0);
	fflush(NULL);
	pid = fork();
	if (pid == 0) {
		dup2(o[1], 1);
		dup2(e[1], 2);
		execv(program, argv);
		_exit(127);
	}
	close(o[1]);
	close(e[1]);
	drain(o[0], out, sizeof(out)); /* stderr is a few lines at most */
	drain(e[0], errs, sizeof(errs));
	assert_int_equal(waitpid(pid, &status, 0), pid);
	assert_true(WIFEXITED(status));
	return WEXITSTATUS(status);
}

static void assert_err(const char *fmt, ...)
	__attribute__((format(printf, 1, 2)));

static void assert_err(const char *fmt, ...)
{
	char want[1024];
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(want, sizeof(want), fmt, ap);
	va_end(ap);
	assert_string_equal(errs, want);
}

static void assert_out(const char *fmt, ...)
	__attribute__((format(printf, 1, 2)));

static void assert_out(const char *fmt, ...)
{
	char want[1024];
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(want, sizeof(want), fmt, ap);
	va_end(ap);
	assert_string_equal(out, want);
}

static void has(const char *part)
{
	if (strstr(out, part) == NULL)
		fail_msg("'%s' is not in:\n%s", part, out);
}

static void has_err(const char *part)
{
	if (strstr(errs, part) == NULL)
		fail_msg("'%s' is not in:\n%s", part, errs);
}

/* ---- definitions ---- */

static void put(const char *name, const char *text)
{
	char path[512];
	FILE *f;

	snprintf(path, sizeof(path), "%s/%s", dir, name);
	f = fopen(path, "w");
	assert_non_null(f);
	fputs(text, f);
	assert_int_equal(fclose(f), 0);
	assert_int_equal(chmod(path, 0600), 0);
}

static void drop(const char *name)
{
	char path[512];

	snprintf(path, sizeof(path), "%s/%s", dir, name);
	unlink(path);
}

static void put_conf(const char *name, const char *key_file)
{
	char text[2048], file[64];

	snprintf(text, sizeof(text),
		 "name = %s\nmemory = 2M\ndriver = fake\n"
		 "node = alpha 192.0.2.1\nnode = beta 192.0.2.2\n"
		 "key_file = %s/%s\n", name, dir, key_file);
	snprintf(file, sizeof(file), "%s.conf", name);
	put(file, text);
}

static int find_program(void **state)
{
	const char *top = getenv("top_builddir");

	(void)state;
	snprintf(program, sizeof(program), "%s/src/remusctl",
		 top == NULL ? "." : top);
	return mkdtemp(dir) == NULL ? -1 : access(program, X_OK);
}

static int drop_dir(void **state)
{
	(void)state;
	return rmdir(dir);
}

#endif
