#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# fence_clientprobe leaves its connections to a confined process, and says so if it cannot.
set -eu
top=${top_srcdir:-$(cd "$(dirname "$0")/../.." && pwd)}
# shellcheck source=tests/lib/common.sh
. "$top/tests/lib/common.sh"
# shellcheck source=tests/lib/confined.sh
. "$top/tests/lib/confined.sh"

AGENT=${top_builddir:-$top}/fence/fence_clientprobe
command -v python3 >/dev/null || skip "needs python3"
command -v pgrep >/dev/null || skip "needs the package procps"
[ "$(id -u)" -eq 0 ] || skip "needs root"
make_tmp DIR
(umask 077; head -c 48 /dev/urandom >"$DIR/key")

echo "[]" >"$DIR/w1.vms"
python3 "$top/tests/fence/fake_witness.py" w1 "$DIR/key" "$DIR" 2>"$DIR/w1.err" &
witness=$!
end_witness() { kill_pid "$witness"; }
on_exit end_witness
wait_until 60 test -s "$DIR/w1.port" || die "$(cat "$DIR/w1.err")"
port=$(cat "$DIR/w1.port")
printf '%s\n' action=monitor "witnesses=w1=http://127.0.0.1:$port" "key_file=$DIR/key" self=beta \
	timeout=120 request_timeout=60s >"$DIR/options"

"$AGENT" <"$DIR/options" >"$DIR/out" 2>&1 || {
	! has "built without libcurl" <"$DIR/out" || skip "built without libcurl"
	die "monitor fails: $(cat "$DIR/out")"
}
[ ! -s "$DIR/out" ] || die "it says: $(cat "$DIR/out")"

# The witness is stopped, so that the agent waits while it is looked at.
callers() { ss -Htnp state established "dport = :$port" | grep -oP 'pid=\K[0-9]+'; }
kill -STOP "$witness"
"$AGENT" <"$DIR/options" >"$DIR/out" 2>&1 &
agent=$!
wait_until 30 callers >/dev/null || die "nobody calls the witness"
caller=$(callers)
[ "$caller" = "$(pgrep -P "$agent" -x remusd-http)" ] || die "process $caller has the connection"
is_confined "$caller" || die "it is not confined: $(cat "/proc/$caller/status")"

kill -STOP "$caller"
SECONDS=0
! wait "$agent" || die "monitor succeeds without an answer"
((SECONDS < 50)) || die "it waited for a stopped process"
[ ! -e "/proc/$caller" ] || die "the stopped process is left"
kill -CONT "$witness"

[ "$(uname -m)" = x86_64 ] || exit 0
python3 "$top/tests/pair/forbid_syscall.py" seccomp "$AGENT" <"$DIR/options" >"$DIR/out" 2>&1 ||
	die "monitor fails without seccomp: $(cat "$DIR/out")"
has "a sandbox is not in force" <"$DIR/out" || die "it does not say that the sandbox is missing"
