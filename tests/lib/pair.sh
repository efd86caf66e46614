# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# pair.sh - starts the remusd of $VM on a lab's hosts, commands it, and reads its status.  Needs vm.sh.
#
#   remusd_begin HOST                  it answers afterwards
#   ctl HOST WORD...                   remusctl; `must` dies if that fails
#   refused HOST EXIT REGEX CMD...     the exit code and its one line
#   get HOST PATH                      a value of the status, by a path of jq
#   soon HOST PATH VALUE [SECONDS]     waits for that value

# get HOST PATH: as vm_get, but that nobody answers is an error.
get() {
	local v
	v=$(vm_get "$1" "$2")
	[ -n "$v" ] || die "$1: no answer to status $2"
	echo "$v"
}

get_is() { [ "$(vm_get "$1" "$2")" = "$3" ]; }
reason_matches() { [[ $(vm_get "$1" .reason) =~ $2 ]]; }
get_above() { [ "$(vm_get "$1" "$2")" -gt "$3" ]; }

# soon HOST PATH VALUE [SECONDS]
soon() {
	wait_until "${4:-10}" get_is "$1" "$2" "$3" ||
		die "$1: $2 is '$(vm_get "$1" "$2")', not '$3'" \
			"(reason: $(vm_get "$1" .reason))"
}

link_up_is() { get_is "$1" '.link_up | tostring' "$2"; }
link_soon() {
	wait_until 60 link_up_is "$1" "$2" || die "$1: link_up is not $2"
}

peer_of() { [ "$1" = alpha ] && echo beta || echo alpha; }

# ---- remusd and remusctl ----

ctl() {
	local host=$1
	shift
	host_exec "$host" remusctl "$@"
}

# must HOST CMD...: remusctl, and it has to work.
must() {
	local out
	out=$(ctl "$@" 2>&1) || die "remusctl on $* failed: $out"
	[ -z "$out" ] || echo "$1: $out"
}

# A wrong exit code, a text that says something else and one that is longer
# than a line all count as failures.
refused() {
	local host=$1 want=$2 regex=$3 out rc=0
	shift 3
	out=$(host_exec "$host" "$@" 2>&1 >/dev/null) || rc=$?
	[ "$rc" -eq "$want" ] ||
		die "$*: exit $rc instead of $want, saying: $out"
	[ "$(wc -l <<<"$out")" -eq 1 ] || die "$*: not one line: $out"
	[[ $out =~ $regex ]] || die "$*: says '$out', not '$regex'"
	echo "$host: $* -> $rc: $out"
}

remusd_ended() { ! host_alive "$1" remusd; }
answers() { ctl "$1" status "$VM" >/dev/null; }

REMUSD_ENV=()
remusd_begin() {
	host_spawn "$1" remusd env "${REMUSD_ENV[@]}" remusd -f "$VM"
	wait_until 10 answers "$1" || die "remusd on $1 does not answer:" \
		"$(tail -n 1 "$LAB_DIR/$1-remusd.log")"
}

# With its keeper, so that nothing is preserved.
remusd_dies_whole() {
	host_signal "$1" remusd STOP
	host_exec "$1" pkill -KILL -P "$(host_exec "$1" cat /run/lab/remusd.pid)" -x remus-keeper
	host_signal "$1" remusd KILL
}

# The guest of a host, by its pid in there.
qemu_pid() { host_exec "$1" pgrep -f '^[^ ]*qemu-system-x86.*share=on'; } # not a trial's
qemu_gone() { ! qemu_pid "$1" >/dev/null; }
