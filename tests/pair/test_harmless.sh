#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Nothing escapes tests/e2e/case_harmless.sh: each command of remusctl is classed as harmless or
# not, and each fork is that of src/lib/process/signals.h.
set -eu
src=${top_srcdir:-$(cd "$(dirname "$0")/../.." && pwd)}

if command -v python3 >/dev/null; then
	python3 -B "$src/tests/e2e/harmless.py" --classes "${top_builddir:-.}/src/remusctl"
else
	echo "skipped the commands' classes: no python3"
fi

cd "$src"
if grep -rnE --include='*.c' '(=|return|if \(|switch \() *(v?fork|daemon|popen|system)\(' \
	src fence | grep -v '^src/lib/process/signals\.c:'; then
	echo "test_harmless: a signal may run the parent's handler in these children: use signals_fork()"
	exit 1
fi
