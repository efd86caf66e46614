/* SPDX-License-Identifier: GPL-2.0-or-later */
/* curl_names.c - see curl_names.h. */
#include <config.h>

#ifdef HAVE_LIBCURL

#include "curl_names.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>

#include "thread.h"
#include "util.h"

#define FRESH_MS 30000
#define RETRY_MS 1000
#define ADDRESSES_BYTES 512

/* They live as long as the process, whose configuration bounds their number. */
static struct name {
	struct name *next;
	char host[256];
	char addresses[ADDRESSES_BYTES]; /* as CURLOPT_RESOLVE takes them; "": none */
	bool failed, looks;
	uint64_t due_ms;
	struct worker worker;
	char found[ADDRESSES_BYTES]; /* the thread's */
} *names;

static void look_up(void *ctx)
{
	const struct addrinfo hints = { .ai_socktype = SOCK_STREAM };
	char text[INET6_ADDRSTRLEN];
	struct name *n = ctx;
	struct addrinfo *all;
	size_t at = 0;

	n->found[0] = '\0';
	if (getaddrinfo(n->host, NULL, &hints, &all) != 0)
		return;
	for (struct addrinfo *a = all; a != NULL && at + sizeof(text) + 3 < sizeof(n->found);
	     a = a->ai_next)
		if (getnameinfo(a->ai_addr, a->ai_addrlen, text, sizeof(text), NULL, 0,
				NI_NUMERICHOST) == 0 &&
		    strchr(text, '%') == NULL)
			at += (size_t)snprintf(n->found + at, sizeof(n->found) - at,
					       a->ai_family == AF_INET6 ? "%s[%s]" : "%s%s",
					       at > 0 ? "," : "", text);
	freeaddrinfo(all);
}

static struct name *find(const char *host)
{
	struct name *n = names;

	while (n != NULL && strcmp(n->host, host) != 0)
		n = n->next;
	if (n != NULL || (n = calloc(1, sizeof(*n))) == NULL)
		return n;
	snprintf(n->host, sizeof(n->host), "%s", host);
	n->next = names;
	return names = n;
}

static void refresh(struct name *n)
{
	if (n->looks && !worker_runs(&n->worker)) {
		n->looks = false;
		n->failed = n->found[0] == '\0';
		n->due_ms = now_boot_ms() + (n->failed ? RETRY_MS : FRESH_MS);
		if (!n->failed)
			memcpy(n->addresses, n->found, sizeof(n->found));
	}
	if (!n->looks && now_boot_ms() >= n->due_ms)
		n->looks = worker_start(&n->worker, look_up, n) == 0; /* else the next call tries */
}

static int pin(CURL *easy, const char *host, const char *port, struct curl_slist **list)
{
	struct in_addr numeric;
	char entry[1024];
	struct name *n;

	if (host[0] == '[' || inet_aton(host, &numeric) != 0)
		return 0;
	if (strlen(host) >= sizeof(n->host))
		return -EINVAL;
	n = find(host);
	if (n == NULL)
		return -ENOMEM;
	refresh(n);
	if (n->addresses[0] == '\0')
		return n->failed ? -ENXIO : -EINPROGRESS;
	snprintf(entry, sizeof(entry), "%s:%s:%s", n->host, port, n->addresses);
	*list = curl_slist_append(NULL, entry);
	return *list != NULL && curl_easy_setopt(easy, CURLOPT_RESOLVE, *list) == CURLE_OK ?
		       0 :
		       -ENOMEM;
}

int curl_names_resolve(CURL *easy, const char *url, struct curl_slist **list)
{
	char *host = NULL, *port = NULL;
	CURLU *u = curl_url();
	int rc = u == NULL ? -ENOMEM : -EINVAL;

	*list = NULL;
	if (u != NULL && curl_url_set(u, CURLUPART_URL, url, 0) == CURLUE_OK &&
	    curl_url_get(u, CURLUPART_HOST, &host, 0) == CURLUE_OK &&
	    curl_url_get(u, CURLUPART_PORT, &port, CURLU_DEFAULT_PORT) == CURLUE_OK)
		rc = pin(easy, host, port, list);
	curl_free(host);
	curl_free(port);
	curl_url_cleanup(u);
	return rc;
}

#else
typedef int curl_names_is_empty; /* ISO C wants something in a file */
#endif
