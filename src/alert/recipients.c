/* SPDX-License-Identifier: GPL-2.0-or-later */
/* recipients.c - see recipients.h. */
#include "recipients.h"

#include <fnmatch.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>
#include <unistd.h>
#include <xxhash.h>

#include "config_text.h"
#include "private_file.h"
#include "util.h"

#define HEAD "# Mail addresses and webhooks, one in each line: see alert in remusctl(8).\n"
#define BLANKS " \t"
#define FILE_BYTES_MAX (1 << 20)
#define FORMAT_MARK "#format="

bool recipient_is_webhook(const char *to)
{
	return strncasecmp(to, "http://", 7) == 0 || strncasecmp(to, "https://", 8) == 0;
}

/* With its port. */
static const char *host_of(const char *url, int *bytes)
{
	const char *host = strchr(url, '/') + 2, *end = host + strcspn(host, "/?#");
	const char *user = memrchr(host, '@', (size_t)(end - host));

	if (user != NULL)
		host = user + 1;
	*bytes = (int)(end - host);
	return host;
}

const char *recipient_name(const char *to, char name[RECIPIENT_BYTES])
{
	const char *host;
	int bytes;

	if (!recipient_is_webhook(to))
		return to;
	host = host_of(to, &bytes);
	snprintf(name, RECIPIENT_BYTES, "the webhook at %.*s", bytes, host);
	return name;
}

uint64_t recipient_hash(const char *to)
{
	return XXH64(to, strlen(to), 0);
}

bool webhook_has_parameter(const char *url, const char *name)
{
	const char *at = url + strcspn(url, "?#");
	const size_t bytes = strlen(name);

	for (; *at == '?' || *at == '&'; at += 1 + strcspn(at + 1, "&#"))
		if (strncmp(at + 1, name, bytes) == 0 && at[1 + bytes] == '=')
			return true;
	return false;
}

/* An enum webhook_format; -ENOENT: the URL names none; -EINVAL: an unknown one. */
static int named_format(const char *url)
{
	static const char *const names[] = {
		[WEBHOOK_JSON] = "json",   [WEBHOOK_SLACK] = "slack",
		[WEBHOOK_TEAMS] = "teams", [WEBHOOK_GOOGLE_CHAT] = "google-chat",
		[WEBHOOK_NTFY] = "ntfy",
	};
	const char *mark = strcasestr(url, FORMAT_MARK);

	if (mark == NULL)
		return -ENOENT;
	for (size_t i = 0; i < ARRAY_LEN(names); i++)
		if (names[i] != NULL && strcasecmp(mark + strlen(FORMAT_MARK), names[i]) == 0)
			return (int)i;
	return -EINVAL;
}

static enum webhook_format format_of_host(const char *url)
{
	/* Slack's workflows, which have other paths, take the members of any flat object. */
	static const struct {
		const char *host, *path;
		enum webhook_format format;
	} services[] = {
		{ "hooks.slack.com", "/services/*", WEBHOOK_SLACK },
		{ "hooks.slack-gov.com", "/services/*", WEBHOOK_SLACK },
		{ "*.webhook.office.com", "*", WEBHOOK_TEAMS },
		{ "*.logic.azure.com", "*", WEBHOOK_FLOW },
		{ "*.api.powerplatform.com", "*", WEBHOOK_FLOW },
		{ "chat.googleapis.com", "*", WEBHOOK_GOOGLE_CHAT },
		{ "ntfy.*", "*", WEBHOOK_NTFY },
	};
	char name[RECIPIENT_BYTES];
	int bytes;
	const char *host = host_of(url, &bytes);

	snprintf(name, sizeof(name), "%.*s", bytes, host);
	name[strcspn(name, ":")] = '\0';
	for (size_t i = 0; i < ARRAY_LEN(services); i++)
		if (fnmatch(services[i].host, name, FNM_CASEFOLD) == 0 &&
		    fnmatch(services[i].path, host + bytes, 0) == 0)
			return services[i].format;
	return WEBHOOK_JSON;
}

enum webhook_format webhook_format(const char *url)
{
	const int named = named_format(url);
	const enum webhook_format usual = format_of_host(url);

	if (named >= 0)
		return (enum webhook_format)named;
	/* ntfy fills a template from a JSON body. */
	if (usual == WEBHOOK_NTFY &&
	    (webhook_has_parameter(url, "template") || webhook_has_parameter(url, "tpl")))
		return WEBHOOK_JSON;
	return usual;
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
	if (recipient_is_webhook(to) && named_format(to) == -EINVAL)
		return set_err(
			err, err_bytes, -EINVAL,
			"'%.32s' names no format: write slack, teams, google-chat, ntfy or json",
			strcasestr(to, FORMAT_MARK));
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

	line += strspn(line, BLANKS);
	end = *line == '#' ? line : line + strcspn(line, BLANKS);
	if (strchr("#", end[strspn(end, BLANKS)]) != NULL)
		*end = '\0';
	return line;
}

int recipients_read(struct recipients *out, const char *config_dir, char *err, size_t err_bytes)
{
	char path[PATH_MAX], why[256], *text = NULL, *at, *line;
	size_t bytes = 0, line_bytes;
	int rc;

	out->n = 0;
	snprintf(path, sizeof(path), "%s/alerts", config_dir);
	rc = config_text_read(&(struct text_file){ path, FILE_BYTES_MAX, TEXT_COMMENTED }, &text,
			      &bytes, err, err_bytes);
	if (text == NULL) /* after a bad line, the other ones still get their alerts */
		return rc;
	at = text;
	for (unsigned int number = 1;
	     (line = config_text_line(&at, text + bytes, &line_bytes)) != NULL; number++) {
		const char *to = strlen(line) == line_bytes ? content_of(line) : "";

		if (*to != '\0' && recipients_add(out, to, why, sizeof(why)) < 0 && rc == 0)
			rc = set_err(err, err_bytes, -EINVAL, "%s:%u: %s", path, number, why);
	}
	free(text);
	return rc;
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
