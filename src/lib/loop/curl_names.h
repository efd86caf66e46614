/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * curl_names.h - host names for libcurl, resolved beside the transfers.
 *
 * libcurl waits for its resolver thread when a transfer times out or is removed (see
 * CURLOPT_QUICK_EXIT(3)), so one dead name server stalls all transfers.  Here a thread resolves
 * each name, and its last addresses stay in use for as long as lookups fail.
 */
#ifndef REMUS_CURL_NAMES_H
#define REMUS_CURL_NAMES_H

#include <curl/curl.h>

/* Gives `easy` the addresses of the URL's host.  Never blocks; for one thread of a process.
 * Free *list after the transfer.  0; -EINPROGRESS: the first lookup is under way; -ENXIO: the name
 * has never resolved; -EINVAL; -ENOMEM. */
int curl_names_resolve(CURL *easy, const char *url, struct curl_slist **list);

#endif
