# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later

SOAK_CHECKPOINTS=${SOAK_CHECKPOINTS:-2000}

# Lines of NAME COUNT SLACK.  The slack is what one checkpoint has for a moment.
soak_counts() { # HOST
	xen_on "$1" sh <<-'END'
		pids=$(pgrep 'remus|qemu|nbdkit|libxl|xenconsoled')
		echo processes $(echo "$pids" | wc -l) 1
		echo descriptors $(ls $(printf '/proc/%s/fd ' $pids) 2>/dev/null | wc -l) 16
		echo heap_kb $(cat $(printf '/proc/%s/status ' $(pgrep 'qemu|libxl'; pgrep -x remusd -P "$(cat /run/lab/remusd.pid)" -o)) |
			awk '/^RssAnon/ { n += $2 } END { print n }') 1024
		echo remusd_kb $(awk '/^RssAnon/ { print $2 }' "/proc/$(cat /run/lab/remusd.pid)/status") 4096
		echo event_channels $(/usr/lib/xen-*/bin/lsevtchn 0 | wc -l) 0
		echo xenstore $(xenstore-ls | wc -l) 0
		echo log_bytes $(cat /var/log/lab-remusd.log /run/remus/*.log $(ls /var/log/xen/qemu-dm-*.log) | wc -c) 500
		echo state_kb $(du -sk /var/lib/xen | cut -f 1) 64
	END
}

soak_for() { # CHECKPOINTS
	local last
	last=$(($(get beta .epoch_committed) + $1))
	wait_until $((60 + $1)) get_above beta .epoch_committed "$last" || die "the checkpoints have stopped"
}

# SOAK_CHECKPOINTS checkpoints of an HVM guest leave all counts flat on both hosts, and a takeover follows
case_soak() {
	# shellcheck disable=SC2034 # for lib.sh
	local XEN_TYPE=hvm h what was slack now
	pair_start
	client_works
	host_signal client ack STOP # its requests would make each checkpoint much longer
	must alpha set "$VM" interval=10ms
	soak_for 30
	for h in alpha beta; do soak_counts "$h" >"$LAB_DIR/$h.counts"; done
	soak_for "$SOAK_CHECKPOINTS"
	fact "$SOAK_CHECKPOINTS checkpoints"
	for h in alpha beta; do
		soak_counts "$h" | paste "$LAB_DIR/$h.counts" - | sed "s/^/$h:/"
	done | tee "$LAB_DIR/counts"
	while read -r what was slack _ now _; do
		fact "$what $was, then $now"
		[[ $was -gt 0 && $now -le $((was + slack)) ]] || die "$what grows"
	done <"$LAB_DIR/counts"
	protected_soon alpha
	host_signal client ack CONT
	fails_over alpha beta
}
