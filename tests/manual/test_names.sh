#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# The manual renders as HTML, and names nothing that does not exist.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../lib/common.sh"
for program in mandoc python3; do
	command -v $program >/dev/null || skip "no $program"
done
HTML=
make_tmp HTML
"$here/../../man/render-html" "$HTML"
python3 "$here/names.py" "$here/../.." "${top_builddir:-.}/src/remusctl" "$HTML"
