#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# A backup whose QEMU does not start gets no running guest, but its checkpoint is the last copy
# once the primary has died (S10).
set -eu
# shellcheck source=tests/agents/stage.sh
. "${top_srcdir:-$(cd "$(dirname "$0")/../.." && pwd)}/tests/agents/stage.sh"

qemu=$(command -v qemu-system-x86_64) || skip "needs qemu-system-x86_64"
NOTIFY=OCF_RESKEY_CRM_meta_notify
TRACK=REMUS_TRACK_LIB=$programs/libremus-track.so
cat >"$LAB_DIR/qemu" <<END
#!/bin/sh
[ ! -e "$LAB_DIR/broken" ] && exec $qemu "\$@"
END
chmod 755 "$LAB_DIR/qemu"
for host in $HOSTS; do
	conf=$(host_dir "$host" etc)/$VM.conf
	sed -i '/^driver/d; /^memory/d' "$conf"
	printf '%s\n' "memory = 16M" "nic = none" "accel = tcg" "qemu_binary = $LAB_DIR/qemu" >>"$conf"
	expect $OK "$host" start "$TRACK"
done
drain_is_refused() {
	expect $ERROR alpha demote OCF_RESKEY_CRM_meta_on_node=alpha OCF_RESKEY_CRM_meta_promoted_max=1 \
		"${NOTIFY}_active_uname=alpha beta" "${NOTIFY}_"{promoted,demote,stop}_uname=alpha "$@"
	said "the guest keeps running on alpha"
}
takes_over() { [ "$(status beta role)" = primary ]; }

: >"$STUBS/primitive"
expect $OK alpha promote
wait_told alpha "primary protected"

begin "it is no protection, and no target of a drain"
: >"$LAB_DIR/broken"
host_exec beta pkill -KILL -P "$(pid_of beta)" qemu
wait_told alpha "primary syncing"
wait_told beta "backup syncing"
is "beta's score" "$(stub_score beta)" -INFINITY
drain_is_refused

begin "nor when the link is down"
host_exec alpha ip route add blackhole "$(address_of beta)"
wait_told alpha "primary waiting"
wait_told beta "backup standby"
drain_is_refused "${NOTIFY}_promote_uname=beta"

begin "the primary dies: the guest resumes as soon as QEMU starts"
host_kill alpha
forget_node alpha
echo beta >"$STUBS/members"
is "beta's score" "$(stub_score beta)" 400
# Not ahead of the promotion, where other VMs would wait for it.
host_exec beta sh "/run/remus/$VM.hook" resume $VM alpha
is "beta's role" "$(status beta role)" backup
ra beta promote &
promotion=$!
wait_until 20 takes_over || wrong "beta does not take over"
rm "$LAB_DIR/broken"
wait "$promotion" || wrong "promote: $(cat "$LAB_DIR/said")"
wait_state beta active # after a boot it is alone
log ok
