/* SPDX-License-Identifier: GPL-2.0-or-later */
/* verify_json.h - the member "verify" of a status; remus-status(7) explains it. */
#ifndef REMUS_VERIFY_JSON_H
#define REMUS_VERIFY_JSON_H

#include <jansson.h>

#include "verify_status.h"

json_t *verify_to_json(const struct verify_status *s); /* a new reference; NULL: no memory */

#endif
