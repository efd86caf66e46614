#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# S10: the agent destroys a copy only in discard(), and only after `remusctl decide discard` has
# said yes.  Everywhere else, each command that could do so must be on a list of harmless uses.
# shellcheck disable=SC2016,SC2034,SC2317 # patterns for, and stand-ins of, the agent's code
set -eu
src=${top_srcdir:-$(cd "$(dirname "$0")/../.." && pwd)}
fail() {
	echo "${0##*/}: $*"
	exit 1
}

# The agent as "FILE: LINE", without comments, continuations and discard() itself.
outside() {
	awk '
		/^discard\(\) \{/ && FILENAME ~ /vm-discard.sh$/ { inside = 1 }
		inside { inside = $0 != "}"; next }
		/^[ \t]*#/ || FILENAME ~ /vm-metadata.sh$/ { next }
		{ sub(/[ \t]#[ \t].*/, ""); line = line $0 }
		sub(/\\$/, "", line) { next }
		{ name = FILENAME; sub(/.*\//, "", name); print name ": " line; line = "" }
	' "$@"
}

# The agent's own notes.  None of them holds any of the guest.
MARKERS='CUT|DEAF|FORMER|HELD|HOOK|IN_FORCE|KEPT|LEAVING|LINKED|MOVING|NOTES|PASSING|PEER_GONE'
MARKERS+='|PREFERRED|PRESERVED|REPLACED|RESTARTING|TOLD|TO_RELOAD|TRIED|UNFIT|UNIT_FILE|WATCHER'
MARKER="\"\\\$($MARKERS)(\\.\\\$\\\$)?\"|\"\\\$\\(unfenced_file\\)\""
MARKER+='|"\$STATE_DIR/\$NAME\.start-log"|"\$\(run_dir\)/\$NAME\.again"'
AT='(^[^ ]*: |[;&|({!`)]|\b(if|elif|then|else|do|while|until|exec|command|xargs|env|setsid)\b|timeout [^ ]+)[[:blank:]]*'
DANGEROUS='([^ "]*/)?(kill|pkill|killall|rm|unlink|shred|truncate|dd|systemctl|xl|virsh|ctl|remusctl)([[:blank:]]|$)'

# Prints the lines that have a dangerous command left when the harmless uses are taken out.
violations() {
	outside "$@" | sed -E \
		-e "s#\\brm -f([[:blank:]]+($MARKER))+[[:blank:]]*(\$|[;&|}])#\\5#g" \
		-e 's#^(vm: )[[:blank:]]*rm -rf "\$dir"$#\1#' \
		-e 's#^(vm-alarm.sh: )[[:blank:]]*kill -s TERM -- "-\$watcher" 2>/dev/null$#\1#' \
		-e 's#\bsystemctl (show|start) ##g' \
		-e 's#\bctl (activate|alone|keep|protect|reload|set|shutdown)\b##g' \
		-e 's#\bctl demote( --timeout \$\(\(.*\)\))?[[:blank:]]*($|;)##g' \
		-e 's#\bremusctl (--timeout [^ ]+ )?(--shell )?(check|decide|status|list|keep|protect|set|reload)\b##g' \
		-e 's#^(vm-node.sh: ).*out=\$\(remusctl "\$command" "\$NAME" "\$@" 2>&1\)$#\1#' |
		grep -E -e "$AT$DANGEROUS" -e '\bctl[[:blank:]]' -e '--end\b' -e '[[:blank:]]-delete\b' \
			-e '\bmv .*\.(kept|retained)' -e '>[^ ]*\.(kept|retained)' || :
}

found=$(violations "$src/agents/vm" "$src"/agents/vm-*.sh)
[ -z "$found" ] || fail "outside discard():"$'\n'"$found"
[ "$(cat "$src/agents/vm" "$src"/agents/vm-*.sh | grep -cE '^(may_)?discard\(\)')" = 2 ] ||
	fail "discard() or may_discard() is not defined exactly once"

# The search itself finds what it should.
tmp=$(mktemp -d)
trap 'rm -rf "$tmp"' EXIT
while read -r line; do
	printf '\t%s\n' "$line" >"$tmp/vm-new.sh"
	[ -n "$(violations "$tmp/vm-new.sh")" ] || fail "the search misses: $line"
done <<'END'
answers || kill -s KILL "$pid"
/bin/kill "$pid"
processes | xargs kill
ctl stop
ctl "$command"
ctl demote --force
become_primary ctl start --peer-is-dead
out=$(remusctl --timeout 3 stop "$NAME")
timeout 5 systemctl stop "$UNIT"
rm -f "$KEPT" "$(run_dir)/$NAME.kept"
find "$dir" -delete
END

# discard() does nothing unless the answer is yes.
# shellcheck source=agents/vm-decide.sh
. "$src/agents/vm-decide.sh"
# shellcheck source=agents/vm-leave.sh
. "$src/agents/vm-leave.sh"
# shellcheck source=agents/vm-discard.sh
. "$src/agents/vm-discard.sh"
set +eu
for tool in kill rm ctl; do eval "$tool() { echo $tool >>'$tmp/done'; }"; done
for tool in ocf_log conf_get run_dir look read_ticket sleep; do eval "$tool() { :; }"; done
for tool in is_left_here peer_by_ticket; do eval "$tool() { false; }"; done
is_locked() { lock=/dev/null; }
is_remusd() { :; }
lock_file() { echo /dev/null; }
processes() { echo 0; }
ask_status() { $responds; }
remusctl() { [ "$1 $2" = "decide discard" ] && [ -n "$says" ] && echo "remus_answer=$says"; }
trap 'command rm -rf "$tmp"' EXIT

steps=$(sed -n '/^discard() {/,/^}/s/^\t\([a-z]*\)).*/\1/p' "$src/agents/vm-discard.sh")
[ -n "$steps" ] || fail "discard() has no steps"
for one in $steps; do
	for responds in true false; do
		for says in no "" yes; do
			: >"$tmp/done"
			discard "$one"
			result=$?,$(head -c 1 "$tmp/done")
			case $says,$result in
			yes,0,? | no,"$NO_PERMIT", | ,"$NO_PERMIT",) ;;
			*) fail "step $one after the answer '$says': $result" ;;
			esac
		done
	done
done
