# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# The wall clock of a Linux guest, read from outside: remus-checkpoints(7), THE GUEST'S CLOCK.
#
#   clock_begin   note how far it is from ours
#   clock_kept    it has lost no more than 250 ms since then

# Sets BEHIND_LEAST and BEHIND_MOST, in milliseconds: the guest reads its clock between the two
# readings of ours.  A slow machine makes a verdict less sharp, but never wrong.
clock_read() {
	local before answer guest
	before=$(now_ms)
	answer=$(host_exec client timeout 5 redis-cli -h "$VM_IP" time) || return 1
	[[ $answer =~ ^([0-9]+).([0-9]+)$ ]] || return 1
	guest=$((BASH_REMATCH[1] * 1000 + BASH_REMATCH[2] / 1000))
	BEHIND_LEAST=$((before - guest)) BEHIND_MOST=$(($(now_ms) - guest))
}

clock_begin() {
	wait_until 60 clock_read || die "the guest does not tell the time"
	BEGAN_LEAST=$BEHIND_LEAST BEGAN_MOST=$BEHIND_MOST
}

clock_is_close() { clock_read && [ $((BEHIND_LEAST - BEGAN_MOST)) -le 250 ]; }

clock_kept() {
	wait_until 30 clock_is_close ||
		die "the guest's clock has lost $((BEHIND_LEAST - BEGAN_MOST)) ms"
	fact "the guest's clock has lost $((BEHIND_LEAST - BEGAN_MOST)) to" \
		"$((BEHIND_MOST - BEGAN_LEAST)) ms"
}
