#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# The alert agent, called with Pacemaker's variables (lib/common/alerts.c, lib/lrmd/
# lrmd_alerts.c of 2.1.5 and 3.0), with stubs for its tools and for sendmail.
set -eu
# shellcheck source=tests/lib/assert.sh
. "$(dirname "${BASH_SOURCE[0]}")/../lib/assert.sh"
src=$(cd "${top_srcdir:-$(dirname "$0")/../..}" && pwd)
# shellcheck source=tests/agents/cluster_stubs.sh
. "$src/tests/agents/cluster_stubs.sh"
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
stubs_make "$dir"
echo /etc/remus/web.conf >"$dir/located" # the parameter config
printf '#!/bin/sh\n{ echo "MAIL $*"; cat; } >>"%s"\n' "$dir/mails" >"$dir/bin/sendmail"
printf '#!/bin/sh\necho "$*" >>"%s"\n' "$dir/log" >"$dir/bin/logger"
printf '#!/bin/sh\necho >>"%s"\n' "$dir/slept" >"$dir/bin/sleep"
printf '#!/bin/sh\nprintf "%%s|" "$@" >>"%s"\n' "$dir/hooked" >"$dir/hook"
chmod 755 "$dir/bin/"* "$dir/hook"

on_failure() { cat "$dir/mails" "$dir/log" 2>/dev/null; }
set_state() { # NODE VALUE, of the machine web
	printf '%s\n' "$2" >"$dir/attr/remus-web-state@$1"
}
# event RECIPIENT NAME=VALUE...: as Pacemaker calls it.
event() {
	local to=$1
	shift
	env -i PATH="$dir/bin:/usr/bin:/bin" CRM_alert_recipient="$to" \
		CRM_alert_version=2.1.5 CRM_alert_node_sequence=7 CRM_alert_node=alpha \
		CRM_alert_nodeid=1 CRM_alert_timestamp=12:40:15.042719 \
		CRM_alert_timestamp_epoch=1700000000 CRM_alert_timestamp_usec=042719 \
		"$@" "$src/agents/remus-alert"
}
monitor() { # RECIPIENT RC
	event "$1" CRM_alert_kind=resource CRM_alert_rsc=vm1 CRM_alert_task=monitor \
		CRM_alert_interval=10s CRM_alert_desc=ok CRM_alert_status=0 \
		CRM_alert_target_rc=8 CRM_alert_rc="$2" CRM_alert_exec_time=0
}
attribute() { # RECIPIENT VALUE [NAME]
	event "$1" CRM_alert_kind=attribute \
		CRM_alert_attribute_name="${3:-remus-web-state}" CRM_alert_attribute_value="$2"
}
mails() { # HOW MANY there are by now
	local n
	n=$(grep -c ^MAIL "$dir/mails" 2>/dev/null) || :
	[ "${n:-0}" -eq "$1" ] || fail "$2: ${n:-0} mails, not $1"
}
has() { grep -qxF -- "$1" "$dir/mails" || fail "no line '$1'"; }
me=admin@example.com

# ---- one mail for each loss, and one for each return ----

set_state alpha "primary syncing"
set_state beta "backup syncing"
attribute $me "primary syncing"
mails 0 "a first copy is no loss"
set_state alpha "primary protected"
set_state beta "backup standby"
monitor $me 8
mails 0 "and its end no return"

set_state alpha "primary waiting"
rm -f "$dir/slept"
monitor $me 191
mails 1 "a loss"
has "To: $me"
has "Subject: web runs on alpha without protection"
has "  remusctl status web"
[ ! -e "$dir/slept" ] || fail "it waited, although the monitor has"
monitor $me 191
attribute $me "primary waiting"
mails 1 "the same loss"
monitor other@example.com 191
mails 2 "another recipient"
set_state alpha "primary protected"
monitor $me 8
attribute $me "primary protected"
mails 3 "a return"
has "Subject: web runs on alpha and is protected again"

# ---- a loss that ends by itself ----

printf '#!/bin/sh\necho "primary protected" >"%s"\n' "$dir/attr/remus-web-state@alpha" \
	>"$dir/bin/sleep"
set_state alpha "primary waiting"
attribute $me "primary waiting"
mails 3 "a short loss"

set_state alpha "primary protection-off"
set_state beta failed
attribute $me "primary protection-off"
mails 3 "a choice"
set_state beta "backup standby"

# ---- a takeover, and a machine that is gone ----

printf '#!/bin/sh\n' >"$dir/bin/sleep"
rm "$dir/attr/remus-web-state@alpha"
set_state beta "primary active"
attribute $me "primary active"
mails 4 "a takeover"
has "Subject: web runs on beta without protection"
set_state beta "primary protected"
monitor $me 8
mails 5 "a new backup"
set_state beta failed
monitor $me 9
has "Subject: web has failed on beta, and runs nowhere"
mails 6 "a failure"
rm "$dir/attr/remus-web-state@beta"
attribute $me ""
mails 6 "it was stopped"

# ---- not for us ----

: >"$dir/calls"
attribute $me 1 ping
# shellcheck disable=SC2016 # it must not be run
attribute $me "primary waiting" 'remus-$(touch x)-state'
event $me CRM_alert_kind=node CRM_alert_desc=lost
event $me CRM_alert_kind=resource CRM_alert_rsc=ip CRM_alert_task=start CRM_alert_rc=0
event "" CRM_alert_kind=attribute CRM_alert_attribute_name=remus-web-state
[ ! -s "$dir/calls" ] || fail "the cluster was asked: $(cat "$dir/calls")"

# ---- text stays text; a program; what cannot be told ----

set_state beta "primary alone"
monitor "$me
Bcc: all@example.com" 191
mails 7 "an odd recipient"
! grep -q '^Bcc' "$dir/mails" || fail "a recipient made a header"
many=$(seq -f 'admin%g@example.com' -s ', ' 80)
: >"$dir/mails"
monitor "$many" 191
[ "$(sed -n '/^To: /,/^Subject: /{/^Subject: /!p}' "$dir/mails" | tr -d '\n')" = "To: $many" ] ||
	fail "a long list of recipients is cut"
[ "$(wc -L <"$dir/mails")" -le 998 ] || fail "a line is too long for a mail"
monitor "$dir/hook" 191
[ "$(cat "$dir/hooked")" = "lost|web|beta|web runs on beta without protection|" ] ||
	fail "the program got $(cat "$dir/hooked")"
! monitor /nowhere 191 2>/dev/null || fail "nobody was told, and all is well"
grep -q 'protection lost: /nowhere could not be notified' "$dir/log" || fail "no word in the log"
! monitor "$dir/missing" 191 2>/dev/null || fail "a missing program"
ln -s "$dir/hook" "$dir/missing"
: >"$dir/hooked"
monitor "$dir/missing" 191
[ -s "$dir/hooked" ] || fail "what could not be notified is not told later"
touch "$dir/refuse"
: >"$dir/hooked"
set_state alpha "primary protected"
monitor "$dir/hook" 8
[ ! -s "$dir/hooked" ] || fail "without a cluster nothing is known"
exit 0
