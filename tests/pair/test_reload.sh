#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# remusctl reload: what takes effect, what waits, and that a bad file changes nothing.
# shellcheck source=tests/pair/two_nodes.sh
. "$(dirname "$0")/two_nodes.sh"

conf=$dir/a/vm1.conf
reload_says() { # NODE LINE
	local out
	out=$(ctl "$1" reload vm1 2>&1) || :
	grep -qF -- "$2" <<<"$out" || fail "reload does not say '$2': $out"
}

has_row() { ctl "$1" status vm1 | grep -q -- "$2"; }
row() { # NODE PATTERN
	local end=$((SECONDS + 30))
	until has_row "$@"; do
		[ $SECONDS -lt $end ] || fail "no row '$2': $(ctl "$1" status vm1)"
		sleep 0.1
	done
}

up a
up b
until_is a role backup
until_is b role backup
ctl a start vm1
ctl a protect vm1 --wait

echo "- another spelling is no change, and does not undo remusctl set"
ctl a set vm1 interval=20ms
sed -i 's/^memory = 2M/Memory=2048K # the same/' "$conf"
echo "compression = auto" >>"$conf"
reload_says a "nothing has changed"
until_is a interval_ms 20

echo "- each change has its time"
sed -i 's/^Memory.*/memory = 4M/; s/^interval.*/interval = 30ms/' "$conf"
echo "cache = 8M" >>"$conf"
ctl a reload vm1 >"$dir/out"
diff - "$dir/out" <<-END || fail "the changes are not listed rightly"
vm1: reload: done
  memory: 2M -> 4M (at the next boot)
  interval: auto -> 30ms (now)
  cache: auto -> 8M (when remusd restarts)
END
until_is a interval_ms 30
until_is a memory_bytes $((2 << 20))
reload_says a "memory: 2M -> 4M"

echo "- both nodes report the difference while the guest is protected"
row a "memory: 4M here, 2M on b"
row b "memory: 2M here, 4M on a"
row a "edited  *memory: 2M -> 4M (at the next boot)"
! has_row b edited || fail "b's file was not edited"
printf 'append = caf\xc3\xa9\nkernel = /bin/sh\n' | cat "$dir/b/vm1.conf" - >"$dir/b/vm1.conf.next"
row b "next boot  *kernel: (none) -> /bin/sh"
printf 'kernel = /bin/sh\nappend = caf\xc3\xa9\n' >>"$conf"
row b 'append: (none) here, caf\\xc3\\xa9 on a'

echo "- a value that is not UTF-8 is refused by its cause"
sed -i 's/caf\xc3\xa9/caf\xe9/' "$conf"
reload_says a "$conf:$(wc -l <"$conf"): the line is not valid UTF-8"
sed -i 's/caf\xe9/caf\xc3\xa9/' "$conf"

echo "- a bad file changes nothing"
sed -i 's/^interval.*/interval = 40ms/' "$conf"
echo "cpus = many" >>"$conf"
reload_says a "$conf:$(wc -l <"$conf"): cpus must be a number"
row a "bad file  *$conf:.*cpus must be a number"
mv "$conf" "$dir/away"
reload_says a "$conf: No such file"
until_is a interval_ms 30
until_is a state protected
[ "$(value a resyncs)" -le 1 ] || fail "protection was interrupted"

echo "- under Pacemaker the parameters stay, and the next remusd gets the changes"
crash b
mv "$dir/b/vm1.conf" "$dir/vm1.conf"
{
	grep -v ^interval "$dir/vm1.conf"
	echo "on_change = /bin/true $dir/vm1.hook changed vm1 $dir/vm1.conf"
	echo "interval = 70ms"
} >"$dir/b/vm1.conf"
up b
until_is b interval_ms 70
sed -i 's/^interval.*/interval = 50ms/; s/^memory.*/memory = 4M/' "$dir/vm1.conf"
echo "compression = tight" >>"$dir/vm1.conf"
reload_says b "compression: auto -> tight (now)"
crash b
up b
until_is b compression_mode tight
until_is b interval_ms 70
until_is b memory_bytes $((2 << 20))
until_is a state protected

echo "- the status follows a parameter that the agent changes in its copy"
cp "$dir/vm1.conf" "$conf"
row a "interval: 50ms here, 70ms on b"
sed -i 's/^interval = 70ms/interval = 90ms/' "$dir/b/vm1.conf"
row a "interval: 50ms here, 90ms on b"
