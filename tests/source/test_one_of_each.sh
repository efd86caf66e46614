#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# What src/lib does for all programs is not written a second time: remus-hacking(7).
set -eu
# shellcheck source=tests/lib/assert.sh
. "$(dirname "${BASH_SOURCE[0]}")/../lib/assert.sh"
cd "${top_srcdir:-$(dirname "$0")/../..}"

# Comments name these functions too, but not in a statement.
only() { # CALLS HEADER FILE...
	local found
	found=$(grep -rlE --include='*.c' "^\s[^*]*\b($1)" src fence | LC_ALL=C sort | xargs)
	[ "$found" = "${*:3}" ] || complain "use $2: $1 is in $found, and may be only in ${*:3}"
}

only 'qb_loop_timer_(add|del)\(' resting_timer.h src/lib/loop/resting_timer.c
only 'SCM_RIGHTS' unix_connect.h src/lib/unix_connect.c
only '(v?fork\(\);|popen\(|system\(")' signals.h src/lib/process/signals.c
only 'signals_fork\(\)[; ]' child_run.h src/lib/loop/background.c src/lib/process/{apart,child,child_run}.c
only 'posix_spawnp?\(&' child_run.h src/lib/process/child_run.c
# The pools set the size of their stacks, and QEMU's library is not linked with src/lib.
only 'pthread_create\(' thread.h src/guest/preload/rpc_preload.c src/lib/loop/thread.c \
	src/lib/loop/thread_pool.c src/metrics/metrics_ask.c
# One reads its standard input.
only '(fgets|getline|getdelim)\(' read_file.h fence/agent/fence_options.c src/lib/read_file.c
# A message may quote a file, a tool or another node.
found=$(grep -rlF --include='*.[ch]' '"remusctl: ' src fence | xargs)
[ "$found" = src/ctl/remusctl_print.c ] || complain "use ctl_warn(): remusctl's prefix is in $found"
# RHEL 9 has neither.
only 'CURLOPT_PROTOCOLS_STR' curl_loop.h src/lib/loop/curl_loop.c
found=$(grep -rlF --include='*.[ch]' 'include <sys/pidfd.h>' src fence tests | xargs)
[ "$found" = src/lib/process/process_fd.h ] || complain "use process_fd.h: <sys/pidfd.h> is in $found"
exit "$failed"
