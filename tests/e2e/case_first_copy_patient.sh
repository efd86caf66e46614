# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# A short link_timeout holds from protection on, and does not break the copy before it.

said_by() { has "silent for $2 ms" <"$LAB_DIR/$1-remusd.log"; }
cut_is_noticed_after() { # MS
	local h
	link_cut beta repl
	for h in alpha beta; do
		wait_until 20 said_by "$h" "$1" || die "$h: $(grep silent "$LAB_DIR/$h-remusd.log")"
	done
	link_heal beta repl
}

pair_begin "heartbeat = 100ms" "link_timeout = 700ms"
link_throttle alpha 2
must alpha start "$VM"
wait_until 60 vm_answers || die "the guest does not answer"
must alpha protect "$VM"
link_soon beta true
link_soon alpha true
cut_is_noticed_after 1500

link_throttle alpha 0
protected_soon alpha
cut_is_noticed_after 700
