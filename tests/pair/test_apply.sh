#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# remusctl apply, edit, check and remove, with the real remus-node and remusd on two nodes.
# shellcheck source=apply_lab.sh
. "$(dirname "$0")/apply_lab.sh"

echo "-- a node without the service"
enter a
serve a
wanted 's/100ms/50ms/'
refuses a 'nothing was changed: cannot reach remus-node on b .*--without b' apply vm1 "$dir/wanted"
does a check vm1
says 'note: cannot reach remus-node on b'
enter b
serve b

echo "-- a new VM needs only its key on the other node"
rm "$dir"/[ab]/vm1.conf
head -c 32 /dev/urandom >"$dir/b/key"
refuses a 'b does not accept the key' apply vm1 "$dir/first"
cp "$dir/a/key" "$dir/b/key"
refuses a "on b: .*add the line 'state_dir = $top/state' to $top/vm1.allow" apply vm1 "$dir/first"
printf '%s\n' 'driver = fake' 'gate = *' {run,state,ram}'_dir = *' >"$dir/b/vm1.allow"
does a apply vm1 "$dir/first"
says 'installed on a, b'
both_have vm1.conf "$dir/first"
rm "$dir/b/vm1.allow"

echo "-- invalid files"
wanted '/^memory/s/2M/2MB/'
refuses a "$dir/wanted:3: memory" apply vm1 "$dir/wanted"
wanted 's/= vm1/= vm2/'
refuses a "name 'vm2' does not match" apply vm1 "$dir/wanted"

echo "-- a stopped VM gets everything at once, however the file was saved"
chmod 640 "$dir/b/vm1.conf"
wanted '/^memory/s/2M/4M/; s/small/kl\xc3\xa4glich/; s/$/\r/'
does a apply vm1 "$dir/wanted"
both_have vm1.conf "$dir/wanted"
[ "$(stat -c %a "$dir/b/vm1.conf")" = 640 ] || fail "the mode has changed"
iconv -t UTF-16 "$dir/first" >"$dir/wanted"
does b apply vm1 "$dir/wanted"
both_have vm1.conf "$dir/first"

echo "-- what another node may change"
for line in 'on_change = /bin/true' 'qemu_binary = true' 'qemu_arg = -usb' 'group = 1' \
	'display = vnc:0.0.0.0:1'; do
	wanted "\$a $line"
	refuses a "on b: another node may not set this ${line%% *}" apply vm1 "$dir/wanted"
done
for n in a b; do
	mkdir "$dir/$n"/{images,private}
	truncate -s 1M "$dir/$n"/images/{one,two,theirs}.img "$dir/$n/private/secret"
	ln -s ../private/secret "$dir/$n/images/link"
	ln "$dir/$n/private/secret" "$dir/$n/images/hard"
	ln -s ../private/none "$dir/$n/images/dangling"
	ln -s theirs.img "$dir/$n/images/alias"
done
sed "s/\bvm1\b/vm2/; s/:7070/:7072/; \$a disk = $top/images/theirs.img" "$dir/first" >"$dir/b/vm2.conf"
one="disk = $top/images/one.img readonly"
wanted "\$a $one"
refuses a "add the line 'path = $top/images/one.img'" apply vm1 "$dir/wanted"
echo "path = $top/images" >"$dir/b/allow"
does a apply vm1 "$dir/wanted"
rm "$dir/b/allow"
with_line() { wanted "\$a $one\\n$1"; }
with_line "disk = $top/images/two.img readonly"
does a apply vm1 "$dir/wanted" --dry-run
! grep -q two "$dir"/[ab]/vm1.conf || fail "--dry-run has installed the file"
while IFS='|' read -r line message; do
	with_line "$line"
	refuses a "on b: .*$message" apply vm1 "$dir/wanted"
done <<END
disk = $top/images/two.img|may not set this disk
disk = $top/images/link readonly|may not set this disk
disk = $top/images/hard readonly|may not set this disk
disk = a:$top/images/two.img b:$top/private/secret readonly|may not set this disk
disk = $top/images/../private/secret readonly|without '..'
disk = $top/images/alias readonly|belongs to the VM vm2
kernel = $top/private/secret|may not set this kernel
console = $top/images/dangling|is not a file
disk = $top/images/missing.iso readonly|does not exist
END

echo "-- single lines, also where other changes wait"
image() { echo "$top/images/$1.img readonly"; }
wanted "\$a disk = $(image one)\ntap = t0\nmac = 52:54:00:00:00:01"
does a apply vm1 "$dir/wanted"
wanted "s/2M /4M /; \$a disk = $(image two)\ndisk = $(image one)\nnic = t0"
cp "$dir/wanted" "$dir/a/vm1.conf.next"
cp "$dir/wanted" "$dir/b/vm1.conf.next"
remusctl=$build/tests/pair/remusctl-lines
refuses a 'cpus must be a number' edit vm1 <<<$'remove disk 0\nreplace cpus 0 many'
does a edit vm1 <<END
add disk 0 $(image two)
remove disk 0
remove nic 0
replace cpus 0 2
END
wanted "\$a disk = $(image two)\nnic = none\ncpus = 2"
both_have vm1.conf "$dir/wanted"
sed -i 's/2M /4M /' "$dir/wanted"
both_have vm1.conf.next "$dir/wanted"
sed -i 's/2M /6M /' "$dir/b/vm1.conf"
refuses a 'configuration on b is invalid or differs' edit vm1 <<<'replace cpus 0 3'
unset remusctl
does a apply vm1 "$dir/first"

echo "-- while the guest runs"
guest_runs
wanted 's/100ms/50ms/; s/2M /4M /; s/test.s VM/VM/'
does b apply vm1 "$dir/wanted"
[ "$out" = "Takes effect now:
  - interval = 100ms
  + interval = 50ms
Takes effect at the next boot:
  - memory = 2M
  + memory = 4M
vm1: apply: installed on a, b" ] || fail "$out"
both_have vm1.conf.next "$dir/wanted"
sed 's/4M /2M /' "$dir/wanted" >"$dir/live"
both_have vm1.conf "$dir/live"
[ "$(value a interval_ms) $(value b interval_ms)" = "50 50" ] || fail "remusd has not reloaded"

echo "-- edit begins with the wanted text"
VISUAL="sed -i /^interval/s/50ms/60ms/" TMPDIR=$dir does a edit vm1
grep -q 4M "$dir/b/vm1.conf.next" && [ "$(value b interval_ms)" = 60 ] || fail "$out"
for script in /^memory/s/4M/8M/ 1acpus=2; do
	VISUAL="sed -i '$script'" TMPDIR=$dir does a edit vm1 --json
	[[ $out == *'"notes": []'* ]] || fail "a false alarm: $out"
done
grep -q 8M "$dir/b/vm1.conf.next" || fail "edit has withdrawn a pending change"
VISUAL="sed -i '/^memory/s/8M/4M/; /^cpus/d'" TMPDIR=$dir does a edit vm1
says 'the next boot keeps cpus = 1, and no longer gets 2'
VISUAL="sed -i /^interval/s/60ms/never/" TMPDIR=$dir refuses a "your text is in $dir/vm1" edit vm1
VISUAL=false TMPDIR=$dir refuses a 'the editor has failed' edit vm1
VISUAL="sed -i /^interval/s/60ms/70ms/ $top/vm1.conf.next" TMPDIR=$dir
export VISUAL
! out=$(on a edit vm1 2>&1) || fail "edit has overwritten another change"
says 'has changed meanwhile'
unset VISUAL
does a apply vm1 "$dir/first"
says 'the next boot keeps memory = 2M, and no longer gets 4M'
says "withdraws pending changes; 'remusctl edit vm1' keeps them"
[ ! -e "$dir/a/vm1.conf.next" ] && [ ! -e "$dir/b/vm1.conf.next" ] || fail "vm1.conf.next stays"

echo "-- NAME.conf describes the running guest, whichever node's file was edited"
sed -i 's/2M /6M /' "$dir/b/vm1.conf"
does a check vm1
says 'memory is 2M on a, and 6M on b'
does a apply vm1
both_have vm1.conf "$dir/first"
sed -i 's/2M /6M /' "$dir/a/vm1.conf"
does a apply vm1
both_have vm1.conf "$dir/first"
grep -q 6M "$dir/b/vm1.conf.next" || fail "the edit is lost"

echo "-- without a node"
crash b-service
wanted 's/100ms/80ms/'
does a apply vm1 "$dir/wanted" --without b
[ "$(value a interval_ms) $(value b interval_ms)" = "80 100" ] || fail "$out"
enter b
serve b
does a apply vm1
says 'b differed: its interval was 100ms'
both_have vm1.conf "$dir/wanted"

echo "-- the service outlives what is no request"
for text in '' 'GET / HTTP/1.0\r\n\r\n' 'remus-node 1\n\0\0../vm1%080d' 'remus-node 1\n\0\0vm1\0%0999d'; do
	# shellcheck disable=SC2059 # a format
	printf "$text" 2>/dev/null >/dev/tcp/192.0.2.2/7069 || :
done
does a check vm1
[[ $out != *" on b"* ]] || fail "$out"

echo "-- requests that remusctl does not send"
call() { out=$("$build/tests/pair/node_caller" 192.0.2.2 vm1 "$dir/key") || fail "b has hung up: $out"; }
packed() { sed -e "$1" "$dir/b/vm1.conf" | base64 -w 0; }
prepare="\"op\":\"prepare\",\"id\":\"1\",\"old_conf\":\"$(packed '')\",\"old_next\":null,\"next\":null"
program=$(packed '$a on_change = /bin/true')
before=$(files)
call <<END
{$prepare,"conf":"$(packed '')"}
{"op":"lock"}
{"op":"remusd","request":{"cmd":"stop"}}
{"op":"commit","id":"1"}
{$prepare,"conf":"$program","own":"$program"}
{$prepare,"conf":"$(packed '')","key":"$(base64 <"$dir/key")"}
{"op":"commit"}
{"op":"remove","step":"state","next_vm_id":-1}
{"op":"remove","step":"state"}
{"op":"remove","step":"config"}
END
for refusal in 'needs the lock' "does not forward 'stop'" 'not prepared' 'may not set this on_change' \
	'key of another VM' "'id' is missing" "'next_vm_id' is -1" 'remusd still runs'; do
	says "$refusal"
done
RANDOM=1
operations=(lock read prepare commit remusd remove other)
members=(id conf next key own request step wait_ms)
values=(null 1 -99999999999 1e300 '""' '"AA=="' '"="' '[]' '{"cmd":7}' '{"cmd":"status"}' '"../x"')
for _ in $(seq 300); do
	line="{\"op\":\"${operations[RANDOM % 7]}\",\"old_conf\":\"${old:=$(packed '')}\""
	for member in "${members[@]}"; do
		line+=",\"$member\":${values[RANDOM % ${#values[@]}]}"
	done
	echo "$line}"
done >"$dir/requests"
call <"$dir/requests"
[ "$(files)" = "$before" ] || fail "a request has changed files: $(files)"

echo "-- remove"
refuses b 'the guest runs on a' remove vm1
does a stop vm1
eventually "the end of remusd" flock -n "$dir/a/run/vm1.lock" true
refuses a 'a replica of the guest could take over on b' remove vm1
does b stop vm1
eventually "the end of remusd" flock -n "$dir/b/run/vm1.lock" true
echo "path = $top/state" >"$dir/b/vm1.allow"
truncate -s 1M "$dir"/{a,b}/state/vm1.img "$dir"/{a,b}/state/vm1.detached
wanted "\$a disk = $top/state/vm1.img readonly"
does a apply vm1 "$dir/wanted"
sed 's/\bvm1\b/vm1.db/; s/:7070/:7073/' "$dir/first" >"$dir/b/vm1.db.conf"
touch "$dir/b/run/vm1.db.lock" "$dir/a/ram/remus-vm1.kept.1"
enter b
up b
until_is b role backup
does a remove vm1
says "Left on b: $top/state/vm1.img \(disk\)"
says "Left on b: $top/key "
left=$(cd "$dir" && find a b ! -type d ! -path '*/images/*' ! -path '*/private/*' | LC_ALL=C sort | xargs)
[ "$left" = "a/state/vm1.detached a/state/vm1.img b/key b/run/vm1.db.lock b/state/vm1.detached \
b/state/vm1.img b/vm1.db.conf b/vm2.conf" ] || fail "left: $left"
