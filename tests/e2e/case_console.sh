# shellcheck shell=bash disable=SC2016 # for the guest's shell, not ours
# SPDX-License-Identifier: GPL-2.0-or-later
#
# Somebody works at the guest's serial console while it moves: the shell there is the same
# afterwards.  Its log has what was printed while nobody looked.  Then the reset button.

# shellcheck source=/dev/null
. "$TESTS_DIR/e2e/door.sh"

shell_on_the_console() {
	local h
	for h in alpha beta; do
		sed -i 's|^append.*|& rdinit=/bin/busybox -- sh -c "/bin/busybox mount -t devtmpfs dev /dev; /init \& export PATH=/bin; exec /bin/busybox sh -i </dev/ttyS0 >/dev/ttyS0 2>\&1"|' \
			"$(host_dir "$h" etc)/$VM.conf"
	done
}

# at HOST EXIT REGEX STEP...: remusctl console there, on a terminal (tests/ctl/on_terminal.py)
at() {
	local host=$1 want=$2 regex=$3 out rc=0
	shift 3
	out=$(host_exec "$host" python3 "$TESTS_DIR/ctl/on_terminal.py" 80x24 "$@" -- \
		remusctl console "$VM") || rc=$?
	echo "$out"
	[ "$rc" -eq "$want" ] || die "console on $host: exit $rc, not $want"
	[[ $out =~ $regex ]] || die "console on $host: not '$regex'"
}

export PAIR_PREPARE=shell_on_the_console
pair_up
refused beta 1 "runs on alpha: run 'remusctl console $VM' there" remusctl console "$VM"
at alpha 0 '42 on Linux' see 'Ctrl-] disconnects' type '\r' see '# ' \
	type 'mine=kept$((1+1)); echo $((6*7)) on $(uname -s)\r' see '42 on Linux' type '\x1d'
at alpha 1 "runs on beta now: run 'remusctl console $VM' there" see 'Ctrl-] disconnects' \
	run "remusctl move $VM"
at beta 0 '\[kept2\]' see 'Ctrl-] disconnects' type '\r' see '# ' type 'echo [$mine]\r' \
	see '[kept2]' type '\x1d'
fact "the same shell at beta"
[[ $(printf 'echo piped-$((2+3))\n' | host_exec beta remusctl console "$VM") == *piped-5* ]] ||
	die "nothing came through a pipe"
host_exec beta grep -q piped-5 "/run/$VM.console" || die "the console's log does not have it"

protected_soon beta
[ "$(redis set before 1)" = OK ] || die "the guest takes no value"
must beta reset "$VM"
wait_until 90 is_new || die "not up again after a reset"
protected_soon beta
fact "up again after a reset, and protected"
