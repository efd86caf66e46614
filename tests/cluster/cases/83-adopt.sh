# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2034,SC2153 # set here for those who source it, and there
#
# remusctl adopt, and the way back, for the domain of domain.sh.

# NODE EXIT REGEX WORD...: of remusctl; SAID has its output.
ctl_says() {
	local rc=0
	say "$1# remusctl ${*:4}"
	SAID=$(quiet "$1" timeout 600 remusctl "${@:4}" 2>&1) || rc=$?
	note "$(cut -c 1-300 <<<"$SAID" | tail -n 25)"
	[[ $rc == "$2" && $SAID =~ $3 ]] || die "exit status $rc; expected $2 and '$3'"
}

attributes_of() { crm_xml | sed -n "/<node name=\"$1\">/,/<.node>/s/.*attribute name=\"\([^\"]*web[^\"]*\).*/\1/p"; }
no_attributes() { ! attributes_of "$1" | has -E "${2:-.}"; }
no_constraints() { ! quiet alpha cibadmin --query | has '<rsc_location'; }
traces() {
	quiet alpha cibadmin --query | grep -E '<primitive.*"remus(-guard)?"|<fencing-level|name="(remus|master)-web.* value="[^"]' || :
	find "$LAB_DIR"/{alpha,beta,gamma}/etc -name 'web*'
}
no_trace() { [ -z "$(traces)" ]; }
leaves_no_trace() { wait_until 30 no_trace || die "left: $(traces)"; }

libvirt_has_web() {
	leaves_no_trace
	domain_is alpha web running
	virsh_on alpha list --persistent | has web
	session_works
}

spare_answers() {
	ctl_says "$SPARE" 0 "web on $P: primary, protected.*a spare" status web
	[ "$(wc -L <<<"$SAID")" -le 80 ]
	ctl_says "$SPARE" 0 "web +spare +$P +protected" list
	ctl_says "$SPARE" 0 "primary, protected" top web --count 1
	ctl_says "$SPARE" 0 "ok +vm +web: this node is a spare" doctor
	ctl_says "$P" 0 "ok +peer +$SPARE " doctor
	ctl_says "$SPARE" 0 " votes" witness web
	ctl_says "$SPARE" 0 equal verify web
	in_session "echo $1 >/disk/mark; sync"
	ctl_says "$SPARE" 0 "done" snapshot web "/var/lib/remus/$1"
	qemu-img convert -O raw "$(host_dir "$SPARE" lib)/$1" "$LAB_DIR/snapshot"
	grep -q "$1" "$LAB_DIR/snapshot"
	# shellcheck disable=SC2016 # for the guest
	host_spawn "$SPARE" console sh -c '{ echo "$0"; sleep 600; } | remusctl console web' 'echo $((4711 * 3))'
	wait_for 30 "the guest's answer" grep -q 14133 "$LAB_DIR/$SPARE-console.log"
}

# README's command protects a running domain; its ssh session outlasts a cord, a move and export (fresh)
case_adopt() {
	local command
	read -ra command < <(sed -n '/^PROTECT A VM/,/^[A-Z ]\{4,\}$/s/^  *# *\(remusctl adopt.*\)/\1/p' "$TOP_DIR/README")
	domain_cluster
	DOMAIN_NIC=,driver.queues=2 domain_install
	session_start
	watch_start web
	ctl_says alpha 0 "remus-guard,power.*pcs resource create web ocf:remus:vm.*done: protected" "${command[@]:1}"
	not virsh_on alpha domstate web
	session_works
	trio_settled
	spare_answers "snapshot-$RANDOM"

	local second=$B
	cord_pull alpha
	session_works
	on "$second" pcs stonith confirm alpha --force
	wait_for 60 "a backup on $SPARE" unpromoted web-clone "$SPARE"
	cord_plug alpha
	trio_settled
	[ "$SPARE" = alpha ]
	ctl_says "$B" 0 "runs on alpha.*done: protected" move web --to alpha
	no_constraints
	session_works
	trio_settled
	ctl_says "$SPARE" 0 "^$" report web -o /run/web.html
	quiet "$SPARE" grep -Pzq "(?s)alpha: <strong>Planned.*$second: <strong>Failover" /run/web.html
	wait_for 30 "no attribute on the spare" no_attributes "$SPARE"
	wait_for 30 "none of a guest on the backup" no_attributes "$B" 'peer|stats|unprotected'
	on alpha crm_mon -1A

	libvirt_start alpha
	ctl_says alpha 0 "ran last on alpha.*libvirt runs the domain" export web --to libvirt
	libvirt_has_web
	watch_goes_on web
	watch_end web "alpha $second alpha"
	cluster_stop
}

# PATTERN COMMAND: the first call of virsh on alpha that matches runs the command instead.
virsh_does() {
	quiet alpha install /dev/stdin /usr/local/bin/virsh <<-END
	#!/bin/bash
	[[ \$* != $1 ]] || { rm "\$0"; $2; exit; }
	exec /usr/bin/virsh "\$@"
	END
}

forget_copies() { rm -f "$LAB_DIR"/{beta,gamma}/disk"$LIBVIRT_IMAGES"/web.qcow2; }

# adopt and export fail, or are killed, at each step: the guest runs on, in one place (fresh)
case_adopt_fails() {
	# shellcheck disable=SC2016 # expands in that script
	local kill='kill -KILL $PPID'
	domain_cluster
	domain_install
	session_start
	watch_start web
	ctl_says alpha 1 "neither a libvirt domain" adopt mail
	ctl_says alpha 0 "interval = auto.witness = nodes.*nothing was changed" adopt web --dry-run
	quiet gamma sh -c "mkdir -p $LIBVIRT_IMAGES; echo precious >$LIBVIRT_IMAGES/web.qcow2"
	ctl_says alpha 1 "gamma has data in.*stays with libvirt" adopt web
	forget_copies
	quiet gamma systemctl kill --signal=STOP remus-node-witness
	ctl_says alpha 1 "witness on gamma does not respond.*stays with libvirt" adopt web
	quiet gamma systemctl kill --signal=CONT remus-node-witness
	libvirt_has_web
	virsh_does '*fd:remus*' false
	ctl_says alpha 1 "stays with libvirt" adopt web
	libvirt_has_web
	say "while the guest is paused"
	virsh_does '*query-status*' "$kill"
	ctl_says alpha 137 "interrupted; the domain stays with libvirt" adopt web
	libvirt_has_web
	say "after remusd has resumed it"
	virsh_does '*destroy*' "$kill"
	ctl_says alpha 137 "pcs resource create" adopt web
	ctl_says alpha 0 "already.*done: protected" adopt web

	ctl_says gamma 1 "runs on alpha" export web --to libvirt
	virsh_does '*restore*' false
	ctl_says alpha 1 "virsh restore.*stays with remusd" export web --to libvirt
	trio_settled
	session_works
	virsh_does '*resume*' "$kill"
	ctl_says alpha 137 "remove: done" export web --to libvirt
	libvirt_has_web
	forget_copies
	ctl_says alpha 0 "done: protected" adopt web
	session_works
	watch_goes_on web
	watch_end web alpha

	say "the next boot has the hardware of an import"
	on alpha pcs resource disable web --wait=120
	ctl_says gamma 0 "web +disabled" list
	ctl_says gamma 0 "web .* disabled" list --cluster
	ctl_says alpha 3 "pcs resource enable web" status web
	ctl_says alpha 0 "it is disabled" doctor
	on alpha pcs resource enable web
	trio_settled
	not grep virtio-balloon "$(host_dir "$P" etc)/web.conf"
	grep -q '^nic.* offload=on' "$(host_dir "$P" etc)/web.conf"
	[ "$(vm_last_shutdown web)" = clean ]
	ctl_says "$P" 0 "done: protected" move web --to "$SPARE"
	cluster_stop
}

define_filter() { # NODE
	virsh_on "$1" nwfilter-define /dev/stdin <<-'END'
	<filter name='no-redis' chain='ipv4'><rule action='drop' direction='in'>
	<ip protocol='tcp' dstportstart='6379'/></rule></filter>
	END
}

vnc_says() { quiet "$1" python3 "$TESTS_DIR/qemu/vnc_login.py" 5955 "$2"; } # NODE PASSWORD

is_guarded_on() { # NODE
	session_works
	! quiet client timeout 3 redis-cli -h "${VM_ADDR[web]}" ping || die "the blocked port is open"
	in_session 'printf "ping\r\nquit\r\n" | nc 127.0.0.1 6379' | has PONG
	# It opens after the guest has resumed, and after its last QEMU has left the port.
	wait_for 20 "the display" quiet "$1" bash -c ": >/dev/tcp/127.0.0.1/5955"
	[ "$(vnc_says "$1" sesame),$(vnc_says "$1" guess)" = admitted,refused ] || die "VNC is not guarded"
}

goes_back_unchanged() { # NODE
	ctl_says "$1" 0 "libvirt runs the domain" export web --to libvirt
	virsh_on "$1" dumpxml --inactive --security-info web | diff "$LAB_DIR/original.xml" -
	quiet "$1" test -s /var/lib/remus/web.libvirt.xml
	leaves_no_trace
	is_guarded_on "$1"
}

# a cloud image with a filter and a VNC password: one adopt, a cord, an alert, and back unchanged (fresh)
case_adopt_guards() {
	local n second began log=$LAB_DIR/hook.log iso=$LIBVIRT_IMAGES/cloud-init.iso
	# shellcheck disable=SC2317 # for the helpers, which ask redis: its port is the blocked one
	vm_ping() { quiet client ping -c 1 -W 1 "${VM_ADDR[$1]}"; }
	domain_cluster
	for n in beta gamma; do libvirt_start "$n"; done
	for n in alpha beta; do define_filter "$n"; done
	quiet alpha truncate -s 1M "$iso"
	DOMAIN_BASE=1 DOMAIN_NIC=,filterref.filter=no-redis domain_install \
		--graphics vnc,port=5955,password=sesame --disk "$iso,device=cdrom"
	virsh_on alpha change-media web "$iso" --eject --config
	quiet alpha rm "$iso"
	virsh_on alpha blkdeviotune web vda --total-iops-sec 5000 --live --config
	session_start
	virsh_on alpha dumpxml --inactive --security-info web |
		sed '/<backingStore type/,/<\/backingStore>/d' >"$LAB_DIR/original.xml"
	is_guarded_on alpha

	say "all obstacles are in the first answer"
	sed 's,<name>web,<name>old,' "$LAB_DIR/original.xml" | virsh_on beta define /dev/stdin
	virsh_on alpha checkpoint-create-as web nightly
	ctl_says alpha 1 "has checkpoints.*on beta, libvirt's domain old has the same UUID.*gamma.*no filter no-redis" adopt web
	virsh_on alpha checkpoint-delete web nightly
	virsh_on beta undefine old
	virsh_on gamma nwfilter-define /dev/stdin <<<"<filter name='no-redis' chain='ipv4'/>"
	ctl_says alpha 1 "gamma defines filter no-redis differently.*--lose filter" adopt web --dry-run
	ctl_says alpha 0 "gamma defines filter no-redis differently" adopt web --lose filter --dry-run
	[[ $SAID != *"beta defines filter"* ]] || die "an equal filter is said to differ"
	virsh_on gamma nwfilter-undefine no-redis
	define_filter gamma

	ctl_says alpha 0 "merging the backing file.*done: protected" adopt web --keep-guards
	trio_settled
	grep -q "^disk.* iops=5000" "$(host_dir "$B" etc)/web.conf"
	is_guarded_on alpha
	sed 's,<name>web,<name>old,' "$LAB_DIR/original.xml" | virsh_on "$SPARE" define /dev/stdin
	ctl_says "$SPARE" 1 "fail +vm +web: libvirt's domain old has the same UUID" doctor
	virsh_on "$SPARE" undefine old
	say "a filter that somebody removes comes back"
	virsh_on alpha nwfilter-binding-delete web0
	wait_for 20 "the filter" virsh_on alpha nwfilter-binding-dumpxml web0
	trio_settled

	host_spawn client hook python3 "$TESTS_DIR/lib/webhook.py" "$CLIENT_IP" 8080 "$log"
	on_exit host_signal client hook KILL
	wait_for 20 "the webhook" test -e "$log"
	ctl_says gamma 0 "alpha: a test.*beta: a test.*gamma: a test" alert "http://$CLIENT_IP:8080/x"
	rm "$(host_dir "$B" etc)/alerts"
	mkdir "$(host_dir "$B" etc)/alerts"
	ctl_says alpha 1 "may lack the recipients" reconcile
	ctl_says "$B" 1 "alerts: Is a directory.*may lack the recipients" reconcile
	rmdir "$(host_dir "$B" etc)/alerts"
	ctl_says alpha 0 "$B lacks the recipients" reconcile
	second=$B began=$SECONDS
	cord_pull alpha
	wait_for 30 "word of the failover" grep -q "^/x failover $second " "$log"
	wait_for 30 "word of the loss" grep -q "^/x lost $second " "$log"
	((SECONDS - began <= 30)) || die "told after $((SECONDS - began)) s"
	power_log | has "off alpha: the switch is broken"
	is_guarded_on "$second"
	on "$second" pcs stonith confirm alpha --force
	cord_plug alpha
	libvirt_start alpha
	trio_settled
	wait_for 10 "word of the return" grep -q "^/x regained " "$log"
	[ "$(cut -d ' ' -f 2 "$log" | xargs)" = "test test test failover lost regained" ] || die "$(<"$log")"

	say "there and back, twice, from a node that never had the domain"
	goes_back_unchanged "$second"
	for n in alpha beta gamma; do
		[ "$n" = "$second" ] || rm -f "$LAB_DIR/$n/disk$LIBVIRT_IMAGES/web.qcow2"
	done
	ctl_says "$second" 0 "done: protected" adopt web
	trio_settled
	goes_back_unchanged "$second"
	cluster_stop
}

# a domain with SPICE is refused while it runs, and comes and goes with one reboot each (fresh)
case_adopt_reboot() {
	domain_cluster
	domain_install --graphics spice
	ctl_says alpha 1 "SPICE.*adopt web --reboot" adopt web
	no_trace
	ctl_says alpha 0 "done: protected" adopt web --reboot
	trio_settled
	[ "$(vm_last_shutdown web)" = clean ]
	on alpha pcs node standby "$SPARE"
	ctl_says alpha 1 standby move web --to "$SPARE"
	on alpha pcs node unstandby "$SPARE"
	ctl_says "$SPARE" 0 "runs on $B" move web --to "$B"
	ctl_says alpha 0 "runs on $SPARE" move web --to "$SPARE"
	say "alpha is the source, and a spare"
	quiet "$SPARE" truncate -s 8M "$LIBVIRT_IMAGES/data.img"
	ctl_says alpha 0 "done" attach web "disk=$LIBVIRT_IMAGES/data.img"
	say "a target that cannot start costs no more than the attempt"
	quiet alpha mount --bind /bin/false /usr/sbin/remusd
	ctl_says alpha 1 "it has failed on alpha" move web --to alpha
	trio_settled
	quiet alpha umount /usr/sbin/remusd
	on alpha pcs resource cleanup web
	trio_settled
	ctl_says "$SPARE" 0 "runs on alpha" move web --to alpha
	no_constraints
	ctl_says alpha 0 "libvirt runs the domain" export web --to libvirt --reboot
	wait_for 180 "an answer of web" vm_ping web
	[ "$(vm_last_shutdown web)" = clean ]
	leaves_no_trace
	cluster_stop
}

# NAME: remusd dies just after it has claimed the guest from libvirt, and this program as it reads that.
die_at_claim() {
	domain_cluster
	domain_install
	"${CC:-gcc}" -D_GNU_SOURCE "-DNAME=\"$1\"" -shared -fPIC -o "$LAB_DIR/die.so" -x c - <<-'END'
	#include <errno.h>
	#include <fcntl.h>
	#include <signal.h>
	#include <string.h>
	#include <unistd.h>
	int symlink(const char *owner, const char *path)
	{
		int rc = symlinkat(owner, AT_FDCWD, path);
		return strcmp(owner, "remusd") == 0 ? raise(SIGKILL) : rc;
	}
	ssize_t readlink(const char *path, char *to, size_t bytes)
	{
		ssize_t n = readlinkat(AT_FDCWD, path, to, bytes);
		return n == 6 && memcmp(to, "remusd", 6) == 0 &&
		       strcmp(program_invocation_short_name, NAME) == 0 ? raise(SIGKILL) : n;
	}
	END
	quiet alpha sh -c "install $LAB_DIR/die.so /usr/lib/die.so; echo /usr/lib/die.so >/etc/ld.so.preload"
}

# remusd crashes just after it has taken the guest: the same guest is protected (fresh)
case_adopt_crashes() {
	local resumes boots # the journal outlasts a case
	die_at_claim none
	resumes=$(syslog_count alpha 'web: resumed here') boots=$(syslog_count alpha 'web: booted here')
	ctl_says alpha 0 "done: protected" adopt web
	[ "$(syslog_count alpha 'web: resumed here')" = $((resumes + 1)) ] || die "the guest was not resumed once"
	! syslog_exceeds alpha 'web: booted here' "$boots" || die "the guest was booted again"
	quiet alpha rm /etc/ld.so.preload
	cluster_stop
}

# its keeper dies too: adopt says that the VM boots again (fresh)
case_adopt_loses() {
	die_at_claim remus-keeper
	ctl_says alpha 1 "the running guest was lost" adopt web
	quiet alpha rm /etc/ld.so.preload
	ctl_says alpha 0 "already.*done: protected" adopt web
	cluster_stop
}
