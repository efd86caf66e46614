# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# remusd crashes under a writing client, alone and on both nodes: the connection and every
# acknowledged write survive.  The client's wait is compared with that for `keep` and a restart.
# shellcheck source=tests/e2e/disk.sh
. "$TESTS_DIR/e2e/disk.sh"

# As a service manager, which starts the next one when the last has exited.
# shellcheck disable=SC2016 # for that shell
supervise() { host_spawn "$1" manager sh -c 'while [ ! -e /run/enough ]; do remusd -f "$0"; done' "$VM"; }
remusd_of() { host_exec "$1" cat "/run/remus/$VM.lock"; }
by_crash() { host_exec "$1" kill -s KILL "$(remusd_of "$1")"; }
by_keep() { must "$1" keep "$VM"; }
follows() { [ "$(remusd_of "$1")" != "$2" ] && get_is "$1" .role primary; } # HOST PID

# HOW: appends the client's longest wait, in milliseconds, to that file.
restart() {
	local from pid
	from=$(acked e2e) pid=$(remusd_of alpha)
	"by_$1" alpha
	wait_until 30 acked_above e2e $(($(acked e2e) + 20)) || die "the client is not served"
	wait_until 30 follows alpha "$pid" || die "no remusd follows"
	client_goes_on
	awk -v from="$from" 'NR > from && $1 - last > gap { gap = $1 - last } { last = $1 }
		END { printf "%d\n", gap }' "$(answers_of e2e)" >>"$E2E_TMP/$1"
}

pair_begin
must alpha start "$VM"
wait_until 60 vm_answers || die "the guest does not answer"
client_begin --answers "$(answers_of e2e)"
client_goes_on
by_keep alpha
wait_until 10 remusd_ended alpha || die "remusd does not end"
supervise alpha
soon alpha .role primary 30
client_goes_on
for _ in {1..7}; do
	restart crash
	restart keep
done
for how in crash keep; do
	fact "the client waits for a $how, in ms: $(sort -n "$E2E_TMP/$how" | paste -sd ' ')"
done

protect_from alpha
client_goes_on
host_exec alpha touch /run/enough
by_crash beta
by_crash alpha
remusd_begin beta
remusd_begin alpha
protected_soon alpha
client_goes_on
client_end
must alpha checkpoint "$VM"
pair_stop alpha beta
same_disks
remusd_begin alpha
boots alpha
all_there e2e
