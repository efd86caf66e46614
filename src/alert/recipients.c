/* SPDX-License-Identifier: GPL-2.0-or-later */
/* recipients.c - see recipients.h. */
#include "recipients.h"

#include <limits.h>
#include <stdio.h>
#include <strings.h>

#include "private_file.h"
#include "read_file.h"
#include "util.h"

#define HEAD "# Mail addresses and webhooks, one in each line: see alert in remusctl(8).\n"
#define BLANKS " \t\r"
#define BOM "\xef\xbb\xbf"

bool recipient_is_webhook(const char *to)
{
	return strncasecmp(to, "http://", 7) == 0 || strncasecmp(to, "https://", 8) == 0;
}

const char *recipient_name(const char *to, char name[RECIPIENT_BYTES])
{
	const char *host, *end, *user;

	if (!recipient_is_webhook(to))
		return to;
	host = strchr(to, '/') + 2;
	end = host + strcspn(host, "/?#");
	user = memrchr(host, '@', (size_t)(end - host));
	host = user != NULL ? user + 1 : host;
	snprintf(name, RECIPIENT_BYTES, "the webhook at %.*s", (int)(end - host), host);
	return name;
}

static bool is_one_word(const char *to)
{
	for (; *to != '\0'; to++)
		if (*to <= ' ' || *to > '~')
			return false;
	return true;
}

/* sendmail would take some of the other characters for a list, a file or a program. */
static bool is_address(const char *to)
{
	const char *at = strchr(to, '@');

	return at != NULL ? at > to && at[1] != '\0' && at == strrchr(to, '@') && to[0] != '-' &&
				    strpbrk(to, "/|,;:<>()[]\"\\") == NULL :
			    strcmp(to, "root") == 0;
}

int recipients_add(struct recipients *r, const char *to, char *err, size_t err_bytes)
{
	if (strncasecmp(to, "mailto:", 7) == 0)
		to += 7;
	if (strlen(to) >= RECIPIENT_BYTES)
		return set_err(err, err_bytes, -EINVAL, "a recipient has at most %d characters",
			       RECIPIENT_BYTES - 1);
	if (!is_one_word(to) ||
	    !(recipient_is_webhook(to) ? strcspn(strchr(to, '/') + 2, "/?#") > 0 : is_address(to)))
		return set_err(err, err_bytes, -EINVAL,
			       "'%.24s%s' is no recipient: write one such as admin@example.com or "
			       "https://example.com/hook, in ASCII and without spaces",
			       to, strlen(to) > 24 ? "..." : "");
	for (unsigned int i = 0; i < r->n; i++)
		if (strcmp(r->to[i], to) == 0)
			return 0;
	if (r->n == RECIPIENTS_MAX)
		return set_err(err, err_bytes, -EINVAL,
			       "there can be at most %d recipients: use a mailing list",
			       RECIPIENTS_MAX);
	snprintf(r->to[r->n++], RECIPIENT_BYTES, "%s", to);
	return 0;
}

/* Without its comment, which begins with a word. */
static char *content_of(char *line)
{
	char *end;

	line += strncmp(line, BOM, strlen(BOM)) == 0 ? strlen(BOM) : 0;
	line += strspn(line, BLANKS);
	end = *line == '#' ? line : line + strcspn(line, BLANKS);
	if (strchr("#", end[strspn(end, BLANKS)]) != NULL)
		*end = '\0';
	return line;
}

int recipients_read(struct recipients *out, const char *config_dir, char *err, size_t err_bytes)
{
	struct file_lines l = file_lines_open("%s/alerts", config_dir);
	int rc = 0, r;

	out->n = 0;
	for (unsigned int number = 1; file_lines_next(&l); number++) {
		const char *to = content_of(l.line);
		char why[256];

		if (*to != '\0' && recipients_add(out, to, why, sizeof(why)) < 0 && rc == 0)
			rc = set_err(err, err_bytes, -EINVAL, "%s/alerts:%u: %s", config_dir,
				     number, why);
	}
	r = file_lines_close(&l);
	return r < 0 ? set_err(err, err_bytes, r, "%s/alerts: %s", config_dir, strerror(-r)) : rc;
}

int recipients_write(const struct recipients *r, const char *config_dir, char *err,
		     size_t err_bytes)
{
	char text[sizeof(HEAD) + sizeof(r->to)] = HEAD, path[PATH_MAX];
	size_t bytes = strlen(text);

	for (unsigned int i = 0; i < r->n; i++)
		bytes += (size_t)snprintf(text + bytes, sizeof(text) - bytes, "%s\n", r->to[i]);
	snprintf(path, sizeof(path), "%s/alerts", config_dir);
	return private_file_write(path, text, bytes, err, err_bytes);
}
