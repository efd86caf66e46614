# shellcheck shell=sh
# SPDX-License-Identifier: GPL-2.0-or-later
# vm-alone.sh - the backup is lost: by which proof the guest goes on without it.
# shellcheck disable=SC2034,SC2154 # set by eval

# The cluster has stopped or fenced the peer.  Let the output go, once remusd
# has noticed too.
go_alone() { # SECONDS
	[ "$OCF_RESKEY_alone" = run ] || return 0
	end=$(($(now_s) + $1))
	while :; do
		case $remus_state in
		alone | active) return 0 ;;
		esac
		[ "$remus_role" = primary ] || return 0
		if [ "$remus_link_up" != true ]; then
			# First the cluster, then the output: whoever looks for
			# the newest state after this must know of it.
			remember_ticket "$remus_generation" "alone($SELF)" &&
				ctl alone --peer-is-dead && break
			ocf_log warn "$NAME: cannot continue without a backup: $out"
		fi
		[ "$(now_s)" -lt "$end" ] || return 0
		sleep 0.2
		ask_status || return 0
	done
	ocf_log warn "$NAME: continues without a backup: $remus_peer is gone"
	ask_status
}

# The notification of that is lost when what Pacemaker was about is cut short, by
# the end of the fencing, say.  Then it can still be seen.
look_for_peer() {
	case $remus_state in
	alone | active) return 0 ;;
	esac
	if [ -e "$PEER_GONE" ]; then
		go_alone 0
	elif is_fenced "$remus_peer" || has_stopped "$remus_peer"; then
		peer_is_gone
	fi
}

is_fenced() { ! is_member "$1" && is_gone_for_sure "$1" && is_offline_and_clean "$1"; } # NODE

# By the latest result in Pacemaker's history, of a stop or of a probe.
has_stopped() { # NODE
	latest="//node_state[@uname='$1'][@join='member']//lrm_rsc_op[@id='${RESOURCE}_last_0']"
	cib_has "${latest}[@operation='stop' and @rc-code='0' or @rc-code='7']"
}

peer_is_gone() {
	[ "$remus_role" = primary ] || return 0
	if ! is_gone_for_sure "$remus_peer"; then
		ocf_log warn "$NAME: $remus_peer is unreachable, and there is" \
			"no fencing or no quorum: the output waits"
		return 0
	fi
	command : >"$PEER_GONE" # without "command" a full disk ends the shell
	go_alone 15
}
