/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <config.h>

#include "witness_client.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "util.h"

#ifdef HAVE_LIBCURL

#include <qb/qbdefs.h>
#include <qb/qblog.h>

#include "curl_loop.h"
#include "loop.h"
#include "resting_timer.h"
#include "sandbox.h"
#include "witness_apart.h"
#include "witness_list.h"
#include "witness_message.h"

#define WAITING_MAX 16 /* requests to one witness */
#define MS_PER_DATE 2000 /* clocks that agree differ by less */
#define LATE_MS 2000 /* an answer from the process apart, behind its time-out */
#define WATCH_MS 250
#define LOOKUP_MS 10 /* between tries while a name is first resolved */
#define STOPPED_WATCHES 2 /* a whole host may be continued, one process after the other */

struct post {
	struct post *next;
	struct witness_client *client;
	unsigned int witness, route;
	uint32_t number;	   /* apart */
	struct transfer *transfer; /* here; NULL: apart */
	uint64_t began_ns;
	bool lost; /* with the process that had it */
	struct witness_auth auth;
	witness_done done;
	void *ctx;
	struct loop_timer lookup;
	struct transfer_request request;
};

struct witness_client {
	qb_loop_t *loop;
	struct curl_loop *curl; /* NULL: transfers happen apart */
	struct witness_apart *apart; /* NULL: transfers happen here */
	uint32_t number;	     /* of the last post */
	char self[VM_NAME_MAX + 1];
	struct witness_address witness[WITNESSES_MAX];
	unsigned int witnesses, waiting[WITNESSES_MAX];
	unsigned int route[WITNESSES_MAX]; /* 0: url; else a spare_url, from 1 */
	char *ca_file;
	uint32_t timeout_ms;
	int64_t ahead_ms[WITNESSES_MAX]; /* of our clock: see learn_time() */
	struct witness_key key;
	struct post *posts;
	struct loop_soon lost; /* to end what was posted apart */
	struct loop_timer watch; /* of the process apart, while there are posts */
	unsigned int stopped_watches;
};

/* ---- one request ---- */

static void post_free(struct witness_client *c, struct post *p)
{
	struct post **at = &c->posts;

	while (*at != NULL && *at != p)
		at = &(*at)->next;
	if (*at != NULL) {
		*at = p->next;
		c->waiting[p->witness]--;
	}
	loop_timer_cancel(&p->lookup);
	if (p->transfer != NULL) {
		curl_loop_remove(c->curl, transfer_easy(p->transfer));
		transfer_free(p->transfer);
	}
	free(p);
}

static int sign(struct witness_client *c, struct post *p, const char *path,
		struct transfer_request *q)
{
	int rc;

	rc = witness_auth_new(&p->auth, c->self, c->witness[p->witness].name);
	p->auth.time_ms += (uint64_t)c->ahead_ms[p->witness];
	if (rc == 0)
		rc = witness_auth_sign(&p->auth, &c->key, "POST", path,
				       q->body, q->body_bytes);
	if (rc == 0)
		witness_auth_to_header(&p->auth, q->auth);
	return rc;
}

static int write_request(struct witness_client *c, struct post *p,
			 const char *path, const json_t *body,
			 struct transfer_request *q)
{
	const struct witness_address *w = &c->witness[p->witness];
	size_t bytes = json_dumpb(body, q->body, WITNESS_BODY_MAX,
				  JSON_COMPACT);

	if (bytes == 0 || bytes > WITNESS_BODY_MAX)
		return bytes == 0 ? -ENOMEM : -EMSGSIZE;
	q->body[bytes] = '\0';
	q->body_bytes = (uint32_t)bytes;
	q->number = p->number;
	snprintf(q->url, sizeof(q->url), "%s%s", p->route == 0 ? w->url : w->spare_url[p->route - 1],
		 path);
	return sign(c, p, path, q);
}

/* The process apart answers each post in time, as the witness does or not. */
static bool is_late(const struct witness_client *c)
{
	uint64_t late = (c->timeout_ms + (uint64_t)LATE_MS) * NS_PER_MS;

	for (struct post *p = c->posts; p != NULL; p = p->next)
		if (!p->lost && now_mono_ns() - p->began_ns > late)
			return true;
	return false;
}

static int watch(struct witness_client *c);

static void on_watch(void *data)
{
	struct witness_client *c = data;

	if (c->posts != NULL && witness_apart_is_stopped(c->apart))
		c->stopped_watches++;
	else
		c->stopped_watches = 0;
	/* Without a timer nothing would end the posts. */
	if (c->posts != NULL &&
	    (c->stopped_watches >= STOPPED_WATCHES || is_late(c) || watch(c) < 0))
		witness_apart_kill(c->apart);
}

static int watch(struct witness_client *c)
{
	if (loop_timer_armed(&c->watch))
		return 0;
	return loop_timer_set(&c->watch, c->loop, QB_LOOP_LOW, WATCH_MS * NS_PER_MS, c, on_watch);
}

static void on_lookup(void *data);

static bool awaits_lookup(struct witness_client *c, struct post *p, int rc)
{
	return rc == -EINPROGRESS && now_mono_ns() - p->began_ns < c->timeout_ms * NS_PER_MS &&
	       loop_timer_set(&p->lookup, c->loop, QB_LOOP_MED, LOOKUP_MS * NS_PER_MS, p,
			      on_lookup) == 0;
}

static int send_request(struct witness_client *c, struct post *p)
{
	int rc;

	if (c->apart != NULL) {
		rc = watch(c);
		return rc < 0 ? rc : witness_apart_post(c->apart, &p->request);
	}
	rc = transfer_new(&p->transfer, &p->request, c->ca_file, c->timeout_ms);
	if (rc < 0)
		return awaits_lookup(c, p, rc) ? 0 : rc;
	return curl_loop_add(c->curl, transfer_easy(p->transfer));
}

/* A witness that is not reached over one network is tried over its next one. */
static void leave_route(struct witness_client *c, const struct post *p)
{
	if (p->route == c->route[p->witness])
		c->route[p->witness] = (p->route + 1) % (c->witness[p->witness].spare_urls + 1);
}

int witness_client_post(struct witness_client *c, unsigned int witness,
			const char *path, const json_t *body, witness_done done,
			void *ctx)
{
	struct post *p;
	int rc;

	if (witness >= c->witnesses)
		return -EINVAL;
	if (c->waiting[witness] >= WAITING_MAX)
		return -ENOBUFS;
	p = calloc(1, sizeof(*p));
	if (p == NULL)
		return -ENOMEM;
	p->client = c;
	p->route = c->route[witness];
	p->witness = witness;
	p->number = ++c->number;
	p->began_ns = now_mono_ns();
	p->done = done;
	p->ctx = ctx;
	p->next = c->posts;
	c->posts = p;
	c->waiting[witness]++;
	rc = write_request(c, p, path, body, &p->request);
	if (rc == 0)
		rc = send_request(c, p);
	if (rc < 0) {
		leave_route(c, p);
		post_free(c, p);
	}
	return rc;
}

/* ---- its end ---- */

static int status_to_errno(int status)
{
	switch (status) {
	case 401:
	case 403: return -EACCES;
	case 429:
	case 503: return -EBUSY;
	default: return -EIO;
	}
}

/* Anything but 200 may come unsigned: it never means more than silence. */
static int refused(const struct transfer_answer *a, char *why, size_t why_bytes)
{
	char text[200];

	snprintf(text, sizeof(text), "%.199s",
		 a->why[0] != '\0' ? a->why : "no reason given");
	for (char *ch = text; *ch != '\0'; ch++) { /* it goes into logs */
		if ((unsigned char)*ch < ' ' || *ch == 0x7f)
			*ch = '?';
	}
	return set_err(why, why_bytes, status_to_errno(a->status),
		       "HTTP status %d: %s", (int)a->status, text);
}

/* A witness takes requests of its own time only, and this host's wall clock may
 * have been set to anything: the next request is signed for the time that the
 * refusal shows.  Nobody vouches for that date.  Who forges it gets requests
 * that he may deliver late, which all that is asked of a witness bears with. */
static void learn_time(struct witness_client *c, const struct post *p,
		       const struct transfer_answer *a)
{
	int64_t *ahead = &c->ahead_ms[p->witness];
	struct timespec now;

	if (a->status != 403 || a->time_s <= 0 || a->time_s > INT32_MAX * 8LL ||
	    clock_gettime(CLOCK_REALTIME, &now) < 0)
		return;
	/* The end of that second: a witness that has just started takes nothing
	 * from before. */
	*ahead = a->time_s * 1000 + 999 - (int64_t)now.tv_sec * 1000 -
		 now.tv_nsec / 1000000;
	if (*ahead >= -MS_PER_DATE && *ahead <= MS_PER_DATE)
		*ahead = 0;
}

/* Behind the signature's check: what is parsed here is the witness's. */
static int read_answer(struct witness_client *c, const struct post *p,
		       const struct transfer_answer *a, json_t **body,
		       char *why, size_t why_bytes)
{
	char text[200] = "";

	*body = NULL;
	if (a->rc < 0)
		leave_route(c, p);
	if (a->rc == -ENXIO || a->rc == -EINPROGRESS)
		return set_err(why, why_bytes, -EIO, "its name does not resolve");
	if (a->rc < 0)
		return set_err(why, why_bytes, a->rc, "%s",
			       a->why[0] != '\0' ? a->why : strerror(-a->rc));
	learn_time(c, p, a);
	if (a->status != 200)
		return refused(a, why, why_bytes);
	if (witness_auth_check_answer(&p->auth, &c->key, 200, a->body,
				      a->body_bytes, a->auth) < 0)
		return set_err(why, why_bytes, -EBADMSG,
			       "the reply's signature is wrong");
	*body = witness_json_parse(a->body, a->body_bytes, text, sizeof(text));
	if (*body == NULL)
		return set_err(why, why_bytes, -EBADMSG, "the reply is %s",
			       text);
	return 0;
}

/* `done` may post, or free the client. */
static void finish(struct witness_client *c, struct post *p,
		   const struct transfer_answer *a)
{
	char why[TICKET_WHY_MAX] = "";
	unsigned int witness = p->witness;
	witness_done done = p->done;
	void *ctx = p->ctx;
	json_t *body;
	int rc = read_answer(c, p, a, &body, why, sizeof(why));

	post_free(c, p);
	done(ctx, witness, rc, body, why);
	json_decref(body);
}

static void on_lookup(void *data)
{
	static struct transfer_answer failed;
	struct post *p = data;

	failed.rc = send_request(p->client, p);
	if (failed.rc < 0)
		finish(p->client, p, &failed);
}

static void on_curl_done(void *ctx, CURL *easy, CURLcode r)
{
	struct witness_client *c = ctx;
	struct transfer *t = transfer_of(easy);
	struct post *p = c->posts;

	while (p->transfer != t)
		p = p->next;
	finish(c, p, transfer_end(t, r));
}

static void on_answered(void *ctx, const struct transfer_answer *a)
{
	struct witness_client *c = ctx;
	struct post *p = c->posts;

	while (p != NULL && (p->lost || p->number != a->number))
		p = p->next;
	if (p != NULL && !awaits_lookup(c, p, a->rc))
		finish(c, p, a);
}

static struct post *first_lost(const struct witness_client *c)
{
	struct post *p = c->posts;

	while (p != NULL && !p->lost)
		p = p->next;
	return p;
}

static void on_lost(void *data)
{
	static const struct transfer_answer lost = {
		.rc = -EIO,
		.why = "the process that queries the witnesses has exited or hangs",
	};
	struct witness_client *c = data;
	struct post *p = first_lost(c);

	if (p == NULL)
		return;
	loop_soon(&c->lost); /* the next one; finish() may free us */
	finish(c, p, &lost);
}

static void on_gone(void *ctx)
{
	struct witness_client *c = ctx;

	for (struct post *p = c->posts; p != NULL; p = p->next)
		p->lost = true;
	c->stopped_watches = 0;
	loop_soon(&c->lost);
}

static const struct witness_apart_events apart_events = {
	.answered = on_answered,
	.gone = on_gone,
};

/* ---- the client ---- */

static int set_up(struct witness_client *c,
		  const struct witness_client_config *cfg, char *err,
		  size_t err_bytes)
{
	if (cfg->ca_file != NULL && (c->ca_file = strdup(cfg->ca_file)) == NULL)
		return set_err(err, err_bytes, -ENOMEM, "out of memory");
	if (cfg->key == NULL)
		return witness_key_read(cfg->key_file, c->key.bytes, &c->key.count, err, err_bytes);
	c->key = *cfg->key;
	return 0;
}

static int start_transfers(struct witness_client *c, char *err, size_t err_bytes)
{
	struct witness_apart_config a = {
		.ca_file = c->ca_file,
		.timeout_ms = c->timeout_ms,
		.events = &apart_events,
		.ctx = c,
	};
	char why[256];
	int rc = witness_apart_new(&c->apart, &a, c->loop, why, sizeof(why));

	if (rc != -ENOSYS)
		return rc == 0 ? 0 : set_err(err, err_bytes, rc, "%s", why);
	sandbox_missing(SANDBOX_HTTP, why);
	c->curl = curl_loop_new(c->loop, on_curl_done, c);
	return c->curl != NULL ? 0 : set_err(err, err_bytes, -ENOMEM, "out of memory");
}

static int check_url(const char *url, char *err, size_t err_bytes)
{
	if (strncmp(url, "http://", 7) != 0 && strncmp(url, "https://", 8) != 0)
		return set_err(err, err_bytes, -EINVAL,
			       "witness '%s': expected http://HOST:PORT or "
			       "https://HOST:PORT",
			       url);
	return 0;
}

int witness_client_new(struct witness_client **out,
		       const struct witness_client_config *cfg, qb_loop_t *loop,
		       char *err, size_t err_bytes)
{
	struct witness_client *c = calloc(1, sizeof(*c));
	int rc = 0;

	*out = NULL;
	if (c == NULL)
		return set_err(err, err_bytes, -ENOMEM, "out of memory");
	c->loop = loop;
	loop_soon_init(&c->lost, loop, on_lost, c);
	c->timeout_ms = cfg->timeout_ms;
	c->witnesses = cfg->witnesses;
	snprintf(c->self, sizeof(c->self), "%s", cfg->self);
	for (unsigned int i = 0; i < cfg->witnesses && rc == 0; i++) {
		c->witness[i] = cfg->witness[i];
		rc = check_url(cfg->witness[i].url, err, err_bytes);
	}
	if (rc == 0)
		rc = set_up(c, cfg, err, err_bytes);
	if (rc == 0)
		rc = start_transfers(c, err, err_bytes);
	if (rc < 0)
		witness_client_free(c);
	else
		*out = c;
	return rc;
}

void witness_client_free(struct witness_client *c)
{
	if (c == NULL)
		return;
	loop_soon_cancel(&c->lost);
	loop_timer_cancel(&c->watch);
	while (c->posts != NULL)
		post_free(c, c->posts);
	witness_apart_free(c->apart);
	curl_loop_free(c->curl);
	free(c->ca_file);
	explicit_bzero(c, sizeof(*c));
	free(c);
}

#else /* !HAVE_LIBCURL */

int witness_client_new(struct witness_client **out,
		       const struct witness_client_config *cfg
		       __attribute__((unused)),
		       qb_loop_t *loop __attribute__((unused)), char *err,
		       size_t err_bytes)
{
	*out = NULL;
	return set_err(err, err_bytes, -ENOSYS,
		       "cannot use witnesses: built without libcurl");
}

void witness_client_free(struct witness_client *c __attribute__((unused)))
{
}

int witness_client_post(struct witness_client *c __attribute__((unused)),
			unsigned int witness __attribute__((unused)),
			const char *path __attribute__((unused)),
			const json_t *body __attribute__((unused)),
			witness_done done __attribute__((unused)),
			void *ctx __attribute__((unused)))
{
	return -ENOSYS;
}

#endif
