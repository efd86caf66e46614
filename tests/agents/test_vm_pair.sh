#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# ocf:remus:vm, and a machine with three nodes: wherever the cluster puts the two instances,
# they find each other, and nobody else ever runs it.
set -eu
HOSTS="alpha beta gamma"
# shellcheck source=tests/agents/stage.sh
. "${top_srcdir:-$(cd "$(dirname "$0")/../.." && pwd)}/tests/agents/stage.sh"

peer_is() { is "$1's peer" "$(status "$1" peer)" "$2"; }
protected_by() { # PRIMARY BACKUP
	wait_told "$1" "primary protected"
	wait_told "$2" "backup standby"
	peer_is "$1" "$2"
	peer_is "$2" "$1"
}
# It leaves the peer as it is while remusd's hook has the turn.
promoted_with() { expect $OK "$1" promote && [ "$(status "$1" peer)" = "$2" ]; }
notified_of() { notify "$1" post promote "$1" && [ "$(status "$1" peer)" = "$2" ]; }
exports() { # HOST "NAME VALUE..."
	is "$1's metrics" "$(ctl "$1" metrics --config-dir /etc/remus |
		sed -n 's/^\(remus_up\|remus_spare\){.*}/\1/p' | paste -sd ' ')" "$2"
}
fenced() { # HOST
	forget_node "$1"
	echo "$HOSTS" | sed "s/$1//" >"$STUBS/members"
	echo "<node name=\"$1\" id=\"1\" online=\"false\" unclean=\"false\"/>" >"$STUBS/mon"
}
lost() { # HOST
	host_kill "$1"
	fenced "$1"
}

begin "the probe limits the instances, before any is started"
echo '<nvpair id="x" name="promotable" value="true"/>' >"$STUBS/clone"
probe $NOT_RUNNING gamma
called "gamma crm_resource --resource $VM-clone --force --meta --set-parameter clone-max --parameter-value 2" ||
	wrong "no clone-max: $(cat "$STUBS/calls")"
rm "$STUBS/clone"

begin "all three are started, and the two that stay find each other"
# Pacemaker gives each monitor what it knew when it scheduled that.
then=OCF_RESKEY_CRM_meta_notify_start_uname="$HOSTS"
for host in $HOSTS; do
	expect $OK "$host" start "$then"
done
expect $OK alpha promote
expect $OK beta stop
notify alpha post stop beta
expect $PROMOTED alpha monitor "$then"
expect $OK gamma monitor "$then"
protected_by alpha gamma
generation=$(status alpha generation)
exports beta 'remus_spare 1'
exports gamma 'remus_up 1 remus_spare 0'

begin "the copy's host is lost: another node gets a copy"
daemon=$(pid_of alpha)
host_kill gamma
wait_told alpha "primary waiting" # before the fencing, which the agent's hook may notice at once
fenced gamma
expect $PROMOTED alpha monitor # and it goes on alone
expect $OK beta start OCF_RESKEY_CRM_meta_notify_active_uname=alpha
notify alpha post start beta
protected_by alpha beta
[ "$(status alpha generation)" -gt "$generation" ] || wrong "no new generation"
is "alpha's remusd" "$(pid_of alpha)" "$daemon"

begin "the next remusd knows of that peer, too"
ctl alpha keep "$VM"
goes_on() { [ "$(pid_of alpha)" != "$daemon" ] && [ "$(status alpha state)" = protected ]; }
wait_until 30 goes_on || wrong "alpha does not go on"
protected_by alpha beta

begin "the guest's host is lost: the copy goes on, and who was there before holds nothing"
# As if the clients had taken the guest from there, long ago and while it had no protection.
host_exec beta flock "/run/remus/$VM.queue" sed -i -e 's/^state=.*/state=primary waiting/' \
	-e 's/^bare_since=.*/bare_since=-99/' "/run/remus/$VM.agent"
expect $OK beta monitor
lost alpha
expect $OK beta promote
wait_state beta active
expect $PROMOTED beta monitor # not yet degraded
restart_host gamma
expect $OK gamma start OCF_RESKEY_CRM_meta_notify_active_uname=beta
is "gamma's score" "$(stub_score gamma)" -INFINITY
expect $ERROR gamma promote
notify beta post start gamma
protected_by beta gamma

begin "the first one comes back when all are started anew, and knows that others had it"
lost beta
lost gamma
for host in $HOSTS; do
	restart_host "$host"
done
both_see_each_other
expect $OK alpha start "$then"
expect $OK gamma start "$then"
is "alpha's score" "$(stub_score alpha)" -INFINITY
expect $ERROR alpha promote
said "another node had $VM last"
expect $OK gamma promote
expect $OK alpha monitor
expect $PROMOTED gamma monitor
protected_by gamma alpha

begin "shut down, and an instance comes to a node that had it earlier: who may boot it asks for one"
expect $OK gamma demote
expect $OK gamma stop
expect $OK alpha stop
is "alpha's score" "$(stub_score alpha)" 900
expect $OK beta start
expect $ERROR beta promote
for host in alpha gamma; do
	rm -f "$STUBS/attr/score@$host" # as a reboot does
	probe $NOT_RUNNING "$host"
	is "$host's score" "$(stub_score "$host")" 900
done
expect $OK beta stop
is "beta's score" "$(stub_score beta)" ""
expect $OK alpha start
expect $OK gamma start
: >"$STUBS/calls"
expect $OK gamma promote
called "gamma attrd_updater -n master-$VM -N beta -D" || wrong "beta may ask still"
expect $OK alpha monitor
expect $PROMOTED gamma monitor
protected_by gamma alpha

begin "the next copy's instance starts before the takeover: the promotion makes it the peer"
# Other node lines take another remusd, for which a promotion has no time.
only_after_promotion() {
	local conf daemon
	conf=$(host_dir "$heir" etc)/$VM.conf daemon=$(pid_of "$heir")
	echo "node = delta 10.77.1.4:7070" >>"$conf"
	expect $OK "$heir" promote
	is "$heir's remusd" "$(pid_of "$heir")" "$daemon"
	peer_is "$heir" "$dead"
	wait_until 30 notified_of "$heir" "$next" || peer_is "$heir" "$next"
	sed -i '$d' "$conf"
}
for round in "gamma alpha beta" "alpha beta gamma" "beta gamma alpha"; do
	read -r dead heir next <<<"$round"
	lost "$dead"
	expect $OK "$next" start "OCF_RESKEY_CRM_meta_notify_active_uname=$heir"
	notify "$heir" post start "$next"
	peer_is "$heir" "$dead"
	if [ "$heir" = beta ]; then
		only_after_promotion
	else
		wait_until 30 promoted_with "$heir" "$next" || peer_is "$heir" "$next"
	fi
	protected_by "$heir" "$next"
	restart_host "$dead"
done

begin "all lose power as soon as another node has taken over: what it showed is not forgotten"
lost gamma
expect $OK alpha promote
is "the ticket" "$(stub_config remus-$VM-ticket)" "$(status alpha generation) alone(alpha)"
lost alpha
restart_host gamma
expect $OK gamma start
expect $ERROR gamma promote
said "another node had $VM last"
log ok
