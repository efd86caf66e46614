#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# The manual stays short.  The count is that of the pages' sources, so it includes their macros.
set -euo pipefail
limit=80000
words=$(cat "$(dirname "$0")"/../../man/*.[1-8] | wc -w)
echo "the manual has $words words, and must stay under $limit"
[ "$words" -lt "$limit" ]
