#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Every message that remus-troubleshooting(7) quotes is part of a string in the sources.
set -euo pipefail
export LC_ALL=C
cd "${top_srcdir:-$(dirname "$0")/../..}"
failed=0

# The lines that have a string, without comments; a string that is continued is joined.
strings=$(find src fence agents -type f \( -name '*.[ch]' -o -path 'agents/vm*' \) -exec cat {} + |
	grep -vE '^\s*(# |/?\* )' | sed -Ez 's/" \\\n\s*"/ /g; s/"\n\s*"//g' | grep '"')
messages=$(sed -nE 's/^\.(It )?Dq //p' man/remus-troubleshooting.7 | cut -d '"' -f 2)
[ -n "$messages" ] || { echo "test_troubleshooting: the page quotes no message"; exit 1; }

while read -r message; do
	grep -q -- "\".*${message// ... /.*}.*\"" <<<"$strings" && continue
	echo "test_troubleshooting: no program says '$message'"
	failed=1
done <<<"$messages"
exit "$failed"
