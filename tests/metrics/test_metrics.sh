#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# `remusctl metrics` and `remusctl report` with real machines: one that hangs does not hide
# the others, a slow client does not keep others out, and a page has what happened.
# shellcheck source=tests/pair/two_nodes.sh
. "${top_srcdir:-$(dirname "$0")/../..}/tests/pair/two_nodes.sh"
ip link set lo up
etc=$dir/a
src=$(cd "${top_srcdir:-$(dirname "$0")/../..}" && pwd)

metrics() { ctl a metrics --config-dir "$etc" "$@"; }
expect() { # PATTERN, in $said
	grep -q -- "$1" <<<"$said" || fail "no '$1' in: $said"
}
# get PATH [HEADER]: the answer of the server with its head, into $said.
get() {
	exec 5<>/dev/tcp/127.0.0.1/10770 || fail "nobody listens"
	printf 'GET %s HTTP/1.1\r\nHost: a\r\n%s\r\n' "$1" "${2:+$2$'\r\n'}" >&5
	said=$(cat <&5)
	exec 5>&-
}

up a
until_is a role backup
ctl a start vm1 >/dev/null

# ---- another machine, whose remusd hangs, and one without any ----

mkdir "$dir/c" "$dir/c/run" "$dir/c/state" "$dir/c/ram"
sed -e 's/^name = .*/name = vm2/' -e "s|$dir/a|$dir/c|" -e 's/:7070/:7072/' "$etc/vm1.conf" \
	>"$etc/vm2.conf"
sed -e 's/^name = .*/name = vm3/' -e 's/:7070/:7073/' "$etc/vm1.conf" >"$etc/vm3.conf"
echo 'listen = 127.0.0.1' >"$etc/witness.conf" # a witness may live here too
"$build/src/remusd" -f --node a -c "$etc/vm2.conf" vm2 2>>"$dir/c.log" &
pid[c]=$!
for _ in $(seq 200); do
	! ctl a status vm2 >/dev/null 2>&1 || break
	sleep 0.05
done
said=$(metrics)
expect '^remus_up{vm="vm2",node="a"} 1$'
kill -STOP "${pid[c]}"
said=$(metrics --timeout 300ms)
expect '^remus_up{vm="vm1",node="a"} 1$'
expect '^remus_up{vm="vm2",node="[^"]*"} 0$'
expect '^remus_up{vm="vm3",node="[^"]*"} 0$'
expect '^remus_state{vm="vm1",node="a",remus_state="alone"} 1$'
while read -r name; do
	grep -qE "^\.It Ic ${name}(_total|_info)?( \*)?\$" "$src/man/remus-metrics.8" ||
		fail "remus-metrics(8) does not explain $name"
done < <(sed -n 's/^# TYPE \([a-z_]*\) .*/\1/p' <<<"$said")
! grep -q witness <<<"$(grep '^remus_up' <<<"$said")" || fail "a witness is no machine"

# Of a machine that this user may not ask, nothing is known.
if chmod 755 "$dir" && said=$(setpriv --reuid 65534 --regid 65534 --clear-groups \
	"$build/src/remusctl" version 2>&1); then
	! said=$(setpriv --reuid 65534 --regid 65534 --clear-groups \
		"$build/src/remusctl" metrics --config-dir "$etc" --timeout 300ms 2>&1) ||
		fail "nobody may ask: $said"
	expect 'vm1: permission to connect to the remusd of vm1 is denied'
	! grep -q '^remus_up{vm="vm1"' <<<"$said" || fail "vm1 is said to be down"
fi

# ---- a VM with three nodes, of which no remusd runs ----

mkdir "$dir/many"
exports() { # NODE "NAME VALUE..." [instance]
	# shellcheck disable=SC2016 # expands in there
	said=$(unshare -mu sh -ec 'hostname "$0"; mount -t tmpfs none /run; mkdir /run/remus
		[ -z "$1" ] || touch /run/remus/vm3.hook; "$2" metrics --config-dir "$3"' \
		"$1" "${3:-}" "$build/src/remusctl" "$dir/many" |
		sed -n 's/^\(remus_[a-z]*\){.*}/\1/p' | paste -sd ' ')
	[ "$said" = "$2" ] || fail "$1 ${3:-}: '$said', not '$2'"
}
cp "$etc/vm3.conf" "$dir/many"
exports a 'remus_up 0 remus_spare 0'
echo 'node = c 192.0.2.3:7073' >>"$dir/many/vm3.conf"
exports a 'remus_spare 1'
exports a 'remus_up 0 remus_spare 0' instance
exports misnamed 'remus_up 0 remus_spare 0'
echo 'pair = a c' >>"$dir/many/vm3.conf"
exports c 'remus_up 0 remus_spare 0'
exports b 'remus_spare 1'

# ---- over HTTP ----

"$build/src/remusctl" metrics --config-dir "$etc" --timeout 300ms --listen 2>"$dir/http.log" &
pid[http]=$!
for _ in $(seq 200); do
	! { true >/dev/tcp/127.0.0.1/10770; } 2>/dev/null || break
	kill -0 "${pid[http]}" 2>/dev/null || break
	sleep 0.05
done
if grep -q 'this build has no HTTP' "$dir/http.log"; then
	echo "skipped the endpoint: built without libmicrohttpd"
	wait "${pid[http]}" || :
	unset "pid[http]"
else
	# One says nothing at all, others not enough.
	exec 6<>/dev/tcp/127.0.0.1/10770 7<>/dev/tcp/127.0.0.1/10770
	printf 'GET /metr' >&7
	get /metrics
	expect '^HTTP/1.1 200 '
	expect '^Content-Type: text/plain; version=0.0.4'
	expect '^remus_up{vm="vm1",node="a"} 1$'
	get /metrics 'Accept: application/openmetrics-text;version=1.0.0,text/plain;q=0.5'
	expect '^Content-Type: application/openmetrics-text; version=1.0.0'
	expect '^# EOF$'
	get /other
	expect '^HTTP/1.1 404 '
	exec 6>&- 7>&-
	said=$(ss -Hltn 'sport = :10770')
	expect '127.0.0.1:10770'
	! said=$(metrics --listen 2>&1) || fail "two of them listen at one address"
	expect 'cannot listen on 127.0.0.1:10770: Address already in use'
	kill "${pid[http]}"
	wait "${pid[http]}" || fail "the server does not end well: $(cat "$dir/http.log")"
	unset "pid[http]"
fi

# ---- the unit: systemd reads it without a complaint, and it has few rights ----

sed "s|@sbindir@/remusctl|/bin/true|" "$src/src/metrics/remus-metrics.service.in" \
	>"$dir/remus-metrics.service"
if systemd-analyze security --help 2>/dev/null | grep -q -- --offline; then
	systemd-analyze verify --man=no "$dir/remus-metrics.service" >"$dir/said" 2>&1 ||
		fail "$(cat "$dir/said")"
	! grep remus-metrics "$dir/said" || fail "see above"
	systemd-analyze security --offline=yes --threshold=25 --no-pager \
		"$dir/remus-metrics.service" >"$dir/said" 2>&1 || fail "$(tail -n 1 "$dir/said")"
else
	echo "skipped the unit: no systemd-analyze with --offline"
fi

# ---- what is typed wrongly ----

wrong_usage() { # PATTERN WORD...
	local want=$1 rc=0
	shift
	said=$(ctl a "$@" 2>&1) || rc=$?
	[ "$rc" -eq 2 ] || fail "$*: exit code $rc: $said"
	expect "$want"
}
wrong_usage "covers all VMs" metrics vm1
wrong_usage "takes an address and a port" metrics --listen somewhere:80
wrong_usage "openmetrics or prometheus, not 'json'" metrics --format json
wrong_usage "up to 60s" metrics --timeout 0
wrong_usage "configuration files belong there" metrics --config-dir "$dir/none"
wrong_usage "report needs the name of a VM" report
wrong_usage "is not the name of a VM" report ../vm1
wrong_usage "unexpected argument 'vm2'" report vm1 vm2

# ---- the page ----

for _ in $(seq 100); do # it looks once a second
	ctl a report vm1 --output "$dir/page.html"
	! grep -q 'Runs here alone, not protected</td>' "$dir/page.html" || break
	sleep 0.1
done
said=$(cat "$dir/page.html")
expect '<title>vm1: the last day</title>'
expect 'Runs here alone, not protected</td>'
expect 'Backup, empty: b is not connected'
! ctl a report vm1 --output /dev/full 2>"$dir/said" || fail "a full disk is no page"
grep -q 'No space left' "$dir/said" || fail "$(cat "$dir/said")"

# Another remusd goes on with the day.
ctl a keep vm1 >/dev/null
wait "${pid[a]}" || fail "remusd failed"
up a
until_is a role primary
said=$(ctl a report vm1)
expect 'Backup, empty: b is not connected'
kill -CONT "${pid[c]}"
exit 0
