# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# when: asked
# seconds: 2400
#
# The guest's wall clock, read by a client: it is within 50 ms after CLOCK_SECONDS (600) of
# protection at 25 ms and as long again with auto, and within 250 ms one second after a takeover.
# The sleeps are the time that it must not lose.  CASE_SECONDS has to allow for them.
export WITNESSED= # the takeover is to come a second late
export CLIENT_ASKS_S=30
CLOCK_SECONDS=${CLOCK_SECONDS:-600}

# The guest's clock less the client's, in ms.  A reply waits for a checkpoint, but a request only
# for the end of a pause: the smallest difference to the time of sending is the true one.
ahead_ms() {
	# shellcheck disable=SC2016 # expands in the host
	host_exec client bash -ec 'exec 3<>"/dev/tcp/$0/6379"
		for _ in {1..20}; do
			sent=${EPOCHREALTIME/[.,]/}
			printf "TIME\r\n" >&3
			for part in _ _ s _ us; do read -r -t 60 -u 3 "$part"; done
			echo $(((${s%?} * 1000000 + ${us%?} - sent) / 1000))
		done' "$VM_IP" | sort -n | sed -n 1p
}

off_by_at_most() { # MS WHEN
	local off
	off=$(ahead_ms)
	off=$((off - at_first))
	fact "$2: the guest's clock is off by $off ms"
	[ "${off#-}" -le "$1" ] || die "$2: $off ms is more than $1"
}

keeps_time() { # INTERVAL
	local epochs
	must alpha set "$VM" "interval=$1"
	epochs=$(get alpha .epochs)
	sleep "$CLOCK_SECONDS"
	epochs=$(($(get alpha .epochs) - epochs))
	get_is alpha .state protected || die "not protected: $(get alpha .reason)"
	[ "$epochs" -gt "$CLOCK_SECONDS" ] || die "only $epochs checkpoints"
	off_by_at_most 50 "after $CLOCK_SECONDS s and $epochs checkpoints with interval = $1"
}

pair_begin "link_timeout = 30s"
must alpha start "$VM"
wait_until 300 vm_answers || die "the guest does not answer"
at_first=$(ahead_ms) # Linux takes whole seconds from the RTC
protect_from alpha
client_begin --rate 20 --keys 100
keeps_time 25ms
keeps_time auto

host_kill alpha
sleep 1
must beta activate "$VM" --peer-is-dead
sleep 1
off_by_at_most 250 "one second after a takeover"
client_end
