#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# A sick backup is left, holds no output while it stays sick, is named with its cause, and returns.
# shellcheck source=tests/store/two_disks.sh
. "$(dirname "$0")/two_disks.sh"
# shellcheck source=tests/pair/witnesses.sh
. "$(dirname "$0")/../pair/witnesses.sh"

ip link set va mtu 9000 gso_max_segs 1
ip -n "$other" link set vb mtu 9000 gso_max_segs 1

fresh
sed -i '/^link_timeout/d' "$dir"/[ab]/vm1.conf
use_witnesses
witness_up w1 w2 w3
image "$dir/a/disk" 7
truncate -s 32M "$dir/b/disk"
up_with_preload b <<END
#include <sys/syscall.h>
#include <unistd.h>
int fdatasync(int fd)
{
	sleep(access("$dir/slow", F_OK) == 0 ? 3 : 0);
	return syscall(SYS_fdatasync, fd);
}
END
pair
head -c 1M /dev/urandom >"$dir/random"

is_left_for() { # CAUSE
	local end
	qemu-io -f raw -c "write -q -s $dir/random $((SECONDS * 512)) 1M" -c flush \
		"nbd+unix:///disk0?socket=$dir/a/run/vm1.nbd"
	PATIENCE_S=20 await is a gate_state open
	until_matches a reason "$1"
	end=$((SECONDS + 8))
	while [ "$SECONDS" -lt "$end" ]; do
		is a gate_state open || fail "$step: output is held again"
		sleep 0.2
	done
}
returns() {
	await is a state protected
	is a reason '' || fail "$step: a reason has stayed"
	same
}

begin "a disk takes seconds to sync"
touch "$dir/slow"
is_left_for "a disk of b is slow"
rm "$dir/slow"
returns

begin "large packets vanish" # tbf drops what exceeds its burst
tc qdisc add dev va root tbf rate 1gbit burst 1600 limit 1m
is_left_for "MTU of 9000"
tc qdisc del dev va root
returns

begin "the link crawls"
tc qdisc add dev va root tbf rate 1mbit burst 10k limit 40k
is_left_for "the link to b is slow"
tc qdisc del dev va root
returns
