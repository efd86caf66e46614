# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later

SOAK_CHECKPOINTS=${SOAK_CHECKPOINTS:-2000}

# Lines of NAME COUNT SLACK.  The slack is what one checkpoint has for a moment, or a log's limit.
soak_counts() { # HOST
	xen_on "$1" sh <<-'END'
		pids=$(pgrep 'remus|qemu|nbdkit|libxl|xenconsoled')
		echo processes $(echo "$pids" | wc -l) 1
		echo descriptors $(ls $(printf '/proc/%s/fd ' $pids) 2>/dev/null | wc -l) 16
		echo heap_kb $(cat $(printf '/proc/%s/status ' $(pgrep 'qemu|libxl'; pgrep -x remusd -P "$(cat /run/lab/remusd.pid)" -o)) |
			awk '/^RssAnon/ { n += $2 } END { print n }') 1024
		echo remusd_kb $(awk '/^RssAnon/ { print $2 }' "/proc/$(cat /run/lab/remusd.pid)/status") 2048
		echo remusd_descriptors $(ls "/proc/$(cat /run/lab/remusd.pid)/fd" | wc -l) 3
		echo remusd_children $(pgrep -c -P "$(cat /run/lab/remusd.pid)") 1
		echo event_channels $(/usr/lib/xen-*/bin/lsevtchn 0 | wc -l) 0
		echo xenstore $(xenstore-ls | wc -l) 0
		echo log_bytes $(cat /var/log/lab-remusd.log /run/remus/*.log | wc -c) 500
		echo device_model_log_kb $(($(cat /var/log/xen/qemu-dm-*.log | wc -c) / 1024 + 1)) 264
		echo state_kb $(du -sk /var/lib/xen | cut -f 1) 64
	END
}

# EPOCH.  It also succeeds when the word is lost, to end the wait.
soak_is_over() { ! get_is alpha .state protected || get_above beta .epoch_committed "$1"; }

# The limit is for a few at a time: how long all take depends on the machine that emulates the hosts.
soak_for() { # CHECKPOINTS
	local at last
	at=$(get beta .epoch_committed)
	last=$((at + $1))
	while [ "$at" -lt "$last" ]; do
		at=$((at + 50 < last ? at + 50 : last))
		wait_until 300 soak_is_over "$at" || die "the checkpoints have stopped before $at"
		get_above beta .epoch_committed "$at" ||
			die "it was not protected: $(ctl alpha status "$VM")"
		echo "checkpoint $at of $last"
	done
}

soak_leaves_counts_flat() {
	local h what was slack now resyncs
	must alpha set "$VM" interval=10ms
	soak_for 60
	resyncs=$(get alpha .resyncs)
	for h in alpha beta; do soak_counts "$h" >"$LAB_DIR/$h.counts"; done
	soak_for "$SOAK_CHECKPOINTS"
	fact "$SOAK_CHECKPOINTS checkpoints, $(($(get alpha .resyncs) - resyncs)) resyncs"
	for h in alpha beta; do
		soak_counts "$h" | paste "$LAB_DIR/$h.counts" - | sed "s/^/$h:/"
	done | tee "$LAB_DIR/counts"
	while read -r what was slack _ now _; do
		fact "$what $was, then $now"
		[[ $was -gt 0 && $now -le $((was + slack)) ]] || die "$what grows"
	done <"$LAB_DIR/counts"
}

# SOAK_CHECKPOINTS checkpoints of an HVM guest leave all counts flat on both hosts, and a takeover follows
case_soak() {
	# shellcheck disable=SC2034 # for lib.sh
	local XEN_TYPE=hvm
	pair_start
	client_works
	host_signal client ack STOP # its requests would make each checkpoint much longer
	soak_leaves_counts_flat
	host_signal client ack CONT
	fails_over alpha beta
}

# The same for a guest that serves clients all the time
case_soak_busy() {
	pair_start
	client_works
	host_spawn client load redis-benchmark -h "$XEN_VM_IP" -c 2 -d 64 -r 5000 -n 100000000 -t set -q
	on_exit host_signal client load KILL
	soak_leaves_counts_flat
	fails_over alpha beta
}
