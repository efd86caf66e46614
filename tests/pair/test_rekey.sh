#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# `remusctl rekey`: the nodes connect at every step, and afterwards the old key is refused.
# shellcheck source=tests/pair/apply_lab.sh
. "$(dirname "$0")/apply_lab.sh"

step() { echo "- $*"; }
is() { [ "$(value "$1" "$2")" = "$3" ]; }
restart() {
	does "$1" keep vm1
	wait "${pid[$1]}"
	enter "$1"
	up "$1"
}
# A new connection, in the direction from the primary.
reconnects() { # PRIMARY NODE-TO-RESTART
	restart "$2"
	eventually "$2 is connected again" is "$2" link_up true
	eventually "$1 is protected" is "$1" state protected
}
rekeys() { # NODE [FILE]
	local file=${2:-key}
	cp -p "$dir/a/$file" "$dir/old" 2>/dev/null || cp -p "$dir/a/key" "$dir/old"
	does "$1" rekey vm1
	both_have "$file" "$dir/a/$file"
	! cmp -s "$dir/a/$file" "$dir/old" || fail "the key is the old one"
	[ "$(stat -c %a "$dir"/[ab]/"$file" | uniq)" = 600 ] || fail "others may read the key"
	[ -z "$(find "$dir/a" "$dir/b" -name '*key.*')" ] || fail "left: $(ls "$dir/a" "$dir/b")"
}
has_keys() { # NODE FIRST [OTHER]
	cp -p "$dir/$2" "$dir/$1/key"
	[ $# -eq 2 ] || cp -p "$dir/$3" "$dir/$1/key.other"
}

for n in a b; do
	echo "link_timeout = 20s" >>"$dir/$n/vm1.conf"
done
services
guest_runs

step "the connection stays, and both remusd have the new key"
rekeys b
is a resyncs 0 && is a state protected || fail "protection was interrupted"
reconnects a b
rekeys a
reconnects a a

step "the old key is refused, by a running primary and by a running backup"
rekeys a
cp -p "$dir/a/key" "$dir/new"
has_keys b old
restart b
refused() { [[ $(value a reason) == *"another key"* ]]; }
eventually "a refuses b" refused
refuses b "does not accept the key" rekey vm1
has_keys b new
reconnects a b
rekeys a
cp -p "$dir/a/key" "$dir/new"
has_keys a old
restart a
eventually "b refuses a" refused
has_keys a new
reconnects a a

step "each state in which a failure can leave the two nodes: they connect, and rekey completes"
while IFS=: read -r caller of_a of_b; do
	cp -p "$dir/a/key" "$dir/1"
	(umask 077; head -c 32 /dev/urandom >"$dir/2")
	# shellcheck disable=SC2086 # words
	has_keys a $of_a && has_keys b $of_b
	restart b
	reconnects a a
	rekeys "$caller"
done <<END
b:1 2:1
a:1:1 2
a:2 1:1 2
b:2 1:1 2
a:1 2:2 1
b:2:2 1
b:2 1:2
END

step "a node that cannot be asked"
crash b-service
refuses a "cannot reach remus-node on b" rekey vm1
refuses a "b is connected to a" rekey vm1 --without b
enter b
serve b

step "a remusd that uses another file than the configuration names"
cp -p "$dir/b/key" "$dir/b/moved"
sed -i.before "s|$top/key|$top/moved|" "$dir/b/vm1.conf"
refuses a "on b: remusd uses the key of $top/key" rekey vm1
mv "$dir/b/vm1.conf.before" "$dir/b/vm1.conf"

step "a node that cannot store the new key"
mkdir "$dir/b/key.other.new"
! out=$(on a rekey vm1 2>&1) || fail "it has succeeded"
says "on b: cannot change .* again"
reconnects a b
rmdir "$dir/b/key.other.new"
rekeys a

step "a node without a remusd gets the key too"
does b stop vm1
wait "${pid[b]}"
rekeys a
enter b
up b
eventually "a is protected" is a state protected

step "a file that another VM uses on one node stays as it is"
sed 's/\bvm1\b/vm2/' "$dir/first" >"$dir/b/vm2.conf"
rekeys a vm1.key
says "is shared"
both_have key "$dir/old"
grep -q "^key_file *= $top/vm1.key" "$dir/b/vm1.conf" || fail "$(cat "$dir/b/vm1.conf")"
reconnects a b
