#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# ocf:remus:vm and remusd@.service under a real systemd on alpha; beta has none.  This script
# plays Pacemaker, whose unit only sleeps; tests/cluster/cases/58-systemd.sh has the real one.
set -eu
# shellcheck source=tests/agents/stage.sh
. "${top_srcdir:-$(cd "$(dirname "$0")/../.." && pwd)}/tests/agents/stage.sh"
# shellcheck source=tests/lib/systemd.sh
. "$top/tests/lib/systemd.sh"

UNIT=remusd@$VM.service

sc() { host_exec alpha timeout 120 systemctl "$@"; }
in_unit() { is "remusd's unit" "$(unit_of alpha "$(pid_of alpha)")" $UNIT; }
outside_unit() { # WHY
	[ "$(unit_of alpha "$(pid_of alpha)")" != $UNIT ] || wrong "remusd is in its unit"
	grep -q "outside $UNIT.*$1" "$LAB_DIR/ha-log" || wrong "no warning says: $1"
}
journal_has() { host_exec alpha journalctl "${@:2}" | has -F "$1"; }
logged() { wait_until 20 journal_has "$@" || wrong "journalctl ${*:2} lacks: $1"; }
status_has() { sc status $UNIT | has -F "$1"; }
in_scope() { [[ $(unit_of alpha "$(host_exec alpha cat "/run/remus/$VM.$1")") == remus-hook-* ]]; }
gets_scope() { wait_until 20 in_scope "$1" || wrong "the hook of $VM.$1 has no scope"; }
unharmed() {
	wait_state alpha protected
	is "alpha's generation" "$(status alpha generation)" "$generation"
	expect $PROMOTED alpha monitor
	! grep -e --fail "$STUBS/calls" || wrong "a failure was reported: see above"
}
# Monitors run without a break while remusd is replaced.
monitored() { # VERB
	local pid job
	pid=$(pid_of alpha)
	sc "$1" $UNIT 2>/dev/null & # the agent may cancel a stop job
	job=$!
	while expect $PROMOTED alpha monitor; pid_running $job; do :; done
	wait_until 20 has_other_remusd alpha "$pid" || wrong "no remusd after systemctl $1"
}

systemd_lab
systemd_boot alpha "$programs"
systemd_unit alpha pacemaker.service <<END
[Service]
Environment=PATH=$STUBS/bin:/usr/bin
ExecStart=sleep infinity
ExecStop=flock /run/lab/slow-stop true
END
systemd_unit alpha remusd@.service.d/stubs.conf <<<$'[Service]\n'"Environment=PATH=$STUBS/bin:$PATH"
sc start pacemaker

begin "why remusd does not start is the exit reason"
echo torn >"$(host_dir alpha lib)/$VM.ticket"
expect $ERROR alpha start OCF_RESKEY_CRM_meta_timeout=5000
said "ocf-exit-reason:remusd: "
said "$VM.ticket"
status_has "$VM.ticket" || wrong "systemctl status does not say why"
rm "$(host_dir alpha lib)/$VM.ticket"
expect $OK alpha stop

begin "only Pacemaker starts its resource"
! sc start $UNIT 2>/dev/null || wrong "systemctl has started it"
logged "only Pacemaker starts it" -t remusd
probe $NOT_RUNNING alpha

begin "a masked unit does not keep the VM from running; the next remusd gets the unit"
sc --quiet mask $UNIT
expect $OK alpha start
expect $OK beta start
expect $OK alpha promote
wait_told alpha "primary protected"
generation=$(status alpha generation)
outside_unit masked
sc --quiet unmask $UNIT
renewed alpha
in_unit
unharmed

begin "remusd is confined, and systemd knows its state and its log"
is "its confinement" "$(host_exec alpha grep -cE '^(NoNewPrivs:.1|Seccomp:.2)$' \
	"/proc/$(pid_of alpha)/status")" 2
wait_until 20 status_has "runs here, protected by beta" || wrong "$(sc status $UNIT)"
# tests/kvm/oom.sh shows their effect.
is OOMScoreAdjust "$(unit_get alpha $UNIT OOMScoreAdjust)" -999
is OOMPolicy "$(unit_get alpha $UNIT OOMPolicy)" continue
logged "on alpha" -u $UNIT
logged "on alpha" -t remusd
gets_scope watcher

for verb in restart stop; do
	begin "systemctl $verb neither ends the guest nor fails a monitor"
	monitored $verb
	in_unit
	unharmed
done
logged "pcs resource disable $VM stops it" -t remusd

begin "a restart waits beyond TimeoutStopSec"
systemd_unit alpha remusd@.service.d/short.conf <<<$'[Service]\nTimeoutStopSec=5s'
sc daemon-reload
pid=$(pid_of alpha)
host_spawn alpha action flock --no-fork /run/remus/$VM.queue sleep infinity
wait_until 20 host_exec alpha sh -c "! flock -n /run/remus/$VM.queue true"
sc --no-block restart $UNIT
sleep 6
host_signal alpha action TERM
wait_until 60 has_other_remusd alpha "$pid" || wrong "no remusd follows"
host_exec alpha rm /etc/systemd/system/remusd@.service.d/short.conf
sc daemon-reload
in_unit
unharmed

begin "the next remusd does not wait for a Pacemaker that is stopping"
host_spawn alpha slow flock --no-fork /run/lab/slow-stop sleep infinity
wait_until 20 host_exec alpha sh -c '! flock -n /run/lab/slow-stop true'
sc --no-block stop pacemaker
renewed alpha
in_unit
unit_is alpha pacemaker.service deactivating || wrong "Pacemaker is not stopping"
unharmed
host_signal alpha slow TERM
sc start pacemaker

begin "a preserved guest resumes while systemd does not answer"
gets_scope watcher
kill -s STOP "$(host_first alpha)"
renewed alpha
outside_unit "does not answer"
unharmed
kill -s CONT "$(host_first alpha)"
renewed alpha
in_unit
unharmed

begin "a hook that on_change leaves behind moves out of the unit"
host_exec alpha rm -f /run/remus/$VM.cut
expect $OK beta stop
gets_scope cut
expect $OK beta start
wait_state alpha protected

begin "a remusd that calls itself a backup while its guest is preserved is not believed"
expect $PROMOTED alpha monitor
# Such an answer lasts only milliseconds, so a stand-in gives it.
stand_in_start alpha
printf '%s\n' role=backup state=syncing link_up=false peer=beta >"$LAB_DIR/canned/status"
host_exec alpha touch /run/remus/$VM.resumed
expect $PROMOTED alpha monitor "$stand_in"
host_exec alpha touch -d '-2 minutes' /run/remus/$VM.resumed
expect $OK alpha monitor "$stand_in"
host_exec alpha rm /run/remus/$VM.resumed

begin "a shutdown hands over a guest that Pacemaker has left running"
systemd_poweroff alpha
# No --peer-is-dead: only a handover allows this.
ctl beta activate $VM
