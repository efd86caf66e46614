#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Without a cluster: a cold boot after a loss is told, and one after a shutdown is not.  remus-node tells of
# a VM that stays down.
# shellcheck source=tests/pair/two_nodes.sh
. "$(dirname "$0")/two_nodes.sh"
# shellcheck source=tests/pair/hook.sh
. "$(dirname "$0")/hook.sh"
grep -q 'define HAVE_LIBCURL' "$build/config.h" || cannot_run "built without libcurl"
# shellcheck source=tests/pair/own_sendmail.sh
. "$(dirname "$0")/own_sendmail.sh"

echo "$HOOK/all" | tee "$dir"/{a,b}/alerts >/dev/null
printf '%s\n' "link_timeout = 30s" "shutdown_timeout = 0" | tee -a "$dir"/{a,b}/vm1.conf >/dev/null

both_up() {
	up a
	up b
	until_is a role backup
	until_is b role backup
}
runs_on() { # NODE [OPTION]
	exits 0 ctl "$1" start vm1 "${@:2}"
	exits 0 ctl "$1" protect vm1 --wait
	await grep -q "went down" "$dir/$1/state/vm1.alerted.guest"
	await test -s "$dir/a/state/vm1.alerted.guest" -a -s "$dir/b/state/vm1.alerted.guest"
}
has_no_note() { ! compgen -G "$dir/?/state/vm1.alerted.guest"; }
power_cut() {
	kill -STOP "${pid[a]}" "${pid[b]}"
	crash a
	crash b
}

echo "- a first boot, a preserved guest, and boots after a shutdown are no news"
both_up
runs_on a
exits 0 ctl a keep vm1
wait "${pid[a]}"
up a
until_is a state protected
exits 0 ctl a demote vm1 --end
await has_no_note
runs_on b --peer-is-dead
exits 0 ctl b stop vm1
wait "${pid[b]}"
await has_no_note
crash a
both_up
runs_on a --peer-is-dead

echo "- after a power cut one node tells that the VM is down, and that it serves again"
power_cut
both_up
serve a
serve b
PATIENCE_S=100 comes_true has_heard /all down@a || fail "told: $(events /all)"
grep -q "vm1 is down: no host runs the guest.*; next step: see 'remusctl status vm1'" "$dir/hook.log" ||
	fail "$(<"$dir/hook.log")"
await test -e "$dir/a/state/vm1.alerted.down"
crash a-service
rm "$dir/a/run/vm1.alerts.outage" # as by a reboot
runs_on b --peer-is-dead
hears /all "down@a booted@b"
grep -q "vm1 has booted cold on b.*: the guest was lost on a.*; next step: " "$dir/hook.log" ||
	fail "$(<"$dir/hook.log")"
serve a
hears /all "down@a booted@b up@a"
grep -q "vm1 serves again, on b$" "$dir/hook.log" || fail "$(<"$dir/hook.log")"
