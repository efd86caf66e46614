/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <config.h>

#include "witness_transfer.h"

#ifdef HAVE_LIBCURL

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "curl_loop.h"
#include "curl_names.h"
#include "witness_message.h"

struct transfer {
	CURL *easy;
	struct curl_slist *headers, *addresses;
	char error[CURL_ERROR_SIZE];
	char *body; /* the request's */
	struct transfer_answer answer;
};

/* ---- what comes ---- */

static void read_date(struct transfer *t, const char *data, size_t len)
{
	char text[64];

	if (len >= sizeof(text))
		return;
	memcpy(text, data, len);
	text[len] = '\0';
	t->answer.time_s = curl_getdate(text, NULL);
	if (t->answer.time_s < 0)
		t->answer.time_s = 0;
}

static size_t on_header(char *data, size_t size, size_t n, void *ctx)
{
	static const char name[] = WITNESS_AUTH_HEADER ":", date[] = "Date:";
	size_t len = size * n, skip = sizeof(name) - 1;
	struct transfer *t = ctx;

	if (len > sizeof(date) && strncasecmp(data, date, 5) == 0)
		read_date(t, data + 5, len - 5);
	if (len <= skip || strncasecmp(data, name, skip) != 0)
		return len;
	while (skip < len && data[skip] == ' ')
		skip++;
	while (len > skip && (data[len - 1] == '\r' || data[len - 1] == '\n'))
		len--;
	if (len - skip < sizeof(t->answer.auth)) {
		memcpy(t->answer.auth, data + skip, len - skip);
		t->answer.auth[len - skip] = '\0';
	}
	return size * n;
}

static size_t on_body(char *data, size_t size, size_t n, void *ctx)
{
	struct transfer_answer *a = &((struct transfer *)ctx)->answer;
	size_t len = size * n;

	if (len > WITNESS_ANSWER_MAX - a->body_bytes)
		return 0; /* curl: CURLE_WRITE_ERROR */
	memcpy(a->body + a->body_bytes, data, len);
	a->body_bytes += (uint32_t)len;
	a->body[a->body_bytes] = '\0';
	return len;
}

/* ---- what goes ---- */

static int add_header(struct transfer *t, const char *text)
{
	struct curl_slist *l = curl_slist_append(t->headers, text);

	if (l == NULL)
		return -ENOMEM;
	t->headers = l;
	return 0;
}

static int add_headers(struct transfer *t, const struct transfer_request *q)
{
	char line[WITNESS_AUTH_MAX + 32];
	int rc;

	snprintf(line, sizeof(line), WITNESS_AUTH_HEADER ": %s", q->auth);
	rc = add_header(t, line);
	if (rc == 0)
		rc = add_header(t, "Content-Type: application/json");
	if (rc == 0)
		rc = add_header(t, "Expect:"); /* no round trip to ask */
	return rc;
}

/* No proxy, no redirection, no file: the witness or nobody. */
static int set_options(struct transfer *t, const struct transfer_request *q,
		       const char *ca_file, uint32_t timeout_ms)
{
	CURLcode r = CURLE_OK;
	CURL *e = t->easy;

	r |= curl_easy_setopt(e, CURLOPT_URL, q->url);
	r |= curl_only_http(e);
	r |= curl_easy_setopt(e, CURLOPT_PROXY, "");
	r |= curl_easy_setopt(e, CURLOPT_HTTP_VERSION,
			      (long)CURL_HTTP_VERSION_1_1);
	r |= curl_easy_setopt(e, CURLOPT_NOSIGNAL, 1L);
	r |= curl_easy_setopt(e, CURLOPT_TIMEOUT_MS, (long)timeout_ms);
	r |= curl_easy_setopt(e, CURLOPT_TCP_NODELAY, 1L);
	if (ca_file != NULL)
		r |= curl_easy_setopt(e, CURLOPT_CAINFO, ca_file);
	r |= curl_easy_setopt(e, CURLOPT_POSTFIELDS, t->body);
	r |= curl_easy_setopt(e, CURLOPT_POSTFIELDSIZE, (long)q->body_bytes);
	r |= curl_easy_setopt(e, CURLOPT_HTTPHEADER, t->headers);
	r |= curl_easy_setopt(e, CURLOPT_HEADERFUNCTION, on_header);
	r |= curl_easy_setopt(e, CURLOPT_HEADERDATA, t);
	r |= curl_easy_setopt(e, CURLOPT_WRITEFUNCTION, on_body);
	r |= curl_easy_setopt(e, CURLOPT_WRITEDATA, t);
	r |= curl_easy_setopt(e, CURLOPT_ERRORBUFFER, t->error);
	r |= curl_easy_setopt(e, CURLOPT_PRIVATE, t);
	return r == CURLE_OK ? 0 : -EIO;
}

int transfer_new(struct transfer **out, const struct transfer_request *q, const char *ca_file,
		 uint32_t timeout_ms)
{
	struct transfer *t = malloc(sizeof(*t));
	int rc = -ENOMEM;

	if (t == NULL)
		return rc;
	memset(t, 0, offsetof(struct transfer, answer.body) + 1); /* not half a megabyte */
	t->answer.number = q->number;
	t->easy = curl_easy_init();
	t->body = strdup(q->body);
	if (t->easy != NULL && t->body != NULL && add_headers(t, q) == 0 &&
	    set_options(t, q, ca_file, timeout_ms) == 0)
		rc = curl_names_resolve(t->easy, q->url, &t->addresses);
	if (rc < 0)
		transfer_free(t);
	else
		*out = t;
	return rc;
}

CURL *transfer_easy(struct transfer *t)
{
	return t->easy;
}

struct transfer *transfer_of(CURL *easy)
{
	struct transfer *t = NULL;

	curl_easy_getinfo(easy, CURLINFO_PRIVATE, &t);
	return t;
}

/* ---- the end ---- */

static int curl_to_errno(CURLcode r)
{
	switch (r) {
	case CURLE_OPERATION_TIMEDOUT: return -ETIMEDOUT;
	case CURLE_COULDNT_CONNECT: return -ECONNREFUSED;
	case CURLE_OUT_OF_MEMORY: return -ENOMEM;
	case CURLE_WRITE_ERROR: /* longer than allowed */
	case CURLE_WEIRD_SERVER_REPLY: return -EBADMSG;
	default: return -EIO;
	}
}

/* Anything but 200 may come unsigned, so that it is read here. */
static void read_refusal(struct transfer_answer *a)
{
	json_t *o = witness_json_parse(a->body, a->body_bytes, NULL, 0);
	char text[200] = "";

	if (o != NULL && member_text(o, "error", text, sizeof(text), NULL, 0) == 0)
		snprintf(a->why, sizeof(a->why), "%s", text);
	json_decref(o);
}

const struct transfer_answer *transfer_end(struct transfer *t, CURLcode r)
{
	struct transfer_answer *a = &t->answer;
	long status = 0;

	a->rc = r == CURLE_OK ? 0 : curl_to_errno(r);
	if (r != CURLE_OK) {
		snprintf(a->why, sizeof(a->why), "%s", t->error[0] != '\0'
						       ? t->error
						       : curl_easy_strerror(r));
		return a;
	}
	curl_easy_getinfo(t->easy, CURLINFO_RESPONSE_CODE, &status);
	a->status = (int32_t)status;
	if (status != 200)
		read_refusal(a);
	return a;
}

void transfer_free(struct transfer *t)
{
	if (t == NULL)
		return;
	if (t->easy != NULL)
		curl_easy_cleanup(t->easy);
	curl_slist_free_all(t->headers);
	curl_slist_free_all(t->addresses);
	free(t->body);
	free(t);
}

#else
typedef int witness_transfer_is_empty; /* ISO C wants something in a file */
#endif
