#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# ocf:remus:vm through the life of a machine, as stage.sh plays it.
set -eu
# shellcheck source=tests/agents/stage.sh
. "${top_srcdir:-$(cd "$(dirname "$0")/../.." && pwd)}/tests/agents/stage.sh"

begin "meta-data is well-formed and names every action"
expect $OK alpha meta-data
cp "$LAB_DIR/said" "$LAB_DIR/meta.xml"
if command -v xmllint >/dev/null; then
	(cd /usr/share/resource-agents && xmllint --noout --valid - \
		<"$LAB_DIR/meta.xml") || wrong "meta-data is not valid"
else
	echo "skipped the DTD: no xmllint"
fi
for action in start stop monitor promote demote notify reload-agent \
	validate-all meta-data; do
	grep -q "<action name=\"$action\" timeout=" "$LAB_DIR/meta.xml" ||
		wrong "meta-data lacks $action"
done
# shellcheck disable=SC2013 # names
for parameter in $(sed -n 's/^<parameter name="\([a-z_]*\)".*/\1/p' \
	"$LAB_DIR/meta.xml"); do
	grep -Eq "^\.It Ic (.* , )?$parameter( |$)" "$top/man/ocf_remus_vm.7" ||
		wrong "ocf_remus_vm(7) does not explain $parameter"
done
expect 3 alpha dance

begin "parameters that cannot be are refused"
expect $OK alpha validate-all
for bad in reconnect_wait=0 reconnect_wait=5s config=vm1.conf config=/etc/remus/vm1 cold_boot=maybe alone=walk \
	port=x compression=yes; do
	expect $CONFIGURED alpha validate-all "OCF_RESKEY_$bad"
done
# Code 6 would stop the machine on the other node, too.
expect $INSTALLED alpha start OCF_RESKEY_cold_boot=maybe
said "write one of: never when-no-state always; then pcs resource cleanup $VM"
expect $INSTALLED alpha validate-all OCF_RESKEY_config=/etc/remus/no.conf
expect $INSTALLED alpha validate-all OCF_RESKEY_interval=1ms
said "interval"
# A line break in a value makes no line of the configuration.
expect $INSTALLED alpha validate-all OCF_RESKEY_interval=$'25ms\ncpus = 2'
said "25ms cpus = 2"
expect $INSTALLED alpha start OCF_RESKEY_CRM_meta_on_node=gamma
said "gamma is not one of the nodes"

begin "what remusctl check finds fatal is fatal here, with its cause"
conf=$(host_dir alpha etc)/$VM.conf
echo "disk = /dev/null readonly" >>"$conf"
for action in validate-all start; do
	expect $INSTALLED alpha $action
	said "ocf-exit-reason:disk /dev/null is neither a file nor a block device"
done
sed -i '$d' "$conf"

begin "nothing here is 7, to a probe and to a stop, without any program too"
probe $NOT_RUNNING alpha
expect $NOT_RUNNING alpha monitor
expect $OK alpha stop
no_program=REMUS_AGENT=/none
expect $NOT_RUNNING alpha monitor PATH="$STUBS/bin:/usr/bin:/bin"
probe $NOT_RUNNING alpha $no_program
expect $OK alpha stop $no_program
expect $INSTALLED alpha start $no_program OCF_RESKEY_CRM_meta_timeout=1000
expect $NOT_RUNNING alpha monitor OCF_RESKEY_config=/etc/remus/none.conf

begin "a stop without parameters fails, except for the resource that adopt has had probed"
expect $INSTALLED alpha stop OCF_RESKEY_config=
expect $OK alpha stop OCF_RESKEY_config= OCF_RESOURCE_INSTANCE=remus-node-start

begin "a node that is none of the machine's two says so to a probe"
probe $INSTALLED alpha OCF_RESKEY_config=/etc/remus/none.conf
probe $INSTALLED alpha OCF_RESKEY_CRM_meta_on_node=gamma
probe $INSTALLED alpha OCF_RESKEY_peers="beta=10.77.1.2 gamma=10.77.1.3"
probe $NOT_RUNNING alpha OCF_RESKEY_peers="beta=10.77.1.2 alpha=10.77.1.1"

begin "start, twice; the first in the list is the first choice"
expect $OK alpha start
expect $OK alpha start
expect $OK beta start
expect $OK alpha monitor
probe $OK beta
is "alpha's state" "$(stub_attr alpha remus-$VM-state)" "backup empty"
is "alpha's score" "$(stub_score alpha)" 6
is "beta's score" "$(stub_score beta)" 5

begin "remusctl keep is no failure where there is nothing to keep"
: >"$STUBS/calls"
renewed alpha
expect $OK alpha monitor
! grep -q -- "--fail" "$STUBS/calls" || wrong "$(cat "$STUBS/calls")"
# That excuses this one end, and not the next.
host_exec alpha kill -s KILL "$(pid_of alpha)"
wait_told alpha failed
expect $OK alpha stop
expect $OK alpha start

begin "a remusd that is there but cannot be asked is well, and never 'not running'"
no_remusctl=PATH=$STUBS/bin:/usr/bin:/bin
expect $OK alpha monitor "$no_remusctl"
probe $OK alpha $no_program
mv "$(host_dir alpha etc)/$VM.conf" "$LAB_DIR/aside"
expect $OK alpha monitor
probe $OK alpha "$no_remusctl"
expect $OK alpha monitor "$no_remusctl"
mv "$LAB_DIR/aside" "$(host_dir alpha etc)/$VM.conf"
host_exec alpha kill -s STOP "$(pid_of alpha)"
expect $ERROR alpha monitor
said "not gone"
host_exec alpha kill -s CONT "$(pid_of alpha)"
expect $OK alpha monitor

begin "cold_boot=never boots nothing, nor does anybody without the cluster's word"
expect $ERROR alpha promote OCF_RESKEY_cold_boot=never
said cold_boot=never
is "alpha's score after a refusal" "$(stub_score alpha)" -INFINITY
: >"$STUBS/refuse"
expect $ERROR alpha promote
rm "$STUBS/refuse"
mv "$STUBS/attr/remus-$VM-state@beta" "$LAB_DIR/aside"
expect $ERROR alpha promote OCF_RESKEY_CRM_meta_notify_active_uname="alpha beta" \
	OCF_RESKEY_CRM_meta_timeout=4000
said "has not said yet"
echo alpha >"$STUBS/members"
echo false >"$STUBS/config/stonith-enabled"
expect $ERROR alpha promote
said "no fencing"
rm "$STUBS/config/stonith-enabled"
# Pacemaker 3.0.2 calls it so, and prefers it to the other.
echo false >"$STUBS/config/fencing-enabled"
expect $ERROR alpha promote
said "no fencing"
echo true >"$STUBS/config/stonith-enabled"
expect $ERROR alpha promote
said "no fencing"
rm "$STUBS"/config/{stonith,fencing}-enabled
echo '<node name="beta" id="2" online="false" unclean="true"/>' >"$STUBS/mon"
expect $ERROR alpha promote
rm "$STUBS/mon"
both_see_each_other
mv "$LAB_DIR/aside" "$STUBS/attr/remus-$VM-state@beta"
for word in "primary alone" "backup standby"; do
	echo "$word" >"$STUBS/attr/remus-$VM-state@beta"
	expect $ERROR alpha promote OCF_RESKEY_cold_boot=always
done
echo "backup empty" >"$STUBS/attr/remus-$VM-state@beta"
state_is alpha syncing || wrong "alpha runs"

begin "the first boot, when the peer has said what it holds, and protection"
mv "$STUBS/attr/remus-$VM-state@beta" "$LAB_DIR/aside"
: >"$STUBS/calls"
asked_long() { [ "$(grep -c "attrd_updater -Q" "$STUBS/calls")" -ge 8 ]; }
{ wait_until 60 asked_long; mv "$LAB_DIR/aside" "$STUBS/attr/remus-$VM-state@beta"; } &
expect $OK alpha promote OCF_RESKEY_CRM_meta_notify_active_uname="alpha beta" \
	OCF_RESKEY_CRM_meta_timeout=120000
expect $OK alpha promote
notify alpha post promote alpha
notify beta post promote alpha
is "alpha's state" "$(stub_attr alpha remus-$VM-state)" "primary protected"
is "alpha's score" "$(stub_score alpha)" 2000
is "the ticket" "$(stub_config remus-$VM-ticket)" "2 protected(alpha,beta)"
grep -q "protected by beta" "$LAB_DIR/ha-log" ||
	wrong "no line about protection"
is "beta's state" "$(stub_attr beta remus-$VM-state)" "backup standby"
is "beta's score" "$(stub_score beta)" 1000
expect $OK beta monitor
host_exec alpha sed -i s/^numbers=.*/numbers=-99/ /run/remus/$VM.agent
expect $PROMOTED alpha monitor
for a in peer stats epoch lag_ms ratio pause_p99_us; do
	[ -n "$(stub_attr alpha remus-$VM-$a)" ] || wrong "no attribute $a"
done

begin "without memory or descriptors the machine is as it was"
printf '#!/bin/sh\nexec prlimit --nofile=4 %s "$@"\n' "$agent" | install /dev/stdin "$LAB_DIR/short"
for role in Promoted/$PROMOTED/alpha Unpromoted/$OK/beta; do
	IFS=/ read -r role code host <<<"$role"
	expect "$code" "$host" monitor "REMUS_AGENT=$LAB_DIR/short" OCF_RESKEY_CRM_meta_role="$role"
done
expect $PROMOTED alpha monitor $no_program

begin "a monitor that finds nothing new tells the cluster nothing"
# A hook cleans up the earlier failure, now that the VM is protected.  Each action until then starts one.
wait_call "alpha crm_resource --cleanup --resource $VM --node alpha --operation asyncmon --interval 0ms"
wait_hooks alpha
expect $PROMOTED alpha monitor
wait_hooks alpha
wait_hooks beta
: >"$STUBS/calls"
expect $PROMOTED alpha monitor
expect $OK beta monitor
is "calls" "$(cat "$STUBS/calls")" ""

begin "an option of the clone that is missing is added; a wrong one is told"
options() { # PLACE NAME=VALUE...
	local o file=$STUBS/$1
	shift
	for o in "$@"; do
		echo "<nvpair id=\"x-${o%%=*}\" name=\"${o%%=*}\" value=\"${o#*=}\"/>"
	done >"$file"
}
look_at_options() {
	: >"$STUBS/calls"
	host_exec alpha sed -i 's/^looked_at_options=.*/looked_at_options=-999/' \
		/run/remus/$VM.agent
	expect $PROMOTED alpha monitor
}
put_right() { called "alpha crm_resource --resource $VM-clone --force --meta --set-parameter $1 --parameter-value $2"; }
advice() { stub_attr alpha remus-$VM-options; }
options clone promotable=true promoted-max=2
# where pcs puts what stands behind "promotable meta", and where it has no effect
options primitive notify=true interleave=true
look_at_options
put_right notify true || wrong "no notify: $(cat "$STUBS/calls")"
put_right interleave true || wrong "no interleave"
put_right promoted-max 1 || wrong "two may be promoted"
is advice "$(advice)" ""
options clone promotable=true notify=true interleave=false clone-max=1 \
	globally-unique=true clone-node-max=2
options primitive allow-migrate=true requires=quorum
options rsc_defaults migration-threshold=3
look_at_options
! grep -q set-parameter "$STUBS/calls" || wrong "it overrides a choice"
for o in interleave=false clone-max=1 globally-unique=true clone-node-max=2 \
	allow-migrate=true requires=quorum migration-threshold; do
	[[ $(advice) == *"$o"* ]] || wrong "nothing is told of $o: $(advice)"
done
options clone promotable=true notify=true interleave=true clone-max=2 promoted-max=1
options primitive migration-threshold=5 failure-timeout=1h
look_at_options
is advice "$(advice)" ""

begin "two are never promoted, whatever the clone allows"
second=(OCF_RESKEY_CRM_meta_promoted_max=2 OCF_RESKEY_CRM_meta_notify_promote_uname=beta
	OCF_RESKEY_CRM_meta_notify_promoted_uname=alpha)
: >"$STUBS/calls"
expect $OK alpha notify "${second[@]}" OCF_RESKEY_CRM_meta_notify_type=pre \
	OCF_RESKEY_CRM_meta_notify_operation=promote
put_right promoted-max 1 || wrong "nobody forbids it"
expect $ERROR beta promote "${second[@]}"
said "may run on only one node"
is "beta's role" "$(status beta role)" backup
expect $OK beta monitor
rm "$STUBS"/{clone,primitive,rsc_defaults}

begin "no change of a parameter restarts the machine"
! grep "<parameter " "$LAB_DIR/meta.xml" | grep -v 'reloadable="1"' ||
	wrong "Pacemaker would restart it"
in_force() { host_exec alpha grep -qxF "$1" /run/remus/$VM.parameters ||
	wrong "no $1 in force: $(host_exec alpha cat /run/remus/$VM.parameters)"; }
IN_FORCE=1
expect $PROMOTED alpha monitor # as after an upgrade: what was given is in force
expect $OK alpha reload-agent OCF_RESKEY_interval=40ms OCF_RESKEY_compression=off \
	OCF_RESKEY_cold_boot=never OCF_RESKEY_reconnect_wait=7 OCF_RESKEY_alone=freeze
is interval "$(status alpha interval_ms)" 40
is compression "$(status alpha compression)" false
in_force cold_boot=never
in_force alone=freeze
host_exec alpha grep -q "reconnect_wait='7'" /run/remus/$VM.hook ||
	wrong "the hook has another reconnect_wait"
is advice "$(stub_attr alpha remus-$VM-parameters)" ""
expect $OK alpha reload-agent
is interval "$(status alpha interval_auto)" true
# What cannot be, and what waits for a stop: told, and the old value counts.
expect $OK alpha reload-agent OCF_RESKEY_interval=1ms OCF_RESKEY_cold_boot=maybe
is interval "$(status alpha interval_auto)" true
in_force cold_boot=when-no-state
attr_has() { [[ $(stub_attr alpha remus-$VM-parameters) == *"$1"* ]] ||
	wrong "'$1' is not in: $(stub_attr alpha remus-$VM-parameters)"; }
attr_has "write one of: never"
attr_has "the configuration's interval stays in force"
new=(OCF_RESKEY_config=/etc/remus/other.conf OCF_RESKEY_port=7171
	OCF_RESKEY_witnesses=w1=http://192.0.2.1:7071)
expect $OK alpha reload-agent "${new[@]}"
attr_has "pcs resource disable $VM"
attr_has "a resource of its own"
runs_on() { [[ $(ra "$@"; echo $?) == @($PROMOTED|$DEGRADED) ]] || # beta has the old port
	wrong "$*: it does not run: $(cat "$LAB_DIR/said")"; }
runs_on alpha monitor "${new[@]}"
probe $PROMOTED alpha "${new[@]}"
# remusd could not be asked at that time.
expect $OK alpha reload-agent $no_program OCF_RESKEY_interval=30ms
runs_on alpha monitor OCF_RESKEY_interval=30ms
is interval "$(status alpha interval_ms)" 30
expect $OK alpha reload-agent
is advice "$(stub_attr alpha remus-$VM-parameters)" ""
IN_FORCE=

begin "the planned way over and back"
expect $OK alpha demote OCF_RESKEY_CRM_meta_notify_promote_uname=beta
expect $OK alpha demote OCF_RESKEY_CRM_meta_notify_promote_uname=beta
is "alpha's role" "$(status alpha role)" backup
epoch=$(status beta epoch_committed)
expect $OK beta promote
notify alpha post promote beta
[ "$(status beta epoch_committed)" -ge "$epoch" ] || wrong "it began anew"
wait_state beta protected
wait_state alpha standby
expect $OK beta demote OCF_RESKEY_CRM_meta_notify_promote_uname=alpha
expect $OK alpha promote
wait_state alpha protected
wait_state beta standby

begin "promote refuses an epoch that the cluster knows to be stale"
# alpha's hook records the ticket, and would overwrite the one below.
wait_told alpha "primary protected"
wait_hooks alpha
wait_hooks beta
expect $OK beta monitor
is "beta's score" "$(stub_score beta)" 1000
cp "$STUBS/config/remus-$VM-ticket" "$LAB_DIR/aside"
echo "$(status beta generation) alone(alpha)" >"$STUBS/config/remus-$VM-ticket"
expect $ERROR beta promote
said "stale"
is "beta's score" "$(stub_score beta)" -INFINITY
is "beta's role" "$(status beta role)" backup
cp "$LAB_DIR/aside" "$STUBS/config/remus-$VM-ticket"
expect $OK beta monitor
is "beta's score" "$(stub_score beta)" 1000

begin "a primary's host dies, the backup takes over, the host comes back"
host_kill alpha
forget_node alpha
echo beta >"$STUBS/members"
expect $OK beta promote
expect $PROMOTED beta monitor
grace_is_over beta
expect $DEGRADED beta monitor
probe $PROMOTED beta
is "beta's score" "$(stub_score beta)" 3000
restart_host alpha
both_see_each_other
probe $NOT_RUNNING alpha
expect $OK alpha start
notify beta post start alpha
wait_state beta protected
expect $PROMOTED beta monitor
expect $OK alpha monitor
is "alpha's score" "$(stub_score alpha)" 1000

begin "a backup is lost: held, until the cluster says that it is gone for sure"
host_kill alpha
forget_node alpha
wait_link_down beta
expect $PROMOTED beta monitor
grace_is_over beta
expect $DEGRADED beta monitor
is "beta's state" "$(stub_attr beta remus-$VM-state)" "primary waiting"
is "beta's gate" "$(status beta gate_state)" holding
echo beta >"$STUBS/members"
echo false >"$STUBS/config/stonith-enabled"
notify beta post stop alpha
is "beta's gate without fencing" "$(status beta gate_state)" holding
rm "$STUBS/config/stonith-enabled"
echo 0 >"$STUBS/quorum"
notify beta post stop alpha
is "beta's gate without quorum" "$(status beta gate_state)" holding
rm "$STUBS/quorum"
# In force, or else who watches the cut goes on by what the machine was started with.
IN_FORCE=1
expect $OK beta reload-agent OCF_RESKEY_alone=freeze
notify beta post stop alpha
is "beta's gate with alone=freeze" "$(status beta gate_state)" holding
expect $OK beta reload-agent
IN_FORCE=
# The agent's notes cannot be written, as on a full /run.
host_exec beta mkdir /run/remus/$VM.agent.new
notify beta post stop alpha
host_exec beta rmdir /run/remus/$VM.agent.new
is "beta's gate" "$(status beta gate_state)" open
expect $DEGRADED beta monitor
is "the ticket" "$(stub_config remus-$VM-ticket)" \
	"$(status beta generation) alone(beta)"

begin "power fails everywhere; only who had it last may boot it"
host_kill beta
forget_node beta
both_see_each_other
restart_host alpha
restart_host beta
expect $OK alpha start
expect $OK beta start
expect $OK alpha monitor
is "alpha's score" "$(stub_score alpha)" -INFINITY
is "beta's score" "$(stub_score beta)" 10
expect $ERROR alpha promote
said "another node had $VM last"
generation=$(status beta generation)
expect $OK beta promote
[ "$(status beta generation)" -gt "$generation" ] || wrong "same generation"
wait_state beta protected
expect $OK alpha monitor

begin "an older node boots only when told to, and above all that was"
expect $PROMOTED beta monitor
generation=$(status beta generation)
host_kill beta
host_kill alpha
forget_node alpha
forget_node beta
rm -f "$(host_dir alpha lib)/$VM.ticket"
restart_host alpha
echo alpha >"$STUBS/members"
expect $OK alpha start
expect $ERROR alpha promote
expect $OK alpha promote OCF_RESKEY_cold_boot=always
[ "$(status alpha generation)" -gt "$generation" ] ||
	wrong "generation $(status alpha generation), not above $generation"

begin "demote with nobody to follow ends the guest"
expect $OK alpha demote
is "alpha's role" "$(status alpha role)" backup
is "alpha's ticket" "$(status alpha ticket)" none
expect $OK alpha demote
is "alpha's score" "$(stub_score alpha)" 6
expect $OK alpha promote

begin "a remusd that died is 7, and its node is no choice"
restart_host beta
both_see_each_other
expect $OK beta start
notify alpha post start beta
wait_state alpha protected
wait_state beta standby
expect $OK beta monitor
pid=$(pid_of alpha)
host_exec alpha kill -s KILL "$pid"
expect $NOT_RUNNING alpha monitor
is "alpha's score" "$(stub_score alpha)" -INFINITY
expect $OK alpha stop
expect $OK alpha start
expect $OK beta promote
wait_state beta protected

begin "what changes is told without a monitor"
wait_told beta "primary protected"
wait_told alpha "backup standby"
: >"$STUBS/calls"
host_exec alpha kill -s KILL "$(pid_of alpha)"
wait_call "alpha crm_resource --fail --resource $VM --node alpha"
wait_told alpha failed
is "alpha's score" "$(stub_score alpha)" -INFINITY
wait_told beta "primary waiting"
expect $OK alpha stop
: >"$STUBS/calls"
expect $OK alpha start
notify beta post start alpha
wait_told beta "primary protected"
wait_told alpha "backup standby"

begin "remusd is ended by remusctl keep, and started again"
epoch=$(status beta epoch_committed)
for host in beta alpha; do
	: >"$STUBS/calls"
	renewed $host
	wait_state beta protected # what was told may be of the former remusd
	wait_told beta "primary protected"
	wait_told alpha "backup standby"
	! grep -q -- "--fail" "$STUBS/calls" || wrong "$(cat "$STUBS/calls")"
done
[ "$(status beta epoch_committed)" -ge "$epoch" ] || wrong "it began anew"

begin "another host takes the place of a lost backup, while the guest runs"
define_peer() { # NODE-LINE; the definition on beta
	host_exec beta sed -i "s/^node = [^b].*/node = $1/" /etc/remus/$VM.conf
}
peer_stays() { # WHY
	pid=$(pid_of beta)
	monitored
	is "beta's remusd $1" "$(pid_of beta)" "$pid"
	is "beta's peer $1" "$(status beta peer)" alpha
}
monitored() { ra beta monitor || :; } # promoted, maybe degraded
define_peer "gamma 10.77.1.3:7070"
peer_stays "while alpha protects it"
expect $OK alpha stop
wait_told beta "primary waiting"
peer_stays "while alpha may take over"
notify beta post stop alpha
wait_until 20 goes_on || wrong "beta waits"
probe $PROMOTED beta
is "beta's peer after a probe" "$(status beta peer)" alpha
generation=$(status beta generation)
: >"$STUBS/calls"
# A remusd that refuses it: the guest goes on as it was, and pauses once.
mkdir "$LAB_DIR/refusing"
cat >"$LAB_DIR/refusing/remusd" <<END
#!/bin/sh
! grep "^node = gamma" "\$2" || exit 1
exec "$programs/remusd" "\$@"
END
chmod 755 "$LAB_DIR/refusing/remusd"
pid=$(pid_of beta)
expect $PROMOTED beta monitor "PATH=$LAB_DIR/refusing:$STUBS/bin:$programs:$PATH"
[ "$(pid_of beta)" != "$pid" ] || wrong "it was not tried"
is "beta's role" "$(status beta role)" primary
peer_stays "after that was tried"
probe $PROMOTED beta # as pcs resource refresh has it
expect $PROMOTED beta monitor
is "beta's peer" "$(status beta peer)" gamma
wait_until 20 goes_on || wrong "beta waits"
is "beta's generation" "$(status beta generation)" "$generation"
define_peer "alpha 10.77.1.1:7070"
expect $PROMOTED beta monitor
expect $OK alpha start
notify beta post start alpha
wait_told beta "primary protected"
wait_told alpha "backup standby"
# One more, as it is protected anew; a boot would be another.
is "beta's generation" "$(status beta generation)" $((generation + 1))
! grep -q -- "--fail .*--node beta" "$STUBS/calls" || wrong "$(cat "$STUBS/calls")"

begin "a planned end is no failure, and leaves nobody behind"
: >"$STUBS/calls"
watcher=$(host_exec alpha sed -n 's/^watcher=//p' /run/remus/$VM.agent)
host_exec alpha kill -s 0 "$watcher"
notify beta pre stop alpha
expect $OK alpha stop
! host_exec alpha kill -s 0 "$watcher" 2>/dev/null || wrong "a watcher stays"
wait_told beta "primary waiting"
# However long it takes.
held() { [ "$(status beta output_held_ms)" -ge 1000 ]; }
wait_until 20 held || wrong "beta's output is not held"
expect 2 beta cut OCF_RESKEY_reconnect_wait=1
! grep -q -- "--fail .*--node alpha" "$STUBS/calls" ||
	wrong "$(cat "$STUBS/calls")"
notify beta post stop alpha
wait_until 20 goes_on || wrong "beta waits"

begin "fenced, and no notification: what Pacemaker shows is proof as well"
expect $OK alpha start
notify beta post start alpha
wait_told beta "primary protected"
host_kill alpha
forget_node alpha
wait_told beta "primary waiting"
still_held() {
	monitored
	is "beta's gate $1" "$(status beta gate_state)" holding
}
shown_as() { # ONLINE UNCLEAN
	cat >"$STUBS/mon" <<-END
	<nodes>
	  <node name="beta" id="2" online="true" standby="false" unclean="false"/>
	  <node name="alpha" id="1" online="$1" standby="false" unclean="$2"/>
	</nodes>
	END
}
echo beta >"$STUBS/members"
still_held "when nothing is shown"
shown_as false true
still_held "before the fencing"
shown_as true false
still_held "while it is shown as online"
shown_as false false
echo 0 >"$STUBS/quorum"
still_held "without quorum"
rm "$STUBS/quorum"
echo false >"$STUBS/config/stonith-enabled"
still_held "without fencing"
rm "$STUBS/config/stonith-enabled"
monitored
is "beta's gate" "$(status beta gate_state)" open
is "the ticket" "$(stub_config remus-$VM-ticket)" \
	"$(status beta generation) alone(beta)"
rm "$STUBS/mon"
restart_host alpha
both_see_each_other
probe $NOT_RUNNING alpha

begin "a backup out of reach is restarted, for proof; what is over is forgiven"
expect $OK beta reload-agent OCF_RESKEY_reconnect_wait=1
expect $OK alpha start
notify beta post start alpha
wait_told beta "primary protected"
: >"$STUBS/calls"
: >"$STUBS/no-answer" # as from a host that is dead
link_cut alpha repl
wait_call "beta crm_resource --fail --resource $VM --node alpha"
host_exec beta flock -w 20 /run/remus/$VM.queue true || wrong "all other actions wait for that"
rm "$STUBS/no-answer"
is "beta's gate" "$(status beta gate_state)" holding
# Who watches the cut may have been faster than who publishes it.
wait_told beta "primary waiting"
grace_is_over beta
expect $DEGRADED beta monitor
expect $OK alpha stop
notify beta post stop alpha
is "beta's gate" "$(status beta gate_state)" open
notify beta pre start alpha
expect $OK alpha start
notify beta post start alpha
wait_until 20 goes_on || wrong "beta waits"
: >"$STUBS/calls"
link_heal alpha repl
wait_told beta "primary protected"
cleanup="beta crm_resource --cleanup --resource $VM --node"
wait_call "$cleanup alpha --operation asyncmon --interval 0ms"
# On a busy cluster the monitor's is listed later than the agent has exited.
! called "$cleanup beta --operation monitor --interval 10000ms" ||
	wrong "it cleans up what nobody has heard of"
echo "<failure op_key=\"${VM}_monitor_10000\" node=\"beta\"/>" >>"$STUBS/failures"
wait_call "$cleanup beta --operation monitor --interval 10000ms"
! grep -e "cibadmin --delete" -e "fail-count" "$STUBS/calls" || wrong "it edits the history"
forgiven() { ! host_exec beta grep -q ^passing= /run/remus/$VM.agent; }
wait_until 20 forgiven || wrong "it forgives again and again"
# A cut soon after the last one is another one, and who saw that in a long pause.
: >"$STUBS/calls"
link_cut alpha repl
wait_call "beta crm_resource --fail --resource $VM --node alpha"
link_heal alpha repl
wait_told beta "primary protected"
# So it is when a monitor was faster than what remusd runs.
: >"$STUBS/calls"
: >"$LAB_DIR/busy"
host_exec beta flock /run/remus/$VM.queue \
	sh -c "while [ -e $LAB_DIR/busy ]; do sleep 0.1; done" &
link_cut alpha repl
wait_link_down beta
monitored
attr_is beta "remus-$VM-state" "primary waiting" || wrong "nobody published"
rm "$LAB_DIR/busy"
wait_call "beta crm_resource --fail --resource $VM --node alpha"
link_heal alpha repl
wait_told beta "primary protected"
log "ok"
