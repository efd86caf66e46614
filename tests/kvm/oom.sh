# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# oom.sh - the case oom: a host with systemd runs out of memory, in a control group with a limit.
# It needs the KVM lab's kernel: a sandbox may lack CAP_SYS_RESOURCE, without which systemd
# silently ignores OOMScoreAdjust=, and the memory controller, without which it sees no OOM kill.
set -euo pipefail
for f in common hosts systemd; do
	# shellcheck source=/dev/null
	. "${0%/*}/../lib/$f.sh"
done

UNIT=remusd@vm1.service
HOG_MIB=20 # more than systemd has, and less than QEMU

a() { host_exec alpha "$@"; }
steps() { grep -ac step "$LAB_DIR/alpha/lib/console"; }
steps_above() { [ "$(steps)" -gt "$1" ]; }
guest_goes_on() { wait_until 120 steps_above $(($(steps) + 1)) || die "the guest stands still"; }
vm_processes() { a pgrep -l '^(remusd|qemu|nbdkit)'; }
adjustment() { a cat "/proc/$(a pgrep -o "$1")/oom_score_adj"; }
systemd_saw_kill() { has "$UNIT: A process of this unit has been killed by the OOM" <"$JOURNAL"; }

lab_start
systemd_lab
JOURNAL=$LAB_DIR/alpha-journal.log
echo +memory >"$SYSTEMD_GROUP/cgroup.subtree_control"
HOST_ROOT=$REMUS_PRODUCT host_start alpha 10.77.1.1 -
systemd_boot alpha

etc=$(host_dir alpha etc)
(umask 077 && head -c 32 /dev/urandom >"$etc/key")
truncate -s 8M "$(host_dir alpha lib)/disk"
printf '%s\n' "name = vm1" "memory = 16M" "accel = kvm" "kernel = $KVM_FILES/tiny" "nic = none" \
	"node = alpha 10.77.1.1:7070" "node = beta 10.77.1.2:7070" "key_file = /etc/remus/key" \
	"console = /var/lib/remus/console" "disk = /var/lib/remus/disk" "source = alpha" \
	"on_change = /bin/sh /etc/remus/hook" >"$etc/vm1.conf"
# It leaves a process behind, which adds one hog for each line that it gets.
cat >"$etc/hook" <<END
mkfifo /run/more || exit 0
while read -r _; do
	dd if=/dev/zero bs=${HOG_MIB}M count=1 | sleep infinity &
done <>/run/more &
END
a systemctl start $UNIT
wait_until 120 a remusctl status vm1 || die "remusd does not start: $(tail "$JOURNAL")"
wait_until 120 a remusctl -t 120 start vm1 --peer-is-dead || die "no boot: $(tail "$JOURNAL")"
wait_until 120 a test -p /run/more || die "on_change did not run"
wait_until 120 steps_above 0 || die "the guest does not run"
before=$(vm_processes)
rss_kib=$(a ps -o rss= -p "$(a pgrep -o qemu)")
[ "$rss_kib" -gt $(((HOG_MIB + 4) << 10)) ] || die "QEMU is no likely victim: $rss_kib KiB"

group=$SYSTEMD_GROUP/alpha
echo 0 >"$group/memory.swap.max"
echo $(($(<"$group/memory.current") + (2 * HOG_MIB << 20))) >"$group/memory.max"
kills() { sed -n 's/^oom_kill //p' "$group/memory.events"; }
for _ in $(seq 20); do
	[ "$(kills)" -eq 0 ] || break
	a sh -c 'echo >/run/more'
	guest_goes_on
done
wait_until 60 systemd_saw_kill || die "systemd saw none of $(kills) OOM kills in $UNIT"
echo max >"$group/memory.max"
dmesg | sed -n 's/.*Killed process [0-9]* \(([^)]*)\).* \(oom_score_adj.*\)/# OOM kill: \1 \2/p'

guest_goes_on
unit_is alpha $UNIT active || die "systemd has stopped the unit"
[ "$(vm_processes)" = "$before" ] || die "of ${before//$'\n'/, } there remain: $(vm_processes)"
for name in remusd qemu nbdkit; do
	[ "$(adjustment $name)" = -999 ] || die "$name has oom_score_adj $(adjustment $name)"
done
