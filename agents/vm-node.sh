# shellcheck shell=sh
# SPDX-License-Identifier: GPL-2.0-or-later
# vm-node.sh - what ocf:remus:vm knows of this node: the definition that comes of
# the parameters, remusd, and whether anything of the machine is here.
# shellcheck disable=SC2034,SC2154 # set by who sources this, by eval, or for it

# ---- words and names ----

# fail CODE WORDS...
fail() {
	code=$1
	shift
	ocf_exit_reason "$*"
	return "$code"
}

# The machine's name, by the definition's.
name_machine() {
	NAME=${OCF_RESKEY_config##*/}
	NAME=${NAME%.conf}
}

# one_of WORD "WORD WORD..."
one_of() {
	[ -n "$1" ] || return 1
	case " $2 " in
	*" $1 "*) return 0 ;;
	esac
	return 1
}

# The definition in plain lines, whatever it was written with; as it is, where remusctl is
# missing, or where the parameters are to complete it.
definition() {
	if [ -n "$DEFINITION" ]; then
		printf '%s\n' "$DEFINITION"
	else
		remusctl check --print "$OCF_RESKEY_config" 2>/dev/null ||
			cat "$OCF_RESKEY_config" 2>/dev/null
	fi
}

# For an action that asks for it again and again.
DEFINITION=
remember_definition() { DEFINITION=$(definition); }

# conf_get KEY: its value in the definition that is in force.
conf_get() {
	if [ -e "$IN_FORCE" ] && [ -e "$STATE_DIR/$NAME.conf" ]; then
		value_of "$1" <"$STATE_DIR/$NAME.conf"
	else
		definition | value_of "$1"
	fi
}

# The next line of a definition with this key; its value into $entry.  By the shell itself:
# when a host is lost, each of its machines has a dozen actions, which wait for each other.
next_entry() { # KEY
	while read -r entry || [ -n "$entry" ]; do
		case $entry in "$1"*=*) ;; *) continue ;; esac
		entry=${entry#"$1"}
		case ${entry%%=*} in *[![:blank:]]*) continue ;; esac
		entry=${entry#*=}
		entry=${entry#"${entry%%[![:blank:]]*}"}
		return 0
	done
	return 1
}

value_of() { ! next_entry "$1" || printf '%s\n' "$entry"; } # KEY

# The lines that the parameters put in the place of the definition's own.
override_lines() {
	# The first line: remusd finds the others by it, and the file (src/vm/change/vm_origin.c).
	echo "on_change = /bin/sh $HOOK changed $RESOURCE $OCF_RESKEY_config"
	[ -z "$OCF_RESKEY_interval" ] || echo "interval = $OCF_RESKEY_interval"
	[ -z "$OCF_RESKEY_compression" ] ||
		echo "compression = $OCF_RESKEY_compression"
	[ -z "$OCF_RESKEY_authkey" ] || echo "key_file = $OCF_RESKEY_authkey"
	[ -z "$OCF_RESKEY_gate" ] || echo "gate = $OCF_RESKEY_gate"
	[ "$OCF_RESKEY_alone" = run ] || echo "alone = freeze"
	if [ -n "$OCF_RESKEY_witnesses" ]; then
		echo "arbiter = witness"
		for w in $OCF_RESKEY_witnesses; do
			echo "witness = ${w%%=*} ${w#*=}"
		done
	fi
	[ -z "$OCF_RESKEY_witness_key" ] ||
		echo "witness_key = $OCF_RESKEY_witness_key"
	[ -n "$OCF_RESKEY_peers$OCF_RESKEY_port" ] || return 0
	if [ -n "$OCF_RESKEY_peers" ]; then
		for peer in $OCF_RESKEY_peers; do
			echo "node = ${peer%%=*} ${peer#*=}"
		done
	else
		definition | sed -n 's/^[[:blank:]]*node[[:blank:]]*=/node =/p'
	fi | if [ -n "$OCF_RESKEY_port" ]; then
		sed -e 's/[[:blank:]]*$//' -e 's/\]:[0-9]*$/]/' \
			-e 's/\([[:blank:]][^]:[[:blank:]]*\):[0-9]*$/\1/' \
			-e "s/\$/:$OCF_RESKEY_port/"
	else
		cat
	fi
}

# The definition that remusd is to read, in directory DIR, into $effective.  What
# is overridden stays as a comment, so that a message names the right line.
make_effective() { # DIR
	lines=$(override_lines) || return
	keys=
	while read -r key _; do
		keys="$keys$key|"
	done <<-END
	$lines
	END
	effective=$1/$NAME.conf
	{ [ -d "$1" ] || mkdir -p "$1"; } &&
		{
			definition |
				sed -E "s/^[[:blank:]]*(${keys%|})[[:blank:]]*=/# &/"
			echo "# by the resource's parameters, and of the agent"
			printf '%s\n' "$lines"
		} >"$effective.new" && add_pair "$effective.new" &&
		mv -f "$effective.new" "$effective"
}

# 0: this node is one of the machine's.
belongs_here() {
	if [ -n "$OCF_RESKEY_peers" ]; then
		case " $OCF_RESKEY_peers " in
		*" $SELF="*) [ -r "$OCF_RESKEY_config" ] ;;
		*) return 1 ;;
		esac
	else
		definition |
			grep -Eq "^[[:blank:]]*node[[:blank:]]*=[[:blank:]]*${SELF}[[:blank:]]"
	fi
}

validate() { # DIR, for the definition
	check_parameters || return
	again="then pcs resource cleanup $RESOURCE"
	for program in remusd remusctl flock; do
		command -v "$program" >/dev/null 2>&1 || {
			fail "$OCF_ERR_INSTALLED" "$program is not installed on" \
				"$SELF: install remus-ha there ($again)"
			return
		}
	done
	[ -r "$OCF_RESKEY_config" ] || {
		fail "$OCF_ERR_INSTALLED" "$OCF_RESKEY_config is missing on $SELF:" \
			"copy it from the other node ($again)"
		return
	}
	make_effective "$1" || {
		fail "$OCF_ERR_GENERIC" "cannot write $1/$NAME.conf: is the" \
			"file system full, or read-only?"
		return
	}
	# --print starts no QEMU on trial, which must not keep a running guest from its remusd.
	findings=$(remusctl check --print "$effective" 2>&1) || {
		fail "$OCF_ERR_INSTALLED" "${findings#remusctl: } ($again)"
		return
	}
	belongs_here || {
		fail "$OCF_ERR_INSTALLED" "$effective: $SELF is not one of" \
			"the nodes of $NAME: its node lines need the names" \
			"that crm_node -l shows ($again)"
		return
	}
	fits_here
}

# remusd judges, by the checks of `remusctl check`.  Its 3 is a problem that may pass: start
# tries again until its timeout.  Its 2 is a node outside the pair, which start reports.
fits_here() {
	problems=$(remusd --check -c "$effective" --node "$SELF" "$NAME" 2>&1)
	case $?,$__OCF_ACTION in
	1,* | 3,validate-all)
		problems=$(printf '%s\n' "$problems" | sed -n "s/^remusd: $NAME: //p" | head -n 1)
		fail "$OCF_ERR_INSTALLED" "$problems ($again)"
		;;
	esac
}

# 0: witnesses decide which copy may be seen.
judged() {
	[ -n "$OCF_RESKEY_witnesses" ] || [ "$(conf_get arbiter)" = witness ]
}

# ---- what is here ----

# remusctl's exit code when it could not even ask; and the shell's, when remusctl or a
# library is being replaced
CANNOT_ASK="5 126 127"

timeout_s() { echo $((${OCF_RESKEY_CRM_meta_timeout:-20000} / 1000)); }

# Since boot: a clock that is set, as after each boot, moves no deadline.
now_s() {
	read -r since_boot _ </proc/uptime && echo "${since_boot%%.*}"
}

# noted SECONDS: what a file has, into $noted.  Older versions wrote the time of day.
noted() {
	noted=$1
	case $noted in
	??????????*) noted=$(($(now_s) - $(date +%s) + noted)) ;;
	esac
}

# noted_within SECONDS FILE: it begins with a time that is not longer ago; $rest is what
# stands behind that.
noted_within() {
	[ -r "$2" ] && read -r noted rest <"$2" && noted "$noted" &&
		[ $(($(now_s) - noted)) -lt "$1" ]
} 2>/dev/null

# Into remus_role, remus_state, ...; else 1, and remusctl's exit code in $asked.
ask_status() { # [SECONDS]
	answer=$(remusctl --timeout "${1:-5}" --shell status "$NAME" 2>/dev/null)
	asked=$?
	[ "$asked" -eq 0 ] && eval "$answer"
}

# After ask_status: 0, when this node lacks what asking takes, such as shared memory or
# remusctl, but remusd runs.  Then nothing is wrong with the machine.
cannot_ask() {
	one_of "$asked" "$CANNOT_ASK" && pid=$(cat "$(lock_file)") &&
		is_remusd "$pid" && read -r _ _ state _ <"/proc/$pid/stat" &&
		case $state in [TtZX]) false ;; esac
} 2>/dev/null

# After ask_status: the same again, as long as something is here.  A shortage passes, and
# on a busy node an answer is late; remusd may hold the last copy.
until_answers() { # SECONDS
	end=$(($(now_s) + $1))
	while left=$((end - $(now_s))); [ "$left" -gt 0 ] && ! nothing_here; do
		! ask_status "$((left < 5 ? left : 5))" || return 0
		sleep 0.2
	done
	return 1
}

# By the agent's notes.  What the other node has whole is not worth a wait for a remusd
# that hangs.
may_be_last_copy() {
	notes_read
	case $told_state in
	"primary protected") return 1 ;;
	primary* | "backup standby") return 0 ;;
	esac
	return 1
}

# ctl COMMAND WORD...: 0, or remusctl's exit code with a line in $out.
ctl() {
	command=$1
	shift
	out=$(remusctl "$command" "$NAME" "$@" 2>&1)
	code=$?
	out=${out#remusctl: }
	return "$code"
}

run_dir() {
	dir=$(conf_get run_dir)
	echo "${dir:-/run/remus}"
}

lock_file() { echo "$(run_dir)/$NAME.lock"; }

# Process ids of a remusd or an emulator of this machine; or of the store, whose requests to a
# disk that hangs may still reach it, where another node has the same one.
processes() {
	word=$NAME
	case $word in *.*) word=$(printf '%s' "$NAME" | sed 's/[.]/[.]/g') ;; esac
	# not "guest=", or grep would find itself
	emulator="debug-threads=on,gues[t]=$word"
	! has_shared_disks ||
		emulator="\($emulator\|--unix=.*/${word}[.]nb[d]\)"
	grep -lzx -e "$emulator" -e "$word" /proc/[0-9]*/cmdline 2>/dev/null |
		while IFS= read -r file; do
			file=${file%/cmdline}
			if is_remusd "${file#/proc/}" ||
				grep -qzx -e "$emulator" "$file/cmdline" \
					2>/dev/null; then
				echo "${file#/proc/}"
			fi
		done
}

# A word that is the name may also be another machine's node: only the last one
# counts.
is_remusd() { # PID
	[ "$(cat "/proc/$1/comm" 2>/dev/null)" = remusd ] &&
		[ "$(tr '\0' '\n' <"/proc/$1/cmdline" | tail -n 1)" = "$NAME" ]
} 2>/dev/null

# 0: a remusd holds $lock, or that cannot be told.  Shared, as the watcher's: only remusd's is in
# the way.
is_locked() {
	lock=$(lock_file)
	[ -e "$lock" ] && ! flock -sn "$lock" true 2>/dev/null
}

# 0: it is proven that nothing of this machine is here.  1: $found.
nothing_here() {
	if is_locked; then
		found="$lock is locked by process $(cat "$lock")"
		return 1
	fi
	found=$(processes | tr '\n' ' ')
	[ -n "$found" ] || return 0
	found="process $found"
	return 1
}

# 0: `remusctl keep` has left a guest, or an epoch, for the next remusd.
is_left_here() { [ -e "$(run_dir)/$NAME.kept" ]; }

# 0: the next remusd follows one that had nothing to leave.
is_restarting() { [ -e "$(run_dir)/$NAME.again" ]; }

# 0: it has ended remusd, also one that had nothing to leave.
awaits_next() { is_left_here || is_restarting; }

# In place of an answer: 7 when proven, else an error.
no_answer() { # WHAT-WAS-WANTED
	if nothing_here; then
		return "$OCF_NOT_RUNNING"
	fi
	fail "$OCF_ERR_GENERIC" "$1: remusd of $NAME does not answer, but is" \
		"not gone: ${found% } (see remusctl status $NAME)"
}

# What the cluster is told, in words, into $seen: role and state, where a backup
# that has nothing is told from one that gets it now, and one that is left behind
# from one that may take over.  (Variables instead of output: a monitor should
# not fork for each word.)
look() {
	case $remus_role,$remus_state,$remus_link_up in
	*,failed,*) seen=failed ;;
	primary,syncing,false) seen="primary waiting" ;;
	primary,*)
		seen="primary $remus_state"
		[ "$remus_protection_off" != true ] || seen="primary protection-off"
		;;
	*,standby,*)
		seen="backup stale"
		! is_current || seen="backup standby"
		;;
	*,true) seen="backup syncing" ;;
	*) seen="backup empty" ;;
	esac
}

# The primary releases nothing that this node does not hold, and cannot begin
# to without a ticket of its own: while this node's ticket says that it protects
# the peer, its epoch is current, however old the last message.
is_current() {
	[ "$remus_ticket" = "protected($remus_peer,$SELF)" ]
}
