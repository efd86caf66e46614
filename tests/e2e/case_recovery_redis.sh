# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# Debian's redis outlives DEBUG SEGFAULT with its data and its connections, in a guest that has a
# disk; without recovery the same command ends it.  FAULTS: so many in a row, in tens.

# shellcheck source=/dev/null
. "$TESTS_DIR/e2e/recovery.sh"

faults=${FAULTS:-30}
redis() { host_exec client timeout 20 redis-cli -h "$VM_IP" -p 7000 "$@"; }
replies() { [ "$(redis "${@:2}")" = "$1" ]; } # WHAT COMMAND...
recoverer_gone() { ! recoverer alpha; }
kilobytes() { host_exec alpha awk '/^RssAnon/ { print $2 }' "/proc/$(recoverer alpha)/status"; }

mkdir -p "$E2E_TMP/more/serve"
install /dev/stdin "$E2E_TMP/more/serve/server" <<-'END'
#!/bin/sh
exec redis-server --port "$1" --save "" --protected-mode no --enable-debug-command yes \
	--crash-memcheck-enabled no --logfile /dev/null
END
serve_in_guest
VM_DISK=64M recovering_pair "redis-server:handlers:faults=1000000"
armed_soon alpha
wait_until 20 replies OK set kept 4711 || die "the second redis does not answer"
client_begin

epochs=$(get alpha .epochs) began=$(now_ms) before=$(kilobytes)
bond=$(get alpha '[.generation, .resyncs] | tostring')
# It answers none of these, so they go with one that is answered, over one connection.
told=$(host_exec client python3 -c '
import socket, sys
s = socket.create_connection((sys.argv[1], 7000), timeout=60)
answers = s.makefile()
for _ in range(int(sys.argv[2]) // 10):
    s.sendall(b"DEBUG SEGFAULT\r\n" * 10 + b"INCRBY met 10\r\n")
    last = answers.readline().strip()
print(last)' "$VM_IP" "$faults")
[ "$told" = ":$faults" ] || die "redis has counted '$told' of $faults"
fact "$faults faults in $(($(now_ms) - began)) ms, beside $(($(get alpha .epochs) - epochs))" \
	"checkpoints; remus-recovery had $before kB, then $(kilobytes) kB"
get_is alpha '[.generation, .resyncs] | tostring' "$bond" || die "protection was interrupted"
soon alpha .recoveries "$faults"
replies 4711 get kept || die "redis has lost its data"
ctl alpha recoveries "$VM" | has debugCommand || die "the record does not name the function"

# A mistake of its own, mended in 2025 (redis, pull request 14163): a script that fails without a
# message has it measure a string that is not there.
told=$(redis eval 'error({})' 0 2>&1) || :
[[ $told == *user_script* ]] || die "the script that failed was answered with '$told'"
replies 4711 get kept || die "redis has not outlived a script that failed"
replies 2 eval 'return 1 + 1' 0 || die "scripts do not work any more"
if [[ $told == *"unknown error"* ]]; then
	fact "this redis is mended: a script without a message is no fault"
else
	recorded_soon alpha luaCallFunction
	fact "a script without a message: $(($(get alpha .recoveries) - faults)) faults, answered '$told'"
fi
protected_soon alpha
client_goes_on

must alpha set "$VM" recover=none
soon alpha .recovery off
wait_until 20 recoverer_gone || die "remus-recovery keeps running"
redis debug segfault || :
wait_until 30 replies 0 exists kept || die "without recovery redis lives on, too"
client_end
