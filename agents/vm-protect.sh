# shellcheck shell=sh
# SPDX-License-Identifier: GPL-2.0-or-later
# vm-protect.sh - a guest without a connected backup gets one, unless `remusctl protect --off` has
# switched that off.  src/cluster/decide_protect.h has the answers.
# shellcheck disable=SC2034,SC2154 # set by eval, or for who sources this

# After ask_status.  0: the guest is to stay without a backup.  Without an answer the
# administrator's choice stands.
stays_unprotected() {
	[ "$remus_protection_off" = true ] || return 1 # the usual case costs no process
	held=false
	[ ! -e "$HELD" ] || held=true
	decide protect self="$SELF" off="$remus_protection_off" held="$held" || return 0
	case $remus_answer in
	rest) return 0 ;;
	switch-on)
		ocf_log warn "$NAME: switching protection on: $why"
		ctl protect --on || {
			ocf_log warn "$NAME: cannot switch protection on: $out"
			return 0
		}
		remus_protection_off=false
		;;
	esac
	return 1
}

learn_unmanaged() { learn is_unmanaged; }
