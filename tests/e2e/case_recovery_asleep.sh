# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# After a quiet time recovery has only watchpoints.  Every kind of fault wakes it, beside forty
# checkpoints a second, also when it comes late to a guest that stands.

# shellcheck source=/dev/null
. "$TESTS_DIR/e2e/recovery.sh"

asleep() { host_exec "$1" python3 "$TURN" asleep "/proc/$(recoverer "$1")/fd/4"; }
asleep_soon() { wait_until 30 asleep "$1" || die "$1: recovery keeps its breakpoints"; }

server_in_guest "$TESTS_DIR/recovery/server_poll.c"
recovering_pair "server"
armed_soon alpha
bond=$(get alpha '[.generation, .resyncs] | tostring')

# One for each way that the kernel has from an exception to a signal.
for bug in length-of-nothing crooked file-cut-short largest-division floating trap; do
	asleep_soon alpha
	users "$bug" >/dev/null
done
for signal in SIGSEGV SIGBUS SIGFPE SIGILL; do
	recorded_soon alpha "$signal"
done

asleep_soon alpha
# One process, among those of alpha and in the client's network.
told=$(host_exec alpha nsenter --net=/proc/self/fd/7 python3 -B "$TESTS_DIR/recovery/late.py" \
	"$(recoverer alpha)" "$VM_IP" 7000 length-of-nothing 7<"/run/netns/$(host_ns client)")
[[ $told == length-of-nothing* ]] || die "recovery came late, and the user was told '$told'"

# Without :aborts this one ends the server.  A checkpoint can cost it its record (remus-recovery(7)).
asleep_soon alpha
server_dies frees-stack
get_is alpha '[.generation, .resyncs] | tostring' "$bond" || die "protection was interrupted"

asleep_soon alpha
loses_host alpha
armed_soon beta
users length-of-nothing

# Without checkpoints an abort always has its record.
asleep_soon beta
server_dies frees-stack
recorded_soon beta SIGABRT
