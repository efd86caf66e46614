#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# With witnesses, a pulled cable is a loss of protection.  The backup does not say that the guest may be down.
# shellcheck source=tests/pair/two_nodes.sh
. "$(dirname "$0")/two_nodes.sh"
# shellcheck source=tests/pair/witnesses.sh
. "$(dirname "$0")/witnesses.sh"
# shellcheck source=tests/pair/own_sendmail.sh
. "$(dirname "$0")/own_sendmail.sh"

printf '#!/bin/sh\nsed -n "s/^X-Remus-Event: //p" >>%s/events\n' "$dir" >/usr/sbin/sendmail
chmod +x /usr/sbin/sendmail
echo admin@example.com | tee "$dir"/{a,b}/alerts >/dev/null
told() { [ "$(xargs <"$dir/events")" = "$1" ]; }
told_more_than() { ! told "$1"; }
: >"$dir/events"

use_witnesses
witness_up w1 w2 w3
boot_protected
until_is b state standby
await test -e "$dir/b/state/vm1.alerted.guest"
ip route add blackhole 192.0.2.2
await grep -q lost "$dir/events"
# The backup's alert would be due at the same time.
! PATIENCE_S=5 comes_true told_more_than lost || fail "told: $(xargs <"$dir/events")"
ip route del blackhole 192.0.2.2
await told "lost regained"
