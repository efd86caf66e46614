# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# remusd is ended and started again on the primary, before it was ever protected,
# protected and alone, and on the backup: the guest goes on, and its client notices nothing but a pause.  A
# definition of another machine, which could not run it, costs nothing.
export WITNESSED= # the administrator decides here
# shellcheck source=tests/e2e/disk.sh
. "$TESTS_DIR/e2e/disk.sh"

again() { # HOST
	must "$1" keep "$VM"
	wait_until 10 remusd_ended "$1" || die "$1: remusd does not end"
	remusd_begin "$1"
}

pair_begin
must alpha start "$VM"
wait_until 60 vm_answers || die "the guest does not answer"
client_begin --answers "$(answers_of e2e)"
client_goes_on
again alpha
soon alpha .state alone 20
client_goes_on
protect_from alpha

generation=$(get alpha .generation)
again alpha
soon alpha .role primary 20
client_goes_on
protected_soon alpha
again beta
protected_soon alpha
[ "$(get alpha .resyncs_full)" -eq 0 ] || die "all was sent to beta again"

host_kill beta
soon alpha .state syncing
must alpha alone "$VM" --peer-is-dead
again alpha
soon alpha .state alone 20
client_goes_on

conf=$(host_dir alpha etc)/$VM.conf
cp "$conf" "$conf.old"
must alpha keep "$VM"
wait_until 10 remusd_ended alpha || die "alpha: remusd does not end"
echo "cpus = 2" >>"$conf"
refused alpha 1 "compare cpus" remusd -f "$VM"
cp "$conf.old" "$conf"
remusd_begin alpha
soon alpha .state alone 20
client_goes_on
[ "$(get alpha .generation)" = "$generation" ] || die "the guest was booted anew"
client_end
survives alpha
