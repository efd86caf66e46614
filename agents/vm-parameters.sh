# shellcheck shell=sh
# SPDX-License-Identifier: GPL-2.0-or-later
# vm-parameters.sh - the resource's parameters: what they may be, which values are
# in force, and how they change while the machine runs.
#
# Pacemaker restarts all instances, which ends the guest, when a parameter changes
# that the meta-data does not call reloadable.  A reload-agent that fails is
# recorded as a failed monitor, and restarts its instance as well
# (pcmk__check_action_config(), pcmk__create_history_xml() of 2.1.5 to 3.0.2).
# So all parameters are reloadable, and reload-agent succeeds: it applies what can
# change, some of it by another remusd (vm-renew.sh), and the rest keeps its old value
# until the machine has stopped.
#
# Pacemaker passes the new values with every action from then on.  What is in
# force is therefore in a file, and takes their place.  An instance that is started
# meanwhile has to fit the one that runs, and gets its values by a node attribute.
# shellcheck disable=SC2034,SC2154 # set by eval, or for who sources this

PARAMETERS="config peers port authkey gate witnesses witness_key alone"
PARAMETERS="$PARAMETERS interval compression cold_boot reconnect_wait"
IN_FORCE=$STATE_DIR/$RESOURCE.parameters
TO_RELOAD=$STATE_DIR/$RESOURCE.reload # when remusd could not be asked
ELSEWHERE=remus-$RESOURCE-in-force    # the attribute: NAME=VALUE|NAME=VALUE...

# ---- what they may be; else 1 and $why ----

may_be_choice() { # PARAMETER VALUE CHOICES
	[ -z "$2" ] || one_of "$2" "$3" && return 0
	why="$1=$2: write one of: $3"
	return 1
}

may_be_seconds() { # PARAMETER VALUE
	case $2 in
	'' | *[!0-9]* | 0* | ?????*)
		why="$1=$2: write a number of seconds, 1 to 9999"
		return 1
		;;
	esac
}

may_be_port() { # PARAMETER VALUE
	case $2 in
	*[!0-9]*)
		why="$1=$2: write a number, such as 7070"
		return 1
		;;
	esac
}

may_be_name() {
	case $OCF_RESKEY_config in
	/*.conf) ;;
	*)
		why="config=$OCF_RESKEY_config: write the absolute path of the configuration file, which ends in NAME.conf"
		return 1
		;;
	esac
	case $NAME in
	'' | [!A-Za-z0-9]* | *[!A-Za-z0-9._-]*)
		why="config=$OCF_RESKEY_config: a VM name may contain only letters, digits, '.', '_' and '-', not '$NAME'"
		return 1
		;;
	esac
}

may_be() { # PARAMETER
	case $1 in
	cold_boot)
		may_be_choice "$1" "$OCF_RESKEY_cold_boot" \
			"never when-no-state always"
		;;
	alone) may_be_choice "$1" "$OCF_RESKEY_alone" "run freeze" ;;
	compression)
		may_be_choice "$1" "$OCF_RESKEY_compression" \
			"on off fast tight auto"
		;;
	port) may_be_port "$1" "$OCF_RESKEY_port" ;;
	reconnect_wait) may_be_seconds "$1" "$OCF_RESKEY_reconnect_wait" ;;
	esac
}

# Code 6 is fatal on every node: Pacemaker would stop a guest that runs well on the
# other one.  5 concerns this node alone.
wrong_parameter() {
	code=$OCF_ERR_INSTALLED
	[ "$__OCF_ACTION" != validate-all ] || code=$OCF_ERR_CONFIGURED
	[ "$__OCF_ACTION" != start ] ||
		why="$why; then pcs resource cleanup $RESOURCE"
	fail "$code" "$why"
}

check_name() { may_be_name || wrong_parameter; }

check_parameters() {
	check_name || return
	for name in $PARAMETERS; do
		may_be "$name" || {
			wrong_parameter
			return
		}
	done
}

# ---- which values are in force ----

# Each value becomes one line of a file, where a second line would be read as another key.  A line
# break is therefore a space: it separates the items of a list, and makes other values invalid.
join_lines() {
	for name in $PARAMETERS; do
		eval "value=\$OCF_RESKEY_$name"
		case $value in
		*[[:cntrl:]]*)
			value=$(printf '%s' "$value" | tr '\n\r' '  ')
			eval "OCF_RESKEY_$name=\$value"
			;;
		esac
	done
}

# Before anything else is done: $changed gets the names of the parameters that were
# given another value since; what was given is in given_NAME.
put_in_force() {
	changed=
	[ ! -r "$IN_FORCE" ] || take_former <"$IN_FORCE"
	name_machine
	# Of a machine that is not here nothing is in force.
	if [ -n "$changed" ] && nothing_here && ! is_left_here; then
		for name in $changed; do
			eval "OCF_RESKEY_$name=\$given_$name"
		done
		changed=
		rm -f "$IN_FORCE"
	fi
	[ "$__OCF_ACTION" != start ] || [ -n "$changed" ] || follow_peer
	name_machine
}

take_former() { # from lines NAME=VALUE
	while IFS= read -r line; do
		name=${line%%=*}
		one_of "$name" "$PARAMETERS" || continue
		value=${line#*=}
		eval "given_$name=\$OCF_RESKEY_$name"
		eval "[ \"\$given_$name\" = \"\$value\" ]" && continue
		eval "OCF_RESKEY_$name=\$value"
		changed="$changed $name"
	done
}

# With other witnesses than its peer's, or another port, this instance would be no
# backup, or worse.
follow_peer() {
	former=$(unset OCF_RESKEY_CRM_meta_on_node OCF_RESKEY_CRM_meta_physical_host \
		OCF_RESKEY_CRM_meta_container_attribute_target
		attrd_updater -Q -A -n "$ELSEWHERE" 2>/dev/null |
			grep -vF "host=\"$SELF\"" |
			sed -n 's/.* value="\([^"]*\)".*/\1/p' | tr '|' '\n')
	take_former <<-END
	$former
	END
}

# What still has another value than was given.
tell_in_force() { # NAMES
	former=
	for name in $1; do
		eval "former=\$former\${former:+|}\$name=\$OCF_RESKEY_$name"
	done
	if [ -n "$former" ]; then
		attrd_updater -n "$ELSEWHERE" -B "$former" -d 0
	else
		attrd_updater -n "$ELSEWHERE" -D
	fi >/dev/null 2>&1
}

keep_in_force() {
	for name in $PARAMETERS; do
		eval "value=\$OCF_RESKEY_$name"
		printf '%s=%s\n' "$name" "$value"
	done >"$IN_FORCE.new" && mv -f "$IN_FORCE.new" "$IN_FORCE"
}

# ---- changes ----

vm_reload_agent() {
	if ! ask_status; then
		! nothing_here || return "$OCF_NOT_RUNNING"
		command : >"$TO_RELOAD" # the next monitor applies it
		ocf_log warn "$NAME: remusd does not answer: its parameters" \
			"change when it does"
		return "$OCF_SUCCESS"
	fi
	apply_changes
	return "$OCF_SUCCESS"
}

apply_changes() {
	old_ones='' waiting='' anew=''
	for name in $changed; do
		eval "old_$name=\$OCF_RESKEY_$name new=\$given_$name"
		eval "OCF_RESKEY_$name=\$new"
		if may_be "$name" && apply "$name"; then
			ocf_log info "$NAME: $name=$new is in force"
		elif [ -z "$why" ]; then
			anew="$anew $name"
		else
			stays "$name"
		fi
	done
	changed=
	rm -f "$TO_RELOAD"
	[ -z "$anew" ] || apply_anew
	keep_in_force
	[ ! -e "$HOOK" ] || make_hook
	tell_in_force "$waiting"
	advise parameters "$old_ones"
}

stays() { # PARAMETER; $why
	eval "OCF_RESKEY_$1=\$old_$1 old=\$old_$1"
	waiting="$waiting $1"
	[ -n "$old" ] && old="$1=$old" || old="the configuration's $1"
	old_ones="$old_ones${old_ones:+; }$why; $old stays in force"
}

# Its new value is in place.  1: $why it cannot hold here; none, if another remusd can
# have it.
apply() { # PARAMETER
	why=
	case $1 in
	cold_boot | reconnect_wait) return 0 ;;
	alone) judged || return 0 ;; # with witnesses remusd goes on alone
	interval)
		apply_setting interval "$OCF_RESKEY_interval" 25ms
		return
		;;
	compression)
		apply_setting compression "$OCF_RESKEY_compression" on
		return
		;;
	config)
		why="config=$new is another VM, which needs a resource of its own"
		;;
	peers | port | authkey) ;;
	*) waits "$1" ;;
	esac
	return 1
}

waits() { # PARAMETER [BECAUSE]
	eval "why=\"$1=\$given_$1 waits until \$NAME has been stopped\${2:+ (\$2)}: pcs resource disable \$RESOURCE shuts the guest down, pcs resource enable \$RESOURCE boots it\""
}

apply_setting() { # KEY VALUE DEFAULT
	value=${2:-$(definition | value_of "$1")}
	value=${value:-$3}
	ctl set "$1=$value" || {
		why=${out:-remusd refuses $1=$value}
		return 1
	}
	# For the next remusd, after `remusctl keep`.
	effective=$STATE_DIR/$NAME.conf
	{
		[ -n "$2" ] || echo "$1 = $value" # only the parameters stand after on_change
		grep -Ev "^[[:blank:]]*$1[[:blank:]]*=" "$effective"
		[ -z "$2" ] || echo "$1 = $value"
	} >"$effective.new" && mv -f "$effective.new" "$effective"
	return 0
}

# Both instances get the new values at the same time, and both go on from what they had.
apply_anew() {
	if renew_connection; then
		ocf_log info "$NAME: in force after a restart of remusd:$anew"
		return
	fi
	because=$out
	for name in $anew; do
		waits "$name" "$because"
		stays "$name"
	done
}
