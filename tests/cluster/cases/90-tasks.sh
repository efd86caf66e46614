# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2034,SC2153 # set here for those who source it
#
# remus-tasks(7), typed as it stands on two nodes with systemd and pcs, under one client.
#
#   tests/cluster/run tasks                          all sections, in the page's order
#   TASKS="move snapshot" tests/cluster/run tasks    only these
#
# A section of the page begins with the comment `.\" task: NAME`.  Its commands are the lines that
# begin with "alpha# ", "beta# " or "guest# "; a line that ends in \e continues, and the lines
# that begin with "editor> " go into the editor of the command before them.  Its check is
# task_NAME() in tests/cluster/tasks/NAME.sh, which finds web protected and running on alpha:
#
#   types [N]          types the next N commands (1), which must succeed; the last one's output
#                      is in $TYPED
#   types_rest         types all that are left; a check must leave none
#   in_guest COMMAND   runs it in the guest's shell (busybox), and prints its output
#   runs_on NODE       waits until the guest runs there; call it after each move
#   web_status NODE PATH   a value of `remusctl status --json`, by jq
#   client_ends        judges the client now: before a task that shuts the guest down
#   WALK_OVER=1        the task has removed the VM; one that brings it back clears this
#
# An optional before_NAME() runs before the VM is created.  It may add lines to the array
# WEB_LINES (the configuration) and files to the directory $WEB_FILES (the guest's root).
# After each task the VM must be protected, the cluster without a failure, and the client served.
# The task `import` continues in remus-import(7).

TASKS_PAGE=$TESTS_DIR/../man/remus-tasks.7
for file in "$CLUSTER_DIR"/tasks/*.sh; do
	# shellcheck source=/dev/null
	. "$file"
done

page_tasks() { sed -n 's/^\.\\" task: \([a-z_]*\)$/\1/p' "$TASKS_PAGE"; }

page_commands() { # TASK PAGE
	awk -v task="$1" '
		/^\.\\" task: / { on = $3 == task }
		/^\.Sh / { on = 0 }
		!on || !(more || /^((alpha|beta|guest)#|editor>) /) { next }
		{ more = sub(/\\e$/, ""); printf "%s%s", $0, more ? "" : "\n" }' "$2" |
		sed 's/\\&//g; s/\\-/-/g; s/\\(aq/'\''/g; s/\\e/\\/g' | sed -z 's/\neditor> /\t/g'
}

# As the page's DESCRIPTION says.
editor_for() { # NODE LINE...
	local line
	for line in "${@:2}"; do
		[[ $line == disk\ * ]] || echo "/^${line%% *} *=/d"
	done | quiet "$1" sh -c 'cat >/run/editor.sed'
	printf '%s\n' "${@:2}" | quiet "$1" sh -c 'cat >/run/editor.lines'
	# shellcheck disable=SC2016 # expands in the editor
	echo 'sed -i -f /run/editor.sed "$1" && cat /run/editor.lines >>"$1"' |
		quiet "$1" sh -c 'cat >/run/editor'
}

in_guest() {
	local out
	# shellcheck disable=SC2016 # expands at the client
	out=$(host_exec client timeout 120 bash -c 'exec 3<>"/dev/tcp/$0/7000" &&
		printf "(%s\n) </dev/null 2>&1; printf \"\\\\n%%d\" \$?; exit\n" "$1" >&3 && cat <&3' \
		"${VM_ADDR[web]}" "$1") || return
	printf '%s' "${out%$'\n'*}"
	[ "${out##*$'\n'}" = 0 ]
}

types() {
	local n=${1:-1} where command lines rc=0
	while [ $((n--)) -gt 0 ]; do
		[ ${#TO_TYPE[@]} -gt 0 ] || die "remus-tasks(7) has no more commands for this task"
		where=${TO_TYPE[0]%%# *} command=${TO_TYPE[0]#*# }
		say "${TO_TYPE[0]}"
		TO_TYPE=("${TO_TYPE[@]:1}")
		if [[ $command == *$'\t'* ]]; then
			IFS=$'\t' read -ra lines <<<"$command"
			editor_for "$where" "${lines[@]:1}"
			command="VISUAL='sh /run/editor' ${lines[0]}"
		fi
		if [ "$where" = guest ]; then
			TYPED=$(in_guest "$command") || rc=$?
		else
			TYPED=$(quiet "$where" timeout 300 bash -ec "cd /run; $command" 2>&1) || rc=$?
		fi
		[ -z "$TYPED" ] || note "$TYPED"
		[ "$rc" -eq 0 ] || die "exit status $rc of: $command"
	done
}
types_rest() { types ${#TO_TYPE[@]}; }

web_status() { vm_value web "$1" "$2"; }

runs_on() {
	wait_for 120 "web promoted on $1" promoted web-clone "$1"
	[ -n "$WALK_HOSTS" ] || return 0
	[ "${WALK_HOSTS##* }" = "$1" ] || WALK_HOSTS+=" $1"
	watch_goes_on web
}

client_ends() {
	[ -z "$WALK_HOSTS" ] || watch_end web "$WALK_HOSTS"
	WALK_HOSTS=
}

web_create() { # TASK...
	local WEB_FILES=$LAB_DIR/web-files WEB_LINES=() VM_DISK=64M task
	mkdir -p "$WEB_FILES/serve"
	printf '#!/bin/sh\nexec nc -ll -p "$1" -e /bin/sh\n' >"$WEB_FILES/serve/shell"
	chmod 755 "$WEB_FILES/serve/shell"
	for task; do
		! declare -F "before_$task" >/dev/null || "before_$task"
	done
	cp "$GUEST_INITRD" "$LAB_DIR/web.initrd"
	(cd "$WEB_FILES" && find . | cpio --quiet -o -H newc -R 0:0) >>"$LAB_DIR/web.initrd"
	GUEST_INITRD=$LAB_DIR/web.initrd vm_files web "${WEB_LINES[@]}"
	on alpha pcs resource create web ocf:remus:vm config=/etc/remus/web.conf \
		promotable notify=true
	settled
}

walk_task() { # TASK
	local TO_TYPE TYPED
	if [ -z "$WALK_OVER" ] && ! promoted web-clone alpha; then
		on alpha pcs resource move web-clone alpha --promoted
		runs_on alpha
		settled
	fi
	if [ -z "$WALK_OVER$WALK_HOSTS" ]; then
		watch_start web
		WALK_HOSTS=alpha
	fi
	say "---- task $1"
	mapfile -t TO_TYPE < <(page_commands "$1" "$TASKS_PAGE")
	[ ${#TO_TYPE[@]} -gt 0 ] || die "remus-tasks(7) has no commands for the task $1"
	"task_$1"
	[ ${#TO_TYPE[@]} -eq 0 ] || die "task_$1 has not typed: ${TO_TYPE[0]}"
	[ -z "$WALK_OVER" ] || return 0
	settled
	[ -z "$WALK_HOSTS" ] || watch_goes_on web
}

# The commands of remus-tasks(7), under a client whose connection never breaks (fresh)
case_tasks() {
	local WALK_HOSTS='' WALK_OVER='' tasks task
	# shellcheck disable=SC2206 # words
	tasks=(${TASKS:-$(page_tasks)})
	for task in "${tasks[@]}"; do
		declare -F "task_$task" >/dev/null || die "tests/cluster/tasks has no task_$task"
	done
	VMS=(web)
	VM_ADDR[web]=${VM_ADDR[vm1]} VM_PORT[web]=${VM_PORT[vm1]}
	nodes_with_systemd
	# shellcheck disable=SC2317 # called by lib.sh, also after a node's reboot
	node_join() { quiet "$1" timeout 120 systemctl start remus-node iscsid pacemaker; }
	cluster_start alpha beta
	web_create "${tasks[@]}"
	for task in "${tasks[@]}"; do
		walk_task "$task"
	done
	client_ends
}
