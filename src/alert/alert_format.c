/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * alert_format.c - see alert_format.h.
 *
 * A text may quote a guest or a file.  No format lets it become a mention, a link or emphasis.
 */
#include "alert_format.h"

#include <stdio.h>
#include <stdlib.h>

#include "alert.h"
#include "util.h"

#define TEXT_BYTES 1024
#define ESCAPED_BYTES (5 * TEXT_BYTES)

const char *alert_member(const json_t *message, const char *key)
{
	const char *text = json_string_value(json_object_get(message, key));

	return text != NULL ? text : "";
}

static bool is_good_news(const json_t *m)
{
	static const enum alert good[] = { ALERT_REGAINED, ALERT_CONTACT, ALERT_TEST,
					   ALERT_ARCHIVED, ALERT_UP };

	for (size_t i = 0; i < ARRAY_LEN(good); i++)
		if (strcmp(alert_member(m, "event"), alert_to_str(good[i])) == 0)
			return true;
	return false;
}

/* A chat shows when a message arrived, which is later than the event after a retry. */
static void sentence(const json_t *m, char out[TEXT_BYTES])
{
	snprintf(out, TEXT_BYTES, "%s (%s)", alert_member(m, "text"), alert_member(m, "time"));
}

static const char *escape_html(const char *text, char out[ESCAPED_BYTES])
{
	char *at = out;

	for (; *text != '\0'; text++) {
		if (*text == '&')
			at = stpcpy(at, "&amp;");
		else if (*text == '<')
			at = stpcpy(at, "&lt;");
		else if (*text == '>')
			at = stpcpy(at, "&gt;");
		else
			*at++ = *text;
	}
	*at = '\0';
	return out;
}

/* docs.slack.dev/messaging/formatting-message-text: three characters need an escape, even without
 * mrkdwn. */
static json_t *for_slack(const char *text)
{
	char escaped[ESCAPED_BYTES];

	return json_pack("{s:s, s:b}", "text", escape_html(text, escaped), "mrkdwn", 0);
}

/* learn.microsoft.com/microsoftteams/platform/webhooks-and-connectors/how-to/connectors-using: a
 * workflow posts only Adaptive Cards.  learn.microsoft.com/adaptive-cards/authoring-cards/text-features:
 * a TextBlock is Markdown, and a RichTextBlock is not. */
static json_t *for_teams(const json_t *m, const char *text)
{
	json_t *title = json_pack("{s:s, s:s+, s:s, s:s}", "type", "TextBlock", "text",
				  "remus-ha: ", alert_member(m, "event"), "weight", "Bolder",
				  "color", is_good_news(m) ? "Good" : "Attention");
	json_t *words = json_pack("{s:s, s:[{s:s, s:s}]}", "type", "RichTextBlock", "inlines",
				  "type", "TextRun", "text", text);
	json_t *card = json_pack("{s:s, s:s, s:s, s:[o, o]}", "$schema",
				 "http://adaptivecards.io/schemas/adaptive-card.json", "type",
				 "AdaptiveCard", "version", "1.2", "body", title, words);

	return json_pack("{s:s, s:[{s:s, s:n, s:o}]}", "type", "message", "attachments",
			 "contentType", "application/vnd.microsoft.card.adaptive", "contentUrl",
			 "content", card);
}

/* The URL does not tell a Teams workflow from another flow, which may read the plain members. */
static json_t *for_flow(const json_t *m, const char *text)
{
	json_t *body = for_teams(m, text);

	if (json_object_update(body, (json_t *)m) == 0)
		return body;
	json_decref(body);
	return NULL;
}

/* developers.google.com/workspace/chat/reference/rest/v1/spaces.messages: a Message has no other
 * members.  The markup of "text" has no escape, but a card's paragraph is HTML. */
static json_t *for_google_chat(const char *text)
{
	char escaped[ESCAPED_BYTES];

	if (strpbrk(text, "*_~`<>") == NULL)
		return json_pack("{s:s}", "text", text);
	return json_pack("{s:s, s:[{s:s, s:{s:[{s:[{s:{s:s}}]}]}}]}", "fallbackText", text,
			 "cardsV2", "cardId", "alert", "card", "sections", "widgets",
			 "textParagraph", "text", escape_html(text, escaped));
}

static void add_header(struct alert_request *r, const char *name, const char *value)
{
	char *line = r->header[r->headers++];

	snprintf(line, sizeof(r->header[0]), "%s: %s", name, value);
	replace_unprintable(line, strlen(line));
}

/* docs.ntfy.sh/publish: the body is the message, as plain text.  A header would override the
 * parameter that the administrator has put into the URL. */
static void for_ntfy(struct alert_request *r, const char *url, const json_t *m, const char *text)
{
	const char *vm = alert_member(m, "vm");
	char title[128];

	snprintf(title, sizeof(title), "%s: %s", *vm != '\0' ? vm : "remus-ha",
		 alert_member(m, "event"));
	add_header(r, "Content-Type", "text/plain; charset=utf-8");
	if (!webhook_has_parameter(url, "title") && !webhook_has_parameter(url, "t"))
		add_header(r, "Title", title);
	if (!webhook_has_parameter(url, "priority") && !webhook_has_parameter(url, "prio") &&
	    !webhook_has_parameter(url, "p"))
		add_header(r, "Priority", is_good_news(m) ? "default" : "high");
	r->body = strdup(text);
}

/* Takes `body`, which may be NULL. */
static void as_json(struct alert_request *r, json_t *body)
{
	add_header(r, "Content-Type", "application/json");
	r->body = json_dumps(body, JSON_COMPACT);
	json_decref(body);
}

int alert_format(struct alert_request *out, const char *url, const json_t *message)
{
	char text[TEXT_BYTES];

	*out = (struct alert_request){ .body = NULL };
	sentence(message, text);
	switch (webhook_format(url)) {
	case WEBHOOK_JSON:
		as_json(out, json_deep_copy(message));
		break;
	case WEBHOOK_SLACK:
		as_json(out, for_slack(text));
		break;
	case WEBHOOK_TEAMS:
		as_json(out, for_teams(message, text));
		break;
	case WEBHOOK_FLOW:
		as_json(out, for_flow(message, text));
		break;
	case WEBHOOK_GOOGLE_CHAT:
		as_json(out, for_google_chat(text));
		break;
	case WEBHOOK_NTFY:
		for_ntfy(out, url, message, text);
		break;
	}
	return out->body != NULL ? 0 : -ENOMEM;
}
