#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Each node tells mail addresses and webhooks of a failure, once and in time, without a cluster.
# shellcheck source=tests/pair/two_nodes.sh
. "$(dirname "$0")/two_nodes.sh"
# shellcheck source=tests/pair/hook.sh
. "$(dirname "$0")/hook.sh"
grep -q 'define HAVE_LIBCURL' "$build/config.h" || cannot_run "built without libcurl"
# shellcheck source=tests/pair/own_sendmail.sh
. "$(dirname "$0")/own_sendmail.sh"

echo "- the set-up"
doctor_says '^warn +alerts +nobody is told'
for wrong in admin '|/bin/sh@x' 'a@b,c@d' ftp://example.com http:// $'a@example.com\nBcc: b@example.com'; do
	admin_gives a 2 'is no recipient: write one such as' alert "$wrong"
done
admin_gives a 1 'cannot send to the webhook at 198.51.100.1:8080: HTTP has failed: .*301' alert "$HOOK/moved"
for _ in first again; do
	admin_gives a 1 'there is no /usr/sbin/sendmail' alert admin@example.com
done
doctor_says '^warn +alerts +there is no /usr/sbin/sendmail'
printf '#!/bin/sh\ncat >>%s/mail\n' "$dir" >/usr/sbin/sendmail
chmod +x /usr/sbin/sendmail
for n in a b; do
	admin_gives $n 0 'a test message is sent' alert "$HOOK/flaky" "$HOOK/good" mailto:admin@example.com
done
admin_gives a 0 'has these recipients already' alert "$HOOK/flaky" "$HOOK/good" admin@example.com
admin_gives a 0 '"changed": *false' alert "$HOOK/flaky" "$HOOK/good" admin@example.com --json
[ "$(grep -c ' test ' "$dir/hook.log"),$(grep -c '^Subject: test' "$dir/mail")" = 4,2 ] || fail "no tests came"
[ "$(stat -c %a "$dir/a/alerts")" = 600 ] || fail "others can read the webhooks' secrets"
admin_gives a 0 "^$HOOK/flaky.$HOOK/good.admin@example.com\$" alert
doctor_says '^ok +alerts +3 recipients'

echo "- a boot, a first sync and a switchover are no news"
up a
up b
until_is a role backup
until_is b role backup
exits 0 ctl b start vm1
exits 0 ctl b protect vm1 --wait
exits 0 ctl b move vm1 --wait

echo "- the link is cut, and one webhook fails"
touch "$dir/hook.log.fail"
began=$SECONDS
ip route add blackhole 192.0.2.2
eventually "both nodes report" eval '[ "$(events /good | wc -w)" = 2 ]'
((SECONDS - began >= 20 && SECONDS - began <= 30)) || fail "told after $((SECONDS - began)) s"
lost=$(events /good)
[[ $lost == "lost@a silent@b" || $lost == "silent@b lost@a" ]] || fail "told: $lost"

echo "- the next remusd knows what was told"
exits 0 ctl a keep vm1
wait "${pid[a]}"
up a
until_is a role primary
ip route del blackhole 192.0.2.2
eventually "both nodes report the end" eval '[ "$(events /good | wc -w)" = 4 ]'
until_is a state protected

echo "- a failover; the webhook that has failed gets each node's messages, in order"
until_is b state standby
crash a
exits 0 ctl b activate vm1 --peer-is-dead
eventually "the failover is told" grep -qx '/good failover b vm1 has failed over from a to b' "$dir/hook.log"
eventually "doctor sees what waits" doctor_has '^warn +alerts +. alerts? could not'
rm "$dir/hook.log.fail"
eventually "the rest is sent" eval '[ "$(events /flaky | wc -w)" -ge 5 ]'
for path in /good /flaky; do
	for told in "lost@a regained@a" "silent@b contact@b failover@b"; do
		[ "$(events $path | xargs -n 1 | grep "${told: -2}" | xargs)" = "$told" ] ||
			fail "$path has got: $(events $path)"
	done
done
out=$(<"$dir/mail")
says '^To: admin@example.com$' '^Subject: vm1 runs on a without protection: .' 'clients get no replies; next step' '^  remusctl status vm1$'
[ "$(grep -c '^Subject: vm1' <<<"$out")" = 5 ] || fail "mail: $out"

admin_gives a 0 '"changed": *true' alert off --json
admin_gives a 0 '"changed": *false' alert off --json
admin_gives a 0 'alerts are off' alert off
doctor_says '^warn +alerts +nobody is told'
