# shellcheck shell=sh
# SPDX-License-Identifier: GPL-2.0-or-later
# vm-renew.sh - remusd goes on with other lines of its definition: `remusctl keep` ends
# it and keeps the guest, or the epoch of a backup, for the next one.
#
# Only what concerns the connection can change in this way.  The rest of the definition
# is that of the running machine, whatever the administrator has written since.
# shellcheck disable=SC2034,SC2154 # set by eval, or for who sources this

# ---- the lines ----

# The lines of these keys, as the definition and the parameters have them by now.  1: $out.
wanted() { # KEYS: "node|alone"
	out="cannot write $STATE_DIR/$NAME.next"
	make_effective "$STATE_DIR/$NAME.next" && lines_of "$effective" "$1"
}

# Into $lines; 1: the definition is wrong.
lines_of() { # DEFINITION KEYS
	out=$(remusctl check --print "$1" 2>&1) || {
		out=${out#remusctl: }
		return 1
	}
	lines=$(printf '%s\n' "$out" | grep -E "^($2) = ")
}

# Of the pair, or of the node lines, in $lines, when this node is among them.
other_node() {
	pair=$(printf '%s\n' "$lines" | sed -n 's/^pair = \([^ ]*\) /node = \1\nnode = /p')
	printf '%s\n' "${pair:-$lines}" | grep "^node = " | {
		found=1 other=
		while read -r _ _ node _; do
			if [ "$node" = "$SELF" ]; then
				found=0
			else
				other="$other $node"
			fi
		done
		printf '%s' "${other# }"
		return "$found"
	}
}

# ---- another remusd ----

# The next remusd has $lines in the place of all lines of these keys.  1: it goes on as
# before, and $out has the reason.
renew() { # KEYS
	effective=$STATE_DIR/$NAME.conf
	successor=$STATE_DIR/$NAME.next/$NAME.conf
	out="cannot write $successor"
	mkdir -p "${successor%/*}" && {
		grep -Ev "^[[:blank:]]*($1)[[:blank:]]*=" "$effective"
		printf '%s\n' "$lines"
	} >"$successor" && out=$(remusctl check --print "$successor" 2>&1) &&
		cp -p "$effective" "$FORMER" && ctl keep || {
		rm -f "$FORMER"
		out=${out#remusctl: }
		return 1
	}
	until_nothing 5 && mv -f "$successor" "$effective"
	was=$remus_role
	start_kept && until_role "$was" 5
	[ "$remus_role" != primary ] || ctl protect
	out=$refused
	[ -z "$refused" ]
}

# The next remusd, for what `remusctl keep` has left.  One that refuses other lines leaves
# it to the definition that it had, and its reason in $refused.
start_kept() {
	refused=
	if [ -e "$FORMER" ]; then
		if run_remusd; then
			rm -f "$FORMER" "$UNFIT"
			await_remusd "$(($(now_s) + 10))"
			return
		fi
		refused=$(tail -n 1 "$log")
		ocf_log warn "$NAME: continues with the previous configuration: $refused"
		mv -f "$FORMER" "$effective"
	fi
	start_remusd
}

# On its way to a guest that was kept remusd is a backup, which would look like its loss.
until_role() { # ROLE SECONDS
	end=$(($(now_s) + $2))
	until ask_status && [ "$remus_role" = "$1" ]; do
		[ "$(now_s)" -lt "$end" ] || return 1
		sleep 0.2
	done
}

# ---- another host takes the place of the lost one ----

# The definition, the parameters or the cluster have another peer than remusd.  While the
# ticket is alone(SELF) the old one can never take over, and the guest can go on under other
# node lines; and a backup that holds nothing is free.  0: that was tried, and what was asked
# before is out of date.
replace_peer() {
	! ocf_is_probe && [ "$remus_link_up" != true ] && ! has_bond &&
		[ "$remus_state" != failed ] && flock -n 9 2>/dev/null &&
		! stays_unprotected || return 1
	remember_definition
	lines=$(given_connection; wanted "node|pair" && echo "$lines") &&
		new_peer=$(other_node) || return 1
	case $new_peer in
	'' | "$remus_peer" | *[!A-Za-z0-9._-]*) return 1 ;;
	esac
	# Each trial is a pause for the guest: one for the same lines.
	[ "$lines" != "$(cat "$UNFIT" 2>/dev/null)" ] &&
		printf '%s\n' "$lines" >"$UNFIT" || return 1
	old_peer=$remus_peer
	ocf_log info "$NAME: $new_peer takes the place of $old_peer"
	set_peer
	code=$?
	if [ "$code" -eq 1 ] && [ -n "$promoting" ]; then
		rm -f "$UNFIT" # another remusd may take long, and a late promotion ends the guest
	elif [ "$code" -eq 0 ] || { [ "$code" -eq 1 ] && renew "node|pair"; }; then
		now_s >"$REPLACED"
		rm -f "$PEER_GONE" # it told of the old one
		[ "$remus_role" != primary ] || tell peer "$remus_peer" 5
		[ -z "$changed" ] || apply_changes
	else
		ocf_log warn "$NAME: $new_peer cannot take the place of" \
			"$old_peer: $out (pcs resource refresh" \
			"$RESOURCE tries again)"
	fi
	return 0
}

# A remusd that knows all nodes of $lines takes $new_peer while the guest runs.  1: it does not, or
# is too old for that; 2: it has not answered.  Until that is certain the next remusd finds both
# definitions, and takes the one that fits the ticket (start_kept).
set_peer() {
	effective=$STATE_DIR/$NAME.conf
	[ "$remus_role" = primary ] && [ "$(printf '%s\n' "$lines" | grep '^node = ')" = \
		"$(lines_of "$effective" node && echo "$lines")" ] &&
		write_pair "$remus_peer" "$FORMER" || return 1
	code=1
	write_pair "$new_peer" "$effective" && ctl set "peer=$new_peer"
	case $code in
	0)
		rm -f "$FORMER" "$UNFIT"
		ask_status || remus_peer=$new_peer
		;;
	4)
		rm -f "$UNFIT"
		return 2
		;;
	*)
		mv -f "$FORMER" "$effective"
		return 1
		;;
	esac
}

write_pair() { # PEER FILE
	sed "s/^pair = .*/pair = $SELF $1/" "$effective" >"$2.new" && mv -f "$2.new" "$2"
}

# ---- changed parameters ----

given_connection() {
	for name in peers port; do
		! one_of "$name" "$changed" ||
			eval "OCF_RESKEY_$name=\$given_$name"
	done
}

# With the new values of peers, port, authkey and alone.
CONNECTION="node|pair|key_file|alone"

renew_connection() {
	flock -n 9 2>/dev/null || {
		out="another action is under way"
		command : >"$TO_RELOAD"
		return 1
	}
	lines_of "$STATE_DIR/$NAME.conf" "$CONNECTION" && now=$lines &&
		wanted "$CONNECTION" || return 1
	[ "$lines" != "$now" ] || return 0
	new_peer=$(other_node) && [ "$new_peer" = "$remus_peer" ] || {
		out="$remus_peer may still take over"
		return 1
	}
	[ "$remus_state" != failed ] && renew "$CONNECTION"
}
