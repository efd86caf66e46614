# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# hook.sh - after two_nodes.sh: a webhook at $HOOK that both nodes reach, also with their link cut.
#
#   events PATH        the events that PATH has got, as "EVENT@NODE ..."
#   hears PATH EVENTS  waits until they are these
# shellcheck disable=SC2154,SC2034 # two_nodes.sh sets dir and other, and reads pid
HOOK=http://198.51.100.1:8080
unset http_proxy all_proxy ALL_PROXY

ip link set lo up
ip link add ha up type veth peer name hb netns "$other"
ip address add 198.51.100.1/24 dev ha
ip -n "$other" address add 198.51.100.2/24 dev hb
ip -n "$other" link set hb up
python3 "$(dirname "${BASH_SOURCE[0]}")/../lib/webhook.py" 198.51.100.1 8080 "$dir/hook.log" &
pid[hook]=$!
await test -e "$dir/hook.log"

events() { awk -v path="$1" '$1 == path && $2 != "test" { print $2 "@" $3 }' "$dir/hook.log" | xargs; }
has_heard() { [ "$(events "$1")" = "$2" ]; }
hears() { PATIENCE_S=40 comes_true has_heard "$@" || fail "$1 has got '$(events "$1")', not '$2'"; }
