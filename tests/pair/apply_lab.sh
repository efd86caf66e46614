# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2034 # for two_nodes.sh, and for the tests
# apply_lab.sh - two_nodes.sh with one configuration for both nodes: each sees its own directory,
# $dir/NODE, as $top.  That is also its configuration directory, and has its key.
#
#   enter NODE                the next up or serve is for that node; wrapper+=(...) may follow
#   on NODE ARGUMENT...       remusctl there, after the command in the array `tracer`
#   does NODE ARGUMENT...     the same must succeed; its output is in $out
#   refuses NODE PATTERN ARGUMENT...   it must fail with this message, and change no file
#   wanted SED-SCRIPT         $dir/wanted is the first configuration, edited
#   guest_runs                protected, on a
# shellcheck source=two_nodes.sh
. "$(dirname "$0")/two_nodes.sh"

top=$dir/host
mkdir "$top"
config_dir=$top tracer=()
cat >"$dir/first" <<END
# The test's VM.
name     = vm1
memory   = 2M    # small
driver   = fake

node     = a 192.0.2.1:7070
node     = b 192.0.2.2:7070
key_file = $top/key
run_dir  = $top/run
state_dir = $top/state
ram_dir  = $top/ram
interval = 100ms
END
for n in a b; do
	cp -p "$dir/key" "$dir/$n/key"
	cp "$dir/first" "$dir/$n/vm1.conf"
done

enter() {
	# shellcheck disable=SC2016 # for another shell
	wrapper=(unshare -m sh -c 'mount --bind "$0" "$1" && shift && exec "$@"' "$dir/$1" "$top")
}
on() {
	local net=() wrapper
	[ "$1" = a ] || net=(ip netns exec "$other")
	enter "$1"
	timeout 120 "${net[@]}" "${wrapper[@]}" "${tracer[@]}" "${remusctl:-$build/src/remusctl}" \
		--config-dir "$top" "${@:2}"
}
does() { out=$(on "$@" 2>&1) || fail "remusctl ${*:2} on $1: $out"; }
files() { (cd "$dir" && find a b -maxdepth 1 -type f ! -name '*.changing' -exec cksum {} + | sort); }
refuses() {
	local before
	before=$(files)
	! out=$(on "$1" "${@:3}" 2>&1) || fail "remusctl ${*:3} on $1 has succeeded: $out"
	says "$2"
	[ "$(files)" = "$before" ] || fail "remusctl ${*:3} has changed files: $(files)"
}
wanted() { sed -e "$1" "$dir/first" >"$dir/wanted"; }
both_have() { # FILE CONTENT-FILE
	cmp "$dir/a/$1" "$2" && cmp "$dir/b/$1" "$2" || fail "$1 is not $2: $(cat "$dir"/[ab]/"$1")"
}
services() {
	for n in a b; do
		enter $n
		serve $n
	done
}
guest_runs() {
	for n in a b; do
		enter $n
		up $n
		until_is $n role backup
	done
	does a start vm1
	does a protect vm1 --wait
}
